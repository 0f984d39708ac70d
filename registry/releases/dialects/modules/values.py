"""The values of a contract, with the names that the generated modules read."""

from typing import Any

from registry.design.record.findings import Severity

from ..base import Contract
from ..parts import take_breaker, take_limit
from ..repeats import take_repeats

Values = dict[str, Any]
RANDOM_SHARES = {"full": 1, "equal": 0.5}
TIMEOUTS = {
    "connectMs": "timeouts.connect_ms",
    "readMs": "timeouts.read_ms",
    "attemptMs": "retry.attempt_timeout_ms",
    "totalMs": "timeouts.total_ms",
}


def read_retries(contract: Contract) -> Values:
    """`delaysMs` has the longest wait before each retry, and `jitter` is the share of it that is random."""
    count = contract.take_retries()
    waits = contract.take("retry.delays_ms") or [0]
    if count:
        contract.note_default("retry.delays_ms", "Retries immediately.")
    return {
        "delaysMs": (waits + waits[-1:] * count)[:count],
        "jitter": RANDOM_SHARES.get(contract.take("retry.jitter"), 0),
        "statuses": contract.statuses,
        "networkErrors": contract.on_network_errors,
    }


def read_methods(contract: Contract) -> Values:
    """`methods` are always retried, and `keyedMethods` if the request has the header `keyHeader`."""
    if not contract.is_retried():
        return {"methods": [], "keyedMethods": []}
    repeats = take_repeats(contract)
    methods: Values = {"methods": repeats.always, "keyedMethods": repeats.with_key}
    if repeats.with_key:
        methods["keyHeader"] = repeats.key_header.lower()
    return methods


def read_timeouts(contract: Contract, *supported: str) -> Values:
    for name, path in TIMEOUTS.items():
        if name not in supported:
            contract.lose(path, "Set it on your HTTP client.", Severity.HINT)
    return {name: ms for name in supported if (ms := contract.take(TIMEOUTS[name]))}


def read_breaker(contract: Contract) -> Values:
    names = ("failurePercent", "minimumCalls", "windowSeconds", "openSeconds", "halfOpenCalls")
    return dict(zip(names, take_breaker(contract) or (), strict=False))


def read_limits(contract: Contract) -> Values:
    names = {"perSecond": "burst_per_second", "perMinute": "requests_per_minute", "perDay": "daily_quota"}
    counting = "Each process counts separately, in fixed periods."
    return {name: limit for name, field in names.items() if (limit := take_limit(contract, field, counting))}
