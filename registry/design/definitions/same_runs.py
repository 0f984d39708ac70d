"""Tells whether two schedules in different words have the same runs."""

import heapq
from collections.abc import Iterator
from datetime import UTC, datetime, time
from functools import lru_cache
from itertools import groupby, islice, takewhile, zip_longest
from zoneinfo import ZoneInfo

from . import due_times
from .due_times import Timing
from .schedules import NextTimes, Schedule

FIRST_RUNS = 30
"""These are compared one by one, which finds most differences at once, and covers rare runs."""
PERIODS = (
    (datetime(2027, 1, 1, tzinfo=UTC), datetime(2028, 3, 2, tzinfo=UTC)),
    (datetime(2075, 1, 1, tzinfo=UTC), datetime(2076, 3, 2, tzinfo=UTC)),
)
"""Each has a leap day. The second shows a schedule that begins late or ends. Fixed dates make a verdict last."""
MAX_PARTS = 12
MAX_RUNS_A_DAY = 25 * 60
"""Each minute of the longest day. The parts of a schedule share it."""


class _TooFrequent(Exception):
    """Comparing would take too long."""


@lru_cache(maxsize=256)
def have_same_runs(old_timing: Timing, new_timing: Timing) -> bool:
    """False also if the runs of either aren't known."""
    # With `file_expected`, a schedule that only names days is read even without a deadline.
    old, new = (due_times.read(timing._replace(file_expected="each_run")) for timing in (old_timing, new_timing))
    if old.has_times != new.has_times or not _is_comparable(old.schedule) or not _is_comparable(new.schedule):
        return False
    try:
        return all(_agree(old.schedule, new.schedule, start, end) for start, end in PERIODS)
    except _TooFrequent:
        return False


def _is_comparable(schedule: Schedule) -> bool:
    return schedule.has_all_runs and len(schedule.runs) <= MAX_PARTS


def _agree(old: Schedule, new: Schedule, start: datetime, end: datetime) -> bool:
    first_runs = old.list_times_after(start, FIRST_RUNS)
    # Two schedules that have ended may have done so on different days.
    if not first_runs or first_runs != new.list_times_after(start, FIRST_RUNS):
        return False
    pairs = zip_longest(_iter_runs(old, start, end), _iter_runs(new, start, end))
    return all(old_run == new_run for old_run, new_run in pairs)


def _iter_runs(schedule: Schedule, start: datetime, end: datetime) -> Iterator[float]:
    zone = ZoneInfo(schedule.zone or "UTC")
    daily_limit = MAX_RUNS_A_DAY // len(schedule.runs)
    timestamps = heapq.merge(*(_iter_part(part, zone, start, daily_limit) for part in schedule.runs))
    return takewhile(end.timestamp().__gt__, (timestamp for timestamp, _ in groupby(timestamps)))


def _iter_part(part: NextTimes, zone: ZoneInfo, start: datetime, daily_limit: int) -> Iterator[float]:
    """Yield the timestamps of the runs. Asking the parser for each would take a minute for `* * * * *`.

    So it is only asked for each day's first run. Days that begin alike go on alike, unless the clocks change.
    """
    delays_by_kind_of_day = {}
    while first_run := next(part(start), None):
        local = first_run.astimezone(zone)
        day_end = datetime.combine(local.date(), time(23, 59, 59, fold=1), zone)
        kind_of_day = (local.time(), local.utcoffset(), day_end.utcoffset())
        if kind_of_day not in delays_by_kind_of_day:
            runs = list(islice(takewhile(day_end.__ge__, part(start)), daily_limit + 1))
            if len(runs) > daily_limit:
                raise _TooFrequent
            delays_by_kind_of_day[kind_of_day] = [(run - first_run).total_seconds() for run in runs]
        first_timestamp = first_run.timestamp()
        for delay in delays_by_kind_of_day[kind_of_day]:
            yield first_timestamp + delay
        start = day_end.astimezone(UTC)
