"""Says which writes a provider can receive more than once, and how often. Pure functions."""

from collections import defaultdict
from collections.abc import Callable, Iterator

from registry.design.diff.matching import match
from registry.design.phrases import join_words
from registry.design.record import DesignRecord, repeats
from registry.design.record.contracts import Contract, Operation
from registry.design.record.operation_policies import format_pattern, list_ordinary_operations, list_own_policies
from registry.design.record.policy import EnvironmentPolicy, OperationPolicy, Policy, Retry
from registry.design.record.retried_failures import TOO_MANY_REQUESTS, find_retried, name_statuses
from registry.design.streams import is_stream, list_streams

from .graphql_operations import list_graphql_policies
from .operations import list_routes

_UNLISTED = {"POST or PATCH": Operation(method="POST"), "PUT or DELETE": Operation(method="PUT")}


def has_retries(contract: Contract) -> bool:
    retries = [contract.policy.retry]
    retries += [operation.retry for operation in contract.policy.operations]
    retries += [environment.retry for environment in contract.policy.environments]
    return contract.traits.is_call and any(retry.max_retries for retry in retries)


def list_new_sentences(before: DesignRecord | None, record: DesignRecord) -> dict[str, str]:
    """Return the sentences of each contract with retries, unless they were signed with the version before."""
    earlier = {contract.name: contract for contract in before.contracts} if before else {}
    sentences = {}
    for contract in filter(has_retries, record.contracts):
        old = earlier.get(contract.name)
        if old != contract and (old is None or not has_retries(old) or describe(old) != describe(contract)):
            sentences[contract.name or ""] = describe(contract)
    return sentences


def list_first_retries(before: DesignRecord | None, record: DesignRecord) -> list[str]:
    """Return the names of the contracts that get retries for the first time."""
    return _list_first(before, record, has_retries)


def list_first_timeouts(before: DesignRecord | None, record: DesignRecord) -> list[str]:
    """Return the names of the contracts that get a timeout for the first time."""
    return _list_first(before, record, _has_timeout)


def _list_first(
    before: DesignRecord | None, record: DesignRecord, has_setting: Callable[[Contract], bool]
) -> list[str]:
    """A renamed contract keeps its history."""
    earlier = before.contracts if before else ()
    origins = match(earlier, record.contracts)
    names = []
    for index, contract in enumerate(record.contracts):
        had_setting = index in origins and has_setting(earlier[origins[index]])
        if contract.name and has_setting(contract) and not had_setting:
            names.append(contract.name)
    return names


def _has_timeout(contract: Contract) -> bool:
    policies: list[Policy | OperationPolicy | EnvironmentPolicy] = [contract.policy]
    policies += [*contract.policy.operations, *contract.policy.environments]
    return contract.traits.is_call and any(
        policy.timeouts.connect_ms
        or policy.timeouts.read_ms
        or policy.timeouts.total_ms
        or policy.retry.attempt_timeout_ms
        for policy in policies
    )


def describe(contract: Contract) -> str:
    """Return the answer to "Safe to repeat", and what follows from it."""
    common = _describe_attempts(contract, "")
    sentences = [_describe_answer(contract), common]
    if contract.is_graphql:
        sentences.append("Queries are retried, and any other request is a write.")
    for own in contract.policy.environments:
        if own.environment and (different := _describe_attempts(contract, own.environment)) != common:
            sentences.append(f"In {own.environment}: {different}")
    if contract.traits.operation == "method" and list_streams(contract):
        sentences.append("The SDKs repeat no stream.")
    return " ".join(sentences)


def _describe_answer(contract: Contract) -> str:
    if contract.idempotent is False or contract.ignores_paths_and_keys:
        return "No."
    if contract.idempotency_header:
        return f"Yes, with the header {contract.idempotency_header}, if the provider uses it to skip duplicates."
    if repeats.is_safe_by_nature(contract):
        return "Yes, by its nature."
    return "Yes, without a header." if contract.idempotent else "Not stated."


def _describe_attempts(contract: Contract, environment: str) -> str:
    """A refusal with 429 and a failed connection don't count, because the provider has done nothing."""
    by_sdks = defaultdict(list)
    common = contract.policy.for_environment(environment)
    writes = list(_iter_writes(contract, environment))
    for name, operation, own_policy in writes:
        retry = common.for_operation(own_policy).retry
        call = repeats.build_call(contract, operation, own_policy)
        if not retry.max_retries or not find_retried(contract, retry).may_follow_work:
            continue
        if repeats.is_repeated(call):
            by_sdks[retry.max_retries + 1].append(name)
    sentences = []
    for count, names in sorted(by_sdks.items()):
        subject = "each write" if len(names) == len(writes) else join_words(names)
        sentences.append(f"The SDKs send {subject} up to {count} times in total, counting retries.")
    if not sentences:
        sentences.append("The SDKs send each write once.")
        if refusals := _list_repeated_refusals(contract, common.retry):
            sentences.append(f"Only one that is refused with {' or '.join(refusals)} is sent again.")
    return " ".join(sentences)


def _list_repeated_refusals(contract: Contract, retry: Retry) -> list[str]:
    statuses = find_retried(contract, retry).statuses & {TOO_MANY_REQUESTS} if retry.max_retries else ()
    refreshing_rows = [row for row in contract.applied_errors if row.action == "refresh_credentials_and_retry_once"]
    refreshed = [row.status for row in refreshing_rows if row.status and contract.traits.is_http]
    return [*refreshed, *name_statuses(contract, statuses)]


def _iter_writes(contract: Contract, environment: str) -> Iterator[tuple[str, Operation, OperationPolicy]]:
    """Yield the name of each kind of write, and the served policy that clients find for it."""
    for operation, own_policy in list_graphql_policies(contract):
        if operation.graphql_type != "query":
            yield operation.graphql_title, operation, own_policy
    served: dict[tuple[str | None, str], OperationPolicy] = {}
    for operation, own_policy in list_routes(contract, environment):
        served.setdefault((operation.method, format_pattern(operation)), own_policy)
    listed = [*list_ordinary_operations(contract), *(operation for operation, _ in list_own_policies(contract))]
    writes = {
        f"{write.method or ''} {write.path}".strip(): write
        for write in listed
        if write.path and write.method not in repeats.READS and not is_stream(contract, write)
    }
    for name, write in sorted(writes.items()):
        # Whichever GraphQL operation has a path, mutations are sent there too.
        yield (
            name,
            write.model_copy(update={"graphql_type": None}),
            served.get((write.method, format_pattern(write)), OperationPolicy()),
        )
    kinds = _UNLISTED if contract.protocol == "rest" else {"call": Operation()}
    for name, operation in kinds.items():
        yield f"any unlisted {name}" if writes else f"any {name}", operation, OperationPolicy()
