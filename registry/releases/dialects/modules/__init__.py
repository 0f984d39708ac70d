"""Libraries that are configured in code. Each gets a module: fixed source text around a table of values."""

import json
from collections.abc import Callable
from pathlib import Path

from registry.design.record.findings import Severity

from ..base import Contract, Dialect, make_writer
from ..repeats import limit_retries, name_policies
from . import values
from .values import Values


def _make_dialect(
    name: str, label: str, ending: str, read: Callable[[Contract], Values], how: str, *, sees_requests: bool = False
) -> Dialect:
    def render(contracts: list[Contract]) -> str:
        for contract in contracts:
            limit_retries(contract)
        policies = {contract.name: contract for contract in contracts}
        if not sees_requests:
            policies = name_policies(contracts)
        # The table only contains slugs, numbers and booleans, so it can't end the literal around it.
        table = json.dumps({key: read(contract) for key, contract in policies.items()}, indent=2)
        return Path(__file__).with_name(f"{name}{ending}.txt").read_text().replace("TABLE", table)

    return Dialect(name, label, ending, "restart", how, make_writer(name, render), shares_names=False)


def _read_for_got(contract: Contract) -> Values:
    contract.lose_breaker_and_limits()
    retry_values = values.read_retries(contract) | values.read_methods(contract)
    if 413 in retry_values["statuses"]:
        contract.lose("retry.retry_on_statuses", "Retries 413 only if the response has Retry-After.", Severity.HINT)
    return retry_values | values.read_timeouts(contract, "connectMs", "readMs", "attemptMs", "totalMs")


def _read_for_axios(contract: Contract) -> Values:
    contract.lose_breaker_and_limits()
    contract.lose("retry.attempt_timeout_ms", "Once the response has started, it applies to pauses.", Severity.HINT)
    return (
        values.read_retries(contract)
        | values.read_methods(contract)
        | values.read_timeouts(contract, "attemptMs", "totalMs")
    )


def _read_for_cockatiel(contract: Contract) -> Values:
    options = _read_without_limits(contract)
    if "failurePercent" in options:
        contract.lose("circuit_breaker.window_seconds", "The window only moves on with calls.", Severity.HINT)
    if options.pop("halfOpenCalls", 1) != 1:
        contract.lose("circuit_breaker.half_open_calls", "One trial call.")
    return options


def _read_for_tenacity(contract: Contract) -> Values:
    contract.lose_breaker_and_limits()
    contract.lose("timeouts.total_ms", "Starts no attempt after it; the last one may end later.", Severity.HINT)
    return values.read_retries(contract) | values.read_timeouts(contract, "totalMs")


def _read_for_failsafe(contract: Contract) -> Values:
    options = values.read_retries(contract) | values.read_timeouts(contract, "attemptMs", "totalMs")
    return options | values.read_breaker(contract) | values.read_limits(contract)


def _read_without_limits(contract: Contract) -> Values:
    contract.lose_part("rate_limit", "Has no rate limit.")
    return (
        values.read_retries(contract)
        | values.read_timeouts(contract, "attemptMs", "totalMs")
        | values.read_breaker(contract)
    )


GO_CALL = "Put it into a package, and call resilience.Do(ctx, contract, send). send returns the status of the response."
GOT = _make_dialect(
    "got",
    "got (Node.js)",
    ".mjs",
    _read_for_got,
    "Import it, and call got(url, options(contract)).",
    sees_requests=True,
)
AXIOS_RETRY = _make_dialect(
    "axios-retry",
    "axios-retry (Node.js)",
    ".mjs",
    _read_for_axios,
    "Import it. client(contract) returns an axios instance.",
    sees_requests=True,
)
COCKATIEL = _make_dialect(
    "cockatiel",
    "cockatiel (Node.js)",
    ".mjs",
    _read_for_cockatiel,
    "Import it, and call policies[contract].execute(({ signal }) => fetch(url, { signal })).",
)
TENACITY = _make_dialect(
    "tenacity",
    "tenacity (Python)",
    ".py",
    _read_for_tenacity,
    "Import it, and use @tenacity.retry(**arguments(contract, httpx.TransportError)) on a function that returns a "
    "response.",
)
FAILSAFE_GO = _make_dialect("failsafe-go", "failsafe-go (Go)", ".go", _read_for_failsafe, GO_CALL)
GOBREAKER = _make_dialect("gobreaker", "gobreaker and backoff (Go)", ".go", _read_without_limits, GO_CALL)
