"""Compiles the live settings of a design record, one plain document per environment. Pure functions."""

from collections.abc import Mapping
from typing import Any

from registry.design.diff.matching import match
from registry.design.record import DesignRecord
from registry.design.record.contracts import Contract, Definition, Operation
from registry.design.record.derived_values import list_effective_topics, list_named_operations
from registry.design.record.documents import dump, to_canonical_bytes
from registry.design.record.graphql_errors import list_caller_error_codes
from registry.design.record.monitoring import Monitoring, Tracing
from registry.design.record.operation_policies import normalize_path
from registry.design.record.policy import LIVE_PARTS, Backoff, OperationPolicy, Policy
from registry.design.record.protocols import has_own_scheme
from registry.design.record.topics import Topic
from registry.design.record.websockets import CONNECTION_FIELDS, CloseCode, to_handshake_url
from registry.design.streams import list_streams

from .graphql_operations import compile_match, list_graphql_policies
from .operations import list_other_operations, list_routes

_SERVED = (
    "name",
    "protocol",
    "consumer",
    "provider",
    "idempotent",
    "idempotent_by_nature",
    "retries_only_queries",
    "idempotency_header",
    "errors",
)
_NOT_FORCED: Mapping[str, str] = {}
_MAX_SIZE_WITH_OTHER_OPERATIONS = 450_000
"""A release has at most a million bytes, and that of a rollout or an override holds the settings twice."""


def compile_settings(
    record: DesignRecord, environment: str, *, forced: Mapping[str, str] = _NOT_FORCED
) -> dict[str, Any]:
    """Return the live settings of `record` in `environment`. They only contain integers and text, with units in the
    names.

    Shape: {"contracts": {name: {...}}, "topics": {name: {...}}, "tracing": {...}}. Values the record doesn't state are
    omitted; there are no defaults. `forced` names contracts whose circuit breaker an override keeps open or closed.
    """
    contracts = {
        contract.name: _compile_contract(contract, environment) for contract in record.contracts if contract.name
    }
    for name, state in forced.items():
        contracts[name]["circuit_breaker"] = {**contracts[name].get("circuit_breaker", {}), "forced": state}
    topics = {topic.name: _compile_topic(topic, record) for topic in list_effective_topics(record) if topic.name}
    settings = {"contracts": contracts, "topics": topics, "tracing": _compile_tracing(record, environment)}
    extended_contracts = [contract for contract in contracts.values() if "other_operations" in contract]
    if extended_contracts and len(to_canonical_bytes(settings)) > _MAX_SIZE_WITH_OTHER_OPERATIONS:
        for extended_contract in extended_contracts:
            del extended_contract["other_operations"]
    return settings


def extract_served_part(
    record: DesignRecord, environment: str, *, compared_with: DesignRecord | None = None
) -> DesignRecord:
    """Return only the parts of a record that its settings in an environment are compiled from. Releases differ only if
    these do, or the list `streams`, which would need the whole definition.

    What the settings of `compared_with` need stays too. An operation that only loses its own settings would otherwise
    look removed.
    """
    others = compared_with.contracts if compared_with else ()
    counterparts = {index: others[origin] for index, origin in match(others, record.contracts).items()}
    contracts = (
        _extract_contract(contract, counterparts.get(index, Contract()), environment)
        for index, contract in enumerate(record.contracts)
        if contract.name
    )
    tracing = record.monitoring.tracing
    sampling = tuple(rate for rate in tracing.sampling if rate.environment == environment)
    return DesignRecord(
        contracts=tuple(contracts),
        topics=record.topics,
        ordering=record.ordering,
        deduplication=record.deduplication,
        monitoring=Monitoring(tracing=Tracing(headers=tracing.headers, sampling=sampling)),
    )


def _extract_contract(contract: Contract, other: Contract, environment: str) -> Contract:
    """Return the served part of a contract. `other` is the same contract in the record that it is compared with."""
    definition = _extract_connection(contract)
    if contract.protocol == "graphql" and (list_graphql_policies(contract) or list_graphql_policies(other)):
        definition = Definition(graphql=contract.definition.graphql)
    return Contract(
        **{name: getattr(contract, name) for name in _SERVED},
        base_urls=tuple(url for url in contract.base_urls if url.environment == environment),
        operations=_extract_operations(contract, other, environment),
        definition=definition,
        policy=contract.policy.for_environment(environment),
    )


def _extract_operations(contract: Contract, other: Contract, environment: str) -> tuple[Operation, ...]:
    operations, others = list_named_operations(contract), list_named_operations(other)
    pairs = [(operations[index].name, others[origin].name) for index, origin in match(others, operations).items()]
    names, other_names = _find_served_names(contract, environment), _find_served_names(other, environment)
    names |= {name for name, other_name in pairs if other_name in other_names}
    fields = ("name", "operation_id", "graphql_type") if contract.protocol == "graphql" else ("name",)
    return tuple(
        Operation(**{field: getattr(operation, field) for field in (*fields, "method", "path")})
        for operation in operations
        if operation.name in names
    )


def _find_served_names(contract: Contract, environment: str) -> set[str | None]:
    routes = list_routes(contract, environment)
    names = {operation.name for operation, _ in (*routes, *list_graphql_policies(contract))}
    return names | {operation.name for operation in list_other_operations(contract, environment, routes)}


def _compile_contract(contract: Contract, environment: str) -> dict[str, Any]:
    policy = contract.policy.for_environment(environment)
    url = contract.find_endpoint(environment) or ""
    endpoint = to_handshake_url(url)
    routes = list_routes(contract, environment)
    fields = {
        "protocol": contract.protocol,
        "consumer": contract.consumer,
        "provider": contract.provider,
        # SDKs refuse a whole release for an endpoint that isn't HTTP.
        "endpoint": endpoint if endpoint.startswith("http") else None,
        "connection": _compile_connection(contract, url),
        "idempotent": contract.idempotent,
        "idempotency_header": contract.idempotency_header,
        **{name: dump(getattr(policy, name)) for name in LIVE_PARTS},
        "errors": _compile_errors(contract),
        "operations": [_compile_operation(*route, policy) for route in routes],
        "other_operations": [
            _drop_empty({"method": operation.method, "path": normalize_path(operation)})
            for operation in list_other_operations(contract, environment, routes)
        ],
    }
    fields["retry"] |= _compile_delays(policy.retry)
    if contract.is_graphql:
        fields["graphql"] = _compile_graphql(contract, policy)
    if contract.ignores_paths_and_keys:
        # A client that doesn't know the key "graphql" must take each POST for a write.
        fields |= {"idempotent": False, "idempotency_header": None}
    return _drop_empty(fields) | _compile_streams(contract)


def _compile_graphql(contract: Contract, common: Policy) -> dict[str, Any]:
    operations = []
    for operation, own in list_graphql_policies(contract):
        fields = _compile_operation(operation, own, common) | compile_match(contract, operation)
        fields |= {"method": None, "path": None, "idempotent": False if own.idempotent is False else None}
        operations.append(_drop_empty(fields))
    codes = list_caller_error_codes(contract)
    if not (operations or codes or contract.retries_only_queries):
        return {}
    return _drop_empty(
        {
            "retries_only_queries": bool(contract.retries_only_queries),
            "operations": operations,
            "caller_error_codes": codes,
        }
    )


def _compile_streams(contract: Contract) -> dict[str, Any]:
    """Return the key `streams`, unless they aren't known. An empty list says that there are none."""
    streams = list_streams(contract)
    return {} if streams is None else {"streams": streams}


def _compile_connection(contract: Contract, url: str) -> dict[str, Any]:
    """Return the values that the service's own code applies."""
    definition = _extract_connection(contract)
    actions = {row.code: row.action for row in definition.close_codes}
    own_url = url if has_own_scheme(url) else None
    return _drop_empty({"url": own_url, **dump(definition), "close_codes": actions})


def _extract_connection(contract: Contract) -> Definition:
    if contract.traits.operation != "frame":
        return Definition()
    definition = contract.definition
    rows = [CloseCode(code=row.code, action=row.action) for row in definition.close_codes if row.code and row.action]
    return Definition(**{name: getattr(definition, name) for name in CONNECTION_FIELDS}, close_codes=tuple(rows))


def _compile_operation(operation: Operation, overrides: OperationPolicy, common: Policy) -> dict[str, Any]:
    """Return complete retries and timeouts, so that clients needn't merge them with the contract's."""
    policy = common.for_operation(overrides)
    fields = {
        "name": operation.name,
        "method": operation.method,
        "path": normalize_path(operation),
        "idempotent": overrides.idempotent,
        "retry": dump(policy.retry) | _compile_delays(policy.retry),
        "timeouts": dump(policy.timeouts),
    }
    return _drop_empty(fields)


def _compile_errors(contract: Contract) -> list[dict[str, Any]]:
    """SDKs hand a row's code to the caller, so a status with several codes gets none."""
    statuses = [row.status for row in contract.errors if row.status]
    compiled = []
    for row in dump(contract.applied_errors):
        names = ("status", "action") if statuses.count(row.get("status")) > 1 else ("status", "code", "action")
        compiled.append({name: row[name] for name in names if name in row})
    return compiled


def _compile_delays(retry: Backoff) -> dict[str, Any]:
    """Compute the delays, so that clients needn't implement the three strategies."""
    waits = retry.waits_ms()
    return {} if waits is None else {"delays_ms": list(waits)}


def _compile_topic(topic: Topic, record: DesignRecord) -> dict[str, Any]:
    order = next((ordering for ordering in record.ordering if ordering.topic == topic.name), None)
    return _drop_empty(
        {
            "broker": topic.broker,
            "kind": topic.kind,
            "key": topic.key,
            "dead_letter": topic.dead_letter,
            "ordering": order and order.guarantee,
            "ordering_scope": order and order.scope,
            "deduplication_window": record.deduplication.window,
            "retry": dump(topic.retry) | _compile_delays(topic.retry),
        }
    )


def _compile_tracing(record: DesignRecord, environment: str) -> dict[str, Any]:
    tracing = record.monitoring.tracing
    percent = next((rate.percent for rate in tracing.sampling if rate.environment == environment), None)
    return _drop_empty({"headers": list(tracing.headers), "sampling_percent": percent})


def _drop_empty(values: dict[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in values.items() if value not in (None, {}, [])}
