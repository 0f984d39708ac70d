"""A time of day with its time zone, such as `04:00 Europe/London`."""

import re
from datetime import time
from functools import cache
from typing import Annotated
from zoneinfo import ZoneInfo, available_timezones

from pydantic import AfterValidator, Field

from .base import build_error

_TEXT = re.compile(
    r"(?:by |before |at )?(\d{1,2})(?:[:.h]?([0-5]\d)(?::00)?)? ?(?:([ap])\.?m\b\.?)?[ ,(]*([a-z][^()]*)?\)?"
)
_FIX = "Write it like 04:00 Europe/London, or 04:00 UTC."


@cache
def _index_zones() -> dict[str, str]:
    """Abbreviations such as EST and GMT are left out, because people mean them with and without summer time."""
    return {name.lower(): name for name in available_timezones() if "/" in name} | {"utc": "UTC", "z": "UTC"}


def _normalize(text: str) -> str:
    match = _TEXT.fullmatch(" ".join(text.lower().split()))
    if match is None or int(match[1]) > (12 if match[3] else 23):
        raise build_error("deadline", "is not a time of day", _FIX)
    hour_text, minute, half, zone_text = match.groups("")
    hour = int(hour_text)
    if half:
        hour = hour % 12 + (12 if half == "p" else 0)
    zone = _index_zones().get(zone_text.replace(" ", "_"))
    if zone is None:
        raise build_error(
            "deadline", "needs a time zone that is named after a city" if zone_text else "has no time zone", _FIX
        )
    return f"{hour:02}:{minute or '00'} {zone}"


Deadline = Annotated[str, Field(max_length=100), AfterValidator(_normalize)]


def split_deadline(deadline: str) -> tuple[time, ZoneInfo]:
    clock, zone = deadline.split()
    return time.fromisoformat(clock), ZoneInfo(zone)
