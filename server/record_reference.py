"""Writes the reference of a design record's fields, from their declarations."""

from collections.abc import Iterator
from typing import Any

from registry.design.record import DesignRecord, documents
from registry.design.record.base import Part, Trait, list_fields_with

PAGE = "docs/reference/record.md"
INTRODUCTION = """\
# Fields of a design record

These are the names in YAML, JSON and the API. Every field is optional: [rules](../design/write.md) say what
a record of its type and criticality needs. `python -m server.references` writes this page from the code.
"""
TYPE_NAMES = {"string": "text", "integer": "whole number", "boolean": "`true` or `false`"}


def build_page() -> str:
    schema = DesignRecord.model_json_schema()
    parts = {"DesignRecord": schema} | dict(sorted(schema["$defs"].items()))
    part_types = {part.__name__: part for part in _iter_part_types(DesignRecord)}
    lines = [line for name, part in parts.items() for line in _describe_part(name, part, part_types[name])]
    return INTRODUCTION + "\n".join(lines) + "\n"


def _iter_part_types(part: type[Part]) -> Iterator[type[Part]]:
    yield part
    for info in part.model_fields.values():
        if inner := documents.get_part_type(info.annotation):
            yield from _iter_part_types(inner)


def _describe_part(name: str, part: dict[str, Any], part_type: type[Part]) -> Iterator[str]:
    yield f"\n## {name}\n{_flatten(part.get('description', ''))}\n"
    yield "| field | value | meaning |\n|---|---|---|"
    for field, schema in part["properties"].items():
        meaning = _flatten(schema.get("description", ""))
        if field in list_fields_with(Trait.WORDING, part_type):
            meaning += " It counts as wording."
        if field in list_fields_with(Trait.DESCRIPTIVE, part_type):
            meaning += " It is a descriptive field."
        yield f"| `{field}` | {_describe_value(schema)} | {meaning} |"


def _describe_value(schema: dict[str, Any]) -> str:
    if "anyOf" in schema:
        return _describe_value(schema["anyOf"][0] | {key: schema[key] for key in schema if key != "anyOf"})
    if "$ref" in schema:
        name = schema["$ref"].rpartition("/")[2]
        return f"[{name}](#{name.lower()})"
    if "enum" in schema:
        return ", ".join(f"`{choice}`" for choice in schema["enum"])
    if schema["type"] == "array":
        return f"list of {_describe_value(schema['items'])}"
    text = TYPE_NAMES[schema["type"]]
    if "minimum" in schema and "maximum" in schema:
        return f"{text}, {schema['minimum']:,} to {schema['maximum']:,}"
    example = str(schema.get("examples", [""])[0])
    if schema["type"] == "string" and 0 < len(example) <= 40 and example.isprintable():
        return f"{text}, such as `{_flatten(example)}`"
    return text


def _flatten(text: str) -> str:
    """Return text that fits into one cell of a table."""
    return " ".join(text.split()).replace("|", "\\|")
