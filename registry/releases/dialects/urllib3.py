"""urllib3 and requests: keyword arguments of Retry and Timeout for each contract."""

import json
from typing import Any

from registry.design.record.durations import format_waits
from registry.design.record.findings import Severity

from .base import Contract, Dialect, make_writer
from .repeats import NEEDS_KEY, limit_retries, name_repeatable, take_repeats
from .waits import Curve

RETRY_AFTER_STATUSES = frozenset({413, 429, 503})
"""Statuses that urllib3 always retries if the response has a Retry-After header."""
COMMON_STATUSES = frozenset({429, 503})


def _render(contracts: list[Contract]) -> str:
    """Return JSON for `Retry(**arguments["retry"])` and `Timeout(**arguments["timeout"])`."""
    policies: dict[str, Any] = {}
    for contract in contracts:
        policies |= _build_policies(contract)
    return json.dumps(policies, indent=2) + "\n"


def _build_policies(contract: Contract) -> dict[str, Any]:
    """urllib3 sees a request's method, but not its key. So only a second policy retries the writes that need one."""
    arguments = _build_arguments(contract)
    if not contract.retries:
        return {contract.name: arguments}
    repeats = take_repeats(contract)
    # Other errors, such as those of TLS, are retried for all methods, even after the request was sent.
    retry = arguments["retry"] | {"other": 0}
    # An empty list allows all methods.
    policies = {contract.name: arguments | {"retry": retry | {"allowed_methods": repeats.always or ["NONE"]}}}
    if repeats.with_key:
        name = name_repeatable(contract)
        policies[name] = arguments | {"retry": retry | {"allowed_methods": repeats.always + repeats.with_key}}
        instead = f"{contract.name} retries no write that needs the header. Use {name} for those that have it."
        contract.lose("idempotency_header", instead, designed=NEEDS_KEY)
    return policies


def _build_arguments(contract: Contract) -> dict[str, Any]:
    sections = {"retry": _build_retry(contract), "timeout": _build_timeout(contract)}
    contract.lose_breaker_and_limits()
    return {name: arguments for name, arguments in sections.items() if arguments}


def _build_retry(contract: Contract) -> dict[str, Any]:
    limit_retries(contract)
    retries = contract.retries
    statuses = contract.take("retry.retry_on_statuses") or []
    on_errors = contract.take("retry.retry_on_network_errors")
    contract.note_default("retry.max_retries", "urllib3 retries failed connections 3 times, requests doesn't.")
    if retries is None:
        return {}
    arguments: dict[str, Any] = {"total": retries, "redirect": False}
    if retries == 0:
        contract.handled |= {"retry.delays_ms", "retry.jitter"}
        return arguments | {"status_forcelist": []}
    if not on_errors:
        arguments |= {"connect": 0, "read": 0, "other": 0}
    arguments["status_forcelist"] = statuses
    arguments["respect_retry_after_header"] = _heeds_retry_after(contract, statuses)
    arguments |= _build_backoff(contract)
    return arguments | {"raise_on_status": False}


def _heeds_retry_after(contract: Contract, statuses: list[int]) -> bool:
    """Whether to follow Retry-After headers, in which case urllib3 retries all statuses in RETRY_AFTER_STATUSES."""
    listed_statuses = RETRY_AFTER_STATUSES & set(statuses)
    if not listed_statuses >= COMMON_STATUSES:
        if listed_statuses:
            contract.assume(
                "retry.max_delay_ms",
                "Ignores Retry-After, because urllib3 would otherwise retry more statuses.",
                "Retry-After",
            )
        return False
    if listed_statuses < RETRY_AFTER_STATUSES:
        contract.lose("retry.retry_on_statuses", "Also retries 413 if the response has Retry-After.", Severity.HINT)
    contract.assume("retry.max_delay_ms", "Waits up to 6 hours. Set retry_after_max in code.", "Retry-After")
    return True


def _build_backoff(contract: Contract) -> dict[str, Any]:
    """Return the backoff. The first retry is immediate, the second waits for twice the factor, and so on."""
    waits = contract.waits
    jitter_kind = contract.take("retry.jitter")
    contract.take("retry.delays_ms")
    if not waits:
        contract.note_default("retry.delays_ms", "Retries immediately.")
        return {}
    cap = max(waits)
    second = waits[1] if len(waits) > 1 else waits[0]
    share = {"full": 0.0, "equal": 0.5}.get(jitter_kind or "none", 1.0)
    actual_waits = [0, *Curve(max(second, 1), 2.0, max(cap, 1)).waits(len(waits) - 1)]
    contract.lose("retry.delays_ms", f"Waits {format_waits(actual_waits)}: the first retry is immediate.")
    if jitter_kind not in (None, "none"):
        contract.lose("retry.jitter", "Adds the same jitter to each delay.", Severity.HINT)
    return {
        "backoff_factor": round(second * share / 2_000, 6),
        "backoff_jitter": round(second * (1 - share) / 1_000, 6),
        "backoff_max": cap / 1_000,
    }


def _build_timeout(contract: Contract) -> dict[str, Any]:
    limits = {
        "connect": contract.take("timeouts.connect_ms"),
        "read": contract.take("timeouts.read_ms"),
        "total": contract.take("retry.attempt_timeout_ms"),
    }
    if contract.retries == 0:
        limits["total"] = contract.take_deadline_ms(is_retried=False)
    contract.lose("timeouts.read_ms", "Applies to pauses between reads, not only to the first byte.", Severity.HINT)
    per_read_note = "Applies to connecting and each read, not to the whole body."
    contract.lose(
        "timeouts.total_ms", "No timeout for all attempts together." if contract.retries != 0 else per_read_note
    )
    contract.lose("retry.attempt_timeout_ms", per_read_note, Severity.HINT)
    if not any(limits.values()):
        contract.note_default("retry.attempt_timeout_ms", "Has no time limit.")
    return {name: ms / 1_000 for name, ms in limits.items() if ms}


URLLIB3 = Dialect(
    "urllib3",
    "urllib3 and requests (Python)",
    ".json",
    "restart",
    "Retry(**…) and Timeout(**…) are passed to each request or adapter: create new ones to change them.",
    make_writer("urllib3", _render),
    shares_names=False,
)
