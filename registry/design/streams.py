"""Finds the operations of a contract that stay open, so that a call's deadline doesn't apply to them."""

from .definitions import proto
from .definitions.graphql_operations import complete_operation, list_graphql_operations
from .record.contracts import Contract, Operation
from .record.operation_policies import normalize_path


def list_streams(contract: Contract) -> list[str] | None:
    """Return the paths of streaming gRPC methods, or the names of subscriptions. None if the record doesn't tell."""
    match contract.traits.operation:
        case "method":
            return _list_streaming_methods(contract)
        case "graphql":
            return _list_subscriptions(contract)
    return None


def is_stream(contract: Contract, operation: Operation) -> bool:
    if contract.traits.operation == "graphql":
        return complete_operation(contract, operation).graphql_type == "subscription"
    return normalize_path(operation) in (list_streams(contract) or ())


def has_only_streams(contract: Contract) -> bool:
    """Whether all operations of the contract are streams. Without listed operations, those of the definition count."""
    if contract.traits.operation == "method":
        paths = {normalize_path(operation) for operation in contract.operations} or set(_read_methods(contract))
        return bool(paths) and paths <= set(list_streams(contract) or ())
    return bool(contract.operations) and all(is_stream(contract, operation) for operation in contract.operations)


def _read_methods(contract: Contract) -> dict[str, proto.Method]:
    return proto.read_methods(contract.definition.proto) or {}


def _list_streaming_methods(contract: Contract) -> list[str] | None:
    methods = _read_methods(contract)
    if not methods:
        return None
    streams = {path for path, method in methods.items() if method.request_streams or method.response_streams}
    # A pasted excerpt often lacks its package, which the operations' paths have.
    endings = tuple(f".{path[1:]}" for path in streams if "." not in path)
    streams.update(path for path in map(normalize_path, contract.operations) if path.endswith(endings))
    return sorted(streams)


def _list_subscriptions(contract: Contract) -> list[str]:
    operations = contract.operations or list_graphql_operations(contract)
    subscriptions = [
        complete_operation(contract, operation) for operation in operations if is_stream(contract, operation)
    ]
    return sorted(operation.operation_id or operation.name or "subscription" for operation in subscriptions)
