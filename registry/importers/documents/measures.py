"""Reads quantities from the labels and tables of the design document, with the unit of their field."""

import re
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from registry.design.quantities import Quantity, UnclearQuantity, get_quantity, parse_duration
from registry.design.quantities.numbers import DIGITS, format_number, parse_amount, parse_number
from registry.design.quantities.times import get_unit_seconds
from registry.design.record.base import Part
from registry.design.record.contracts import Authentication
from registry.design.record.monitoring import Condition, Sampling
from registry.design.record.policy import CircuitBreaker, Retry

from .blocks import strip_markdown, to_short_text
from .parsed_values import ExplicitItem, FieldParser
from .phrases import parse_identifier, parse_name
from .windows import is_own_window

ValueParser = Callable[[str], dict[str, Any] | None]
_AMOUNT = re.compile(rf"({DIGITS}) ?[A-Za-z]*")
_TEMPLATE_REMARK = re.compile(r"\s*\(keep `?processed_events`? for this duration\)$", re.IGNORECASE)


def require_quantity(part: type[Part], field: str) -> Quantity:
    quantity = get_quantity(field, part.model_fields[field])
    if quantity is None:
        raise TypeError(f"{field} is not a number. For a choice, use build_choice_parser.")
    return quantity


def build_field_parser(part: type[Part], field: str) -> ValueParser:
    """Return a reader for one field with its unit."""
    quantity = require_quantity(part, field)
    return FieldParser(field, lambda raw: quantity.read(_TEMPLATE_REMARK.sub("", to_short_text(raw))))


def append_unit(raw: str, others: Iterable[str]) -> str:
    """Add the unit from an adjacent cell to a value."""
    unit = next((cell for cell in map(strip_markdown, others) if get_unit_seconds(cell)), "")
    return f"{raw} {unit}" if unit and parse_number(strip_markdown(raw)) else raw


def build_window_parser(parser: ValueParser, field_seconds: int, windows: Sequence[str]) -> ValueParser:
    """Return a parser that refuses a limit whose window isn't `field_seconds` long: 30,000 a month allow more than
    1,000 a day. `windows` are the cells of its row that state one.
    """

    def parse(raw: str) -> dict[str, Any] | None:
        values = parser(raw)
        others = [window for window in windows if not is_own_window(window, field_seconds)]
        if values and (amount := _AMOUNT.search(to_short_text(raw))):
            if {*parse_amount(amount[0]), *parse_amount(amount[1])}.isdisjoint(values.values()):
                others.append(raw)
        if values and others:
            message = f"has the window “{to_short_text(others[0])}”, but counts in {field_seconds:,} s"
            raise UnclearQuantity(message, "Enter the limit for that time yourself.")
        return values

    return parse


def build_delays_parser(field: str) -> ValueParser:
    """Return a reader for `[200ms, 400ms, 1s]`."""
    read = require_quantity(Retry, "delays_ms").read_list

    def parse(raw: str) -> dict[str, Any] | None:
        values = read(to_short_text(raw))
        return {field: values} if values else None

    return parse


def parse_open_duration(raw: str) -> dict[str, Any] | None:
    """Read `Circuit open for > 20s`."""
    text = re.sub(
        r"(?i)^(?:the )?(?:circuit )?(?:breaker )?(?:is |stays )?open (?:for )?(?:longer than )?",
        "",
        to_short_text(raw),
    )
    return build_field_parser(CircuitBreaker, "alert_after_seconds")(text)


_THRESHOLD = re.compile(
    r"(?P<percent>[^%]*?%|—%?)(?:\s*(?:of\s+)?(?:all\s+)?(?:the\s+)?(?:calls?|requests?)?\s*(?:failures?|errors?|fail(?:ed|ing)?)?"
    r"(?:\s+(?:in|within|over|during|per)\s+(?:an?\s+(?=—|[0-9])|the\s+last\s+|any\s+)?(?P<window>.+?)(?:\s+(?:sliding\s+|rolling\s+)?window)?)?)?",
    re.IGNORECASE,
)


def parse_breaker_threshold(raw: str) -> dict[str, Any] | None:
    """Read `50% failures in 30s window`."""
    match = _THRESHOLD.fullmatch(to_short_text(raw))
    if not match:
        return None
    values = {}
    for field, text in (("failure_percent", match["percent"]), ("window_seconds", match["window"])):
        if text and not text.startswith("—"):
            values[field] = require_quantity(CircuitBreaker, field).read(text)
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


def parse_alert_condition(raw: str) -> dict[str, Any] | None:
    """Read `> 5% for 5 minutes (PT5M)`."""
    text = re.sub(r"^\\?([<>=])\\?(=?)", r"\1\2", raw.strip())
    sign_first = re.match("(?i)over ", text)
    first, *others = _LASTING.split(text[5:] if sign_first else text, maxsplit=1)
    match = _ALERT.fullmatch(f"over {first}" if sign_first else first)
    if not match or (match["unit"].strip() and not match["threshold"]) or (first and parse_identifier(first) is None):
        return None
    sign = match["sign"]
    unit = strip_markdown(match["unit"])
    lasting = others[0] if others else None
    if sign in ("<=", ">=", "≤", "≥"):
        raise UnclearQuantity("is neither above nor below nor equal", f"Write {_STRICT[sign]} and the next number.")
    lasting_iso = parse_duration(to_short_text(lasting)) if lasting else None
    if lasting and not lasting_iso:
        return None
    has_threshold = match["threshold"] not in (None, "—")
    threshold = _parse_threshold(match["threshold"], unit) if has_threshold else None
    if has_threshold and threshold is None:
        return None
    return {
        "condition": _SIGNS.get(sign and sign.lower()),
        "threshold": threshold,
        "unit": unit,
        "lasting": lasting_iso,
    }


def _parse_threshold(raw: str, unit: str) -> str | None:
    """Return a threshold in plain digits. The registry escapes the point in `1.125`, so that it is not a thousands
    separator.
    """
    if "&period;" in raw:
        return raw.replace("&period;", ".")
    parsed = parse_number(raw)
    readings = parsed.readings if parsed else parse_amount(raw)
    if not readings:
        return None
    if unit.startswith("%"):
        readings = tuple(value for value in readings if value <= 100) or readings
    if readings[1:] and (readings[0] < readings[1] or _FRACTIONS.match(unit)):
        raise UnclearQuantity.from_readings([f"{format_number(value)} {unit}".strip() for value in readings])
    return raw if re.fullmatch(r"[0-9]+(?:\.[0-9]+)?", raw) else format_number(readings[0])


def parse_rotation(raw: str) -> dict[str, Any]:
    """Read `Every 90 days (P90D) — how it is done`."""
    match = re.match(r"every\s+((?:(?! - )[^—–(,])*(?:\(P\w+\))?)\s*(?:[—–,-]\s*)?", raw[:200], re.IGNORECASE)
    period = require_quantity(Authentication, "rotation_period").read(match[1]) if match else None
    if not match or not period:
        return {"rotation_process": strip_markdown(raw)}
    return {"rotation_period": period, "rotation_process": strip_markdown(raw[match.end() :])}


def parse_sampling(raw: str) -> dict[str, Any] | None:
    """Read `10% in production, 100% in staging`."""
    rows = []
    for entry in re.split(r",(?![0-9])|;", raw):
        share, _, rest = entry.strip().replace("— in ", "—% in ", 1).partition("%")
        match = re.fullmatch(r"\s+in\s+(\S.*)", rest)
        percent = None if share.strip() == "—" else require_quantity(Sampling, "percent").read(share)
        if not match or parse_identifier(rest) is None or (percent is None and share.strip() != "—"):
            return None
        rows.append(ExplicitItem({"percent": percent, "environment": parse_name(strip_markdown(match[1]))}))
    return {"sampling": rows}
