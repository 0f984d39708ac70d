"""Finds the unit of a time in its label or column, and refuses to guess one."""

import re
from collections.abc import Mapping
from typing import Any

from registry.design.quantities import UnclearQuantity
from registry.design.quantities.times import get_unit_seconds

from .blocks import to_short_text

LONG_PERIODS = ("rotation_period", "retention")
_BRACKETS = re.compile(r"\((?:in )?([^()]*)\)[\s:*]*$")
_BARE_NUMBER = re.compile(r"(?<![\w.,:])(\d[\d.,]*)\]?(?: (?:sliding |rolling )?window)?$")
_MINUTES_OR_MONTHS = re.compile(r"(?i)(?:every )?(\d+) ?m\b")


def find_remark(label: str) -> str:
    """Return what stands in brackets at the end of a label."""
    match = _BRACKETS.search(label)
    if match is None:
        return ""
    return match[1].strip()


def has_own_remark(label: str) -> bool:
    """Whether the brackets of a label say more than its abbreviation or a setting's usual unit."""
    remark = find_remark(label)
    return remark.lower() not in ("", "%", "rpm", "rps", "rto", "rpo") and not 0 < (get_unit_seconds(remark) or 0) <= 60


def add_unit_of_label(raw: str, label: str) -> str:
    """Turn `30` into `30 seconds` if its label or column is `Read timeout (seconds)`."""
    unit = find_remark(label)
    text = to_short_text(raw)
    if get_unit_seconds(unit) and _BARE_NUMBER.search(text):
        return f"{text.strip('[]')} {unit}"
    return raw


def refuse_guessed_unit(raw: str, values: Mapping[str, Any]) -> None:
    """Refuse a time without a unit, and an `m` that may be minutes or months.

    Raises UnclearQuantity. The editor shows a field's unit beside it, but the author of a document never saw it.
    """
    for field, value in values.items():
        is_time = field.endswith(("_ms", "_seconds")) or field == "listed"
        if is_time and value and (number := _BARE_NUMBER.search(to_short_text(raw))):
            raise UnclearQuantity.from_readings([f"{number[1]} ms", f"{number[1]} s"])
        if field in LONG_PERIODS and (number := _MINUTES_OR_MONTHS.match(to_short_text(raw))):
            raise UnclearQuantity.from_readings([f"{number[1]} minutes", f"{number[1]} months"])
