"""Says where the error table overrules a retry list, and changes the table so that the list is true."""

from ..phrases import join_words
from ..record.contracts import Contract
from ..record.error_rows import ASK_FOR_RETRY, FORBID_RETRY, ErrorRow
from ..record.policy import Retry
from ..record.retried_failures import find_retried, name_statuses

FOLLOW_LIST = "Change the error table too"


def describe_disagreement(contract: Contract, retry: Retry) -> str:
    """Return "" if the SDKs retry just the listed statuses, or if the protocol has none."""
    if not (contract.traits.is_call and contract.traits.is_http and retry.max_retries and retry.retry_on_statuses):
        return ""
    retried, listed = find_retried(contract, retry).statuses, set(retry.retry_on_statuses)
    phrases = []
    if added := name_statuses(contract, retried - listed):
        phrases.append(f"still retries {join_words(added)}")
    if removed := name_statuses(contract, listed - retried):
        phrases.append(f"allows no retry of {join_words(removed)}")
    return f"The error table {', and '.join(phrases)}." if phrases else ""


def follow_list(contract: Contract, retry: Retry) -> Contract | None:
    """Return the contract with an error table that agrees with the retry list.

    Return None if they agree already, or if a range would have to be split.
    """
    if not describe_disagreement(contract, retry):
        return None
    listed = set(retry.retry_on_statuses)
    changed = contract.model_copy(update={"errors": tuple(_follow(row, listed) for row in contract.errors)})
    return None if describe_disagreement(changed, retry) else changed


def _follow(row: ErrorRow, listed: set[int]) -> ErrorRow:
    statuses = set(row.list_error_statuses())
    if row.action in ASK_FOR_RETRY and statuses - listed:
        # Failing fast leaves the decision to the list, but would count a client's error against the provider.
        return row.model_copy(update={"action": "fail_fast" if min(statuses) >= 500 else "escalate"})
    if row.action in FORBID_RETRY and statuses and statuses <= listed:
        return row.model_copy(update={"action": "retry_with_backoff"})
    return row
