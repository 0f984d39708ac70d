"""Which fields apply to a contract, and what their help has to say."""

import re

from ..record.base import Part
from ..record.contracts import Contract, Operation
from ..record.monitoring import Monitoring
from ..record.policy import EnvironmentPolicy, OperationPolicy, Policy, Retry
from ..record.protocols import list_protocols
from ..record.sla import ServiceLevels

_WITH_ERRORS = list_protocols(lambda traits: traits.has_error_table)
_WITH_URLS = list_protocols(lambda traits: traits.schemes)
_ALL_BUT_FILES = list_protocols(lambda traits: traits.operation != "file")
_ALL_BUT_GRAPHQL = list_protocols(lambda traits: traits.operation != "graphql")
APPLIES_TO: dict[tuple[type[Part], str], tuple[str, ...]] = {
    (Contract, "idempotency_header"): _WITH_URLS,
    (Contract, "expected_requests_per_minute"): _ALL_BUT_FILES,
    (Contract, "address"): list_protocols(lambda traits: traits.is_free_form),
    (Contract, "base_urls"): _WITH_URLS,
    (Contract, "operations"): list_protocols(lambda traits: traits.operation in ("route", "method", "graphql")),
    (Contract, "errors"): _WITH_ERRORS,
    (Policy, "circuit_breaker"): _ALL_BUT_FILES,
    (EnvironmentPolicy, "circuit_breaker"): _ALL_BUT_FILES,
    (Policy, "operations"): _ALL_BUT_FILES,
    (Operation, "method"): _ALL_BUT_GRAPHQL,
    (Operation, "path"): _ALL_BUT_GRAPHQL,
    (OperationPolicy, "path"): _ALL_BUT_GRAPHQL,
    (Monitoring, "tracing"): _ALL_BUT_FILES,
    (ServiceLevels, "latency_p99_ms"): _ALL_BUT_FILES,
    (Retry, "retry_on_statuses"): _WITH_ERRORS,
}
"""The protocols for which a field is offered. Those of `Definition` name their own. A stated value is always shown."""
_PROTOCOL_PREFIX = re.compile(r"(?:gRPC|GraphQL|WebSocket|AMQP|Files): ")
_FILLER_WORDS = frozenset({"the", "s", "a", "of", "its"})


def write_help(part: type[Part], label: str, description: str) -> str:
    """Return a field's description without what the editor shows anyway: its protocol, its part and its label."""
    if prefix := _PROTOCOL_PREFIX.match(description):
        description = description[prefix.end()].upper() + description[prefix.end() + 1 :]
    known_words = set(re.findall(r"\w+", f"{part.TITLE} {label}".lower())) | _FILLER_WORDS
    return "" if set(re.findall(r"\w+", description.lower())) <= known_words else description
