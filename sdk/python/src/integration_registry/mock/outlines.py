"""Builds bodies from outlines: the schemas that an import makes of values such as `"integer — in cents"`."""

import json
from collections.abc import Mapping
from typing import Any

_TIME = "2026-01-31T12:00:00Z"
_UUID = "7f4d2a10-5c1b-4e0f-9a53-0d6c1c5b7e21"
_BY_TYPE = {"string": "text", "integer": 1, "number": 1.5, "boolean": True}
_BY_FORMAT = {
    "iso8601": _TIME,
    "date-time": _TIME,
    "date": "2026-01-31",
    "uuid": _UUID,
    "email": "anna@example.com",
    "uri": "https://example.com/",
}


def load_outline(text: str | None) -> dict[str, Any] | None:
    """Return the schema if it is marked as an outline."""
    try:
        schema = json.loads(text or "null")
    except ValueError:
        return None
    return schema if isinstance(schema, dict) and schema.get("x-outline") is True else None


def build_sample(schema: Any) -> Any:
    """Return a value with every field of an outline. Where that names no type, its words are the value."""
    if not isinstance(schema, dict):
        return None
    if stated_values := schema.get("examples") or schema.get("enum"):
        return stated_values[0]
    if schema.get("anyOf"):
        return build_sample(schema["anyOf"][0])
    types = schema.get("type")
    kind = types[0] if isinstance(types, list) else types
    if kind is None:
        return schema.get("description")
    if kind == "object":
        return {name: build_sample(child) for name, child in schema.get("properties", {}).items()}
    if kind == "array":
        return [build_sample(schema["items"])] if "items" in schema else []
    return _BY_FORMAT.get(schema.get("format", ""), _BY_TYPE.get(kind))


def build_event(event: Mapping[str, Any], payload: Any) -> Any:
    """Return the event as it is sent: in a CloudEvents envelope, unless it has none."""
    if event.get("envelope") == "none":
        return payload
    attributes = {name: event[name] for name in ("type", "source", "subject") if event.get(name)}
    envelope = {"specversion": "1.0", "id": _UUID, "time": _TIME, "datacontenttype": "application/json"}
    return envelope | attributes | {"data": payload}
