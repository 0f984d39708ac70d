"""GraphQL: settings that reach other operations than they are meant for."""

from ...definitions.graphql_operations import list_source_types, remove_paths
from ...record.contracts import Contract, Operation
from ...record.documents import dump
from ...record.findings import Repair, Severity
from ...record.operation_policies import list_own_policies, normalize_path
from ..base import MergedResults, RuleResults, Scope, merged_rule, rule
from ..repairs import set_value

REMOVE_PATHS = "Remove the paths: the SDKs find an operation by its name."


def build_repair(contract: Contract, label: str = "Remove the paths") -> Repair:
    chosen = remove_paths(contract)
    values = [(name, dump(value)) for name, value in chosen if value != getattr(contract, name)]
    return Repair(label, tuple(values))


@merged_rule(
    "Queries and mutations are treated alike",
    on=Contract,
    hints="graphql-requests-unread graphql-setting-ignored",
)
def check_requests_read(scope: Scope[Contract]) -> MergedResults:
    """All GraphQL operations are sent to one address. So settings for a path apply to every query and mutation.

    Bad: the query search is marked as idempotent at /graphql. Good: search has no path, and is found by its name.

    Remove the paths. The SDKs retry queries, and mutations only with an idempotency key.
    """
    contract, policy = scope.part, scope.part.policy
    if contract.protocol != "graphql":
        if contract.retries_only_queries:
            repair = set_value("Remove it", "retries_only_queries", None)
            yield "graphql-setting-ignored", "retries_only_queries", "It only applies to GraphQL.", "Remove it.", repair
    elif contract.ignores_paths_and_keys:
        has_own_answers = any(own.path or own.idempotent for own in policy.operations)
        if contract.idempotent or contract.idempotency_header or has_own_answers:
            message = "Only an operation's type decides whether it is retried, whatever else is marked as safe."
            repair = build_repair(contract, "Remove the other answers")
            yield "graphql-setting-ignored", "idempotent", message, "Remove the other answers.", repair
    elif by_path := list_own_policies(contract):
        operation, _ = by_path[0]
        message = f"The settings of {operation.name} apply to every call of {normalize_path(operation)[:100]}."
        yield "graphql-requests-unread", "idempotent", message, REMOVE_PATHS, build_repair(contract)


@rule("graphql-type-differs", Severity.HINT, "An operation's type differs from the schema", on=Operation)
def check_type(scope: Scope[Operation]) -> RuleResults:
    """The SDKs take the type from each request. A mutation that is listed as a query isn't retried, although the
    document says so.

    Bad: query chargeCard, which the schema has under Mutation. Good: mutation chargeCard.

    Correct the type.
    """
    operation = scope.part
    types = list_source_types(scope.contract, operation.operation_id) if operation.graphql_title else []
    if types and operation.graphql_type not in types:
        repair = set_value(f"Make it a {types[0]}", "graphql_type", types[0])
        message = f"In the definition, {operation.operation_id} is a {types[0]}."
        yield "graphql_type", message, "Correct the type.", repair
