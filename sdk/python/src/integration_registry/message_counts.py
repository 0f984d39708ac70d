"""How many messages an integration's consumers have handled since the process started, and whether they are stuck."""

import logging
import math
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, Literal

Obstacle = Literal["database", "handler", "dead_letter", "error", "try_later", "ambiguous_id"]
COUNTERS = {"done": "processed", "duplicate": "duplicates", "retry": "retried", "dead_letter": "dead"}
MAX_ENTRIES, MAX_NAME_LENGTH = 200, 300
"""The registry refuses a whole report beyond these."""
STUCK_EXPIRY_S = 300
"""After this long without a postponement, another instance probably has the message."""
FLOWING_EXPIRY_S = 60
"""The same once another message has had a result."""
EARLY_REPORT_GAP_S = 10

log = logging.getLogger("integration_registry")


@dataclass(slots=True)
class _Wait:
    since_ms: int
    """By the wall clock, because it travels with the message. It also tells that message from others."""
    obstacle: Obstacle
    postponed_at: float
    ends_with_any_result: bool
    expiry_s: float = STUCK_EXPIRY_S


@dataclass(slots=True)
class _Entry:
    totals: dict[str, int] = field(default_factory=lambda: dict.fromkeys(COUNTERS.values(), 0))
    postponed: int = 0
    oldest_wait: _Wait | None = None

    def find_wait(self, now: float) -> _Wait | None:
        wait = self.oldest_wait
        return wait if wait and now - wait.postponed_at <= wait.expiry_s else None

    def report_state(self, now: float) -> dict[str, Any]:
        wait = self.find_wait(now)
        if wait is None:
            return {"postponed": self.postponed}
        stuck_seconds = max(0, int(time.time() - wait.since_ms / 1_000))
        return {"postponed": self.postponed, "stuck_seconds": stuck_seconds, "stuck_on": wait.obstacle}


class MessageCounts:
    def __init__(self, report_soon: Callable[[], None], clock: Callable[[], float] = time.monotonic) -> None:
        self._report_soon, self._clock = report_soon, clock
        self._lock = threading.Lock()
        self._entries: dict[tuple[str, str], _Entry] = {}
        self._has_warned = False
        self._reported_early_at = -math.inf

    def count(self, topic: str, group: str, action: str, waiting_since_ms: int | None) -> None:
        with self._lock:
            entry = self._open_entry(topic, group)
            entry.totals[COUNTERS[action]] += 1
            wait = entry.oldest_wait
            if wait is None:
                return
            is_result = action != "retry"
            if wait.since_ms == waiting_since_ms or (is_result and wait.ends_with_any_result):
                self._end_wait(entry)
            elif is_result:
                wait.expiry_s = FLOWING_EXPIRY_S

    def postpone(
        self, topic: str, group: str, obstacle: Obstacle, since_ms: int, *, ends_with_any_result: bool = False
    ) -> None:
        """Count a message that got no result, and used no signed try."""
        with self._lock:
            entry, now = self._open_entry(topic, group), self._clock()
            entry.postponed += 1
            wait = entry.find_wait(now)
            if wait is None:
                self._report_early()
            if wait is None or since_ms <= wait.since_ms:
                entry.oldest_wait = _Wait(since_ms, obstacle, now, ends_with_any_result)

    def end_wait(self, topic: str, group: str, since_ms: int) -> None:
        with self._lock:
            entry = self._open_entry(topic, group)
            if entry.oldest_wait and entry.oldest_wait.since_ms == since_ms:
                self._end_wait(entry)

    def report(self) -> list[dict[str, Any]]:
        with self._lock:
            now = self._clock()
            return [
                {"topic": topic, "group": group, **entry.totals, **entry.report_state(now)}
                for (topic, group), entry in self._entries.items()
            ]

    def _open_entry(self, topic: str, group: str) -> _Entry:
        if (topic, group) not in self._entries:
            if len(self._entries) >= MAX_ENTRIES or len(topic) > MAX_NAME_LENGTH:
                self._warn_once()
                return _Entry()
            self._entries[topic, group] = _Entry()
            self._report_soon()
        return self._entries[topic, group]

    def _end_wait(self, entry: _Entry) -> None:
        entry.oldest_wait = None
        self._report_early()

    def _report_early(self) -> None:
        """Failing messages among healthy ones must not cause a report each."""
        if self._clock() - self._reported_early_at >= EARLY_REPORT_GAP_S:
            self._reported_early_at = self._clock()
            self._report_soon()

    def _warn_once(self) -> None:
        if not self._has_warned:
            self._has_warned = True
            log.warning("some messages are not counted: the names of their topics are too many or too long")
