"""Carries an override over to another version, contract by contract. Pure functions."""

from collections import defaultdict
from collections.abc import Iterator
from typing import Any

from registry.design.record import DesignRecord
from registry.design.record.contracts import Contract
from registry.design.record.findings import InvalidRecord
from registry.design.record.operation_policies import format_pattern, list_own_policies

from .graphql_operations import list_graphql_policies
from .overrides import OverriddenRecord, Patch, apply_checked_patch, has_effect


def follow_operations(old: DesignRecord, new: DesignRecord, patch: Patch) -> dict[str, Any]:
    """Return the patch with the new names of its operations. Clients know one by its route or its real name."""
    old_contracts = {contract.name: contract for contract in old.contracts}
    contracts = dict(patch["contracts"])
    for contract in new.contracts:
        parts = contracts.get(contract.name, {})
        if "operations" not in parts or contract.name not in old_contracts:
            continue
        new_names = _match_operations(old_contracts[contract.name], contract)
        operations = {new_names.get(name, name): values for name, values in parts["operations"].items()}
        # If two would get one name, each keeps its own, so that `fit_override` reports what ends.
        if len(operations) == len(parts["operations"]):
            contracts[contract.name] = parts | {"operations": operations}
    return {"contracts": contracts}


def _match_operations(old: Contract, new: Contract) -> dict[str | None, str | None]:
    names_by_route = defaultdict(list)
    for name, route in _identify_routes(new).items():
        names_by_route[route].append(name)
    candidates = {name: names_by_route[route] for name, route in _identify_routes(old).items()}
    return {name: names[0] for name, names in candidates.items() if len(names) == 1}


def _identify_routes(contract: Contract) -> dict[str | None, tuple[str | None, str | None]]:
    routes: dict[str | None, tuple[str | None, str | None]] = {}
    for operation, own in list_own_policies(contract):
        routes[own.operation] = (operation.method, format_pattern(operation))
    for operation, own in list_graphql_policies(contract):
        routes[own.operation] = (operation.graphql_type, operation.operation_id)
    return routes


def fit_override(
    record: DesignRecord, environment: str, patch: Patch
) -> tuple[OverriddenRecord | None, dict[str, str]]:
    """Return the record with what remains of the override, or None if that changes nothing.

    Also return, for each contract that loses values, why they don't fit.
    """
    contracts = {contract.name: contract for contract in record.contracts}
    overlay: OverriddenRecord | None = None
    conflicts: dict[str, str] = {}
    for name, parts in sorted(patch["contracts"].items()):
        if name not in contracts:
            conflicts[name] = f"There is no contract {name}."
            continue
        own_policies = {policy.operation for policy in contracts[name].policy.operations}
        if lost := sorted(parts.get("operations", {}).keys() - own_policies):
            conflicts[name] = " ".join(f"{name} no longer has settings for the operation {key}." for key in lost)
        for candidate in _iter_candidates(contracts[name], parts):
            fitting = overlay.patch["contracts"] if overlay else {}
            try:
                overlay = apply_checked_patch(record, environment, {"contracts": fitting | {name: candidate}})
                break
            except InvalidRecord as error:
                problem = error.problems[0]
                subject = "" if problem.message[0].isupper() or problem.message[0].isdigit() else f"{problem.path} "
                conflicts.setdefault(name, f"{subject}{problem.message}.")
    return overlay if overlay and has_effect(overlay, record, environment) else None, conflicts


def _iter_candidates(contract: Contract, parts: dict[str, Any]) -> Iterator[dict[str, Any]]:
    """Yield ever smaller parts of a contract's patch. The last is the forced breaker, which always fits."""
    yield parts
    if "operations" in parts:
        names = {policy.operation for policy in contract.policy.operations}
        operations = {name: values for name, values in parts["operations"].items() if name in names}
        yield {part: values for part, values in (parts | {"operations": operations}).items() if values}
    if forced := parts.get("circuit_breaker", {}).get("forced"):
        yield {"circuit_breaker": {"forced": forced}}
