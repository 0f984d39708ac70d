"""Says what is really retried after a change of a retry list or an error table. Neither shows that alone."""

from collections.abc import Iterator

from ..phrases import join_words
from ..record import DesignRecord
from ..record.contracts import Contract
from ..record.policy import Retry
from ..record.retried_failures import find_retried, name_statuses
from .matching import match


def describe_retried(contract: Contract, retry: Retry) -> str:
    statuses = find_retried(contract, retry).statuses if retry.max_retries else ()
    return join_words(name_statuses(contract, statuses)) or "no status"


def list_retry_changes(old: DesignRecord | None, new: DesignRecord) -> list[str]:
    if old is None or old.contracts == new.contracts:
        return []
    sentences: list[str] = []
    for new_index, old_index in sorted(match(old.contracts, new.contracts).items()):
        if new.contracts[new_index].traits.is_call:
            sentences += _compare(old.contracts[old_index], new.contracts[new_index])
    return sentences


def _compare(old: Contract, new: Contract) -> Iterator[str]:
    """Say what is retried now. An environment or an operation only gets a sentence if it differs from its contract."""
    common = None
    for subject, before, after in _pair_retries(old, new):
        texts = describe_retried(old, before), describe_retried(new, after)
        if texts == common:
            continue
        common = common or texts
        has_new_list = before.retry_on_statuses != after.retry_on_statuses
        if not (before.max_retries and after.max_retries):
            continue
        if texts[0] != texts[1]:
            yield f"{subject} is now retried on {texts[1]}. Before: {texts[0]}."
        elif has_new_list:
            yield f"{subject} is still retried on {texts[1]}, despite the new list."


def _pair_retries(old: Contract, new: Contract) -> Iterator[tuple[str, Retry, Retry]]:
    yield new.name or "", old.policy.retry, new.policy.retry
    for name in dict.fromkeys(own.environment or "" for own in (*new.policy.environments, *old.policy.environments)):
        yield f"In {name}, {new.name}", old.policy.for_environment(name).retry, new.policy.for_environment(name).retry
    for operation in dict.fromkeys(own.operation for own in (*new.policy.operations, *old.policy.operations)):
        before, after = old.policy.for_operation_named(operation), new.policy.for_operation_named(operation)
        yield f"{operation} of {new.name}", before.retry, after.retry
