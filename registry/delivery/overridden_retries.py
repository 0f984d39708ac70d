"""What an override's lists of statuses really change, since it can't change the error table. Pure functions."""

from collections.abc import Iterator
from typing import Any, NamedTuple

from registry.design.diff.retried import describe_retried
from registry.design.record import DesignRecord
from registry.design.record.contracts import Contract
from registry.design.record.retried_failures import find_retried
from registry.design.writing.error_table import describe_disagreement

from .overrides import OverriddenRecord

ADVICE = "An override can't change that table. Lower the number of retries, or change the design."


class ListChange(NamedTuple):
    """What one overridden list of statuses does. `disagreement` says how the error table overrules it, or is ""."""

    sentence: str
    disagreement: str
    has_effect: bool

    @property
    def warning(self) -> str:
        """How the error table overrules the list, and what to do instead. Empty if they agree."""
        return self.disagreement and f"{self.disagreement} {ADVICE}"


def list_changes(before: DesignRecord, overlay: OverriddenRecord) -> list[ListChange]:
    """Describe each list that the override sets. `before` has the policies of the override's environment."""
    changes = []
    for old, new in zip(before.contracts, overlay.record.contracts, strict=True):
        for operation, parts in _iter_parts(overlay.patch["contracts"].get(new.name, {})):
            if new.traits.is_call and "retry_on_statuses" in parts.get("retry", {}):
                changes.append(_compare(old, new, operation))
    return changes


def has_no_effect(before: DesignRecord, overlay: OverriddenRecord) -> bool:
    """Whether it only changes lists, and the SDKs would retry the same failures as before."""
    names: set[str] = set()
    for contract_parts in overlay.patch["contracts"].values():
        for _, parts in _iter_parts(contract_parts):
            names.update(*(values for part, values in parts.items() if part != "operations"))
    changes = list_changes(before, overlay)
    return names == {"retry_on_statuses"} and bool(changes) and not any(change.has_effect for change in changes)


def _iter_parts(contract_parts: dict[str, Any]) -> Iterator[tuple[str, dict[str, Any]]]:
    yield "", contract_parts
    yield from contract_parts.get("operations", {}).items()


def _compare(old: Contract, new: Contract, operation: str) -> ListChange:
    old_retry = old.policy.for_operation_named(operation).retry
    retry = new.policy.for_operation_named(operation).retry
    subject = f"{operation} of {new.name}" if operation else new.name
    sentence = f"{subject} is retried on {describe_retried(new, retry)}."
    has_effect = find_retried(new, retry) != find_retried(old, old_retry)
    return ListChange(sentence, describe_disagreement(new, retry), has_effect)
