"""Carries an override over to another version, contract by contract. Pure functions."""

from collections.abc import Iterator
from typing import Any

from registry.design.record import DesignRecord
from registry.design.record.contracts import Contract
from registry.design.record.findings import InvalidRecord

from .overrides import OverriddenRecord, Patch, apply_checked_patch, has_effect


def fit_override(
    record: DesignRecord, environment: str, patch: Patch
) -> tuple[OverriddenRecord | None, dict[str, str]]:
    """Return the record with what remains of the override, or None if that changes nothing.

    Also return, for each contract that loses values, why they don't fit.
    """
    contracts = {contract.name: contract for contract in record.contracts}
    overlay: OverriddenRecord | None = None
    misfits: dict[str, str] = {}
    for name, parts in sorted(patch["contracts"].items()):
        if name not in contracts:
            misfits[name] = f"There is no contract {name}."
            continue
        for candidate in _iter_candidates(contracts[name], parts):
            fitting = overlay.patch["contracts"] if overlay else {}
            try:
                overlay = apply_checked_patch(record, environment, {"contracts": fitting | {name: candidate}})
                break
            except InvalidRecord as error:
                problem = error.problems[0]
                subject = "" if problem.message[0].isupper() or problem.message[0].isdigit() else f"{problem.path} "
                misfits.setdefault(name, f"{subject}{problem.message}.")
    return overlay if overlay and has_effect(overlay, record, environment) else None, misfits


def _iter_candidates(contract: Contract, parts: dict[str, Any]) -> Iterator[dict[str, Any]]:
    """Yield ever smaller parts of a contract's patch. The last is the forced breaker, which always fits."""
    yield parts
    if "operations" in parts:
        names = {policy.operation for policy in contract.policy.operations}
        operations = {name: values for name, values in parts["operations"].items() if name in names}
        yield {part: values for part, values in (parts | {"operations": operations}).items() if values}
    if forced := parts.get("circuit_breaker", {}).get("forced"):
        yield {"circuit_breaker": {"forced": forced}}
