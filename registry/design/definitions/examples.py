"""Generates examples from schemas, using the examples in the schema or else the simplest valid value."""

import json
from typing import Any

from ..record.base import Part
from ..record.events import Event
from .bodies import get_body
from .envelopes import build_envelope
from .schema_traversal import Definitions
from .schemas import find_problem, is_too_large, read

MAX_STEPS = 2_000
MAX_DEPTH = 12
MAX_ITEMS = 20
_FORMAT_EXAMPLES = {
    "date-time": "2026-01-31T12:00:00Z",
    "date": "2026-01-31",
    "time": "12:00:00Z",
    "duration": "PT1H",
    "email": "anna@example.com",
    "hostname": "www.example.com",
    "ipv4": "192.0.2.1",
    "ipv6": "2001:db8::1",
    "uri": "https://example.com/",
    "uri-reference": "/",
    "iri": "https://example.com/",
    "uuid": "7f4d2a10-5c1b-4e0f-9a53-0d6c1c5b7e21",
    "json-pointer": "/a",
    "regex": "^a$",
}


def generate(part: Part) -> str | None:
    """Return an example for this part as text, or None if its schema is missing or invalid.

    The example may not match regular expressions in the schema.
    """
    body = get_body(part)
    if body.schema is None or read(body.schema).problem or is_too_large(body.schema) or find_problem(body.schema):
        return None
    schema = read(body.schema).value
    value = _ExampleBuilder(schema).build_value(schema, 0)
    if isinstance(part, Event) and part.envelope != "none":
        value = build_envelope(part, value)
    return json.dumps(value, indent=2, ensure_ascii=False)


class _ExampleBuilder:
    def __init__(self, schema: Any) -> None:
        self.definitions = Definitions(schema)
        self.steps = 0

    def build_value(self, schema: Any, depth: int) -> Any:
        self.steps += 1
        schema, _ = self.definitions.follow(schema)
        if not isinstance(schema, dict) or depth > MAX_DEPTH or self.steps > MAX_STEPS:
            return None
        examples = _list_examples(schema)
        if examples:
            return examples[0]
        schema = self.merge_subschemas(schema, depth)
        match _infer_type(schema):
            case "object":
                return self.build_object(schema, depth)
            case "array":
                return self.list(schema, depth)
            case "string":
                return _build_string(schema)
            case "integer" | "number" as kind:
                return _build_number(schema, is_integer=kind == "integer")
            case "boolean":
                return True
            case _:
                return None

    def merge_subschemas(self, schema: dict[str, Any], depth: int) -> dict[str, Any]:
        """Merge a schema with everything in its `allOf`, and with the first alternative of `oneOf` and `anyOf`."""
        parts = list(schema.get("allOf", ())) + [schema[name][0] for name in ("oneOf", "anyOf") if schema.get(name)]
        for subschema in parts:
            inner, _ = self.definitions.follow(subschema)
            self.steps += 1
            if isinstance(inner, dict) and depth <= MAX_DEPTH and self.steps <= MAX_STEPS:
                schema = _merge(schema, self.merge_subschemas(inner, depth + 1))
        return schema

    def build_object(self, schema: dict[str, Any], depth: int) -> dict[str, Any]:
        properties = schema.get("properties", {})
        required = schema.get("required", ())
        # At deeper levels, only required properties are included, because a recursive type would never end.
        names = [*properties, *(name for name in required if name not in properties)]
        included = names if depth < 3 else [name for name in names if name in required]
        return {name: self.build_value(properties.get(name, {}), depth + 1) for name in included}

    def list(self, schema: dict[str, Any], depth: int) -> list[Any]:
        prefix = [self.build_value(subschema, depth + 1) for subschema in schema.get("prefixItems", ())]
        min_count = max(schema.get("minItems", 0), 0 if prefix else 1)
        count = min(min_count, schema.get("maxItems", min_count), MAX_ITEMS)
        items = schema.get("items", {})
        if items is False:
            return prefix
        return [*prefix, *(self.build_value(items, depth + 1) for _ in range(int(count) - len(prefix)))]


def _list_examples(schema: dict[str, Any]) -> list[Any]:
    """Return the example values in the schema, the best first."""
    examples = [schema["const"]] if "const" in schema else []
    for name in ("examples", "enum"):
        if isinstance(schema.get(name), list):
            examples += schema[name]
    return examples + ([schema["default"]] if "default" in schema else [])


def _infer_type(schema: dict[str, Any]) -> str:
    declared_type = schema.get("type")
    if isinstance(declared_type, list):
        return next((name for name in declared_type if name != "null"), "null")
    if isinstance(declared_type, str):
        return declared_type
    if "properties" in schema or "required" in schema:
        return "object"
    return "array" if "items" in schema or "prefixItems" in schema else "string"


def _merge(schema: dict[str, Any], other: dict[str, Any]) -> dict[str, Any]:
    merged = {**other, **schema}
    if "properties" in schema and "properties" in other:
        merged["properties"] = {**other["properties"], **schema["properties"]}
    if "required" in schema and "required" in other:
        merged["required"] = [*schema["required"], *other["required"]]
    return merged


def _build_string(schema: dict[str, Any]) -> str:
    text = _FORMAT_EXAMPLES.get(str(schema.get("format")), "text")
    min_length, max_length = int(schema.get("minLength", 0)), int(schema.get("maxLength", len(text)))
    return (text if len(text) >= min_length else text.ljust(min(min_length, 1_000), "x"))[: max(max_length, min_length)]


def _build_number(schema: dict[str, Any], *, is_integer: bool) -> int | float:
    minimum = schema.get("minimum", schema.get("exclusiveMinimum"))
    maximum = schema.get("maximum", schema.get("exclusiveMaximum"))
    step = schema.get("multipleOf", 1)
    if minimum is not None:
        start = minimum
    elif maximum is not None:
        start = min(maximum, 1)
    else:
        start = 1
    # Round up to a multiple of the step.
    value = -(-start // step) * step
    if value == schema.get("exclusiveMinimum"):
        value += step
    if value == schema.get("exclusiveMaximum"):
        value -= step
    return int(value) if is_integer else value
