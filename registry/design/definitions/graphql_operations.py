"""Finds the type and the real name of a contract's GraphQL operations. Its source has what the record doesn't state.

The *real name* is that in the GraphQL source, such as chargeCard. A record keeps it in `operation_id`, and has a slug
such as charge-card as the `name`. An operation's `graphql_title` is "mutation chargeCard", or "" if it lacks the type
or the real name.
"""

import re
from collections.abc import Iterable
from functools import lru_cache

from ..record.contracts import Contract, Operation
from ..record.policy import OperationPolicy
from . import graphql
from .syntax_problems import ParseError

_WORD_BREAK = re.compile(r"_+|(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])")


def list_graphql_operations(contract: Contract) -> list[Operation]:
    """Return the listed operations, and then those that only the source has."""
    listed = [complete_operation(contract, operation) for operation in contract.operations]
    taken = {operation.name for operation in listed} | {operation.graphql_title for operation in listed}
    offered = _read_source(contract.definition.graphql or "").values()
    return listed + [operation for operation in offered if taken.isdisjoint((operation.name, operation.graphql_title))]


def find_graphql_operation(contract: Contract, name: str | None) -> Operation | None:
    """Return the operation that settings with this name are for."""
    if not name:
        return None
    for operation in contract.operations:
        if operation.name == name:
            return complete_operation(contract, operation)
    operation = complete_operation(contract, Operation(name=name))
    return operation if operation.operation_id else None


def complete_operation(contract: Contract, operation: Operation) -> Operation:
    """Fill in the type and the real name, if the source has exactly one operation that fits."""
    if contract.protocol != "graphql" or operation.graphql_title:
        return operation
    offered = _read_source(contract.definition.graphql or "")
    if operation.operation_id:
        candidates = [other for other in offered.values() if other.operation_id == operation.operation_id]
    elif operation.name in offered:
        candidates = [offered[operation.name]]
    else:
        candidates = [other for other in offered.values() if (other.operation_id or "").lower() == operation.name]
    if len(candidates) != 1:
        return operation
    graphql_type = operation.graphql_type or candidates[0].graphql_type
    return operation.model_copy(update={"graphql_type": graphql_type, "operation_id": candidates[0].operation_id})


def list_source_types(contract: Contract, real_name: str | None) -> list[str]:
    """Return the types that the source has for a real name. A query and a mutation may have the same name."""
    offered = _read_source(contract.definition.graphql or "").values()
    return [str(operation.graphql_type) for operation in offered if operation.operation_id == real_name]


def remove_paths(contract: Contract) -> Contract:
    """Return the contract without its operations' paths, and without its claims that calls are safe to repeat.

    Queries and mutations share one path, so these would apply to both. The contract's own `idempotent` stays if it has
    an idempotency header, unless it says "Retry queries, never mutations" (`ignores_paths_and_keys`).
    """
    policies = []
    for own in contract.policy.operations:
        cleared = own.model_copy(update={"path": None, "idempotent": False if own.idempotent is False else None})
        if cleared == own or cleared != OperationPolicy(operation=own.operation):
            policies.append(cleared)
    policy = contract.policy.model_copy(update={"operations": tuple(policies)})
    operations = tuple(operation.model_copy(update={"path": None}) for operation in contract.operations)
    changes: dict[str, object] = {"policy": policy, "operations": operations, "idempotent_by_nature": None}
    if contract.ignores_paths_and_keys or not contract.idempotency_header:
        changes |= {"idempotent": False, "idempotency_header": None, "idempotency_key_lifetime": None}
    return contract.model_copy(update=changes)


def name_operations(operations: Iterable[graphql.Operation]) -> dict[str, graphql.Operation]:
    """Return the operations of a source by the names that they get in a record."""
    named: dict[str, graphql.Operation] = {}
    numbers: dict[str, int] = {}
    for operation in operations:
        name = stem = derive_name(operation.name) or operation.kind
        while name in named:
            numbers[stem] = numbers.get(stem, 1) + 1
            name = f"{stem}-{numbers[stem]}"
        named[name] = operation
    return named


def derive_name(real_name: str) -> str:
    """Convert chargeCard to charge-card."""
    return _WORD_BREAK.sub("-", real_name).lower().strip("-")[:80].rstrip("-")


@lru_cache(maxsize=64)
def _read_source(source: str) -> dict[str, Operation]:
    try:
        document = graphql.parse_document(source)
    except ParseError:
        return {}
    return {
        name: Operation(name=name).model_copy(update={"graphql_type": offered.kind, "operation_id": offered.real_name})
        for name, offered in name_operations(graphql.iter_operations(document)).items()
    }
