"""Statistics of calls. They are always collected; metrics.py exports them to Prometheus."""

import threading
from bisect import bisect_left
from collections import Counter, deque
from collections.abc import Callable
from dataclasses import dataclass

BUCKETS_MS = (5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 30_000)
RATE_WINDOW_S = 300


@dataclass(frozen=True, slots=True)
class StatsSnapshot:
    """The statistics of one contract at one moment."""

    by_outcome: dict[str, int]
    buckets: tuple[int, ...]
    """The number of calls in each bucket of BUCKETS_MS. The last entry counts slower calls."""
    sum_ms: float
    error_percent: float
    """The percentage of calls in the last five minutes that failed or were rejected."""


class Stats:
    """The statistics of one contract."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._lock = threading.Lock()
        self._outcomes: Counter[str] = Counter()
        self._buckets = [0] * (len(BUCKETS_MS) + 1)
        self._sum_ms = 0.0
        self._seconds: deque[list[int]] = deque()

    def note(self, outcome: str, *, failed: bool, seconds: float | None) -> None:
        """Record the end of a call. `outcome` is its status, or the reason for not having one.

        `seconds` is None for a call that was rejected or cancelled, whose duration says nothing about the provider.
        """
        now = int(self._clock())
        with self._lock:
            self._outcomes[outcome] += 1
            if seconds is not None:
                self._buckets[bisect_left(BUCKETS_MS, seconds * 1_000)] += 1
                self._sum_ms += seconds * 1_000
            if self._seconds and self._seconds[-1][0] == now:
                self._seconds[-1][1] += 1
                self._seconds[-1][2] += failed
            else:
                self._seconds.append([now, 1, int(failed)])
            self._drop_expired(now)

    def take_snapshot(self) -> StatsSnapshot:
        with self._lock:
            self._drop_expired(int(self._clock()))
            calls = sum(second[1] for second in self._seconds)
            failed = sum(second[2] for second in self._seconds)
            percent = 100 * failed / calls if calls else 0.0
            return StatsSnapshot(dict(self._outcomes), tuple(self._buckets), self._sum_ms, percent)

    def _drop_expired(self, now: int) -> None:
        while self._seconds and self._seconds[0][0] <= now - RATE_WINDOW_S:
            self._seconds.popleft()
