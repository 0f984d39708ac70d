"""Which fields the editor asks for: those that apply to a contract, and the essential ones first.

The browser hides what doesn't apply (static/css/editor.css), so that it follows a choice at once. A field with a value
or a finding is never hidden.
"""

import re
from typing import get_args

from registry.design.record.base import Part
from registry.design.record.contracts import Authentication, AuthenticationType, Contract, Protocol
from registry.design.record.events import Event
from registry.design.record.policy import CircuitBreaker, RateLimit, Retry

PROTOCOLS = get_args(Protocol)
AUTHENTICATION_TYPES = get_args(AuthenticationType)
CALLS = ("rest", "grpc", "graphql", "websocket", "soap")
TOKENS = ("bearer_jwt", "oauth2_client_credentials", "openid_connect", "managed_identity")
SECRETS = tuple(name for name in AUTHENTICATION_TYPES if name not in ("none", "managed_identity"))

APPLIES_TO: dict[tuple[type[Part], str], tuple[str, ...]] = {
    (Contract, "idempotency_header"): (*CALLS, "amqp", "other"),
    (Contract, "expected_requests_per_minute"): (*CALLS, "amqp", "database", "other"),
    (Contract, "base_urls"): (*CALLS, "amqp", "other"),
    (Contract, "operations"): ("rest",),
    (Contract, "errors"): CALLS,
    (Retry, "retry_on_statuses"): CALLS,
    (Authentication, "header"): (*TOKENS, "api_key", "basic", "hmac_signature", "other"),
    (Authentication, "scopes"): (*TOKENS, "api_key"),
    (Authentication, "token_endpoint"): TOKENS,
    (Authentication, "token_lifetime"): TOKENS,
    (Authentication, "rotation_period"): SECRETS,
    (Authentication, "rotation_process"): SECRETS,
}
"""The protocols or types of authentication to which a field applies. Those of `Definition` name their own protocol."""
SECONDARY: dict[type[Part], tuple[str, ...]] = {
    Contract: ("fallback", "criticality", "rto", "rpo"),
    Authentication: ("second_type", "details", "token_lifetime", "rotation_period", "rotation_process"),
    Retry: ("max_delay_ms", "delays_ms", "jitter"),
    CircuitBreaker: ("slow_call_threshold_ms", "slow_calls_percent", "half_open_calls", "alert_after_seconds"),
    RateLimit: (
        "daily_quota",
        "daily_action",
        "quota_time_zone",
        "max_concurrent_calls",
        "provider_requests_per_minute",
        "provider_limit_is_shared",
    ),
    Event: ("subject", "avro_schema", "proto_schema", "proto_message"),
}
"""The fields behind *More*."""
CONTRACT_IDENTITY = ("name", "protocol", "consumer", "provider")
_PROTOCOL_PREFIX = re.compile(r"(?:gRPC|GraphQL|WebSocket|AMQP|Files): ")
_FILLER_WORDS = frozenset({"the", "s", "a", "of", "its"})


def list_hiding_classes(part: type[Part], name: str, protocol: str) -> str:
    """Return a CSS class for each choice to which the field doesn't apply."""
    choices = (protocol,) if protocol else APPLIES_TO.get((part, name))
    if choices is None:
        return ""
    prefix, all_choices = ("not-with", AUTHENTICATION_TYPES) if part is Authentication else ("not-for", PROTOCOLS)
    return " ".join(f"{prefix}-{choice}" for choice in all_choices if choice not in choices)


def list_leading_parts(protocol: str) -> tuple[str, ...]:
    """Return the parts of a contract with its address and its policy. A file's address is in its definition."""
    return ("base_urls", "definition", "policy") if protocol in ("file", "database") else ("base_urls", "policy")


def write_help(part: type[Part], label: str, description: str) -> str:
    """Return a field's description without what the editor shows anyway: its protocol, its part and its label."""
    if prefix := _PROTOCOL_PREFIX.match(description):
        description = description[prefix.end()].upper() + description[prefix.end() + 1 :]
    known_words = set(re.findall(r"\w+", f"{part.TITLE} {label}".lower())) | _FILLER_WORDS
    return "" if set(re.findall(r"\w+", description.lower())) <= known_words else description
