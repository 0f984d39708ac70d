"""Reads resilience settings from extensions of OpenAPI: retries, rate limits and timeouts in the formats of common
tools.
"""

import re
from collections.abc import Iterator
from typing import Any

from ..quantities import Quantity, UnclearQuantity
from ..quantities.rates import parse_rate
from .fitting import line, text_of
from .retries import statuses_of

__all__ = ["policy_hints"]

_WAIT, _COUNT = Quantity("whole", "ms"), Quantity("whole")
Hint = tuple[str, str, Any]
"""The part of the policy, the field, and the value."""


def policy_hints(holder: dict[str, Any]) -> Iterator[tuple[str, list[Hint]]]:
    """Yield each extension about the policy with its settings, or with an empty list if it is not understood."""
    for name, value in holder.items():
        plain = re.sub("[^a-z]", "", name[2:].lower()) if name.startswith("x-") else ""
        reads = next((each for pattern, each in READERS if re.fullmatch(pattern, plain)), None)
        if reads:
            yield name, [hint for hint in reads(value) if hint[2] is not None]


def _retries(value: Any) -> Iterator[Hint]:
    """Read `{maxAttempts: 4, backoff: {initialInterval: 500, exponent: 1.5}, statusCodes: [5XX]}`, or a number."""
    flat = _flat(value) if isinstance(value, dict) else {"maxretries": value}
    attempts = _whole(flat, "maxattempts", "attempts", "maxtries")
    retries = _whole(flat, "maxretries", "retries", "retrycount", "max", "count", "limit")
    yield "retry", "max_retries", attempts - 1 if attempts else retries
    strategy = text_of(flat.get("strategy") or flat.get("backoff") or flat.get("backofftype")).lower()
    known = {"backoff": "exponential", "exponential": "exponential", "fixed": "fixed", "constant": "fixed"}
    yield "retry", "strategy", known.get(strategy)
    yield "retry", "base_delay_ms", _wait(flat, "initialinterval", "basedelay", "initialdelay", "delay", "interval")
    yield "retry", "max_delay_ms", _wait(flat, "maxinterval", "maxdelay")
    yield "retry", "multiplier", _decimal(flat, "exponent", "multiplier", "factor", "backoffmultiplier")
    yield (
        "retry",
        "retry_on_statuses",
        _statuses(flat.get("statuscodes") or flat.get("statuses") or flat.get("retryon")),
    )
    network = flat.get("retryconnectionerrors", flat.get("retryonnetworkerrors"))
    yield "retry", "retry_on_network_errors", network if isinstance(network, bool) else None
    yield "timeouts", "total_ms", _wait(flat, "maxelapsedtime", "maxduration")


def _limits(value: Any) -> Iterator[Hint]:
    """Read the provider's limits: `100/minute`, 600, or `{limit: 100, period: minute, burst: 20}`."""
    flat = _flat(value) if isinstance(value, dict) else {"limit": value}
    count = next(
        (each for name in ("limit", "requests", "count", "rate", "max", "quota") if (each := flat.get(name))), ""
    )
    period = next((each for name in ("period", "window", "unit", "per") if (each := flat.get(name))), "minute")
    rates = parse_rate(text_of(count)) or parse_rate(f"{text_of(count)} per {text_of(period)}")
    if len(rates) == 1 and rates[0] > 0:
        yield "rate_limit", "provider_requests_per_minute", max(1, int(rates[0] * 60))
    yield "rate_limit", "provider_requests_per_minute", _whole(flat, "requestsperminute", "rpm", "perminute")
    yield "rate_limit", "burst_per_second", _whole(flat, "burst", "burstlimit", "requestspersecond", "rps", "persecond")
    yield "rate_limit", "daily_quota", _whole(flat, "dailyquota", "requestsperday", "perday", "daily")


def _timeouts(value: Any) -> Iterator[Hint]:
    """Read `30s`, 30000 in milliseconds, or `{connect: 500, read: 2000, total: 10000}`."""
    flat = _flat(value) if isinstance(value, dict) else {"total": value}
    yield "timeouts", "connect_ms", _wait(flat, "connect", "connectms", "connecttimeout", "connection")
    yield "timeouts", "read_ms", _wait(flat, "read", "readms", "readtimeout", "response")
    yield "timeouts", "total_ms", _wait(flat, "total", "totalms", "request", "requesttimeout", "timeout")


def _kong(value: Any) -> Iterator[Hint]:
    """Read Kong's `{connect_timeout: 60000, read_timeout: 60000, retries: 5}`."""
    flat = _flat(value) if isinstance(value, dict) else {}
    yield "timeouts", "connect_ms", _wait(flat, "connecttimeout")
    yield "timeouts", "read_ms", _wait(flat, "readtimeout")
    yield "retry", "max_retries", _whole(flat, "retries")


def _gateway(value: Any) -> Iterator[Hint]:
    """Read the `{timeoutInMillis: 29000}` of Amazon API Gateway."""
    flat = _flat(value) if isinstance(value, dict) else {}
    yield "timeouts", "total_ms", _wait(flat, "timeoutinmillis")


READERS = (
    (r"(?:speakeasy)?retr(?:y|ies)(?:policy|config)?", _retries),
    (r"ratelimit(?:s|ing)?|throttl(?:e|ing)", _limits),
    (r"timeouts?(?:ms)?|requesttimeout", _timeouts),
    (r"kongservicedefaults", _kong),
    (r"amazonapigatewayintegration", _gateway),
)


def _flat(value: dict[str, Any], depth: int = 0) -> dict[str, Any]:
    """Flatten nested settings, and normalize their names to lower case without punctuation."""
    found: dict[str, Any] = {}
    for name, each in list(value.items())[:50]:
        if isinstance(each, dict) and depth < 2:
            found |= _flat(each, depth + 1)
        elif isinstance(name, str):
            found[re.sub("[^a-z]", "", name.lower())] = each
    return found


def _whole(flat: dict[str, Any], *names: str) -> int | None:
    return next((found for name in names if (found := _read(_COUNT, flat.get(name))) is not None), None)


def _wait(flat: dict[str, Any], *names: str) -> int | None:
    """Return a duration in milliseconds, given as a number or with its unit."""
    return next((found for name in names if (found := _read(_WAIT, flat.get(name))) is not None), None) or None


def _read(quantity: Quantity, value: Any) -> int | None:
    """Parse a number or text. Return None if it is invalid, negative or ambiguous."""
    try:
        found = None if isinstance(value, bool) else quantity.read(text_of(value))
    except UnclearQuantity:
        return None
    return found if isinstance(found, int) and 0 <= found < 10**12 else None


def _decimal(flat: dict[str, Any], *names: str) -> str | None:
    return next((line(flat[each]) for each in names if isinstance(flat.get(each), int | float)), None)


def _statuses(value: Any) -> list[int] | None:
    """Read `[5XX, 429]`. For a range, return only the statuses that are usually retried."""
    found: list[int] = []
    for each in value if isinstance(value, list) else [value]:
        text = text_of(each).lower()
        found += statuses_of(text) if re.fullmatch("[1-5](?:[0-9][0-9]|xx)", text) else []
    return list(dict.fromkeys(found)) or None
