"""Adds what CloudEvents require if a file doesn't state it: a guessed type and source, and an envelope."""

import re
from typing import Any

from registry.design.definitions import examples, schemas
from registry.design.record.events import Event

from ..coercion import as_text, to_kebab_case, to_slug
from .schemas import find_example_problem

MAX_EXAMPLE_LENGTH = 20_000
MAIL_PROVIDERS = ("gmail", "googlemail", "outlook", "hotmail", "live", "yahoo", "icloud", "proton", "protonmail", "gmx")
CLOUDS = ("amazonaws.com", "azure.com", "windows.net", "confluent.cloud", "googleapis.com", "aivencloud.com")
_HOST = re.compile(r"^(?:[a-z+]+://)?(?:[^@/]*@)?([a-z0-9.-]{1,253})(?::|/|$)", re.IGNORECASE)


def guess_domain(mail: Any, hosts: list[str]) -> str:
    """Return the publisher's domain in reverse order, such as `com.example`, or an empty string if unknown."""
    addresses = [as_text(mail).rpartition("@")[2], *hosts]
    return next(filter(None, map(_reverse_domain, addresses)), "")


def _reverse_domain(address: str) -> str:
    match = _HOST.match(address.strip())
    parts = match[1].lower().strip(".").split(".") if match else []
    if len(parts) < 2 or not re.fullmatch("[a-z]{2,20}", parts[-1]) or parts[-2] in MAIL_PROVIDERS:
        return ""
    if ".".join(parts[-2:]) in CLOUDS or not parts[-2]:
        return ""
    return f"{parts[-1]}.{parts[-2]}"


def build_event_type(domain: str, system: str, name: str) -> str | None:
    """Return the type of an event, such as `com.example.order-events.order.placed`."""
    words = [to_slug(system), *(to_kebab_case(part) for part in name.split("."))]
    return ".".join([domain, *filter(None, words)]) if domain and any(words[1:]) else None


def build_event_source(identifier: Any, system: str) -> str | None:
    """Return the application's identifier if it is a URI, or else a path with the application's name."""
    uri = as_text(identifier).strip()
    if re.fullmatch(r"[a-z][a-z0-9+.-]{1,20}:[\w.,:/@#?=&%+-]{2,200}", uri, re.ASCII):
        return uri
    return f"/{system}" if system else None


def extract_payload(example: Any) -> Any:
    """Return the payload in the example of a message: plain data, JSON in a string, or nested as in AsyncAPI 2.0."""
    if not isinstance(example, dict):
        return None
    if "payload" not in example:
        inner = [nested for nested in example.values() if isinstance(nested, dict) and "payload" in nested]
        return extract_payload(inner[0]) if inner else None
    payload = example["payload"]
    if not isinstance(payload, str):
        return payload
    parsed = schemas.read(payload[:50_000])
    return payload if parsed.problem else parsed.value


def build_envelope(event: dict[str, Any], data: Any, content_type: str) -> dict[str, Any]:
    """Return a complete CloudEvents envelope around the data of an event, which must have a type and a source."""
    return {
        "specversion": "1.0",
        "type": event["type"],
        "source": event["source"],
        "id": "3f2b9c1e-6a54-4d0e-9b7a-0c1d2e3f4a5b",
        "time": "2026-01-31T12:00:00Z",
        "datacontenttype": content_type if "json" in content_type else "application/json",
        "data": data,
    }


def has_known_envelope(event: dict[str, Any]) -> bool:
    return event.get("envelope") != "none" and bool(event.get("type") and event.get("source"))


def generate_example(event: dict[str, Any]) -> str | None:
    """Generate an example from the schema of an event's data, or return None if no valid one can be generated."""
    schema = event.get("data_schema")
    # Not validated here. Values that are invalid in a record are removed at the end of the import.
    if has_known_envelope(event):
        event_part = Event.model_construct(type=event["type"], source=event["source"], data_schema=schema)
        member = "data"
    else:
        event_part = Event.model_construct(envelope="none", data_schema=schema)
        member = ""
    example = examples.generate(event_part) if schema else None
    if example is None or len(example) > MAX_EXAMPLE_LENGTH or find_example_problem(schema, example, member):
        return None
    return example
