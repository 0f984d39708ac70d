"""p-retry for Node.js: its options for each contract."""

import json
from typing import Any

from registry.design.record.findings import Severity

from .base import Contract, Dialect, make_writer
from .repeats import limit_retries, name_policies
from .waits import fit_curve, take_jitter


def _render(contracts: list[Contract]) -> str:
    for contract in contracts:
        limit_retries(contract)
    options = {name: _build_options(contract) for name, contract in name_policies(contracts).items()}
    return json.dumps(options, indent=2) + "\n"


def _build_options(contract: Contract) -> dict[str, Any]:
    contract.lose_breaker_and_limits()
    for path in ("retry.attempt_timeout_ms", "timeouts.connect_ms", "timeouts.read_ms"):
        contract.lose(path, "Set it on your HTTP client.", Severity.HINT)
    contract.lose("timeouts.total_ms", "Stops retrying after it; the last attempt may end later.", Severity.HINT)
    options: dict[str, Any] = {"retries": contract.take_retries()}
    if not options["retries"]:
        return options
    contract.lose("retry.retry_on_statuses", "Your function throws an error for these statuses.", Severity.HINT)
    if not contract.on_network_errors:
        contract.note_difference(
            "retry.retry_on_network_errors", "Retries network errors. Exclude them with shouldRetry."
        )
    contract.note_default("retry.delays_ms", "Waits 1 s, and twice as long each time.")
    if backoff := fit_curve(contract):
        is_random = take_jitter(contract, "p-retry", "waits at least half of each delay", exact=("none",)) != "none"
        # With randomize, each wait is multiplied by a number between 1 and 2.
        first = backoff.first / 2 if is_random else backoff.first
        options |= {"minTimeout": first, "factor": backoff.factor, "maxTimeout": backoff.cap, "randomize": is_random}
    if total := contract.peek("timeouts.total_ms"):
        options["maxRetryTime"] = total
    return options


P_RETRY = Dialect(
    "p-retry",
    "p-retry (Node.js)",
    ".json",
    "restart",
    "pRetry(call, options[contract]).",
    make_writer("p-retry", _render, protocols=None),
    shares_names=False,
)
