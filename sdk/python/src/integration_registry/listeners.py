"""Notifies a program about changed settings in a separate thread, so that listeners cannot delay updates."""

import logging
import threading
from collections import deque
from collections.abc import Callable

from . import forks
from .settings import Settings

Listener = Callable[[Settings | None, Settings], object]

log = logging.getLogger("integration_registry")


class Listeners(forks.ForkAware):
    """The listeners of one integration. They are called in order, one change after another."""

    def __init__(self, integration: str, *, at_once: bool = False) -> None:
        self._integration, self._at_once = integration, at_once
        self._listeners: list[Listener] = []
        self.begin_anew()
        forks.watch(self)

    def begin_anew(self) -> None:
        self._lock = threading.Lock()
        self._pending: deque[tuple[Settings | None, Settings]] = deque()
        self._is_notifying = False

    def __bool__(self) -> bool:
        return bool(self._listeners)

    def add(self, listener: Listener) -> Callable[[], None]:
        """Call the listener after each change from now on. Returns a function that removes it."""
        with self._lock:
            self._listeners = [*self._listeners, listener]
        return lambda: self._remove(listener)

    def notify(self, old: Settings | None, new: Settings) -> None:
        """Queue a change from the `old` to the `new` settings."""
        if not self._listeners:
            return None
        if self._at_once:
            return self._call_listeners(old, new)
        with self._lock:
            self._pending.append((old, new))
            needs_thread, self._is_notifying = not self._is_notifying, True
        if needs_thread:
            threading.Thread(target=self._work, name="registry_listeners", daemon=True).start()
        return None

    def _remove(self, listener: Listener) -> None:
        with self._lock:
            self._listeners = [other for other in self._listeners if other is not listener]

    def _work(self) -> None:
        while True:
            with self._lock:
                if not self._pending:
                    self._is_notifying = False
                    return
                old, new = self._pending.popleft()
            self._call_listeners(old, new)

    def _call_listeners(self, old: Settings | None, new: Settings) -> None:
        for listener in self._listeners:
            try:
                listener(old, new)
            except Exception:
                log.exception("%s: a listener failed on release %d", self._integration, new.release)
