"""The days of a schedule in words, such as `mondays and thursdays` or `the third business day of each month`."""

import re
from collections.abc import Callable
from datetime import date, timedelta
from functools import partial

from ..record.deadlines import BUSINESS_DAY, WEEKDAYS
from .business_days import is_business_day

DayRule = Callable[[date], bool]
_NUMBERS = {name.lower(): number for number, name in enumerate(WEEKDAYS)}
_NUMBERS |= {name[:3]: number for name, number in _NUMBERS.items()}
WEEKDAY = f"(?:{'|'.join(_NUMBERS)})"
_OTHER_NAMES = {name[:2]: name for name in _NUMBERS} | {"tues": "tue", "thur": "thu", "thurs": "thu"}
_COUNTS = {"two": 2, "three": 3, "2": 2, "3": 3}
_ORDINALS = ("first", "second", "third", "fourth", "fifth", "sixth", "seventh", "eighth", "ninth", "tenth")
_ORDINAL = rf"(?:{'|'.join(_ORDINALS)}|(?:[12]?[1-9]|[123]0|31)(?:st|nd|rd|th))"
_PLACE = rf"(?:{_ORDINAL}[ -](?:to[ -])?last|last|{_ORDINAL})"
_EACH = r"(?:on |every |each )?"
_MONTHLY = r"(?:monthly )?(?:on )?(?:the )?"
_MONTH = r"(?:of )?(?:a|the|each|every)? ?month"
_MIXED_PLACES = re.compile(
    r"(?P<before>[^;]*?)\b(?P<numbers>\d\d?(?:st|nd|rd|th)(?:(?:,|,? and)(?: the)? \d\d?(?:st|nd|rd|th)){0,8}),? and "
    rf"(?:the )?last (?P<unit>{BUSINESS_DAY}|weekday)s?(?: (?:of|in) (?:a |the |each |every )?month)?(?![^;]* of )"
    r"(?P<after>[^;]*)",
    re.IGNORECASE,
)
_MONTHS_IN = {"month": 1, "quarter": 3, "year": 12}


def parse_basic(text: str, calendar: str) -> DayRule | None:
    """Return the rule for one of the basic forms, such as `daily` or `mondays`, or None.

    Add new forms to `parse_extended`. One here would give signed records deadlines that nobody asked for.
    """
    if re.fullmatch(r"daily|nightly|(?:every|each) (?:day|night)|", text):
        return lambda _: True
    if re.fullmatch(rf"{_EACH}(?:working |work|business )days?", text):
        return partial(is_business_day, calendar=calendar)
    if weekdays := parse_weekdays(text):
        return lambda day: day.weekday() in weekdays
    if match := re.fullmatch(rf"{_MONTHLY}last (?:(two|three|2|3) )?days? {_MONTH}", text):
        last_days = timedelta(days=_COUNTS.get(match[1], 1))
        return lambda day: (day + last_days).month != day.month
    if re.fullmatch(rf"{_MONTHLY}first day {_MONTH}|monthly", text):
        return lambda day: day.day == 1
    match = re.fullmatch(rf"{_MONTHLY}(?:day )?(\d{{1,2}})(?:st|nd|rd|th)?(?: day)?(?: {_MONTH})?", text)
    if match and 1 <= (number := int(match[1])) <= 31:
        return lambda day: day.day == number
    return None


def parse_extended(text: str, calendar: str) -> DayRule | None:
    text = re.sub(r"\w+", lambda word: _OTHER_NAMES.get(word[0], word[0]), text)
    text = re.sub(BUSINESS_DAY, "business day", re.sub(" ?[-–] ?", "-", text))
    return parse_basic(text, calendar) or _parse_fortnight(text) or _parse_places(text, calendar)


def parse_weekdays(text: str) -> set[int]:
    """Parse `every monday`, `mondays and thursdays` or `monday to friday`. Monday is 0."""
    if match := re.fullmatch(rf"{_EACH}week(day|end)s?", text):
        return {0, 1, 2, 3, 4} if match[1] == "day" else {5, 6}
    day_names = re.sub(r"^(?:weekly )?(?:on )?(?:every |each )?", "", text)
    if span := re.fullmatch(rf"({WEEKDAY})s?(?: to |-| through )({WEEKDAY})s?", day_names):
        first, last = _NUMBERS[span[1]], _NUMBERS[span[2]]
        return {day % 7 for day in range(first, first + (last - first) % 7 + 1)}
    if not re.fullmatch(rf"{WEEKDAY}s?(?:(?: and|,| or)* {WEEKDAY}s?)*", day_names):
        return set()
    return {_NUMBERS[name] for name in re.findall(WEEKDAY, day_names)}


def list_mixed_meanings(text: str) -> list[str]:
    """In `15th and last business day`, the 15th may be a date. Return the text with each meaning spelled out."""
    match = _MIXED_PLACES.search(text)
    if match is None:
        return []
    meanings = []
    for counted_unit in ("", f" {match['unit']}"):
        parts = (f"{match['numbers']}{counted_unit}", f"last {match['unit']}")
        spelled = "; ".join(f"{match['before'].lstrip()}{part} of the month{match['after']}" for part in parts)
        meanings.append(text.replace(match[0].lstrip(), spelled))
    return meanings


def _parse_fortnight(text: str) -> DayRule | None:
    match = re.fullmatch(rf"every other ({WEEKDAY}) (?:from|starting) (\d{{4}}-\d\d-\d\d)", text)
    if match is None:
        return None
    try:
        first = date.fromisoformat(match[2])
    except ValueError:
        return None
    if first.weekday() != _NUMBERS[match[1]]:
        return None
    return lambda day: day >= first and (day - first).days % 14 == 0


def _parse_places(text: str, calendar: str) -> DayRule | None:
    """Parse `1st and 15th`, `first monday of the month` or `last business day of each quarter`."""
    match = re.fullmatch(
        rf"{_MONTHLY}({_PLACE}(?:(?: and)?(?: the)? {_PLACE}){{0,9}})(?: (day|business day|weekday|{WEEKDAY})s?)?"
        r"(?: (?:of|in) (?:a |the |each |every )?(week|month|quarter|year))?",
        text,
    )
    if match is None or (match[2] and not match[3] and not text.startswith("monthly")):
        return None
    places = {_parse_place(words) for words in re.findall(_PLACE, match[1])}
    is_counted = parse_basic(f"every {match[2] or 'day'}", calendar)
    assert is_counted is not None
    return partial(_is_at_place, places, is_counted, match[3] or "month")


def _parse_place(words: str) -> int:
    """The first is 1, and the last is -1."""
    ordinal = re.split("[ -]", words)[0].replace("last", "first")
    number = _ORDINALS.index(ordinal) + 1 if ordinal in _ORDINALS else int(ordinal[:-2])
    return -number if words.endswith("last") else number


def _is_at_place(places: set[int], is_counted: DayRule, period: str, day: date) -> bool:
    """Whether the day has one of these places among the counted days of its period. The last has the place -1."""

    def identify_period(other: date) -> tuple[int, int]:
        return other.isocalendar()[:2] if period == "week" else (other.year, (other.month - 1) // _MONTHS_IN[period])

    for place in places if is_counted(day) else ():
        other, count = day, 0
        while count <= abs(place) and identify_period(other) == identify_period(day):
            count += is_counted(other)
            other += timedelta(days=-1 if place > 0 else 1)
        if count == abs(place):
            return True
    return False
