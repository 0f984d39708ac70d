"""opossum, the circuit breaker for Node.js: its options for each contract."""

import json
from typing import Any

from registry.design.record.findings import Severity

from .base import Contract, Dialect, make_writer
from .parts import note_failures

THRESHOLD_MARGIN = 0.001
"""opossum opens above the configured percentage, so 100 % would never open it. Subtracting this opens it at the
design's value.
"""


def _render(contracts: list[Contract]) -> str:
    """Return for each contract the second argument of `new CircuitBreaker`."""
    return json.dumps({contract.name: _build_options(contract) for contract in contracts}, indent=2) + "\n"


def _build_options(contract: Contract) -> dict[str, Any]:
    window = contract.take("circuit_breaker.window_seconds")
    open_seconds = contract.take("circuit_breaker.open_seconds")
    attempt = contract.take("retry.attempt_timeout_ms")
    total = contract.take("timeouts.total_ms")
    if contract.peek("retry.max_retries") == 0:
        attempt = None
        total = contract.take_deadline_ms(is_retried=False)
    if attempt:
        contract.lose("timeouts.total_ms", "Its timeout applies to an attempt; your retry code has to limit the total.")
    elif total:
        contract.lose("timeouts.total_ms", "Applies to the whole function, including retries in it.", Severity.HINT)
    percent = contract.take("circuit_breaker.failure_percent")
    options = {
        "name": contract.name,
        "timeout": attempt or total,
        "errorThresholdPercentage": percent and percent - THRESHOLD_MARGIN,
        "volumeThreshold": contract.take("circuit_breaker.minimum_calls"),
        "rollingCountTimeout": window and window * 1_000,
        "rollingCountBuckets": window and min(window, 10),
        "resetTimeout": open_seconds and open_seconds * 1_000,
    }
    _note_defaults(contract)
    note_failures(contract, "Counts every error that your function throws, also for a 404. Set errorFilter in code.")
    if contract.take("circuit_breaker.half_open_calls") not in (None, 1):
        contract.lose("circuit_breaker.half_open_calls", "One trial call.")
    if contract.peek("retry.max_retries") == 0:
        contract.handled |= {f"retry.{name}" for name in contract.peek("retry")} - {"retry.attempt_timeout_ms"}
    contract.lose_part("rate_limit", "Its capacity counts concurrent calls, not calls per period.")
    for name in ("connect_ms", "read_ms"):
        contract.lose(f"timeouts.{name}", "Set it on your HTTP client.", Severity.HINT)
    return {name: value for name, value in options.items() if value is not None}


def _note_defaults(contract: Contract) -> None:
    """Record the defaults of opossum for settings that are not stated."""
    if not contract.peek("retry.attempt_timeout_ms"):
        contract.note_default("timeouts.total_ms", "Ends a call after 10 s.")
    contract.note_default("circuit_breaker.failure_percent", "Opens above 50 %.")
    contract.note_default("circuit_breaker.minimum_calls", "Opens at the first failure.")
    contract.note_default("circuit_breaker.window_seconds", "Counts the calls of 10 s.", Severity.HINT)
    contract.note_default("circuit_breaker.open_seconds", "Stays open for 30 s.", Severity.HINT)


OPOSSUM = Dialect(
    "opossum",
    "opossum (Node.js)",
    ".json",
    "restart",
    "new CircuitBreaker(call, options); create a new circuit breaker to change it.",
    make_writer("opossum", _render, protocols=None),
    shares_names=False,
)
