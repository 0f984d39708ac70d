"""How many messages an integration's consumers have handled since the process started."""

import logging
import threading
from collections.abc import Callable
from typing import Any

COUNTERS = {"done": "processed", "duplicate": "duplicates", "retry": "retried", "dead_letter": "dead"}
MAX_ENTRIES, MAX_NAME_LENGTH = 200, 300
"""The registry refuses a whole report beyond these."""

log = logging.getLogger("integration_registry")


class MessageCounts:
    def __init__(self, report_soon: Callable[[], None]) -> None:
        self._report_soon = report_soon
        self._lock = threading.Lock()
        self._totals: dict[tuple[str, str], dict[str, int]] = {}
        self._has_warned = False

    def count(self, topic: str, group: str, action: str) -> None:
        with self._lock:
            if (topic, group) not in self._totals:
                if len(self._totals) >= MAX_ENTRIES or len(topic) > MAX_NAME_LENGTH:
                    self._warn_once()
                    return
                self._totals[topic, group] = dict.fromkeys(COUNTERS.values(), 0)
                self._report_soon()
            self._totals[topic, group][COUNTERS[action]] += 1

    def report(self) -> list[dict[str, Any]]:
        with self._lock:
            return [{"topic": topic, "group": group, **totals} for (topic, group), totals in self._totals.items()]

    def _warn_once(self) -> None:
        if not self._has_warned:
            self._has_warned = True
            log.warning("some messages are not counted: the names of their topics are too many or too long")
