"""Parses durations: `2 minutes`, `1h 30m`, `0,2s`, `PT15M`, `7 days (P7D)`."""

import itertools
import re
from fractions import Fraction

from pydantic import TypeAdapter, ValidationError

from ..record.base import Duration, to_seconds
from .numbers import DIGITS, UnclearQuantity, format_number, parse_number, strip_qualifiers

SECONDS = {
    "ms": Fraction(1, 1_000),
    "s": Fraction(1),
    "min": Fraction(60),
    "h": Fraction(3_600),
    "d": Fraction(86_400),
    "w": Fraction(604_800),
    "month": Fraction(2_592_000),
    "year": Fraction(31_536_000),
}
_UNITS = {
    word: unit
    for unit, words in {
        "ms": "ms msec msecs millis millisecond milliseconds millisekunden",
        "s": "s sec secs second seconds sek sekunde sekunden",
        "min": "m min mins minute minutes minuten",
        "h": "h hr hrs hour hours std stunde stunden",
        "d": "d day days tag tage tagen",
        "w": "w wk wks week weeks woche wochen",
        "month": "month months monat monate monaten",
        "year": "y yr yrs year years jahr jahre jahren",
    }.items()
    for word in words.split()
}
_ITEM = re.compile(rf"({DIGITS}|[A-Za-z]+(?=[\s-]))[\s-]*([A-Za-z]+)\.?(?:\s*,\s*|\s+and\s+|\s*)", re.IGNORECASE)
_WORDS_AND_ISO = re.compile(r"(.*?)\s*\((P[0-9DWTHMS]+)\)")
_DURATION = TypeAdapter(Duration)
MAX_LENGTH = 300
"""The maximum length, in characters, of a text that is parsed as a duration."""


def get_unit_seconds(word: str) -> Fraction | None:
    """Return the length of a unit in seconds. A capital M alone is refused, since it could mean month, minute or
    million.
    """
    unit = None if word == "M" else _UNITS.get(word.lower())
    return SECONDS[unit] if unit else None


def parse_lengths(text: str) -> list[tuple[Fraction, str]]:
    """Return the possible durations in seconds, each with a description. The English one comes first."""
    items = []
    position = 0
    while position < len(text):
        match = _ITEM.match(text, position)
        parsed = parse_number(match[1]) if match else None
        length = get_unit_seconds(match[2]) if match else None
        if match is None or parsed is None or length is None:
            return []
        items.append([(value * length, f"{format_number(value)} {match[2]}") for value in parsed.readings])
        position = match.end()
    readings = itertools.product(*items[:6]) if items and len(items) <= 6 else ()
    return [
        (
            sum((part_length for part_length, _ in reading), Fraction()),
            " ".join(description for _, description in reading),
        )
        for reading in readings
    ]


def parse_duration(text: str) -> str | None:
    """Convert text to an ISO 8601 duration, or return None for other text.

    Raises UnclearQuantity if it is ambiguous.
    """
    text = strip_qualifiers(" ".join(text.split()))
    if len(text) > MAX_LENGTH:
        return None
    if match := _WORDS_AND_ISO.fullmatch(text):
        return _reconcile(match[1], match[2])
    if text.startswith("P"):
        return _validate_iso(text)
    if text == "0":
        return "PT0S"
    if parse_number(text):
        raise UnclearQuantity("has no unit", f"Write {text} minutes, {text} hours or {text} days.")
    readings = parse_lengths(text)
    integer_readings = [(length, description) for length, description in readings if length.denominator == 1]
    if readings and not integer_readings:
        raise UnclearQuantity("is not a whole number of seconds", "Write whole seconds.")
    if readings and (len(integer_readings) > 1 or integer_readings[0] != readings[0]):
        raise UnclearQuantity.from_readings([description for _, description in readings])
    return format_iso(int(integer_readings[0][0])) if integer_readings else None


def _reconcile(words: str, exact: str) -> str | None:
    """Return the exact value in `15 minutes (PT15M)`, if the words before it mean the same."""
    from_iso = _validate_iso(exact)
    from_words = parse_duration(words) if from_iso else None
    if from_iso and from_words and to_seconds(from_words) != to_seconds(from_iso):
        raise UnclearQuantity.from_readings([words, exact])
    return from_iso if from_words else None


def _validate_iso(text: str) -> str | None:
    try:
        return _DURATION.validate_python(text)
    except ValidationError:
        return None


def format_iso(total_seconds: int) -> str | None:
    """Convert seconds to an ISO 8601 duration in its usual form: P7D, PT15M."""
    days, rest = divmod(total_seconds, 86_400)
    if days > 99_999:
        return None
    hours, rest = divmod(rest, 3_600)
    minutes, rest = divmod(rest, 60)
    date = f"{days}D" if days else ""
    time = "".join(f"{count}{unit}" for count, unit in ((hours, "H"), (minutes, "M"), (rest, "S")) if count)
    if time:
        return f"P{date}T{time}"
    return f"P{date}" if date else "PT0S"
