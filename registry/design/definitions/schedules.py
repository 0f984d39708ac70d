"""Parses schedules of cron and systemd, as ISO 8601 intervals or in words, and calculates the next times."""

import contextlib
import heapq
import itertools
import re
from calendar import monthrange
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from datetime import UTC, datetime, time, timedelta
from functools import lru_cache
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from cron_descriptor import FormatError, Options, get_description
from croniter import CroniterBadCronError, CroniterBadDateError, croniter
from oncalendar import BaseIterator, OnCalendarError

from ..record import base
from ..record.deadlines import BUSINESS_DAY, WEEKDAYS
from . import business_days, day_rules

_FIELD = r"[0-9A-Za-z*/,#?-]+"
_CRON = re.compile(rf"(?:cron\b:?\s*)?((?:{_FIELD}\s+){{4}}{_FIELD})", re.IGNORECASE)
_CRON_SIGNS = re.compile(
    r"(?:[0-9*/,#?-]|L|JAN|FEB|MAR|APR|MAY|JUN|JUL|AUG|SEP|OCT|NOV|DEC|SUN|MON|TUE|WED|THU|FRI|SAT)+"
)
_LONG_CRON = re.compile(r"[0-9*][0-9*/,-]*(?:\s+[0-9A-Z*?][0-9A-Za-z*/,#?-]*){5,6}")
_AWS = re.compile(r"cron\((.+)\)", re.IGNORECASE)
_RATE = re.compile(r"rate\(\s*(\d{1,5})\s+(minute|hour|day)s?\s*\)", re.IGNORECASE)
_SYSTEMD_SIGN = re.compile(r"^OnCalendar=|[*~]|\.\.|\d{4}-\d|:\d\d[:/,]|\d[,/]\d+:|^minutely$")
_BASIC_SYSTEMD = re.compile(
    r"(?=.*(?:\*-|\.\.))(?:[A-Z][a-z]{2}(?:(?:\.\.|,)[A-Z][a-z]{2})*\s+)?(?:\*-\*-(?:\*|\d\d?)\s+)?\d\d?:\d\d(?::00)?"
)
_EXCEPT_HOLIDAYS = re.compile(r"(?i),? \(?(?:except|excluding|not)(?: on)? (?:bank |public |federal )?holidays\)?")
_TARGET_DAY = re.compile(r"(?i)\b(?:TARGET2?|T2) (?:business |working )?day")
_SLASHED_DAYS = re.compile(rf"(?i)\b{day_rules.WEEKDAY}(?:/{day_rules.WEEKDAY})+\b")
MAX_PAUSE_DAYS = 800
_CRON_FIX = "Write minute, hour, day of the month, month, day of the week, such as 30 2 * * *."
_MACROS = {
    "@hourly": "0 * * * *",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *",
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
}
_ZONE = re.compile(r"(?:(?:CRON_)?TZ=)?\b([A-Z][A-Za-z_]+(?:/[A-Za-z0-9_+-]+){1,2}|UTC|GMT)\b|(?<=\d)\s*(Z)\b")
_REPEATING = re.compile(r"(?:R(\d{0,6})/)?([^/\s]+)/(P[0-9A-Z]+)")
_LENGTH = re.compile(r"P(?:(\d{1,3})Y)?(?:(\d{1,4})M)?(?:\d+[WD])?(?:T.*)?")
_CLOCK = re.compile(
    r"\b(?:at\s+)?(?:([01]?\d|2[0-3])(?::|\.|h)([0-5]\d)\s*(am|pm)?|(\d{1,2})\s*(am|pm)|(midnight|noon))\b"
)
_Step = tuple[int, timedelta]
"""The months and the remaining duration of an interval."""
NextTimes = Callable[[datetime], Iterator[datetime]]
"""Returns the times after a given one. All times are in UTC."""


@dataclass(frozen=True, slots=True)
class Schedule:
    """A parsed schedule. One that is not understood is only text for readers."""

    words: str = ""
    """A description, if the schedule is not written in words."""
    is_understood: bool = True
    zone: str = ""
    is_by_clock: bool = False
    """Whether the schedule names times of day, so that the time zone matters."""
    problems: tuple[tuple[str, str], ...] = ()
    """Problems, each with its fix."""
    runs: tuple[NextTimes, ...] = ()
    """One function for each series of times, which yields its next ones. Empty if the times aren't known."""
    has_all_runs: bool = False
    """False if a part has no known times, such as P1W, or names a second time zone, which isn't read."""
    is_extended: bool = False
    """Whether it has a rarer form, such as business days of a month. With a problem, it is taken for prose."""
    calendar: str = ""
    lacks_calendar: bool = False
    """Whether it leaves out holidays although no calendar is named."""
    skips_holidays: bool = False

    def iter_times_after(self, start: datetime) -> Iterator[datetime]:
        times = heapq.merge(*(run(start) for run in self.runs))
        return (moment for moment, _ in itertools.groupby(times))

    def list_times_after(self, start: datetime, count: int = 3) -> list[datetime]:
        """Return the next times in UTC."""
        return list(itertools.islice(self.iter_times_after(start), count))


@lru_cache(maxsize=256)
def read(text: str, calendar: str = "") -> Schedule:
    """Parse one or several schedules, separated by semicolons. A time zone that is named once applies to all."""
    plain_text, names_target = _TARGET_DAY.subn("business day", text)
    if names_target:
        calendar = business_days.TARGET
    plain_text = _SLASHED_DAYS.sub(lambda days: days[0].replace("/", ", "), plain_text)
    without_zone, zone, unknown_zone = _split_zone(plain_text)
    if unknown_zone:
        return _refuse(f"{unknown_zone} is not a time zone", "Write one such as Europe/Amsterdam, or UTC.")
    parts = [part for piece in without_zone.split(";") if (part := re.sub(r"^(?:also|and)\s+", "", piece.strip(" ,.")))]
    schedules = [_parse_with_holidays(part_text, ZoneInfo(zone or "UTC"), calendar) for part_text in parts]
    is_extended = plain_text != text or any(schedule.is_extended for schedule in schedules)
    has_new_error = is_extended and any(schedule.problems for schedule in schedules)
    if not schedules or has_new_error or not all(schedule.is_understood for schedule in schedules):
        return Schedule(is_understood=False, zone=zone)
    zones = {match[1] or "UTC" for match in _ZONE.finditer(plain_text)}
    return Schedule(
        "; ".join(schedule.words for schedule in schedules if schedule.words),
        zone=zone,
        is_by_clock=any(schedule.is_by_clock for schedule in schedules),
        problems=tuple(itertools.chain.from_iterable(schedule.problems for schedule in schedules)),
        runs=tuple(itertools.chain.from_iterable(schedule.runs for schedule in schedules)),
        has_all_runs=len(zones) <= 1 and all(schedule.runs for schedule in schedules),
        is_extended=is_extended,
        calendar=calendar,
        skips_holidays=bool(_EXCEPT_HOLIDAYS.search(text) or re.search(BUSINESS_DAY, plain_text.lower())),
        lacks_calendar=any(schedule.lacks_calendar for schedule in schedules),
    )


def add_midnights(text: str, calendar: str) -> str:
    """Give each part that names only days a time, so that it can be read."""
    parts = []
    for part in text.split(";"):
        without_zone, _, _ = _split_zone(part)
        is_complete = not without_zone.strip(" ,.") or read(part, calendar).is_understood
        parts.append(part if is_complete else f"{part} at 00:00")
    return ";".join(parts)


def remove_holidays(text: str) -> str:
    return _EXCEPT_HOLIDAYS.sub("", text)


def _refuse(problem: str, fix: str) -> Schedule:
    return Schedule(problems=((problem, fix),))


def _split_zone(text: str) -> tuple[str, str, str]:
    """Return the text without its time zone, the time zone, and the name of an invalid time zone."""
    if _REPEATING.fullmatch(text.strip()):
        return text, "", ""
    zone = ""
    for match in _ZONE.finditer(text):
        name = match[1] or "UTC"
        try:
            ZoneInfo(name)
        except ZoneInfoNotFoundError, ValueError, OSError:
            return text, "", name
        zone = zone or name
    return _ZONE.sub("", text), zone, ""


def _parse_with_holidays(text: str, zone: ZoneInfo, calendar: str) -> Schedule:
    text, skips_holidays = _EXCEPT_HOLIDAYS.subn("", text)
    schedule = _parse_part(text, zone, calendar)
    if not skips_holidays:
        return schedule
    runs = tuple(_skip_holidays(run, zone, calendar) for run in schedule.runs if calendar)
    words = schedule.words and f"{schedule.words}, except holidays"
    return replace(schedule, words=words, runs=runs, is_by_clock=True, is_extended=True, lacks_calendar=not calendar)


def _skip_holidays(run: NextTimes, zone: ZoneInfo, calendar: str) -> NextTimes:
    def iter_times(start: datetime) -> Iterator[datetime]:
        with contextlib.suppress(business_days.UnknownYear, OverflowError):
            while moment := next(run(start), None):
                day = moment.astimezone(zone).date()
                if business_days.is_holiday(day, calendar):
                    start = datetime.combine(day, time(23, 59, 59, fold=1), zone)
                else:
                    start = moment
                    yield moment

    return iter_times


def _parse_part(text: str, zone: ZoneInfo, calendar: str) -> Schedule:
    if aws_cron := _AWS.fullmatch(text.strip()):
        return _parse_long_cron(f"0 {aws_cron[1]}", zone)
    if rate := _RATE.fullmatch(text.strip()):
        return _parse_interval(f"PT{rate[1]}{rate[2][0].upper()}" if rate[2].lower() != "day" else f"P{rate[1]}D")
    expression = text.strip().strip("()")
    cron = _MACROS.get(expression.lower()) or ((match := _CRON.fullmatch(expression)) and match[1])
    if cron and all(_CRON_SIGNS.fullmatch(field.upper()) for field in cron.split()):
        return _parse_cron(cron.upper(), zone)
    if _LONG_CRON.fullmatch(expression):
        return _parse_long_cron(expression, zone)
    if expression.startswith("P") or _REPEATING.fullmatch(expression):
        return _parse_interval(expression)
    in_words = _parse_words(expression.lower(), zone, calendar)
    # In systemd's 8,12:00, the 8 is an hour and no day of the month.
    if _SYSTEMD_SIGN.search(expression) and (not in_words.is_understood or re.fullmatch(r"[\d,]+:\d\d", expression)):
        return _parse_systemd(text.strip(), zone)
    return in_words


# --- systemd ----------------------------------------------------------------------------------------------------------


def _parse_systemd(text: str, zone: ZoneInfo) -> Schedule:
    is_basic = bool(_BASIC_SYSTEMD.fullmatch(text))
    expression = re.sub(r"([A-Za-z]+)\.\.([A-Za-z]+)", _list_weekdays, text.removeprefix("OnCalendar="))

    def iter_times(start: datetime) -> Iterator[datetime]:
        times = (tick.astimezone(UTC) for tick in BaseIterator(expression, start.astimezone(zone).replace(fold=0)))
        return (moment for moment in times if moment > start)

    try:
        next(iter_times(datetime(2024, 1, 1, tzinfo=UTC)))
    except OnCalendarError, StopIteration, ValueError:
        if is_basic:
            return _refuse(f"{text} is not a calendar expression", "Write it like Mon..Fri *-*-* 02:30.")
        return Schedule(is_understood=False)
    return Schedule("As in a systemd timer", is_by_clock=True, runs=(iter_times,), is_extended=not is_basic)


def _list_weekdays(span: re.Match[str]) -> str:
    """Records have ranges such as Sun..Thu, which systemd itself refuses."""
    return ",".join(WEEKDAYS[day] for day in day_rules.parse_weekdays(f"{span[1]}-{span[2]}".lower())) or span[0]


# --- cron -------------------------------------------------------------------------------------------------------------


def _parse_long_cron(text: str, zone: ZoneInfo) -> Schedule:
    """Parse cron expressions with additional fields.

    Those of Quartz and Spring start with seconds and may end with a year. Those of AWS only add the year.
    """
    seconds, minute, hour, day, month, weekday, *years = text.upper().split()
    if month == "?" and not years:
        return _parse_long_cron(f"0 {text}", zone)
    if hour == "?" and not years:
        # AWS's form too. Earlier releases accepted it with a numbered weekday, so that is unread and no error.
        schedule = _parse_long_cron(f"0 {text}", zone)
        return Schedule(is_understood=False) if schedule.problems else schedule
    if len(text.split()) > 7 or not all(_CRON_SIGNS.fullmatch(field) for field in (minute, hour, day, month, weekday)):
        return Schedule(is_understood=False)
    if re.search(r"(?<![#/A-Z])\d", weekday):
        fix = "Write the day's name, such as MON."
        return _refuse(f"{weekday} is a different day of the week in Quartz and AWS than in Spring", fix)
    if not seconds.isdigit() or years not in ([], ["*"]) or re.search("[LW#]", weekday):
        return Schedule(is_understood=False)
    expression = " ".join("*" if field == "?" else field for field in (minute, hour, day, month, weekday))
    # Only Spring takes both a day and a weekday. Unlike cron, it needs both to fit.
    return _parse_cron(expression, zone, needs_both_days=not years)


def _parse_cron(expression: str, zone: ZoneInfo, *, needs_both_days: bool = False) -> Schedule:
    minute, hour, day, _, weekday = expression.split()
    for step, maximum, unit in ((minute, 59, "hour"), (hour, 23, "day")):
        if (every := re.fullmatch(r"\*/(\d{1,4})", step)) and int(every[1]) > maximum:
            fix = f"Write 0 for once {'an' if unit == 'hour' else 'a'} {unit}, or an interval such as PT90M."
            return _refuse(f"{step} is longer than the {unit}, so it runs once each {unit}", fix)
    try:
        croniter(expression, datetime(2024, 1, 1)).get_next()  # noqa: DTZ001 - any moment will do
    except CroniterBadDateError:
        return _refuse(f"{expression} never occurs", "Choose days that the months have.")
    except CroniterBadCronError, ValueError, LookupError, TypeError, AttributeError:
        return _refuse(f"{expression} is not a cron expression", _CRON_FIX)
    # A crontab also needs both days if either field begins with a star, as */2 does.
    needs_both_days = (needs_both_days or "*" in (day[0], weekday[0])) and not {day, weekday} & {"*", "?"}
    words = _describe_cron(expression)
    if needs_both_days:
        words = f"{_describe_cron(expression.removesuffix(weekday) + '*')}, if the weekday is {weekday}"
    runs = (_build_cron_times(expression, zone, needs_both_days=needs_both_days),)
    return Schedule(words, is_by_clock=_has_fixed_times(expression), runs=runs)


def _describe_cron(expression: str) -> str:
    minute, hour, days = expression.split(maxsplit=2)
    expression = f"{_list_uneven_steps(minute, 60)} {_list_uneven_steps(hour, 24)} {days}"
    options = Options(use_24hour_time_format=True, verbose=True, locale_code="en_US")
    try:
        return str(get_description(expression, options))
    except FormatError, ValueError, IndexError:
        return ""


def _list_uneven_steps(field: str, length: int) -> str:
    """A step starts anew with each hour or day, so */45 means the minutes 0 and 45, and not every 45 minutes."""
    step = re.fullmatch(r"\*/([1-9]\d?)", field)
    if step is None or length % int(step[1]) == 0:
        return field
    return ",".join(map(str, range(0, length, int(step[1]))))


def _has_fixed_times(expression: str) -> bool:
    return not re.match(r"\S+ (?:\*|\*/\d+) \* \* \*$", expression)


def _build_cron_times(expression: str, zone: ZoneInfo, *, needs_both_days: bool = False) -> NextTimes:
    def iter_times(start: datetime) -> Iterator[datetime]:
        # Calculated in local time, so that a time that occurs twice when the clocks change counts once.
        ticks = croniter(expression, start.astimezone(zone).replace(tzinfo=None), day_or=not needs_both_days)
        with contextlib.suppress(CroniterBadDateError, OverflowError):
            for tick in ticks.all_next(datetime):
                exact = tick.replace(tzinfo=zone).astimezone(UTC)
                if exact > start:
                    yield exact

    return iter_times


# --- ISO 8601 ---------------------------------------------------------------------------------------------------------


def _parse_interval(text: str) -> Schedule:
    """Parse an interval, such as `PT15M` or `R/2026-01-01T02:30:00Z/P1D`."""
    fix = "Write an interval such as PT15M, or R/2026-01-31T02:30:00Z/P1D."
    match = _REPEATING.fullmatch(text)
    length = match[3] if match else text
    step = _parse_step(length)
    if step is None:
        return _refuse(f"{length[:40]} is not a duration", fix)
    description = f"Every {_describe_step(step)}"
    if not match:
        return Schedule(description, runs=_repeat_from_midnight(step))
    try:
        start = datetime.fromisoformat(match[2])
    except ValueError:
        return _refuse(f"{match[2][:40]} is not a date and time", fix)
    start = (start if start.tzinfo else start.replace(tzinfo=UTC)).astimezone(UTC)
    times = int(match[1]) if match[1] else None
    description += f" from {start:%d %b %Y, %H:%M} UTC" + (f", {times} times" if times else "")
    return Schedule(description, runs=(_build_interval_times(start, step, times),))


def _parse_step(length: str) -> _Step | None:
    """Return None if the text is invalid or the duration is zero."""
    calendar = _LENGTH.fullmatch(length)
    if calendar is None:
        return None
    months = int(calendar[1] or 0) * 12 + int(calendar[2] or 0)
    rest = "P" + length[1:].replace(f"{calendar[1]}Y", "", 1) if calendar[1] else length
    rest = "P" + rest[1:].replace(f"{calendar[2]}M", "", 1) if calendar[2] else rest
    try:
        seconds = 0 if rest == "P" else base.to_seconds(rest)
        step = timedelta(seconds=seconds)
    except ValueError, OverflowError:
        return None
    return (months, step) if months or step else None


def _describe_step(step: _Step) -> str:
    months, rest = step
    years, months = divmod(months, 12)
    parts = [f"{count} {unit}" if count == 1 else f"{count} {unit}s"
             for count, unit in ((years, "year"), (months, "month")) if count]  # fmt: skip
    if rest:
        parts.append(base.spell_duration(f"PT{int(rest.total_seconds())}S"))
    return " ".join(parts).removeprefix("1 ") if len(parts) == 1 else " ".join(parts)


def _repeat_from_midnight(step: _Step) -> tuple[NextTimes, ...]:
    """The times of an interval without a start are only known if it divides a day into whole minutes."""
    months, length = step
    if months or not length or length % timedelta(minutes=1) or timedelta(days=1) % length:
        return ()
    return (_build_interval_times(datetime(2024, 1, 1, tzinfo=UTC), step, None),)


def _build_interval_times(start: datetime, step: _Step, times: int | None) -> NextTimes:
    months, length = step

    def iter_times(since: datetime) -> Iterator[datetime]:
        # No month is longer than 31 days, so no time after `since` is skipped.
        first = int((since - start).total_seconds() // (months * 31 * 86_400 + length.total_seconds()))
        counts = itertools.count(max(first, 0)) if times is None else range(max(first, 0), times)
        with contextlib.suppress(OverflowError, ValueError):
            for count in counts:
                if (exact := _add_months(start, months * count) + length * count) > since:
                    yield exact

    return iter_times


def _add_months(start: datetime, months: int) -> datetime:
    """Return the same day a number of months later, or the last day of a shorter month."""
    year, month = divmod(start.year * 12 + start.month - 1 + months, 12)
    _, last_day = monthrange(year, month + 1)
    return start.replace(year=year, month=month + 1, day=min(start.day, last_day))


# --- words ------------------------------------------------------------------------------------------------------------


def _parse_words(text: str, zone: ZoneInfo, calendar: str) -> Schedule:
    """Parse schedules such as `daily at 02:30`, `every 15 minutes`, `Mondays and Thursdays at 04:00` or `12:00 on the
    last day of a month`.
    """
    every = re.fullmatch(r"every\s+(?:(\d{1,4})\s+)?(minute|hour)s?", text)
    if every or text == "hourly":
        count, unit = (int(every[1] or 1), every[2]) if every else (1, "hour")
        return Schedule(runs=_repeat_from_midnight((0, timedelta(**{f"{unit}s": count}))), is_understood=bool(count))
    clocks = [_parse_clock(match) for match in _CLOCK.finditer(text)]
    days = re.sub(r"[\s,]+", " ", _CLOCK.sub(" ", text)).strip()
    days = re.sub(r"(?: and| at| on)+$|^(?:at|on|and) ", "", re.sub(r"^(?:and )+", "", days)).strip()
    basic_rule = day_rules.parse_basic(days, calendar)
    rule = basic_rule or day_rules.parse_extended(days, calendar)
    if rule is None or not clocks or None in clocks:
        return Schedule(is_understood=False)
    runs = tuple(_build_daily_times(rule, time(*clock), zone) for clock in clocks if clock)
    return Schedule(is_by_clock=True, runs=runs, is_extended=basic_rule is None)


def _build_daily_times(is_scheduled: day_rules.DayRule, clock: time, zone: ZoneInfo) -> NextTimes:
    def iter_times(start: datetime) -> Iterator[datetime]:
        with contextlib.suppress(business_days.UnknownYear, OverflowError):
            day = last_day = start.astimezone(zone).date()
            while (day - last_day).days < MAX_PAUSE_DAYS:
                if is_scheduled(day) and (moment := datetime.combine(day, clock, zone).astimezone(UTC)) > start:
                    last_day = day
                    yield moment
                day += timedelta(days=1)

    return iter_times


def _parse_clock(match: re.Match[str]) -> tuple[int, int] | None:
    if match[6]:
        return (0, 0) if match[6] == "midnight" else (12, 0)
    hour, minute, half = int(match[1] or match[4]), int(match[2] or 0), match[3] or match[5]
    if half and not 1 <= hour <= 12:
        return None
    if half:
        hour = hour % 12 + (12 if half == "pm" else 0)
    return (hour, minute)
