"""GraphQL: whether clients can tell queries from mutations."""

from ...definitions.graphql_operations import choose_only_queries, list_source_types
from ...record.contracts import Contract, Operation
from ...record.documents import dump
from ...record.findings import Repair, Severity
from ...record.repeats import repeats_mutations_by_accident
from ..base import MergedResults, RuleResults, Scope, merged_rule, rule
from ..repairs import set_value

CHOICE = "Retry queries, never mutations"
CHOOSE = f"Choose “{CHOICE}” under “Idempotent”."


def build_repair(contract: Contract, label: str = CHOICE) -> Repair:
    chosen = choose_only_queries(contract)
    values = [(name, dump(value)) for name, value in chosen if value != getattr(contract, name)]
    return Repair(label, tuple(values))


@merged_rule(
    "Queries and mutations are treated alike",
    on=Contract,
    hints="graphql-mutations-repeated graphql-requests-unread graphql-setting-ignored",
)
def check_requests_read(scope: Scope[Contract]) -> MergedResults:
    """All GraphQL operations are sent to one address. Unless the SDKs read the requests, what you allow for a query
    applies to every mutation too, and an answer with status 200 counts as a success even if it only has errors.

    Bad: the query search is marked as idempotent at /graphql, so a charge is sent three times. Good: “Retry queries,
    never mutations”.

    Choose that under “Idempotent”. Settings are then found by the operation's name, and nothing else in the
    contract can make a mutation repeatable.
    """
    contract, policy = scope.part, scope.part.policy
    if contract.protocol != "graphql":
        if contract.retries_only_queries:
            repair = set_value("Remove it", "retries_only_queries", None)
            yield "graphql-setting-ignored", "retries_only_queries", "It only applies to GraphQL.", "Remove it.", repair
    elif contract.reads_graphql:
        has_own_answers = any(own.path or own.idempotent for own in policy.operations)
        if contract.idempotent or contract.idempotency_header or has_own_answers:
            message = "Only an operation's type decides whether it is retried, whatever else is marked as safe."
            repair = build_repair(contract, "Remove the other answers")
            yield "graphql-setting-ignored", "idempotent", message, "Remove the other answers.", repair
    elif repeats_mutations_by_accident(contract):
        message = "Mutations are retried too, so one can be carried out several times."
        yield "graphql-mutations-repeated", "idempotent", message, CHOOSE, build_repair(contract)
    elif policy.operations or policy.retry.max_retries or any(own.retry.max_retries for own in policy.environments):
        message = "The SDKs treat all queries and mutations alike."
        if contract.idempotency_header and contract.idempotent is not False:
            message += f" A mutation is only safe to retry if the provider obeys {contract.idempotency_header}."
        yield "graphql-requests-unread", "idempotent", message, CHOOSE, build_repair(contract)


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
