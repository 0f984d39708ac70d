"""Libraries that are configured in code. Each gets a module: fixed source text around a table of values."""

import json
from collections.abc import Callable
from pathlib import Path

from ...record.findings import Severity
from ..base import Contract, Dialect, Rendering, Settings, besides, rendered, speaking
from . import values
from .values import Values


def _module(name: str, label: str, ending: str, read: Callable[[Contract], Values], how: str) -> Dialect:
    def write(settings: Settings) -> Rendering:
        found, left = speaking(settings, name, lambda each: each.speaks_http)
        # The table only contains slugs, numbers and booleans, so it can't end the literal around it.
        table = json.dumps({each.name: read(each) for each in found}, indent=2)
        source = Path(__file__).with_name(f"{name}{ending}.txt").read_text().replace("TABLE", table)
        return rendered(source, [loss for each in found for loss in each.finish(name)], left, besides(settings))

    return Dialect(name, label, ending, "text/plain", "restart", how, write)


def _got(contract: Contract) -> Values:
    contract.lose_breaker_and_limits()
    found = values.retries(contract, sees_methods=True)
    if 413 in found["statuses"]:
        contract.lose("retry.retry_on_statuses", "Retries 413 only if the response has Retry-After.", Severity.HINT)
    return found | values.timeouts(contract, "connectMs", "readMs", "attemptMs", "totalMs")


def _axios(contract: Contract) -> Values:
    contract.lose_breaker_and_limits()
    contract.lose("retry.attempt_timeout_ms", "Once the response has started, it applies to pauses.", Severity.HINT)
    return values.retries(contract, sees_methods=True) | values.timeouts(contract, "attemptMs", "totalMs")


def _cockatiel(contract: Contract) -> Values:
    contract.lose_part("rate_limit", "Has no rate limit.")
    found = values.retries(contract) | values.timeouts(contract, "attemptMs", "totalMs") | values.breaker(contract)
    if "failurePercent" in found:
        contract.lose("circuit_breaker.window_seconds", "The window only moves on with calls.", Severity.HINT)
    if found.pop("halfOpenCalls", 1) != 1:
        contract.lose("circuit_breaker.half_open_calls", "One trial call.")
    return found


def _tenacity(contract: Contract) -> Values:
    contract.lose_breaker_and_limits()
    contract.lose("timeouts.total_ms", "Starts no attempt after it; the last one may end later.", Severity.HINT)
    return values.retries(contract) | values.timeouts(contract, "totalMs")


def _failsafe(contract: Contract) -> Values:
    found = values.retries(contract) | values.timeouts(contract, "attemptMs", "totalMs")
    return found | values.breaker(contract) | values.limits(contract)


def _gobreaker(contract: Contract) -> Values:
    contract.lose_part("rate_limit", "Has no rate limit.")
    return values.retries(contract) | values.timeouts(contract, "attemptMs", "totalMs") | values.breaker(contract)


GO_CALL = "Put it into a package, and call resilience.Do(ctx, contract, send). send returns the status of the response."
GOT = _module("got", "got (Node.js)", ".mjs", _got, "Import it, and call got(url, options(contract)).")
AXIOS_RETRY = _module(
    "axios-retry", "axios-retry (Node.js)", ".mjs", _axios, "Import it. client(contract) returns an axios instance."
)
COCKATIEL = _module(
    "cockatiel",
    "cockatiel (Node.js)",
    ".mjs",
    _cockatiel,
    "Import it, and call policies[contract].execute(({ signal }) => fetch(url, { signal })).",
)
TENACITY = _module(
    "tenacity",
    "tenacity (Python)",
    ".py",
    _tenacity,
    "Import it, and use @tenacity.retry(**arguments(contract, httpx.TransportError)) on a function that returns a "
    "response.",
)
FAILSAFE_GO = _module("failsafe-go", "failsafe-go (Go)", ".go", _failsafe, GO_CALL)
GOBREAKER = _module("gobreaker", "gobreaker and backoff (Go)", ".go", _gobreaker, GO_CALL)
