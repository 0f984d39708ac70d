"""Display names of fields, choices and settings."""

from typing import Any

from ..phrases import upper_first
from . import pointers
from .base import UNITS, format_duration
from .contracts import Contract
from .durations import format_amount

_LABELS = {
    "rest": "REST",
    "grpc": "gRPC",
    "graphql": "GraphQL",
    "websocket": "WebSocket",
    "amqp": "AMQP",
    "file": "Files",
    "soap": "SOAP",
    "openid_connect": "OpenID Connect",
    "hmac_signature": "HMAC signature",
    "ssh_key": "SSH key",
    "file_based": "File-based",
    "bearer_jwt": "Bearer token",
    "api_key": "API key",
    "oauth2_client_credentials": "OAuth 2 client credentials",
    "mtls": "Mutual TLS",
    "pagerduty": "PagerDuty",
    "csv": "CSV",
    "json": "JSON",
    "ndjson": "NDJSON",
    "xml": "XML",
    "edi": "EDI",
    "email": "E-mail",
    "reject_with_retry_after": "HTTP 429 with Retry-After",
    "reject_immediately": "HTTP 429 at once",
    "reject_and_contact_support": "HTTP 429, contact support",
    "wait": "Wait for a free slot",
    "explicit": "Listed delays",
    "best_effort": "Best effort",
    "processed_events": "Table of processed events",
    "back_off_retry_after": "Back off as Retry-After says",
    "retry_with_backoff": "Retry with back-off",
    "fail_fast": "Fail fast (circuit breaker)",
    "fix_request": "Log, do not retry: fix the request",
    "check_resource": "Log, do not retry: check the resource",
    "escalate": "Log, do not retry: escalate",
    "alert_and_stop": "Alert engineering, do not retry",
    "refresh_credentials_and_retry_once": "Refresh credentials, retry once",
    "skip_as_duplicate": "Log and skip: already done",
    "replaced_by_snapshot": "Replaced by a snapshot",
    "start_new_session": "Start a new session",
    "cloudevents": "CloudEvents",
    "url": "URL",
    "sla": "Service levels",
    "base_urls": "Base URLs",
}
_ACRONYMS = {"rto": "RTO", "rpo": "RPO", "url": "URL", "p99": "p99", "id": "ID", "http": "HTTP"}
_CHOICE_SETTINGS = {"action", "protocol", "strategy", "jitter", "kind", "ordering", "forced", "resumption"}
_UNIT_SUFFIXES = ("_ms", "_seconds", "_percent")


def format_choice(value: str) -> str:
    """Return the display name of a choice, such as "OAuth 2 client credentials" for `oauth2_client_credentials`."""
    return _LABELS.get(value) or (value if value.isupper() else value.replace("_", " ").capitalize())


def name_protocol(protocol: str | None, own_name: str | None) -> str:
    """Return the display name of a protocol. `own_name` is the contract's `protocol_name`.

    A name that remains after another protocol was chosen doesn't count.
    """
    if protocol == "other" and own_name:
        return own_name
    return format_choice(protocol or "")


def format_protocol(contract: Contract) -> str:
    """Return the display name of a contract's protocol. REST is only called HTTPS if its addresses say so."""
    schemes = {base_url.url.partition("://")[0] for base_url in contract.base_urls if base_url.url}
    if contract.protocol == "rest" and schemes == {"https"}:
        return "REST/HTTPS"
    return format_choice(contract.protocol or "")


def format_field(name: str) -> str:
    """Return the display name of a field, without the unit, which is displayed with the value."""
    if name in _LABELS:
        return _LABELS[name]
    for suffix in _UNIT_SUFFIXES:
        name = name.removesuffix(suffix)
    label = " ".join(_ACRONYMS.get(word, word) for word in name.split("_"))
    return upper_first(label)


def format_path(path: str) -> str:
    """Name a place by the steps of its pointer, where the record isn't at hand or no longer has it."""
    if not path:
        return "The whole record"
    try:
        steps = pointers.split(path)
    except ValueError:
        return path
    if steps[0] == "contracts" and len(steps) > 2:
        # The document has no headings for these two.
        steps = [step for step in steps[1:] if step != "policy"]
    return " › ".join(step[1:-1] if step.startswith("[") else format_field(step) for step in steps)


def format_setting(name: str, value: Any) -> str:
    """Format the value of a setting with the unit from its name."""
    unit = next((unit for suffix, unit in UNITS.items() if name.endswith(suffix)), "")
    if isinstance(value, bool):
        return "yes" if value else "no"
    if name in _CHOICE_SETTINGS or name.endswith("_action"):
        return format_choice(str(value))
    if name == "deduplication_window":
        return format_duration(value)
    if isinstance(value, dict):
        return ", ".join(f"{key}: {format_setting(key, inner)}" for key, inner in value.items())
    if isinstance(value, list) and unit:
        return ", ".join(format_setting(name, element) for element in value) or "none"
    if isinstance(value, list):
        return ", ".join(map(str, value)) or "none"
    if isinstance(value, int):
        return format_amount(value, unit)
    return f"{value} {unit}".strip()
