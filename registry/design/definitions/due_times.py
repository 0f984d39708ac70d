"""The runs of a contract for files, with their deadlines. The editor shows what deliveries are judged by."""

import contextlib
from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import UTC, date, datetime, time, timedelta
from enum import StrEnum
from functools import lru_cache
from itertools import islice
from typing import NamedTuple, Self
from zoneinfo import ZoneInfo

from ..record.contracts import Definition
from ..record.deadlines import DueRule, Shift, parse_deadline, parse_name_date
from . import business_days, files, schedules

DAY = timedelta(days=1)
NEVER = datetime(9000, 1, 1, tzinfo=UTC)
MAX_DEADLINES_A_DAY = 96
MAX_WAITING_RUNS = 200
NEXT_RUNS = 5
CLOCK_CHANGE = timedelta(hours=1)
"""Summer time can move a scheduled time this far past its deadline, which then isn't postponed by a day."""
EARLINESS = timedelta(hours=3)
NAME_REACH = timedelta(days=7)
"""A file with its run's date in the name may come this early, or this late."""
NO_FURTHER_RUN = "The schedule or its holiday calendar has no further run"
_SAMPLE_START = datetime(2027, 1, 1, tzinfo=UTC)


class Obstacle(StrEnum):
    """Why no deadline is checked."""

    UNKNOWN_CALENDAR = "The holiday calendar is unknown"
    NO_CALENDAR = "The schedule leaves out holidays, but no holiday calendar is named"
    UNREAD = "The delivery days can't be determined from the schedule"
    NOT_ASKED = "The record doesn't say whether a file is expected each day or each run"
    NO_TIMES = "The deadline needs a schedule with the time of each run"
    TOO_MANY = f"The schedule has more than {MAX_DEADLINES_A_DAY} deadlines a day"
    TOO_MANY_WAITING = f"More than {MAX_WAITING_RUNS} runs would wait for their deadlines at once"
    UNDATED_NAME = "The file name has no placeholder for a date"


class Timing(NamedTuple):
    """The fields of a definition that decide when which file is due. A value that isn't stated is empty."""

    schedule: str = ""
    deadline: str = ""
    holiday_calendar: str = ""
    file_expected: str = ""
    date_in_name: str = ""
    file_pattern: str = ""

    @classmethod
    def of(cls, definition: Definition) -> Self:
        return cls(*(getattr(definition, name) or "" for name in cls._fields))

    @property
    def is_extended(self) -> bool:
        """Whether it states anything that 0.9.0 lacked. Only then do the extended forms of schedules count."""
        is_relative = self.deadline and not parse_deadline(self.deadline).is_time_of_day
        return bool(self.holiday_calendar or self.file_expected or self.date_in_name or is_relative)


class Run(NamedTuple):
    """A file that arrives between opening and closing can count for this run."""

    scheduled_at: datetime
    opens_at: datetime
    due_at: datetime
    closes_at: datetime
    name_time: str
    """The local time that the file's name has, in ISO 8601. Empty if the time of arrival decides."""


@dataclass(frozen=True, slots=True)
class Timetable:
    timing: Timing
    schedule: schedules.Schedule
    rule: DueRule
    has_times: bool
    """Whether the schedule names more than days."""
    runs_a_day: int

    @property
    def obstacle(self) -> Obstacle | None:
        timing, rule = self.timing, self.rule
        listed_times = len(rule.clocks) if rule.zone else 0
        obstacles = {
            Obstacle.UNKNOWN_CALENDAR: timing.holiday_calendar
            and not business_days.find_calendar(timing.holiday_calendar),
            Obstacle.NO_CALENDAR: self.schedule.lacks_calendar,
            Obstacle.UNREAD: not self.schedule.runs or self.schedule.problems,
            Obstacle.NOT_ASKED: self.schedule.is_extended and not timing.is_extended,
            Obstacle.NO_TIMES: timing.deadline
            and rule.is_for_each_run
            and (not self.has_times or listed_times > self.runs_a_day),
            Obstacle.TOO_MANY: timing.deadline and self.is_for_each_run and self.runs_a_day > MAX_DEADLINES_A_DAY,
            Obstacle.TOO_MANY_WAITING: self.is_for_each_run and self.runs_a_day * rule.days > MAX_WAITING_RUNS,
            Obstacle.UNDATED_NAME: timing.date_in_name and not files.has_date(timing.file_pattern),
        }
        return next((obstacle for obstacle, applies in obstacles.items() if applies), None)

    @property
    def is_for_each_run(self) -> bool:
        return self.timing.file_expected == "each_run" if self.timing.file_expected else self.rule.is_for_each_run

    @property
    def skips_runs(self) -> bool:
        """Whether a day has further runs, whose files aren't checked."""
        return self.runs_a_day > 1 and not self.is_for_each_run

    @property
    def zone(self) -> ZoneInfo:
        """The time zone of deadlines."""
        return ZoneInfo(self.rule.zone_key or self.schedule.zone or "UTC")

    @property
    def zone_name(self) -> str:
        return self.rule.zone or self.zone.key

    @property
    def run_zone(self) -> ZoneInfo:
        return ZoneInfo(self.schedule.zone) if self.schedule.zone else self.zone

    def format_time(self, moment: datetime) -> str:
        local = moment.astimezone(self.zone)
        return f"{local:%a} {local.day} {local:%b, %H:%M}"

    def list_runs(self, since: datetime, until: datetime) -> list[Run]:
        """Return the runs that are due from `since` on and before `until`, and then at least the next five."""
        if not self.timing.deadline or self.obstacle:
            return []
        runs = _list_runs_of_days(self.timing, since.astimezone(UTC).date(), until.astimezone(UTC).date())
        return [run for run in runs if run.due_at >= since]

    def write_name(self, scheduled_at: datetime) -> str:
        """Return an example of the name of this run's file."""
        return files.list_examples(self.timing.file_pattern, self._find_name_time(scheduled_at))[0]

    def iter_runs(self, day: date) -> Iterator[Run]:
        """A run closes when the first run opens after its deadline."""
        open_runs: deque[Run] = deque()
        name_day = ""
        for run in self._iter_unclosed_runs(day):
            while open_runs and open_runs[0].due_at <= run.opens_at:
                closed = open_runs.popleft()
                closes_at = max(run.opens_at, closed.due_at + NAME_REACH) if closed.name_time else run.opens_at
                yield closed._replace(closes_at=closes_at)
            is_first_with_date = run.name_time[:10] != name_day
            open_runs.append(run._replace(opens_at=run.scheduled_at - NAME_REACH) if is_first_with_date else run)
            name_day = run.name_time[:10]
        yield from (run._replace(closes_at=run.due_at + NAME_REACH) for run in open_runs)

    def _iter_unclosed_runs(self, day: date) -> Iterator[Run]:
        previous = None
        with contextlib.suppress(business_days.UnknownYear):
            for scheduled_at in self._iter_times(day):
                due_at = self._find_deadline(scheduled_at)
                if previous and previous.due_at == due_at and not self.timing.is_extended:
                    continue
                name_time = f"{self._find_name_time(scheduled_at):%FT%R}" if self.timing.date_in_name else ""
                opens_at = self._find_opening(scheduled_at, due_at, previous)
                previous = Run(scheduled_at, opens_at, due_at, NEVER, name_time)
                yield previous

    def _iter_times(self, day: date) -> Iterator[datetime]:
        """Yield the times from this day on at which a file is expected."""
        after = _find_end(day - DAY, self.run_zone)
        while (times := self.schedule.list_times_after(after, 1)) and times[0] < NEVER:
            [after] = times
            yield after
            if not self.is_for_each_run:
                after = _find_end(after.astimezone(self.run_zone).date(), self.run_zone)

    def _find_opening(self, scheduled_at: datetime, due_at: datetime, previous: Run | None) -> datetime:
        """Return the time from which an arriving file counts for this run.

        That is the start of its day, or three hours before its time if that is earlier. Until halfway between the
        previous deadline and this run, a file still counts for the previous run.
        """
        midnight = scheduled_at.astimezone(self.run_zone).replace(hour=0, minute=0).astimezone(UTC)
        earliest = min(midnight, scheduled_at - EARLINESS)
        if previous is None:
            return earliest
        is_overlapping = previous.due_at >= scheduled_at and self.timing.is_extended
        if is_overlapping and (self.has_times or previous.due_at == due_at):
            return scheduled_at - min(EARLINESS, (scheduled_at - previous.scheduled_at) / 12)
        # A file shortly after a deadline is the late one, not the next.
        pause = abs(scheduled_at - previous.due_at)
        if is_overlapping:
            pause = min(pause, due_at - previous.due_at)
        return max(earliest, previous.due_at + pause / 2)

    def _find_deadline(self, scheduled_at: datetime) -> datetime:
        rule = self.rule
        if rule.delay:
            return scheduled_at + rule.delay
        if rule.shift:
            day = self._shift(scheduled_at.astimezone(self.run_zone).date(), rule.shift)
            return _find_moment(day, rule.clocks[0], self.zone)
        has_several = rule.is_for_each_run or (self.is_for_each_run and self.runs_a_day > 1)
        earliest = scheduled_at + timedelta.resolution if has_several else scheduled_at - CLOCK_CHANGE
        day = scheduled_at.astimezone(self.zone).date()
        while True:
            for clock in rule.clocks if rule.weekday in (None, day.weekday()) else ():
                if (due_at := _find_moment(day, clock, self.zone)) >= earliest:
                    return due_at
            day += DAY

    def _find_name_time(self, scheduled_at: datetime) -> datetime:
        local = scheduled_at.astimezone(self.run_zone)
        if not self.timing.date_in_name:
            return local
        return datetime.combine(self._shift(local.date(), parse_name_date(self.timing.date_in_name)), local.timetz())

    def _shift(self, day: date, shift: Shift) -> date:
        if shift.unit == "month":
            year, month = divmod(day.year * 12 + day.month + shift.steps, 12)
            return date(year, month + 1, 1) - DAY
        if shift.unit == "day":
            return day + shift.steps * DAY
        return business_days.add_business_days(day, shift.steps, self.schedule.calendar)


@lru_cache(maxsize=4_096)
def read(timing: Timing) -> Timetable:
    """Beside a deadline, a schedule needs no time and no time zone of its own."""
    rule = parse_deadline(timing.deadline) if timing.deadline else DueRule("")
    calendar = business_days.find_calendar(timing.holiday_calendar) if timing.holiday_calendar else ""
    text = timing.schedule
    has_times = not text or schedules.read(text, calendar).is_understood
    has_several_untimed_parts = False
    if not has_times and (timing.deadline or timing.is_extended):
        text = f"{timing.schedule} at 00:00"
        if not schedules.read(text, calendar).is_understood:
            text, has_several_untimed_parts = schedules.add_midnights(timing.schedule, calendar), True
    schedule = schedules.read(text, calendar)
    if schedule.is_by_clock and not schedule.zone:
        schedule = schedules.read(f"{text} {rule.zone_key}", calendar)
    if has_several_untimed_parts:
        schedule = replace(schedule, is_extended=True)
    return Timetable(timing, schedule, rule, has_times, _count_runs_a_day(schedule))


def read_draft(timing: Timing) -> Timetable:
    """Read a schedule as it will be read once its deadline is typed."""
    return read(timing if timing.deadline else timing._replace(file_expected=timing.file_expected or "each_day"))


def _count_runs_a_day(schedule: schedules.Schedule) -> int:
    """Count the 24 hours after the first time of each part, up to just over the limit."""
    counts = [0]
    for part in schedule.runs:
        for first in islice(part(_SAMPLE_START), 1):
            later_times = enumerate(islice(schedule.iter_times_after(first), MAX_DEADLINES_A_DAY), start=2)
            counts.append(1)
            for count, later in later_times:
                if later - first >= DAY:
                    break
                counts[-1] = count
    return max(counts)


@lru_cache(maxsize=4_096)
def _list_runs_of_days(timing: Timing, first_day: date, last_day: date) -> tuple[Run, ...]:
    timetable = read(timing)
    rule = timetable.rule
    # Earlier runs can still be due, and each run opens by the one before it.
    days_back = 4 + rule.days
    if rule.shift and rule.shift.unit != "day":
        days_back += 14 + rule.days
    runs, later_count = [], 0
    for run in timetable.iter_runs(first_day - days_back * DAY):
        if run.due_at.date() >= first_day:
            runs.append(run)
        later_count += run.scheduled_at.date() > last_day
        if later_count > NEXT_RUNS:
            break
    return tuple(runs)


def _find_end(day: date, zone: ZoneInfo) -> datetime:
    return datetime.combine(day, time(23, 59, 59, fold=1), zone)


def _find_moment(day: date, clock: timedelta, zone: ZoneInfo) -> datetime:
    """A time that the clock shows twice or skips means the later moment."""
    local = datetime.combine(day, time.min, zone) + clock
    return max(local.replace(fold=fold).astimezone(UTC) for fold in (0, 1))
