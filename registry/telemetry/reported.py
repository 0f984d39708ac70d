"""Makes a contract's current reading from what its SDKs reported."""

from collections.abc import Sequence
from itertools import takewhile
from typing import NamedTuple

from .current import SDK, WINDOW_S, Reading, is_failing_share


class Minute(NamedTuple):
    starts_s: float
    calls: int
    failures: int
    rejected: int
    timeouts: int
    retries: int

    @property
    def attempted(self) -> int:
        return self.calls + self.rejected

    @property
    def failed(self) -> int:
        return min(self.failures, self.calls) + self.rejected

    @property
    def is_failing(self) -> bool:
        return is_failing_share(self.failed, self.attempted)


def add_minutes(minutes: Sequence[Minute]) -> Minute:
    """Return the sums of the counters of at least one minute."""
    starts, *counters = zip(*minutes, strict=True)
    return Minute(min(starts), *map(sum, counters))


def read_minutes(minutes: Sequence[Minute], starts_s: float = 0, ends_s: float = 0) -> Reading:
    """`minutes` has the newest first."""
    reading = Reading(starts_s, ends_s, source=SDK)
    reading.calls = sum(minute.attempted for minute in minutes)
    reading.failed = sum(minute.failed for minute in minutes)
    reading.rejected = sum(minute.rejected for minute in minutes)
    reading.good_streak = sum(minute.attempted for minute in takewhile(lambda minute: not minute.is_failing, minutes))
    latest = next((minute for minute in minutes if is_failing_share(minute.failures, minute.calls)), None)
    if latest:
        reading.cause = "cut_off" if 2 * latest.timeouts >= latest.failures else "error"
    elif reading.failed:
        reading.cause = "rejected"
    return reading


def has_recent_success(minutes: Sequence[Minute], reported_s: float) -> bool:
    """Look at the minute of the last report, and in its first half also at the one before."""
    return any(minute.calls > minute.failures and minute.starts_s > reported_s - 90 for minute in minutes)


def find_failing_since(minutes: Sequence[Minute]) -> float:
    """Return the start of the latest run of failing minutes, or 0. `minutes` has the newest first."""
    since_s = 0.0
    for minute in minutes:
        if since_s and (not minute.is_failing or since_s - minute.starts_s > WINDOW_S):
            break
        if minute.is_failing:
            since_s = minute.starts_s
    return since_s
