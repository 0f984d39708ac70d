"""Forbids retries of writes that don't take their contract's idempotency key. Clients would send it, and retry."""

from collections.abc import Iterable
from typing import Any

from registry.design.record.repeats import UNSAFE_METHODS
from registry.design.rules.calls.keyless_writes import KEY_HEADER

Values = dict[str, Any]


def is_keyless_write(method: str, header_names: Iterable[str], key_header: str) -> bool:
    return method.upper() in UNSAFE_METHODS and key_header.lower() not in map(str.lower, header_names)


def forbid_retries(policy: Values) -> Values:
    return policy | {"idempotent": False, "retry": {"max_retries": 0}}


def get_policies(contract: Values) -> list[Values]:
    return (contract.get("policy") or {}).get("operations") or []


def replace_policies(contract: Values, policies: list[Values]) -> Values:
    if policies == get_policies(contract):
        return contract
    policy = dict(contract.get("policy") or {}, operations=policies)
    if not policies:
        del policy["operations"]
    return contract | {"policy": policy or None}


def list_keyless_writes(contract: Values) -> list[Values]:
    """Return the writes that don't declare the contract's idempotency header.

    If no operation declares a key, someone has stated the header for all of them, so none is returned.
    """
    key_header = contract.get("idempotency_header")
    operations = contract.get("operations") or []
    declared_names = set().union(*map(_list_header_names, operations))
    if not key_header or not any(map(KEY_HEADER.fullmatch, declared_names)):
        return []
    return [
        operation
        for operation in operations
        if is_keyless_write(operation.get("method") or "", _list_header_names(operation), key_header)
    ]


def protect_contract(contract: Values) -> Values:
    """Return the contract with a policy for each keyless write about whose retries nobody has decided."""
    policies = list(get_policies(contract))
    positions = {policy.get("operation"): position for position, policy in enumerate(policies)}
    for write in list_keyless_writes(contract):
        if not write.get("name") or not write.get("path"):
            continue
        position = positions.get(write["name"])
        if position is None:
            policies.append(forbid_retries({"operation": write["name"]}))
        elif policies[position].get("idempotent") is None and not policies[position].get("retry"):
            policies[position] = forbid_retries(policies[position])
    return replace_policies(contract, policies)


def _list_header_names(operation: Values) -> set[str]:
    return {header.get("name") or "" for header in operation.get("headers") or []}
