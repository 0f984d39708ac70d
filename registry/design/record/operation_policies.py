"""Connects the policies of operations with the operations of their contract.

`overrides` is one operation's policy, whose values replace those of the contract.
"""

import re
from urllib.parse import quote, urlsplit

from .contracts import Contract, Operation
from .derived_values import list_named_operations
from .policy import OperationPolicy, Retry, Timeouts

_PARAMETER = re.compile(r"(?:\{[^{}/]*\})+")


def find_operation(contract: Contract, overrides: OperationPolicy) -> Operation | None:
    """Return the operation that a policy applies to, or None if it has no path by which calls can be matched."""
    for operation in list_named_operations(contract):
        if operation.name == overrides.operation and operation.path:
            return operation
    return Operation(name=overrides.operation, path=overrides.path) if overrides.path else None


def is_found_by_name(contract: Contract, overrides: OperationPolicy) -> bool:
    """Whether clients find this policy in a GraphQL request. One with a path applies to every call of that path."""
    return contract.ignores_paths_and_keys or (contract.is_graphql and find_operation(contract, overrides) is None)


def is_guard(policy: OperationPolicy) -> bool:
    """Whether a policy forbids retries, and says nothing else."""
    return (policy.idempotent, policy.retry, policy.timeouts) == (False, Retry(max_retries=0), Timeouts())


def guards_unlisted_write(contract: Contract, overrides: OperationPolicy) -> bool:
    """Whether a policy only forbids retries on a path that the contract doesn't list, as an import writes it."""
    if contract.protocol != "rest" or not overrides.path or not is_guard(overrides):
        return False
    return all(operation.name != overrides.operation for operation in contract.operations)


def narrow_to_operation(contract: Contract, overrides: OperationPolicy) -> Contract:
    """Return the contract as it applies to one operation. One that is idempotent by itself doesn't count as a write."""
    operation = find_operation(contract, overrides)
    return contract.model_copy(
        update={
            "idempotent": contract.idempotent if overrides.idempotent is None else overrides.idempotent,
            "operations": (operation,) if operation and not overrides.idempotent else (),
            # An operation that turns retries off is an exception to the error table on purpose.
            "errors": () if overrides.retry.max_retries == 0 else contract.errors,
            "policy": contract.policy.for_operation(overrides),
        }
    )


def list_ordinary_operations(contract: Contract) -> list[Operation]:
    """Return the operations without a policy of their own."""
    names = {overrides.operation for overrides in contract.policy.operations if overrides.operation}
    return [operation for operation in list_named_operations(contract) if operation.name not in names]


def list_own_policies(contract: Contract) -> list[tuple[Operation, OperationPolicy]]:
    return [
        (operation, overrides)
        for overrides in contract.policy.operations
        if overrides.operation and (operation := find_operation(contract, overrides))
    ]


def normalize_path(operation: Operation) -> str:
    """Return the path as it is sent: percent-encoded, with a leading slash and without a query."""
    return _normalize(operation.path or "")


def format_pattern(operation: Operation) -> str:
    """Return the path as clients match it, which is without the names of its parameters."""
    return _PARAMETER.sub("{}", normalize_path(operation))


def find_repeated_base_path(operation: Operation, base_url: str) -> str:
    """Return the path of the base URL if that of the operation begins with it again, or ""."""
    try:
        base_path = _normalize(urlsplit(base_url).path)
    except ValueError:
        return ""
    return base_path if base_path != "/" and f"{normalize_path(operation)}/".startswith(f"{base_path}/") else ""


def _normalize(path: str) -> str:
    return "/" + quote(path.partition("?")[0].strip("/"), safe="/{}:@!$&'()*+,;=%")
