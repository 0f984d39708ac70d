"""Collects the effects of a change in words and numbers."""

from collections.abc import Iterable, Iterator

from ..record import DesignRecord, pointers
from .breaking import is_breaking
from .calls import Side, assess_new_contract, assess_policy
from .changes import Change, compare
from .consequence import Consequence, format_names
from .definitions import assess_definitions, list_not_compared
from .levels import assess_alerts, assess_levels
from .matching import match
from .messages import assess_messages
from .terms import assess_terms


def describe_consequences(old: DesignRecord | None, new: DesignRecord) -> list[str]:
    """Return the effects as short sentences, or [] if there are no important ones."""
    changes = compare(old, new)
    sentences = [str(consequence) for consequence in assess(old, new, changes)]
    if old and is_breaking(changes):
        sentences.append("Breaking: consumers of the approved version may fail.")
    elif old and any(map(list_not_compared, changes)):
        sentences.append("Not compared: some changes may break consumers of the approved version.")
    return sentences


def assess(old: DesignRecord | None, new: DesignRecord, changes: Iterable[Change]) -> list[Consequence]:
    """Return the effects as numbers with a rating, contracts first. `changes` are those from `old` to `new`."""
    if old is None:
        return list(_assess_contracts(DesignRecord(), new))
    return [
        *_assess_contracts(old, new),
        *assess_definitions(changes),
        *assess_messages(old, new),
        *assess_levels(old, new),
        *assess_alerts(old, new),
    ]


def _assess_contracts(old: DesignRecord, new: DesignRecord) -> Iterator[Consequence]:
    pairs, steps = match(old.contracts, new.contracts), pointers.list_item_steps(new.contracts)
    for index, contract in enumerate(new.contracts):
        name, path = contract.name or "An unnamed contract", f"contracts{steps[index]}"
        new_side = Side(contract, contract.policy, new.sla.latency_p99_ms)
        if index not in pairs:
            yield from assess_new_contract(new_side, name, path)
            continue
        before = old.contracts[pairs[index]]
        if before != contract or old.sla != new.sla:
            yield from assess_policy(Side(before, before.policy, old.sla.latency_p99_ms), new_side, name, path)
            yield from assess_terms(before, contract, name, path)
    added = _list_unmatched_names(new, set(pairs))
    if added and old.contracts:
        yield Consequence("Contracts", f"now served: {format_names(added)}", path="contracts")
    removed = _list_unmatched_names(old, set(pairs.values()))
    if removed:
        yield Consequence("Contracts", f"no longer served: {format_names(removed)}", verdict="worse", path="contracts")


def _list_unmatched_names(record: DesignRecord, matched_indexes: set[int]) -> list[str]:
    return [
        contract.name or "an unnamed contract"
        for index, contract in enumerate(record.contracts)
        if index not in matched_indexes
    ]
