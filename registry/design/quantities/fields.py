"""The quantities that fields of a record measure, and the conversion of typed text to their values.

A *reading* is one possible meaning of a text: `1,500` can be 1500 or 1.5.
"""

import re
import unicodedata
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from fractions import Fraction
from types import UnionType
from typing import Any, Literal, Union, get_args, get_origin

from pydantic.fields import FieldInfo

from ..record.base import MAX_LIST_LENGTH, Decimal, Duration, Percent, get_unit, to_seconds
from ..record.policy import DAY_MS
from .numbers import (
    AMOUNT,
    DIGITS,
    UnclearQuantity,
    format_number,
    has_raised_digits,
    parse_amount,
    parse_number,
    strip_qualifiers,
)
from .rates import COUNT_NOUNS, parse_rate
from .times import MAX_LENGTH, SECONDS, parse_duration, parse_lengths

Measure = Literal["duration", "percent", "decimal", "whole"]
PERIODS = {"per second": 1, "per minute": 60, "per day": 86_400}
"""The seconds of the period in each unit of a rate."""
CAN_BE_NONE = ("rto", "rpo", "max_lag_seconds", "max_retries")
"""Fields in which words such as "none" mean 0."""
MAX_VALUES = {"multiplier": 100, "delays_ms": DAY_MS}
"""Plausible maximum values of fields without a limit. They help to decide whether a point or comma separates decimals
or thousands.
"""
_NONE = re.compile(
    r"(?:none|no|nothing|never|zero|keine?r?)(?: (?:data(?: loss)?|downtime|lag|retry|retries|loss))?", re.I
)
_RANGE = re.compile(
    rf"(?:between\s+)?({DIGITS})\s*([A-Za-z%]*)\s*(?:-|–|—|\.\.+|to\b|and\b|or\b|bis\b)\s*({DIGITS})\s*(.*)"
)
_PERCENT = re.compile(rf"({DIGITS})\s*(?:%|percent|per cent|pct|prozent)?", re.IGNORECASE)
_COUNT = re.compile(rf"({AMOUNT})\s*(?:(?i:{COUNT_NOUNS})|[x×])?\.?")
_SEPARATOR = re.compile(r"\s*(?:[;\n/]|(?<![0-9]),|,(?![0-9])|\band\b|\bor\b|→|->)\s*")
_NUMBER_AND_UNIT = re.compile(rf"({DIGITS})\s*(.*)")


@dataclass(frozen=True, slots=True)
class Quantity:
    """The kind of quantity that a field measures, with its unit and its limits."""

    measure: Measure
    unit: str = ""
    lowest: int | None = None
    highest: int | None = None
    can_be_none: bool = False

    def read(self, text: str) -> int | str | None:
        """Return the value as it is stored, or None if the text is not such a quantity. Raises UnclearQuantity if it is
        ambiguous.
        """
        text = " ".join(text.split())
        if len(text) > MAX_LENGTH:
            return None
        text = self._remove_own_unit(text)
        if has_raised_digits(text):
            return None
        text = unicodedata.normalize("NFKC", text)
        if self.can_be_none and _NONE.fullmatch(text):
            return "PT0S" if self.measure == "duration" else 0
        if match := _RANGE.fullmatch(strip_qualifiers(text)):
            self._refuse_range(*match.groups())
            return None
        parsers: dict[Measure, Callable[[str], int | str | None]] = {
            "duration": parse_duration,
            "percent": self._read_decimal,
            "decimal": self._read_decimal,
            "whole": self._read_integer,
        }
        return parsers[self.measure](text)

    def read_list(self, text: str) -> list[int] | None:
        """Return the values of a list. A number without a unit has the unit of the next one, so `1, 2, 4 s` are
        seconds.
        """
        lines = (" ".join(line.split()) for line in text.splitlines())
        entries = [entry for entry in _SEPARATOR.split("\n".join(filter(None, lines)).strip("[]()")) if entry]
        if len(entries) > 5 * MAX_LIST_LENGTH:
            return None
        if len(entries) == 1 and (split_entries := self._split_grouped_digits(entries[0])):
            entries = split_entries
        unit = ""
        values = []
        for entry in reversed(entries):
            match = _NUMBER_AND_UNIT.fullmatch(entry)
            unit = match[2] if match and match[2] else unit
            value = self.read(f"{match[1]} {unit}" if match else entry)
            if not isinstance(value, int):
                return None
            values.append(value)
        return values[::-1]

    def _remove_own_unit(self, text: str) -> str:
        """Remove a unit such as `KB` from the end. Case matters, because `Mb` is not `MB`."""
        # The readers of times, rates and percentages need the unit, because they convert others to it.
        is_converted = self.measure != "decimal" and self.unit in (*SECONDS, *PERIODS, "%")
        if not self.unit or is_converted:
            return text
        match = re.fullmatch(rf"(.*[0-9 ]){re.escape(self.unit)}", strip_qualifiers(text))
        return match[1].strip() if match else text

    def _split_grouped_digits(self, text: str) -> list[str]:
        """Split text such as `500,502,503` or `500 502` if it can only be several values of this field, and not one
        number.
        """
        match = re.fullmatch(rf"({DIGITS})(\s*[A-Za-z%]*)", text)
        parts = re.split(r"[, ]", match[1]) if match else []
        if match is None or len(parts) < 2:
            return []
        entries = [part + match[2] for part in parts]
        single_values = _list_values(self._list_readings(text))
        in_range = [value for value in single_values if self._is_in_range(value) and value.denominator == 1]
        if in_range and all(
            self._is_in_range(value) for entry in entries for value in _list_values(self._list_readings(entry))
        ):
            as_list = ", ".join(format_number(_list_values(self._list_readings(entry))[0]) for entry in entries)
            raise UnclearQuantity.from_readings(
                [f"{meaning} {self.unit}".strip() for meaning in (format_number(in_range[0]), as_list)]
            )
        return [] if in_range else entries

    def _refuse_range(self, low: str, low_unit: str, high: str, high_unit: str) -> None:
        ends = [f"{low} {low_unit or high_unit}".strip(), f"{high} {high_unit}".strip()]
        if all(self.read(end) is not None for end in ends):
            raise UnclearQuantity.from_readings(ends)

    def _read_integer(self, text: str) -> int | None:
        readings = self._list_readings(text)
        first, *others = readings or [(Fraction(-1), "")]
        if not readings:
            return None
        candidates = [first, *(reading for reading in others if reading[0].denominator == 1)]
        in_range = [reading for reading in candidates if self._is_in_range(reading[0])] or candidates[:1]
        if len(in_range) > 1:
            raise UnclearQuantity.from_readings([description for _, description in in_range])
        value = in_range[0][0]
        if value.denominator != 1:
            ends = " and ".join(f"{neighbor} {self.unit}".strip() for neighbor in (int(value), int(value) + 1))
            raise UnclearQuantity(f"lies between {ends}", "Write one of the two: only whole numbers are kept.")
        return int(value)

    def _is_in_range(self, value: Fraction) -> bool:
        return (self.lowest is None or value >= self.lowest) and (self.highest is None or value <= self.highest)

    def _list_readings(self, text: str) -> list[tuple[Fraction, str]]:
        """Return the possible meanings in the field's unit, each with a description. The English one comes first."""
        if self.unit in SECONDS:
            return self._list_time_readings(text)
        if self.unit == "%":
            match = _PERCENT.fullmatch(strip_qualifiers(text))
            parsed = parse_number(match[1]) if match else None
            return [(value, f"{format_number(value)} %") for value in parsed.readings] if parsed else []
        period = PERIODS.get(self.unit)
        match = _COUNT.fullmatch(strip_qualifiers(text))
        values: Iterable[Fraction] = parse_amount(match[1]) if match else ()
        if not match and period:
            values = (rate * period for rate in parse_rate(text))
        return [(value, f"{format_number(value)} {self.unit}".strip()) for value in values]

    def _list_time_readings(self, text: str) -> list[tuple[Fraction, str]]:
        text = strip_qualifiers(text)
        unit_seconds = SECONDS[self.unit]
        if text.startswith("P") and (exact := parse_duration(text)):
            return [(to_seconds(exact) / unit_seconds, exact)]
        return [
            (length / unit_seconds, description)
            for length, description in parse_lengths(f"{text} {self.unit}" if parse_number(text) else text)
        ]

    def _read_decimal(self, text: str) -> str | None:
        """Return a decimal number with a point. Numbers in that format stay as written."""
        text = strip_qualifiers(text)
        match = (
            _PERCENT.fullmatch(text)
            if self.measure == "percent"
            else re.fullmatch(rf"[x×]?\s*({DIGITS})\s*[x×]?", text)
        )
        parsed = parse_number(match[1]) if match else None
        if match is None or parsed is None:
            return None
        in_range = [value for value in parsed.readings if self._is_in_range(value)] or [parsed.value]
        if len(in_range) > 1 and in_range[0] < in_range[1]:
            raise UnclearQuantity.from_readings([format_number(value) for value in in_range])
        return match[1] if re.fullmatch(r"[0-9]+(?:\.[0-9]+)?", match[1]) else format_number(in_range[0])


def _list_values(readings: list[tuple[Fraction, str]]) -> list[Fraction]:
    return [value for value, _ in readings]


def get_quantity(name: str, info: FieldInfo) -> Quantity | None:
    """Return the quantity of a field by its type and unit, or None for text, choices and parts."""
    kind = get_scalar_type(info.annotation)
    can_be_none = name in CAN_BE_NONE
    if kind == Duration:
        return Quantity("duration", can_be_none=can_be_none)
    if kind == Percent:
        return Quantity("percent", "%", 0, 100)
    if kind == Decimal:
        return Quantity("decimal", get_unit(name, info), highest=MAX_VALUES.get(name))
    if int not in (kind, *get_args(kind)[:1]):
        return None
    limits = [
        *info.metadata,
        *(limit for constraint in get_args(kind)[1:] for limit in getattr(constraint, "metadata", ())),
    ]
    lowest = next((limit.ge for limit in limits if hasattr(limit, "ge")), None)
    highest = next((limit.le for limit in limits if hasattr(limit, "le")), None)
    return Quantity("whole", get_unit(name, info), lowest, highest or MAX_VALUES.get(name), can_be_none)


def get_scalar_type(annotation: Any) -> Any:
    """Return the type of a single value, without `| None`, and for a list the type of its items."""
    if get_origin(annotation) in (Union, UnionType):
        return next(member for member in get_args(annotation) if member is not type(None))
    return get_args(annotation)[0] if get_origin(annotation) is tuple else annotation
