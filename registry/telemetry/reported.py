"""Makes a contract's current reading from what its SDKs reported.

Lists of minutes have the newest first.
"""

from collections.abc import Sequence
from itertools import takewhile
from typing import NamedTuple

from .current import (
    FEW_CALLS,
    MIN_EVIDENCE,
    MIN_FAILURES,
    SDK,
    WINDOW_S,
    Reading,
    are_refused,
    is_failing_share,
    lack_successes,
)


class Minute(NamedTuple):
    """The calls of one contract in one minute. The last four counters mean the same as in `Reading`."""

    starts_s: float
    calls: int
    failures: int
    rejected: int
    """The calls that the caller's own breaker or limits didn't send. They are not among `calls`."""
    timeouts: int
    retries: int
    refused: int | None = None
    credential_failures: int = 0
    not_found: int | None = None
    declined: int | None = None

    @property
    def attempted(self) -> int:
        return self.calls + self.rejected

    @property
    def failed(self) -> int:
        return min(self.failures, self.calls) + self.rejected

    @property
    def succeeded(self) -> int:
        return self.calls - self.failures - (self.refused or 0) - (self.not_found or 0) - (self.declined or 0)

    @property
    def unsent(self) -> int:
        """The failures that are known to be for lack of credentials."""
        return min(self.credential_failures, self.failures, self.calls)

    @property
    def is_failing(self) -> bool:
        return is_failing_share(self.failed, self.attempted)


def add_minutes(minutes: Sequence[Minute]) -> Minute:
    """Return the sums of the counters of at least one minute."""
    starts, *counters, refused, credential_failures, not_found, declined = zip(*minutes, strict=True)
    total = Minute(min(starts), *map(sum, counters))
    return total._replace(
        refused=_add_counted(refused),
        credential_failures=sum(credential_failures),
        not_found=_add_counted(not_found),
        declined=_add_counted(declined),
    )


def read_minutes(minutes: Sequence[Minute], starts_s: float = 0, ends_s: float = 0) -> Reading:
    """Return the reading of these minutes."""
    reading = Reading(starts_s, ends_s, source=SDK)
    reading.calls = sum(minute.attempted for minute in minutes)
    reading.failed = sum(minute.failed for minute in minutes)
    reading.rejected = sum(minute.rejected for minute in minutes)
    reading.good_streak = sum(minute.attempted for minute in takewhile(lambda minute: not minute.is_failing, minutes))
    if reading.failed:
        reading.credential_failures = add_minutes(minutes).unsent
    reading.cause = _find_cause(minutes)
    reading.refused = _add_counted([minute.refused for minute in minutes])
    reading.not_found = _add_counted([minute.not_found for minute in minutes])
    reading.declined = _add_counted([minute.declined for minute in minutes])
    reading.is_refused = not reading.is_broken and _are_latest_refused(minutes)
    reading.lacks_successes = not reading.is_broken and _do_latest_lack_successes(minutes)
    return reading


def read_since_change(minutes: Sequence[Minute], ends_s: float) -> Reading:
    """Return the reading of the minutes since the last repair or break, or of all if there was none."""
    minutes = _find_repaired(minutes) or _find_broken(minutes) or minutes
    return read_minutes(minutes, min(minutes[-1].starts_s, ends_s), ends_s)


def _find_repaired(minutes: Sequence[Minute]) -> Sequence[Minute]:
    """Return the newest minutes without trouble, if several of their calls would have had it at the earlier rate."""
    calm = list(takewhile(lambda minute: not (minute.failed or minute.refused or minute.declined), minutes))
    if not calm or len(calm) == len(minutes):
        return ()
    earlier = add_minutes(minutes[len(calm) :])
    troubled_share = (earlier.failed + (earlier.refused or 0) + (earlier.declined or 0)) / earlier.attempted
    return calm if add_minutes(calm).succeeded * troubled_share >= MIN_EVIDENCE else ()


def _find_broken(minutes: Sequence[Minute]) -> Sequence[Minute]:
    """Return the newest minutes without a success, if two calls failed, or several would have succeeded before."""
    barren = list(takewhile(lambda minute: minute.succeeded <= 0, minutes))
    if not barren or len(barren) == len(minutes):
        return ()
    latest, earlier = add_minutes(barren), add_minutes(minutes[len(barren) :])
    expected_successes = latest.attempted * earlier.succeeded / earlier.attempted
    return barren if latest.failed > 1 or expected_successes >= MIN_EVIDENCE else ()


def _find_cause(minutes: Sequence[Minute]) -> str:
    if _do_latest_lack_credentials(minutes):
        return "credentials"
    limited_minutes = 0
    for minute in minutes:
        sent_failures = minute.failures - minute.unsent
        if sent_failures and is_failing_share(minute.failures, minute.calls):
            return "cut_off" if 2 * minute.timeouts >= sent_failures else "error"
        # Older errors explain an open breaker, but not that calls keep being rejected while others succeed.
        if minute.calls and minute.rejected and minute.is_failing:
            limited_minutes += 1
        if limited_minutes > 1:
            break
    return "rejected" if any(minute.failed for minute in minutes) else ""


def _do_latest_lack_credentials(minutes: Sequence[Minute]) -> bool:
    """Whether most of the latest failures are for lack of credentials, and the others are no problem of their own."""
    latest = []
    for minute in minutes:
        # An SDK may name the cause of failures a report later.
        if minute.is_failing or minute.credential_failures > minute.failures:
            latest.append(minute)
        if sum(own.failed for own in latest) >= MIN_FAILURES:
            break
    if not latest:
        return False
    total = add_minutes(latest)
    others = Reading(calls=total.attempted - total.unsent, failed=total.failed - total.unsent)
    return total.unsent > others.failed and not others.has_many_failures


def _add_counted(counts: Sequence[int | None]) -> int | None:
    counted = [count for count in counts if count is not None]
    return sum(counted) if counted else None


def _add_latest(minutes: Sequence[Minute], enough_calls: int) -> Minute:
    """Add the newest minutes until they have enough calls, so that a repair shows within a minute."""
    latest = [Minute(0, 0, 0, 0, 0, 0)]
    for minute in minutes:
        if sum(own.calls for own in latest) < enough_calls:
            latest.append(minute)
    return add_minutes(latest)


def _are_latest_refused(minutes: Sequence[Minute]) -> bool:
    if not any(minute.refused for minute in minutes):
        return False
    latest = _add_latest(minutes, MIN_FAILURES)
    return are_refused(latest.refused or 0, latest.calls)


def _do_latest_lack_successes(minutes: Sequence[Minute]) -> bool:
    """A few misses in a row are usual for lookups, so this takes more calls."""
    if not any(minute.not_found or minute.declined for minute in minutes):
        return False
    latest = _add_latest(minutes, FEW_CALLS)
    return lack_successes(latest.succeeded, latest.calls - latest.failures)


def has_recent_success(minutes: Sequence[Minute], reported_s: float) -> bool:
    """Look at the minute of the last report, and in its first half also at the one before."""
    return any(minute.calls > minute.failures and minute.starts_s > reported_s - 90 for minute in minutes)


def find_failing_since(minutes: Sequence[Minute]) -> float:
    """Return the start of the latest run of failing minutes, or 0. `minutes` has the newest first."""
    since_s = 0.0
    for minute in minutes:
        is_failing = minute.is_failing or _are_latest_refused([minute])
        if since_s and (not is_failing or since_s - minute.starts_s > WINDOW_S):
            break
        if is_failing:
            since_s = minute.starts_s
    return since_s
