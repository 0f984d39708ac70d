"""Which calls are really repeated. The SDKs and these functions are tested against `sdk/contract/repeats.json`."""

from dataclasses import dataclass

from .contracts import Contract, Operation
from .policy import OperationPolicy

READS = ("GET", "HEAD", "OPTIONS")
UNSAFE_METHODS = ("POST", "PATCH")


@dataclass(frozen=True, slots=True, kw_only=True)
class Call:
    """A call, with what its settings say about repeating it. gRPC, GraphQL and SOAP send each call as a POST."""

    protocol: str | None
    method: str
    contract: bool | None
    """Whether the contract is stated to be idempotent. None if nothing is stated."""
    operation: bool | None = None
    """The same for the operation. A no always takes precedence over the contract, and so does a yes outside GraphQL."""
    has_key: bool
    """Whether the call carries an idempotency key."""
    is_query: bool | None = None
    """Only for a client that reads GraphQL: whether the request is certainly a query."""


def is_repeated(call: Call, failure: str = "status", *, was_redirected: bool = False) -> bool:
    """Whether an SDK sends the call again after a failure that the settings retry.

    `failure` is "429", "refused" for a refused connection, or any other word. After those two, the provider has done
    nothing, unless the call was redirected.
    """
    is_grpc = call.protocol == "grpc"
    if not was_redirected and (failure == "429" or (failure == "refused" and not is_grpc)):
        return True
    if call.is_query is not None:
        return call.operation is not False and (call.is_query or (call.has_key and call.contract is not False))
    if call.operation is not None:
        return call.operation
    if call.method in READS and not is_grpc:
        return True
    if call.contract is False:
        return False
    if is_grpc:
        return call.has_key or bool(call.contract)
    return call.has_key or call.method not in UNSAFE_METHODS


def build_call(contract: Contract, operation: Operation, own_policy: OperationPolicy | None = None) -> Call:
    """Return a call of this operation.

    An operation without a path stands for the calls that the contract doesn't list.
    """
    # The answer to "Is this operation idempotent?", or None.
    answer = own_policy.idempotent if own_policy else None
    is_query = operation.graphql_type == "query" if contract.is_graphql else None
    if contract.ignores_paths_and_keys:
        answer = False if answer is False else None
        return Call(
            protocol="graphql", method="POST", contract=False, operation=answer, has_key=False, is_query=is_query
        )
    if answer is None and is_covered_by_nature(contract, operation):
        answer = True
    return Call(
        protocol=contract.protocol,
        method=operation.method if operation.method and contract.protocol != "grpc" else "POST",
        contract=contract.idempotent,
        operation=answer,
        has_key=contract.idempotency_header is not None,
        is_query=is_query,
    )


def is_safe_by_nature(contract: Contract) -> bool:
    """Whether the contract is stated to be idempotent by its nature, which means without a key."""
    if contract.ignores_paths_and_keys:
        return False
    return bool(contract.idempotent and contract.idempotent_by_nature and not contract.idempotency_header)


def is_covered_by_nature(contract: Contract, operation: Operation) -> bool:
    """Whether this is a listed write of a contract that is safe by nature.

    The live settings then mark the operation itself as idempotent, because that is where all SDKs look.
    """
    is_listed_write = bool(operation.path) and operation.method in (None, *UNSAFE_METHODS)
    return is_listed_write and contract.protocol != "grpc" and is_safe_by_nature(contract)
