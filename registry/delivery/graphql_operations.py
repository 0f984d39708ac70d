"""Says how clients find the settings of a GraphQL operation in a request. Pure functions."""

from functools import lru_cache

from graphql.language import OperationDefinitionNode

from registry.design.definitions import graphql
from registry.design.definitions.graphql_operations import find_graphql_operation
from registry.design.definitions.syntax_problems import ParseError
from registry.design.record.contracts import Contract, Operation
from registry.design.record.operation_policies import is_found_by_name
from registry.design.record.policy import OperationPolicy

_Names = set[tuple[str, str]]
"""The type and the name of each operation."""


def list_graphql_policies(contract: Contract) -> list[tuple[Operation, OperationPolicy]]:
    """Return the operations with a policy that clients find by their real name."""
    policies = [own for own in contract.policy.operations if is_found_by_name(contract, own)]
    pairs = ((find_graphql_operation(contract, own.operation), own) for own in policies)
    return [(operation, own) for operation, own in pairs if operation and operation.operation_id]


def compile_match(contract: Contract, operation: Operation) -> dict[str, str | None]:
    """Return the type and the names by which clients recognize the operation.

    A name that the source doesn't have may be that of a root field, or that of a query.
    """
    root_fields, pasted = _read_names(contract.definition.graphql or "")
    key = (operation.graphql_type, operation.operation_id)
    return {
        "type": operation.graphql_type,
        "root_field": operation.operation_id if key in root_fields or key not in pasted else None,
        "operation_name": operation.operation_id if key in pasted or key not in root_fields else None,
    }


@lru_cache(maxsize=64)
def _read_names(source: str) -> tuple[_Names, _Names]:
    """Return the root fields of a schema, and the named operations that were pasted into the source."""
    try:
        document = graphql.parse_document(source)
    except ParseError:
        return set(), set()
    root_fields = {(kind, field.name.value) for kind, field in graphql.iter_root_fields(document)}
    nodes = [node for node in document.definitions if isinstance(node, OperationDefinitionNode)]
    return root_fields, {(node.operation.value, node.name.value) for node in nodes if node.name}
