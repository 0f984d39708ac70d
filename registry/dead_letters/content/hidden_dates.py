"""Finds masked dates and times in a text, however they were stored and however the text writes them."""

import calendar
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from datetime import date, datetime, time, timedelta

EPOCH = datetime.combine(date(1970, 1, 1), time())
MAX_DAYS = 50_000
"""A number up to this may count the days since 1970, as Avro's dates do."""
MIN_SECONDS, MAX_SECONDS = 1_000_000, MAX_DAYS * 86_400
UNITS_PER_SECOND = (1, 10**3, 10**6, 10**9)
MAX_LENGTH = 60
A_DAY = timedelta(days=1)
_MONTHS = ("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec")
_MONTH = rf"(?:{'|'.join(_MONTHS)})[a-z]{{0,6}}\.?"
_CLOCK = r"(?:(?:t|,? (?:at )?)\d\d?:\d\d(?::\d\d(?:[.,]\d{1,9})?)?(?:z|[+-]\d\d:?\d\d)?)?"
_DAY = r"\d\d?(?:st|nd|rd|th)?"
_FORMS = (
    r"\d{4}(?:[-/.]|, ?)\d\d?(?:[-/.]|, ?)\d\d?",
    r"\d\d?[-/.]\d\d?[-/.](?:\d{4}|\d\d)",
    r"(?:19|20)\d{6}",
    rf"{_DAY}\.?[ -]?{_MONTH},?[ -]?(?:\d{{4}}|\d\d)",
    rf"{_MONTH} {{1,2}}{_DAY},?(?: \d\d:\d\d:\d\d(?: [a-z0-9:+-]{{1,9}})?)? \d{{4}}",
)
_DATE = re.compile(rf"(?<!\d)(?:{'|'.join(_FORMS)})(?!\d){_CLOCK}", re.ASCII)
_TIME = re.compile(r"(\d\d?):(\d\d)(?::(\d\d)(?:[.,]\d+)?)?(?:[+-]\d\d:?\d\d| [a-z0-9:+-]+(?= ))?", re.ASCII)
_INTEGER = re.compile(r"-?[0-9]{1,19}")


class HiddenDates:
    """The dates that masked values may stand for. Without a schema, any whole number may be one."""

    def __init__(self, values: Iterable[str]) -> None:
        self._clocks_by_day: dict[date, set[time]] = {}
        for value in values:
            for moment in _list_moments(value):
                self._clocks_by_day.setdefault(moment.date(), set()).add(moment.time())

    def __bool__(self) -> bool:
        return bool(self._clocks_by_day)

    def find(self, lowered: str) -> Iterator[tuple[int, int]]:
        for match in _DATE.finditer(lowered) if self._clocks_by_day else ():
            if any(map(self._is_hidden, _parse(match[0]))):
                yield match.span()

    def _is_hidden(self, moment: datetime) -> bool:
        clocks = self._clocks_by_day.get(moment.date(), set())
        if clocks and (moment.time() == time() or time() in clocks):
            return True
        # In another time zone, only the hour and the quarter of it differ.
        for day in (moment.date() - A_DAY, moment.date(), moment.date() + A_DAY):
            for clock in self._clocks_by_day.get(day, ()):
                is_same_minute = (clock.minute - moment.minute) % 15 == 0 and moment.second in (0, clock.second)
                if is_same_minute and moment.time() != time():
                    return True
        return False


def _list_moments(value: str) -> Iterator[datetime]:
    if len(value) > MAX_LENGTH:
        return
    if match := _DATE.match(value.lower()):
        yield from _parse(match[0])
    if not _INTEGER.fullmatch(value):
        return
    number = int(value)
    if abs(number) <= MAX_DAYS:
        yield EPOCH + timedelta(days=number)
    for units in UNITS_PER_SECOND:
        if MIN_SECONDS <= abs(number) // units <= MAX_SECONDS:
            yield EPOCH + timedelta(seconds=number // units)


def _parse(text: str) -> Iterator[datetime]:
    """Yield each reading of a date: 02/03/89 may be in February or March, and in either century."""
    clock = time()
    if clock_match := _TIME.search(text):
        with suppress(ValueError):
            clock = time(int(clock_match[1]), int(clock_match[2]), int(clock_match[3] or 0))
        text = f"{text[: clock_match.start()]} {text[clock_match.end() :]}"
    for year, month, day in _list_orders(text):
        for full_year in (1900 + year, 2000 + year) if year < 100 else (year,):
            if 1 < full_year < 9999 and 1 <= month <= 12 and 1 <= day <= calendar.monthrange(full_year, month)[1]:
                yield datetime.combine(date(full_year, month, day), clock)


def _list_orders(text: str) -> list[tuple[int, int, int]]:
    digits = re.findall(r"[0-9]+", text)
    if len(digits) == 1:
        digits = [digits[0][:4], digits[0][4:6] or "0", digits[0][6:] or "0"]
    numbers = [int(part) for part in digits]
    if month := next((number for number, name in enumerate(_MONTHS, 1) if name in text), None):
        return [(numbers[-1], month, numbers[0])]
    if len(numbers) < 3:
        return []
    first, second, third = numbers[:3]
    return [(first, second, third)] if len(digits[0]) == 4 else [(third, second, first), (third, first, second)]
