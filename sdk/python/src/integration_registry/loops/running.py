"""What the loops of all brokers share: threads, reconnecting, forgetting old IDs, and stopping."""

import inspect
import logging
import signal
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from typing import Any, Protocol

from ..consumers.answers import Answer
from ..consumers.identities import describe_message
from ..consumers.messages import Message
from ..consumers.waits import Waits
from .connections import Database

Handler = Callable[[Any, Message], object]
"""Gets the connection or session, and the message."""
PAUSE_S = 5
"""After an error of the broker, or a mistake in the program."""
POLL_S = 0.2
"""How long a loop waits for a message before it looks whether it has been stopped."""
FIRST_FORGET_S, FORGET_EVERY_S = 60, 3_600

log = logging.getLogger("integration_registry")


class StartRefused(RuntimeError):
    """Ends a loop that would do harm. After other errors, it connects again."""


class Listener(Protocol):
    def listen(self, loop: Loop) -> None:
        """Connect, and settle messages until the loop stops or the connection ends."""


@dataclass(frozen=True)
class Loop:
    receive: Callable[[Callable[[], Any], Message, Callable[[Any], object]], Answer]
    state_windows: Callable[[Any], None]
    forget: Callable[[Any], int]
    waits: Waits
    database: Database
    handler: Handler
    stopping: threading.Event

    def run(self, listeners: Sequence[Listener]) -> None:
        if inspect.iscoroutinefunction(self.handler):
            raise TypeError("a loop's handler can't be asynchronous: use receive_async in a loop of your own")
        tasks = [partial(self._keep_listening, listener) for listener in listeners]
        with _stop_at_signal(self.stopping):
            _run_in_threads([*tasks, self._keep_forgetting], self.stopping)

    def ask(self, message: Message) -> Answer:
        message._progress.is_in_loop, message._progress.failure = True, None
        try:
            answer = self.receive(self.database.connect, message, lambda database: self.handler(database, message))
        except Exception:
            self.database.disconnect()
            raise
        if answer.reason == "database_unavailable":
            self.database.disconnect()
        return answer

    def hold(self, message: Message, seconds: float, is_held: Callable[[], bool] = lambda: True) -> None:
        """Wait until the message is due, the loop is stopped, or the broker has taken the message back."""
        due_at = time.monotonic() + seconds
        while time.monotonic() < due_at and is_held():
            if self.stopping.wait(min(POLL_S, due_at - time.monotonic())):
                return
            due_at = self.waits.follow_release(message, due_at)

    def _keep_listening(self, listener: Listener) -> None:
        try:
            while not self.stopping.is_set():
                try:
                    listener.listen(self)
                except StartRefused:
                    raise
                except Exception:
                    log.exception("the connection to the broker has failed")
                self.stopping.wait(PAUSE_S)
        finally:
            # A handler may raise SystemExit. The other threads must not go on without this one.
            self.stopping.set()
            self.database.disconnect()

    def _keep_forgetting(self) -> None:
        """The first connection creates the table, and shows a wrong address before any message has arrived."""
        self._use_database(self.state_windows, "the table of processed events isn't ready")
        pause_s = FIRST_FORGET_S
        while not self.stopping.wait(pause_s):
            self._use_database(self.forget, "old IDs could not be deleted")
            pause_s = FORGET_EVERY_S

    def _use_database(self, work: Callable[[Any], object], failure: str) -> None:
        try:
            work(self.database.connect())
        except Exception as error:
            log.warning("%s: %s", failure, error)
        finally:
            self.database.disconnect()


def log_kept_message(message: Message) -> None:
    log.exception("%s is kept", describe_message(message))


@contextmanager
def explain_missing_client(requirement: str) -> Iterator[None]:
    try:
        yield
    except ImportError as error:
        advice = f'pip install "{requirement}"'
        raise ImportError(f"the broker's client is missing or too old ({error}): {advice}") from error


def _run_in_threads(tasks: Sequence[Callable[[], None]], stopping: threading.Event) -> None:
    """Raise the first error of any task. An executor would keep the process from ending, also under a daemon thread."""
    errors: list[BaseException] = []

    def run(task: Callable[[], None]) -> None:
        try:
            task()
        except BaseException as error:
            errors.append(error)

    threads = [threading.Thread(target=run, args=(task,), name="registry-consumer") for task in tasks]
    for thread in threads:
        thread.start()
    try:
        for thread in threads:
            thread.join()
    finally:
        stopping.set()
    if errors:
        raise errors[0]


@contextmanager
def _stop_at_signal(stopping: threading.Event) -> Iterator[None]:
    """A second signal goes to the service's own handler, so that a handler that hangs can still be ended."""
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    earlier_handlers = {number: signal.getsignal(number) for number in (signal.SIGTERM, signal.SIGINT)}

    def restore_handlers() -> None:
        for number, handler in earlier_handlers.items():
            signal.signal(number, signal.SIG_DFL if handler is None else handler)

    def stop(*_: object) -> None:
        restore_handlers()
        if not stopping.is_set():
            stopping.set()

    for number in earlier_handlers:
        signal.signal(number, stop)
    try:
        yield
    finally:
        restore_handlers()
