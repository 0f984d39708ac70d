"""What the SDKs make of served values, where no single setting says it.

Empty models are filled with `model_copy`, which doesn't validate, so that their methods can compute with served values.
"""

from typing import Any

from registry.design.phrases import join_words
from registry.design.record.contracts import Contract
from registry.design.record.durations import format_ms
from registry.design.record.error_rows import ErrorRow
from registry.design.record.policy import LIMITS_BY_ACTION, Retry
from registry.design.record.retried_failures import find_retried, name_statuses

Settings = dict[str, Any]
WAITS, STATUSES, COUNTED = "Waits", "On statuses", "Counted"
SOURCES = {
    WAITS: ("strategy", "base_delay_ms", "multiplier", "max_delay_ms", "delays_ms", "jitter"),
    STATUSES: ("retry_on_statuses",),
    COUNTED: ("shared_by_instances",),
}
"""The settings that each label sums up."""
ONLY_FOR_RETRIES = (*SOURCES[WAITS], *SOURCES[STATUSES], "retry_on_network_errors")


def describe(key: str, part: Settings, served_contract: Settings) -> dict[str, str]:
    """Return the values by label, for the part `key` of a policy."""
    errors = tuple(ErrorRow().model_copy(update=row) for row in served_contract.get("errors", ()))
    contract = Contract().model_copy(update={"protocol": served_contract.get("protocol", "other"), "errors": errors})
    if key == "retry" and part.get("max_retries"):
        stored = {name: tuple(setting) if isinstance(setting, list) else setting for name, setting in part.items()}
        return _describe_retry(Retry().model_copy(update=stored), contract)
    if key == "rate_limit" and contract.traits.is_call and part.keys() & LIMITS_BY_ACTION.values():
        if part.get("shared_by_instances"):
            return {COUNTED: "by all instances together"}
        return {COUNTED: "by each process, until it restarts" if "daily_quota" in part else "by each process"}
    return {}


def _describe_retry(retry: Retry, contract: Contract) -> dict[str, str]:
    values = {}
    waits_ms = retry.waits_ms()
    if waits_ms and not retry.list_assumptions():
        waits = join_words(format_ms(wait_ms) for wait_ms in waits_ms)
        # Where a call's jitter isn't stated, the SDKs use full jitter.
        has_jitter = contract.traits.is_call if retry.jitter is None else retry.jitter != "none"
        values[WAITS] = f"up to {waits}" if has_jitter else waits
    if contract.traits.is_call:
        # The error table overrules the list of statuses.
        values[STATUSES] = ", ".join(name_statuses(contract, find_retried(contract, retry).statuses)) or "none"
    return values
