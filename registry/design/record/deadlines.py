"""When a run's file is due, such as `04:00 Europe/London` or `2 hours after each run`, and which date its name has."""

import re
from dataclasses import dataclass
from datetime import timedelta
from functools import cache, lru_cache
from typing import Annotated, NamedTuple
from zoneinfo import available_timezones

from pydantic import AfterValidator, Field

from .base import build_error

WEEKDAYS = ("Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday")
BUSINESS_DAY = r"(?:business|working|work|banking|bank) ?day"
MAX_DAYS = 31
MAX_LENGTH = 300
UNCLEAR_ZONES = {
    "gmt": ("Europe/London", "UTC"),
    "bst": ("Europe/London", "UTC+1"),
    "cet": ("Europe/Berlin", "Europe/Paris", "UTC+1"),
    "cest": ("Europe/Berlin", "Europe/Paris", "UTC+2"),
    "eet": ("Europe/Athens", "UTC+2"),
    "est": ("America/New_York", "UTC-5"),
    "edt": ("America/New_York", "UTC-4"),
    "cst": ("America/Chicago", "UTC-6", "Asia/Shanghai"),
    "mst": ("America/Denver", "America/Phoenix"),
    "pst": ("America/Los_Angeles", "UTC-8"),
    "ist": ("Asia/Kolkata", "Europe/Dublin", "Asia/Jerusalem"),
    "aest": ("Australia/Sydney", "Australia/Brisbane"),
}
"""People mean these abbreviations with and without summer time."""
_CLEAR_ZONES = {
    "utc": "UTC", "z": "UTC", "uk": "Europe/London", "et": "America/New_York", "ct": "America/Chicago",
    "pt": "America/Los_Angeles", "sgt": "Asia/Singapore", "hkt": "Asia/Hong_Kong", "jst": "Asia/Tokyo",
}  # fmt: skip
_WORDS = {"an": "1", "one": "1", "two": "2", "three": "3", "four": "4", "noon": "12:00", "midnight": "24:00"}
_CLOCK = r"(\d{1,2})(?:[:.h]?([0-5]\d)(?::00)?)?(?!\d) ?(?:([ap])\.?m\b\.?)?"
_CLOCKS = re.compile(
    rf"(?:by |before |at )?(?P<clocks>{_CLOCK}(?:(?:, |,(?=\d\d?:)|,? and )(?>{_CLOCK}))*)"
    r"[ ,(]*(?P<zone>[a-z][^()]*)?\)?"
)
_DELAY = re.compile(
    r"(?:within |\+)?(?:(\d{1,3}) ?(?:hours?|hrs?|h) ?)?(?:(\d{1,5}) ?(?:minutes?|mins?) ?)?"
    r"(?:(?:after|of) (?:each |every |the )?run|later)?"
)
_UNIT = rf"{BUSINESS_DAY}|(?:calendar )?day|month"
_SHIFT = re.compile(
    rf"(?<![^ ])(?:(?:on )?(?:the )?(?P<word>next|following|previous|same) (?P<single>{_UNIT})"
    r"|t ?(?P<trade>[+-] ?\d\d?)"
    rf"|(?P<count>[+-]?\d\d?) (?P<unit>{_UNIT})s?(?: (?P<side>later|after|earlier|before)(?: (?:the|each) run)?)?)\b"
)
_WEEKDAY = re.compile(rf"\b(?:on )?({'|'.join(f'{name}|{name[:3]}' for name in WEEKDAYS).lower()})s?\b")
_FIX = "Write it like 04:00 Europe/London, 09:00 UTC on the next business day, or 2 hours after each run."


class Shift(NamedTuple):
    """A distance from the day of a run."""

    steps: int
    unit: str
    """The unit is "day", "business day" or "month"."""

    def __str__(self) -> str:
        if abs(self.steps) > 1:
            return f"{abs(self.steps)} {self.unit}s {'later' if self.steps > 0 else 'earlier'}"
        return f"the {('previous', 'same', 'next')[self.steps + 1]} {self.unit}"


@dataclass(frozen=True, slots=True)
class DueRule:
    """A parsed deadline: either times of day, or a delay after the run."""

    text: str
    """The one spelling that is stored."""
    clocks: tuple[timedelta, ...] = ()
    """The times of day, each as the time since midnight."""
    zone: str = ""
    shift: Shift | None = None
    """How many days after the run's day the file is due."""
    weekday: int | None = None
    delay: timedelta | None = None

    @property
    def is_for_each_run(self) -> bool:
        """Whether each run has its own deadline, as with a delay or with several times of day."""
        return len(self.clocks) != 1

    @property
    def is_time_of_day(self) -> bool:
        return not self.is_for_each_run and self.shift is None and self.weekday is None

    @property
    def days(self) -> int:
        """How many days, or business days, it can be after its run."""
        if self.weekday is not None:
            return len(WEEKDAYS)
        return self.shift.steps if self.shift else (self.delay or timedelta()).days

    @property
    def zone_key(self) -> str:
        """The zone's name for `ZoneInfo`. In the time zone database, fixed offsets have the opposite sign."""
        return re.sub(r"^UTC([+-]\d+)", lambda match: f"Etc/GMT{-int(match[1]):+}", self.zone)


@cache
def _index_zones() -> dict[str, str]:
    names = sorted(name for name in available_timezones() if "/" in name)
    of_cities = [name for name in names if re.fullmatch(r"(?:Africa|America|Asia|Europe|Pacific)/\w+", name)]
    zones = {name.partition("/")[2].lower(): name for name in (*of_cities, "Australia/Sydney", "Australia/Melbourne")}
    for hours in (*range(-12, 0), *range(1, 15)):
        zones |= dict.fromkeys((f"utc{hours:+}", f"utc{hours:+03}", f"utc{hours:+03}:00"), f"UTC{hours:+}")
    return zones | {name.lower(): name for name in names} | _CLEAR_ZONES


def _simplify(text: str) -> str:
    words = re.sub(r"\b12(?::00)? (?=noon|midnight)", "", text.lower()).split()
    return " ".join(_WORDS.get(word, word) for word in words)


@lru_cache(maxsize=1_024)
def parse_deadline(typed: str) -> DueRule:
    text = _simplify(typed)
    if match := re.fullmatch(r"([0-5]?\d) min(?:ute)?s? (?:after|past) (?:the|each|every) hour", text):
        clocks = tuple(timedelta(hours=hour, minutes=int(match[1])) for hour in range(24))
        return DueRule(f"{_count(int(match[1]), 'minute')} after the hour", clocks)
    if (match := _DELAY.fullmatch(text)) and re.search(r"within|\+|run|later", text):
        return _build_delay(int(match[1] or 0) * 60 + int(match[2] or 0))
    shift, weekday, day_words = None, None, ""
    if match := _SHIFT.search(text):
        shift = _parse_shift(match)
        if shift.unit == "month" or not 0 <= shift.steps <= MAX_DAYS:
            raise build_error("deadline", f"is not within {MAX_DAYS} days after the run", _FIX)
        day_words = f", {shift}" if shift.steps > 1 else f" on {shift}"
    elif match := _WEEKDAY.search(text):
        weekday = [name[:3].lower() for name in WEEKDAYS].index(match[1][:3])
        day_words = f" on {WEEKDAYS[weekday]}"
    if match:
        text = " ".join(f"{text[: match.start()]} {text[match.end() :]}".split()).strip(", ")
    match = _CLOCKS.fullmatch(text)
    if match is None:
        raise build_error("deadline", "is not a time of day", _write_fix(typed))
    times = sorted({_parse_clock(*clock) for clock in re.findall(_CLOCK, match["clocks"])})
    if len(times) > (1 if day_words else 24):
        raise build_error("deadline", "has too many times of day", _FIX)
    zone = _index_zones().get((match["zone"] or "").removesuffix(" time").replace(" ", "_"))
    if zone is None:
        if other_words := _find_words_beside_zone(match["zone"] or ""):
            raise build_error("deadline", f"has words that the registry can't read: “{other_words}”", _FIX)
        message = "needs a time zone that is named after a city" if match["zone"] else "has no time zone"
        raise build_error("deadline", message, _write_fix(typed))
    spelled = ", ".join(f"{hour:02}:{minute:02}" for hour, minute in times)
    clocks = tuple(timedelta(hours=hour, minutes=minute) for hour, minute in times)
    return DueRule(f"{spelled} {zone}{day_words}", clocks, zone, shift, weekday)


def _find_words_beside_zone(text: str) -> str:
    """Return the words before a time zone, or else those after it. Return "" if the text has no time zone."""
    words = text.removesuffix(" time").replace(",", " ").split()
    for start in range(len(words)):
        for end in (start + 2, start + 1):
            name = "_".join(words[start:end])
            if name in _index_zones() or name in UNCLEAR_ZONES:
                return " ".join(words[:start] or words[end:])
    return ""


def list_meanings(typed: str) -> list[str]:
    """Return the text once for each meaning of its first ambiguous word."""
    meanings = UNCLEAR_ZONES | dict.fromkeys(("eod", "cob", "end of day", "close of business"), ("17:00", "24:00"))
    match = re.search(rf"(?ai)(?<![a-z/])({'|'.join(meanings)})(?![\w+-])", typed)
    return [typed.replace(match[0], meaning) for meaning in meanings[match[0].lower()]] if match else []


def _write_fix(typed: str) -> str:
    meanings = list_meanings(typed)
    return f"Do you mean {' or '.join(meanings)}?" if meanings else _FIX


def _count(number: int, unit: str) -> str:
    return f"{number} {unit}{'' if number == 1 else 's'}"


def _build_delay(minutes: int) -> DueRule:
    if not 0 < minutes <= MAX_DAYS * 24 * 60:
        raise build_error("deadline", f"is not within {MAX_DAYS} days after the run", _FIX)
    length = _count(minutes, "minute") if minutes % 60 else _count(minutes // 60, "hour")
    return DueRule(f"{length} after each run", delay=timedelta(minutes=minutes))


def _parse_clock(hour_text: str, minute_text: str, half: str) -> tuple[int, int]:
    hour, minute = int(hour_text), int(minute_text or 0)
    if (hour, minute) > ((12, 59) if half else (24, 0)):
        raise build_error("deadline", "is not a time of day", _FIX)
    if half:
        hour = hour % 12 + (12 if half == "p" else 0)
    return hour, minute


def _parse_shift(match: re.Match[str]) -> Shift:
    # Banks write T+1 for the next business day.
    if match["trade"]:
        return Shift(int(match["trade"].replace(" ", "")), "business day")
    unit = re.sub(BUSINESS_DAY, "business day", match["single"] or match["unit"]).removeprefix("calendar ")
    if match["word"]:
        return Shift({"previous": -1, "same": 0}.get(match["word"], 1), unit)
    steps = int(match["count"])
    return Shift(-abs(steps) if match["side"] in ("earlier", "before") else steps, unit)


def parse_name_date(typed: str) -> Shift:
    match = _SHIFT.fullmatch(re.sub(r"^([+-]\d+|0)$", r"\1 days", _simplify(typed)))
    if match is None:
        fix = "Write it like the same day, the next day, the previous business day, or 2 days earlier."
        raise build_error("name_date", "is not a distance from the day of the run", fix)
    return _parse_shift(match)


Deadline = Annotated[str, Field(max_length=MAX_LENGTH), AfterValidator(lambda typed: parse_deadline(typed).text)]
NameDate = Annotated[str, Field(max_length=100), AfterValidator(lambda typed: str(parse_name_date(typed)))]
