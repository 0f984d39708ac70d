"""When the files of a schedule are due. Each scheduled day has one deadline."""

from collections.abc import Iterator
from datetime import UTC, date, datetime, time, timedelta
from functools import lru_cache
from itertools import pairwise
from typing import NamedTuple
from zoneinfo import ZoneInfo

from ..record.deadlines import split_deadline
from . import schedules

DAY = timedelta(days=1)
NEVER = datetime(9000, 1, 1, tzinfo=UTC)
MAX_LISTED = 7
LOOK_BACK_DAYS = (16, 370)
CLOCK_CHANGE = timedelta(hours=1)
"""Summer time can move a scheduled time this far past its deadline, which then isn't postponed by a day."""
EARLINESS = timedelta(hours=3)


class Window(NamedTuple):
    """A file that arrives between opening and closing counts for this deadline."""

    opens_at: datetime
    due_at: datetime
    closes_at: datetime


def read_days(schedule: str, deadline: str) -> schedules.Schedule | None:
    """Beside a deadline, a schedule needs no time and no time zone of its own. Return None if its days are unknown."""
    _, zone = split_deadline(deadline)
    for text in (schedule, f"{schedule} at 00:00") if schedule else ():
        parsed = schedules.read(text)
        if parsed.is_by_clock and not parsed.zone:
            parsed = schedules.read(f"{text} {zone.key}")
        if parsed.runs and not parsed.problems:
            return parsed
    return None


def list_windows(schedule: str, deadline: str, now: datetime) -> list[Window]:
    """Return the last deadlines that have passed, and then the next one."""
    for days in LOOK_BACK_DAYS:
        windows = _list_windows_around(schedule, deadline, now.date(), days)
        passed_count = sum(window.due_at < now for window in windows)
        if passed_count > MAX_LISTED:
            break
    return list(windows[max(passed_count - MAX_LISTED, 0) : passed_count + 1])


def explain_deadline(schedule: str, deadline: str, today: date) -> str:
    """Return a sentence if the first file from today on isn't simply due later on the day of its scheduled time."""
    scheduled_at = next(_iter_first_times(schedule, deadline, today), None)
    if scheduled_at is None:
        return "Late files won't be noticed, because the registry can't read the schedule." if schedule else ""
    _, zone = split_deadline(deadline)
    due_at = _find_deadline(scheduled_at, deadline)
    if due_at < scheduled_at:
        return "The deadline is before the scheduled time, so the file would be late."
    if due_at.astimezone(zone).date() > scheduled_at.astimezone(zone).date():
        return "The file is due on the day after its scheduled time."
    return ""


@lru_cache(maxsize=4_096)
def _list_windows_around(schedule: str, deadline: str, today: date, days_back: int) -> tuple[Window, ...]:
    opening_times: dict[datetime, datetime] = {}
    previous_due_at = None
    for scheduled_at in _iter_first_times(schedule, deadline, today - days_back * DAY):
        due_at = _find_deadline(scheduled_at, deadline)
        midnight = scheduled_at.replace(hour=0, minute=0).astimezone(UTC)
        opens_at = min(midnight, scheduled_at.astimezone(UTC) - EARLINESS)
        if previous_due_at:
            # A file shortly after a deadline is the late one, not the next.
            opens_at = max(opens_at, previous_due_at + abs(scheduled_at - previous_due_at) / 2)
        opening_times.setdefault(due_at, opens_at)
        previous_due_at = due_at
        if due_at.date() > today + 2 * DAY:
            break
    periods = pairwise([*opening_times.values(), NEVER])
    return tuple(Window(start, due_at, end) for due_at, (start, end) in zip(opening_times, periods, strict=True))


def _iter_first_times(schedule: str, deadline: str, day: date) -> Iterator[datetime]:
    """Yield the first scheduled time of each day from this one on, in the schedule's time zone."""
    parsed = read_days(schedule, deadline)
    if parsed is None:
        return
    zone = ZoneInfo(parsed.zone) if parsed.zone else split_deadline(deadline)[1]
    while times := parsed.list_times_after(datetime.combine(day - DAY, time(23, 59, 59, fold=1), zone), 1):
        if times[0] >= NEVER:
            return
        yield times[0].astimezone(zone)
        day = times[0].astimezone(zone).date() + DAY


def _find_deadline(scheduled_at: datetime, deadline: str) -> datetime:
    """A time that the clock shows twice or skips means the later moment."""
    clock, zone = split_deadline(deadline)
    day = scheduled_at.astimezone(zone).date()
    while True:
        due_at = max(datetime.combine(day, clock.replace(fold=fold), zone).astimezone(UTC) for fold in (0, 1))
        if due_at + CLOCK_CHANGE >= scheduled_at:
            return due_at
        day += DAY
