"""Reads retries, rate limits and timeouts from the extensions that common tools add to OpenAPI."""

import re
from collections.abc import Iterable, Iterator
from typing import Any

from registry.design.quantities import Quantity, UnclearQuantity
from registry.design.quantities.rates import parse_rate

from ..coercion import as_text, to_line
from ..documents.retries import list_retried_statuses

_WAIT = Quantity("whole", "ms")
_COUNT = Quantity("whole")
Hint = tuple[str, str, Any]
"""The part of the policy, the field, and the value."""


def find_policy_hints(holder: dict[str, Any]) -> Iterator[tuple[str, list[Hint]]]:
    """Yield each extension about the policy with its settings, or with an empty list if it is not understood."""
    for name, value in holder.items():
        key = re.sub("[^a-z]", "", name[2:].lower()) if name.startswith("x-") else ""
        reader = next((candidate for pattern, candidate in READERS if re.fullmatch(pattern, key)), None)
        if reader:
            yield name, [hint for hint in reader(value) if hint[2] is not None]


def list_common_hints(holders: Iterable[dict[str, Any]]) -> list[Hint]:
    """Return the settings that all of these operations state alike."""
    first, *others = [_list_hints(holder) for holder in holders] or [[]]
    return [hint for hint in first if all(hint in hints for hints in others)]


def _list_hints(holder: dict[str, Any]) -> list[Hint]:
    return [hint for _, hints in find_policy_hints(holder) for hint in hints]


def _read_retries(value: Any) -> Iterator[Hint]:
    """Read `{maxAttempts: 4, backoff: {initialInterval: 500, exponent: 1.5}, statusCodes: [5XX]}`, or a number."""
    flat = _flatten(value) if isinstance(value, dict) else {"maxretries": value}
    attempts = _get_integer(flat, "maxattempts", "attempts", "maxtries")
    retries = _get_integer(flat, "maxretries", "retries", "retrycount", "max", "count", "limit")
    yield "retry", "max_retries", attempts - 1 if attempts else retries
    strategy = as_text(_get_first(flat, "strategy", "backoff", "backofftype")).lower()
    strategies = {"backoff": "exponential", "exponential": "exponential", "fixed": "fixed", "constant": "fixed"}
    yield "retry", "strategy", strategies.get(strategy)
    base_delay_ms = _get_wait_ms(flat, "initialinterval", "basedelay", "initialdelay", "delay", "interval")
    yield "retry", "base_delay_ms", base_delay_ms
    yield "retry", "max_delay_ms", _get_wait_ms(flat, "maxinterval", "maxdelay")
    yield "retry", "multiplier", _get_decimal(flat, "exponent", "multiplier", "factor", "backoffmultiplier")
    yield "retry", "retry_on_statuses", _read_statuses(_get_first(flat, "statuscodes", "statuses", "retryon"))
    network = flat.get("retryconnectionerrors", flat.get("retryonnetworkerrors"))
    yield "retry", "retry_on_network_errors", network if isinstance(network, bool) else None
    yield "timeouts", "total_ms", _get_wait_ms(flat, "maxelapsedtime", "maxduration")


def _read_limits(value: Any) -> Iterator[Hint]:
    """Read the provider's limits: `100/minute`, 600, or `{limit: 100, period: minute, burst: 20}`."""
    flat = _flatten(value) if isinstance(value, dict) else {"limit": value}
    count = _get_first(flat, "limit", "requests", "count", "rate", "max", "quota")
    period = _get_first(flat, "period", "window", "unit", "per") or "minute"
    rates = parse_rate(as_text(count)) or parse_rate(f"{as_text(count)} per {as_text(period)}")
    if len(rates) == 1 and rates[0] > 0:
        yield "rate_limit", "provider_requests_per_minute", max(1, int(rates[0] * 60))
    yield "rate_limit", "provider_requests_per_minute", _get_integer(flat, "requestsperminute", "rpm", "perminute")
    burst = _get_integer(flat, "burst", "burstlimit", "requestspersecond", "rps", "persecond")
    yield "rate_limit", "burst_per_second", burst
    yield "rate_limit", "daily_quota", _get_integer(flat, "dailyquota", "requestsperday", "perday", "daily")


def _read_timeouts(value: Any) -> Iterator[Hint]:
    """Read `30s`, 30000 in milliseconds, or `{connect: 500, read: 2000, total: 10000}`."""
    flat = _flatten(value) if isinstance(value, dict) else {"total": value}
    yield "timeouts", "connect_ms", _get_wait_ms(flat, "connect", "connectms", "connecttimeout", "connection")
    yield "timeouts", "read_ms", _get_wait_ms(flat, "read", "readms", "readtimeout", "response")
    yield "timeouts", "total_ms", _get_wait_ms(flat, "total", "totalms", "request", "requesttimeout", "timeout")


def _read_kong(value: Any) -> Iterator[Hint]:
    """Read Kong's `{connect_timeout: 60000, read_timeout: 60000, retries: 5}`."""
    flat = _flatten(value) if isinstance(value, dict) else {}
    yield "timeouts", "connect_ms", _get_wait_ms(flat, "connecttimeout")
    yield "timeouts", "read_ms", _get_wait_ms(flat, "readtimeout")
    yield "retry", "max_retries", _get_integer(flat, "retries")


def _read_gateway(value: Any) -> Iterator[Hint]:
    """Read the `{timeoutInMillis: 29000}` of Amazon API Gateway."""
    flat = _flatten(value) if isinstance(value, dict) else {}
    yield "timeouts", "total_ms", _get_wait_ms(flat, "timeoutinmillis")


READERS = (
    (r"(?:speakeasy)?retr(?:y|ies)(?:policy|config)?", _read_retries),
    (r"ratelimit(?:s|ing)?|throttl(?:e|ing)", _read_limits),
    (r"timeouts?(?:ms)?|requesttimeout", _read_timeouts),
    (r"kongservicedefaults", _read_kong),
    (r"amazonapigatewayintegration", _read_gateway),
)


def _flatten(value: dict[str, Any], depth: int = 0) -> dict[str, Any]:
    """Flatten nested settings, and normalize their names to lower case without punctuation."""
    flat: dict[str, Any] = {}
    for name, setting in list(value.items())[:50]:
        if isinstance(setting, dict) and depth < 2:
            flat |= _flatten(setting, depth + 1)
        elif isinstance(name, str):
            flat[re.sub("[^a-z]", "", name.lower())] = setting
    return flat


def _get_first(flat: dict[str, Any], *names: str) -> Any:
    return next(filter(None, map(flat.get, names)), None)


def _get_integer(flat: dict[str, Any], *names: str) -> int | None:
    return next((number for name in names if (number := _read(_COUNT, flat.get(name))) is not None), None)


def _get_wait_ms(flat: dict[str, Any], *names: str) -> int | None:
    """Return a duration in milliseconds, given as a number or with its unit."""
    return next((wait_ms for name in names if (wait_ms := _read(_WAIT, flat.get(name))) is not None), None) or None


def _read(quantity: Quantity, value: Any) -> int | None:
    """Parse a number or text. Return None if it is invalid, negative or ambiguous."""
    try:
        number = None if isinstance(value, bool) else quantity.read(as_text(value))
    except UnclearQuantity:
        return None
    return number if isinstance(number, int) and 0 <= number < 10**12 else None


def _get_decimal(flat: dict[str, Any], *names: str) -> str | None:
    return next((to_line(flat[name]) for name in names if isinstance(flat.get(name), int | float)), None)


def _read_statuses(value: Any) -> list[int] | None:
    """Read `[5XX, 429]`. For a range, return only the statuses that are usually retried."""
    statuses: list[int] = []
    for entry in value if isinstance(value, list) else [value]:
        text = as_text(entry).lower()
        statuses += list_retried_statuses(text) if re.fullmatch("[1-5](?:[0-9][0-9]|xx)", text) else []
    return list(dict.fromkeys(statuses)) or None
