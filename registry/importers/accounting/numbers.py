"""Tells whether a number of the text can be a value of the record, in some unit."""

import math
import re
from collections.abc import Iterable, Iterator

NUMBER = re.compile(r"[0-9]{1,15}(?:[.,'’_ \xa0\u202f][0-9]{3}(?![0-9])){0,5}(?:[.,][0-9]{1,15})?")
SECONDS = {"w": 604_800, "d": 86_400, "h": 3_600, "m": 60, "s": 1}
FACTORS = (*SECONDS.values(), 24, 1_440, 2_592_000, 31_536_000)
_TERM = re.compile(r"(?i)([0-9]{1,15}(?:\.[0-9]{1,9})?) ?(ms|[wdhms])")


def list_numbers(text: str) -> Iterator[float]:
    """Yield the numbers in a stored value, and the seconds of a duration."""
    yield from map(float, re.findall(r"[0-9]{1,15}(?:\.[0-9]{1,15})?", text))
    if text.startswith("P"):
        yield add_seconds(text)


def add_seconds(text: str) -> float:
    """Return the length of `1m30s`."""
    return sum(float(number) * SECONDS.get(unit.lower(), 0.001) for number, unit in _TERM.findall(text))


def is_among(written: str, values: Iterable[float]) -> bool:
    """Whether the number is one of the values in some unit. Its last point or comma is read both ways."""
    readings = {float(re.sub(r"\D", "", written))}
    if fraction := re.fullmatch(r"(.+)[.,](\d+)", written):
        readings.add(float(re.sub(r"\D", "", fraction[1]) + "." + fraction[2]))
    return any(_is_converted(reading, value) for value in values for reading in readings)


def _is_converted(reading: float, value: float) -> bool:
    smaller, larger = sorted((reading, value))
    return any(math.isclose(smaller * factor * scale, larger) for factor in FACTORS for scale in (1, 1e3, 1e6, 1e-3))
