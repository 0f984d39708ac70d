"""Reads quantities from the labels and tables of the design document, with the unit of their field."""

import re
from collections.abc import Callable, Iterable
from typing import Any

from ..quantities import UnclearQuantity, get_quantity, parse_duration
from ..quantities.numbers import DIGITS, format_number, parse_amount, parse_number
from ..quantities.times import get_unit_seconds, parse_lengths
from ..record.base import Part
from ..record.contracts import Authentication
from ..record.monitoring import Condition, Sampling
from ..record.policy import CircuitBreaker, Retry
from .blocks import brief, plain
from .parsed_values import Reader, Stated
from .phrases import identifier, name

__all__ = [
    "alert_condition",
    "breaker_threshold",
    "in_window",
    "measured",
    "open_for",
    "rotation",
    "sampling",
    "waits",
    "with_unit",
]

Reads = Callable[[str], dict[str, Any] | None]
_TEMPLATE_REMARK = re.compile(r"\s*\(keep processed_events for this duration\)$", re.IGNORECASE)


def quantity(part: type[Part], field: str) -> Callable[[str], Any]:
    """Return a parser for the value of a field with a quantity."""
    known = get_quantity(field, part.model_fields[field])
    if known is None:
        raise TypeError(f"{field} measures nothing")
    return known.read


def measured(part: type[Part], field: str) -> Reads:
    """Return a reader for one field with its unit."""
    read = quantity(part, field)

    def reads(written: str) -> dict[str, Any] | None:
        value = read(_TEMPLATE_REMARK.sub("", brief(written)))
        return None if value is None else {field: value}

    return Reader(field, reads)


def with_unit(written: str, others: Iterable[str]) -> str:
    """Add the unit from an adjacent cell to a value."""
    unit = next((each for each in map(plain, others) if get_unit_seconds(each)), "")
    return f"{written} {unit}" if unit and parse_number(plain(written)) else written


def in_window(reads: Reads, own: int, window: str) -> Reads:
    """Adapt `reads` to a limit whose table names its time window. The field counts in `own` seconds."""
    said = re.sub(r"(?i)\b(?:sliding|rolling|fixed|window)\b", "", brief(window)).strip()
    found = [length for length, _ in parse_lengths(said)]

    def checked(written: str) -> dict[str, Any] | None:
        values = reads(written)
        if values and found and own not in found:
            raise UnclearQuantity.from_readings([f"{plain(written)} in {each}" for each in (f"{own} s", said)])
        return values

    return checked


def waits(field: str) -> Reads:
    """Return a reader for `[200ms, 400ms, 1s]`."""
    known = get_quantity("delays_ms", Retry.model_fields["delays_ms"])
    assert known is not None
    read = known.read_list

    def reads(written: str) -> dict[str, Any] | None:
        values = read(brief(written))
        return {field: values} if values else None

    return reads


def open_for(written: str) -> dict[str, Any] | None:
    """Read `Circuit open for > 20s`."""
    text = re.sub(
        r"(?i)^(?:the )?(?:circuit )?(?:breaker )?(?:is |stays )?open (?:for )?(?:longer than )?", "", brief(written)
    )
    return measured(CircuitBreaker, "alert_after_seconds")(text)


_THRESHOLD = re.compile(
    r"(?P<percent>[^%]*?%|—%)(?:\s*(?:of\s+)?(?:all\s+)?(?:the\s+)?(?:calls?|requests?)?\s*(?:failures?|errors?|fail(?:ed|ing)?)?"
    r"(?:\s+(?:in|within|over|during|per)\s+(?:an?\s+(?=—|[0-9])|the\s+last\s+|any\s+)?(?P<window>.+?)(?:\s+(?:sliding\s+|rolling\s+)?window)?)?)?",
    re.IGNORECASE,
)


def breaker_threshold(written: str) -> dict[str, Any] | None:
    """Read `50% failures in 30s window`."""
    found = _THRESHOLD.fullmatch(brief(written))
    if not found:
        return None
    values = {}
    for field, text in (("failure_percent", found["percent"]), ("window_seconds", found["window"])):
        if text and not text.startswith("—"):
            values[field] = quantity(CircuitBreaker, field)(text)
    return None if None in values.values() else values


_ALERT = re.compile(
    r"(?P<sign>[<>]=?|[≤≥]|==?|(?i:above|over|more than|below|under|less than|equals?)\b)?\s*"
    rf"(?P<threshold>—|{DIGITS}(?:&period;[0-9]+)?(?:\s*[kKM](?![A-Za-z]))?)?(?P<unit>.*)",
    re.DOTALL,
)
_LASTING = re.compile(r"(?<!\S)(?:for|over|during)\s")
_SIGNS: dict[str | None, Condition] = {
    **dict.fromkeys((">", "above", "over", "more than"), "above"),
    **dict.fromkeys(("<", "below", "under", "less than"), "below"),
    **dict.fromkeys(("=", "==", "equal", "equals"), "equals"),
}
_STRICT = {"<=": "<", "≤": "<", ">=": ">", "≥": ">"}
_FRACTIONS = re.compile(r"(?:s|secs?|seconds?|m|min|minutes?|h|hours?|[GMT]i?B)\b", re.IGNORECASE)
"""Units that are commonly used with three decimals. With all others, `1,250` means more than a thousand."""


def alert_condition(written: str) -> dict[str, Any] | None:
    """Read `> 5% for 5 minutes (PT5M)`."""
    text = re.sub(r"^\\?([<>=])\\?(=?)", r"\1\2", written.strip())
    sign_first = re.match("(?i)over ", text)
    first, *others = _LASTING.split(text[5:] if sign_first else text, maxsplit=1)
    found = _ALERT.fullmatch(f"over {first}" if sign_first else first)
    if not found or (found["unit"].strip() and not found["threshold"]) or (first and identifier(first) is None):
        return None
    sign, unit, lasting = found["sign"], plain(found["unit"]), others[0] if others else None
    if sign in ("<=", ">=", "≤", "≥"):
        raise UnclearQuantity("is neither above nor below nor equal", f"Write {_STRICT[sign]} and the next number.")
    held = parse_duration(brief(lasting)) if lasting else None
    if lasting and not held:
        return None
    stated = found["threshold"] not in (None, "—")
    threshold = _threshold(found["threshold"], unit) if stated else None
    if stated and threshold is None:
        return None
    return {"condition": _SIGNS.get(sign and sign.lower()), "threshold": threshold, "unit": unit, "lasting": held}


def _threshold(written: str, unit: str) -> str | None:
    """Return a threshold in plain digits. The registry escapes the point in `1.125`, so that it is not a thousands
    separator.
    """
    if "&period;" in written:
        return written.replace("&period;", ".")
    counted = parse_number(written)
    readings = counted.readings if counted else parse_amount(written)
    if not readings:
        return None
    if unit.startswith("%"):
        readings = tuple(each for each in readings if each <= 100) or readings
    if readings[1:] and (readings[0] < readings[1] or _FRACTIONS.match(unit)):
        raise UnclearQuantity.from_readings([f"{format_number(each)} {unit}".strip() for each in readings])
    return written if re.fullmatch(r"[0-9]+(?:\.[0-9]+)?", written) else format_number(readings[0])


def rotation(written: str) -> dict[str, Any]:
    """Read `Every 90 days (P90D) — how it is done`."""
    found = re.match(r"every\s+([^—(,]*(?:\(P\w+\))?)\s*(?:[—,]\s*)?", written[:200], re.IGNORECASE)
    period = quantity(Authentication, "rotation_period")(found[1]) if found else None
    if not found or not period:
        return {"rotation_process": plain(written)}
    return {"rotation_period": period, "rotation_process": plain(written[found.end() :])}


def sampling(written: str) -> dict[str, Any] | None:
    """Read `10% in production, 100% in staging`."""
    rows = []
    for each in re.split(r",(?![0-9])|;", written):
        share, _, rest = each.strip().partition("%")
        found = re.fullmatch(r"\s+in\s+(\S.*)", rest)
        percent = None if share.strip() == "—" else quantity(Sampling, "percent")(share)
        if not found or identifier(rest) is None or (percent is None and share.strip() != "—"):
            return None
        rows.append(Stated({"percent": percent, "environment": name(plain(found[1]))}))
    return {"sampling": rows}
