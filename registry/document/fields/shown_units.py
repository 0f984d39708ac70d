"""A time is shown in the unit that reads best, such as `4 s` for 4000 ms. A bare number typed there keeps that unit.

The script does the same in `static/js/document/controls.js`.
"""

import re

from registry.design.fields.specs import Spec
from registry.design.record.durations import UNIT_MS

_LAST_UNIT = re.compile(r"[0-9]\s([a-z]+)$")


def is_time(spec: Spec) -> bool:
    return spec.is_duration or spec.unit in UNIT_MS


def find_unit(spec: Spec, shown_text: str) -> str:
    """Return the unit at the end of what a field shows, or else the one in which it is stored."""
    if is_time(spec) and (match := _LAST_UNIT.search(shown_text)):
        return match[1]
    return spec.unit


def add_unit(typed: str, unit: str) -> str:
    if unit and typed.rstrip()[-1:].isdecimal():
        return f"{typed.rstrip()} {unit}"
    return typed
