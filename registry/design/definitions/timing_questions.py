"""What a schedule leaves open, with its possible meanings."""

import re
from collections.abc import Iterable, Iterator
from datetime import date
from typing import NamedTuple

from ..record.base import MAX_LINE_LENGTH
from ..record.deadlines import WEEKDAYS, list_meanings
from . import day_rules, due_times, files
from .due_times import DAY, Obstacle, Timetable, Timing

_BRITISH = ("GB-ENG", "GB-SCT", "GB-NIR")
_PLACES = ("first day", "first business day", "last day", "last business day")
_PERIOD = re.compile(
    r"(?i)(?:(?P<period>week|month|quarter|year)ly|(?P<ended>month|quarter|year)[ -]end"
    r"|(?:at )?(?:the )?end of (?:the |each )?(?P<ending>month|quarter|year))"
    r"(?=$|,? (?:at )?\d\d?(?:[:.h]\d\d| ?[ap]m))"
)
"""A period without its day, and perhaps with a time."""


class Question(NamedTuple):
    text: str
    field: str
    choices: dict[str, str]
    """The values for this field of the definition, by their labels."""


def list_questions(timing: Timing, today: date) -> list[Question]:
    timetable = due_times.read(timing)
    return [*_ask_for_days(timetable, today), *_ask_for_calendar(timetable), *_ask_for_files(timetable)]


def _ask(text: str, field: str, answers: Iterable[str]) -> Question:
    return Question(text, field, {answer: answer for answer in answers if len(answer) <= MAX_LINE_LENGTH})


def _ask_for_days(timetable: Timetable, today: date) -> Iterator[Question]:
    text = timetable.timing.schedule
    match = re.search(r"(?i)(?:monthly on )?(?:the )?\b(?:29th|30th|31st)(?: of \w+ month)?", text)
    if match and timetable.schedule.runs:
        last_day = text.replace(match[0], "last day of the month")
        yield _ask("Months without this day have no run. Do you mean the last day?", "schedule", [last_day])
    if match := _PERIOD.match(text):
        yield _ask("On which day?", "schedule", (days + text[match.end() :] for days in _list_days(match)))
    elif timetable.schedule.is_understood:
        return
    elif meanings := list_meanings(text):
        yield _ask("Which time do you mean?", "schedule", meanings)
    elif match := re.match(rf"(?i)every (?:other|second) ({day_rules.WEEKDAY})\b(?: from [\d-]+)?", text):
        weekdays = day_rules.parse_weekdays(match[1].lower())
        days = [today + count * DAY for count in range(14)]
        starts = [day for day in days if day.weekday() in weekdays]
        answers = (f"every other {match[1]} from {day}{text[match.end() :]}" for day in starts)
        yield _ask("Which run is the next?", "schedule", answers)


def _list_days(match: re.Match[str]) -> list[str]:
    period = (match["period"] or match["ending"] or match["ended"]).lower()
    if period == "week":
        return [f"{weekday}s" for weekday in WEEKDAYS]
    places = _PLACES if match["period"] else _PLACES[2:]
    return [f"{place} of each {period}" for place in places]


def _ask_for_calendar(timetable: Timetable) -> Iterator[Question]:
    timing, calendar = timetable.timing, timetable.schedule.calendar
    if timetable.obstacle == Obstacle.NO_CALENDAR:
        calendars = _BRITISH if timetable.run_zone.key == "Europe/London" else ("TARGET2", "GB-ENG", "US")
        yield _ask("Whose holidays? Choose, or type another holiday calendar.", "holiday_calendar", calendars)
    elif calendar == "GB":
        yield _ask("GB only has the holidays that all its parts share. Which part?", "holiday_calendar", _BRITISH)
    elif calendar and not timetable.schedule.skips_holidays:
        yield _ask(
            "Files are also expected on holidays. Leave those out?", "schedule", [f"{timing.schedule} except holidays"]
        )


def _ask_for_files(timetable: Timetable) -> Iterator[Question]:
    timing = timetable.timing
    if not timing.deadline:
        return
    is_unclear = timetable.obstacle == Obstacle.NOT_ASKED or (timetable.skips_runs and not timetable.obstacle)
    if is_unclear and not timing.file_expected:
        choices = {"A file each run": "each_run", "A file each day": "each_day"}
        yield Question("What should be checked?", "file_expected", choices)
    elif not timing.date_in_name and files.has_date(timing.file_pattern):
        dates = ("the same day", "the previous day", "the previous business day", "the next business day")
        yield _ask("To match files by name: which date does a run's file name have?", "date_in_name", dates)
