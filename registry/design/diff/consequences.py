"""Collects the effects of a change in words and numbers."""

from collections.abc import Iterable, Iterator

from ..compatibility import Effect
from ..record import DesignRecord, pointers
from .calls import Side, assess_new_contract, assess_policy
from .consequence import Consequence, format_names
from .levels import assess_alerts, assess_levels
from .matching import find_successors, match
from .messages import assess_messages
from .terms import assess_terms


def assess(
    old: DesignRecord | None, new: DesignRecord, effects: Iterable[Effect] = (), *, slug: str = ""
) -> list[Consequence]:
    """Return the effects as numbers with a rating, contracts first. `effects` are listed among them."""
    if old is None:
        return list(_assess_contracts(DesignRecord(), new))
    return [
        *_assess_contracts(old, new),
        *map(_to_consequence, effects),
        *assess_messages(old, new),
        *_assess_saga(old, new),
        *assess_levels(old, new),
        *assess_alerts(old, new, slug),
    ]


def _to_consequence(effect: Effect) -> Consequence:
    what = f"not compared: {effect.what}. {effect.reason}" if effect.verdict == "not_compared" else effect.what
    return Consequence(effect.subject, what, verdict="worse" if effect.verdict == "breaking" else "neutral")


def _assess_contracts(old: DesignRecord, new: DesignRecord) -> Iterator[Consequence]:
    pairs = match(old.contracts, new.contracts)
    steps = pointers.list_item_steps(new.contracts)
    for index, contract in enumerate(new.contracts):
        name = contract.name or "An unnamed contract"
        path = f"contracts{steps[index]}"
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
        yield Consequence("Contracts", f"added to the live settings: {format_names(added)}", path="contracts")
    removed = _list_unmatched_names(old, set(pairs.values()))
    if removed:
        yield Consequence(
            "Contracts", f"removed from the live settings: {format_names(removed)}", verdict="worse", path="contracts"
        )


def _assess_saga(old: DesignRecord, new: DesignRecord) -> Iterator[Consequence]:
    steps = pointers.list_item_steps(new.saga.steps)
    for origin, index in find_successors(old.saga.steps, new.saga.steps).items():
        before, after = old.saga.steps[origin], new.saga.steps[index]
        if before.has_compensation and not after.has_compensation:
            what = "no longer undone when a later step fails"
            path = f"saga.steps{steps[index]}.compensation"
            yield Consequence(after.name or "An unnamed step", what, verdict="worse", path=path)


def _list_unmatched_names(record: DesignRecord, matched_indexes: set[int]) -> list[str]:
    return [
        contract.name or "an unnamed contract"
        for index, contract in enumerate(record.contracts)
        if index not in matched_indexes
    ]
