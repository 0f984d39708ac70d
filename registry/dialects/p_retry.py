"""p-retry for Node.js: its options for each contract."""

import json
from typing import Any

from ..record.findings import Severity
from .base import (
    Contract,
    Dialect,
    Rendering,
    Settings,
    besides,
    contracts,
    rendered,
)
from .waits import curve, jitter


def write(settings: Settings) -> Rendering:
    found = contracts(settings)
    text = json.dumps({each.name: _options(each) for each in found}, indent=2) + "\n"
    return rendered(text, [loss for each in found for loss in each.finish("p-retry")], besides(settings))


def _options(contract: Contract) -> dict[str, Any]:
    contract.lose_breaker_and_limits()
    for path in ("retry.attempt_timeout_ms", "timeouts.connect_ms", "timeouts.read_ms"):
        contract.lose(path, "Set it on your HTTP client.", Severity.HINT)
    contract.lose("timeouts.total_ms", "Stops retrying after it; the last attempt may end later.", Severity.HINT)
    options: dict[str, Any] = {"retries": contract.take_retries()}
    if not options["retries"]:
        return options
    contract.is_idempotent(otherwise="Retries every call that you pass to it.")
    contract.lose("retry.retry_on_statuses", "Your function throws an error for these statuses.", Severity.HINT)
    if not contract.on_network_errors:
        contract.differ("retry.retry_on_network_errors", "Retries network errors. Exclude them with shouldRetry.")
    contract.default("retry.delays_ms", "Waits 1 s, and twice as long each time.")
    if found := curve(contract):
        is_random = jitter(contract, "p-retry", "waits at least half of each delay", exact=("none",)) != "none"
        # With randomize, each wait is multiplied by a number between 1 and 2.
        first = found.first / 2 if is_random else found.first
        options |= {"minTimeout": first, "factor": found.factor, "maxTimeout": found.cap, "randomize": is_random}
    if total := contract.look("timeouts.total_ms"):
        options["maxRetryTime"] = total
    return options


P_RETRY = Dialect(
    "p-retry", "p-retry (Node.js)", ".json", "application/json", "restart", "pRetry(call, options[contract]).", write
)
