"""Reads an outline: a body in the template's notation, whose values name types, as in `"integer — in cents"`."""

import json
import re
from collections.abc import Iterator
from typing import Any

from registry.design.definitions import schemas
from registry.exporting.pact import OPTIONAL, OUTLINE

from .template import Values

_TYPES: dict[str, Values] = {
    **{name: {"type": name} for name in ("string", "integer", "number", "boolean", "object", "array")},
    "int": {"type": "integer"},
    "bool": {"type": "boolean"},
    **{name: {"type": "integer", "format": name} for name in ("int32", "int64")},
    **{name: {"type": "number", "format": name} for name in ("float", "double")},
    **{name: {"type": "string", "format": name} for name in ("uuid", "date", "email", "uri")},
    **{name: {"type": "string", "format": "date-time"} for name in ("date-time", "datetime")},
    # It may be a date, a time or a duration.
    **{name: {"type": "string", "format": "iso8601"} for name in ("iso8601", "iso 8601", "iso-8601")},
}
_ORDINARY_WORDS = ("date", "email", "uri", "double", "float")
"""Without a description, these may be real values."""
_FIELDS_ABOUT_TYPES = re.compile(r"(?i)(?:type|format|kind|unit)s?$")
_NAME = "|".join(sorted(_TYPES, key=len, reverse=True))
_VALUE = re.compile(
    rf"(?:array of (?P<item>{_NAME})s?|(?P<name>{_NAME})(?P<brackets>\[\])?)"
    r"(?P<null> ?\| ?null| or null|, nullable| \(nullable\))?"
    r"(?:(?:, | \(| [—–-] )(?P<presence>required|optional)\)?)?"
    r"(?:(?P<dash> ?— ?| – )(?P<description>.+)|(?: --? |: )(?P<remark>.+)| \((?P<aside>[^()]+)\))?",
    re.ASCII | re.IGNORECASE | re.DOTALL,
)
_NAMED_FORMAT = re.compile(r"(?ai)(uuid(?= (?:of|for) )|iso[ -]?8601(?= [a-z]))")
_TEMPLATE_WORDS = re.compile(r"echo of \S+|domain-specific data")


def build_schema(body: Any) -> str | None:
    """Return the JSON Schema of a parsed body, or None if the body is a real example."""
    if not isinstance(body, dict | list) or not _is_outline(body):
        return None
    schema = json.dumps(_describe(body) | {OUTLINE: True}, indent=2, ensure_ascii=False)
    return None if schemas.read(schema).problem or schemas.is_too_large(schema) else schema


def _is_outline(body: Values | list[Any]) -> bool:
    """One `type — description` decides. A bare type may be a real value, so half of the values have to be such."""
    leaves = list(_iter_leaves(body, ""))
    typed_count = 0
    for field, leaf in leaves:
        if not isinstance(leaf, str):
            continue
        match = _match_value(leaf)
        if match and match["dash"] and match[0][0].islower():
            return True
        if _FIELDS_ABOUT_TYPES.search(field):
            continue
        if match or _NAMED_FORMAT.match(leaf) or _TEMPLATE_WORDS.fullmatch(leaf):
            typed_count += 1
    return typed_count > 0 and 2 * typed_count >= len(leaves)


def _iter_leaves(node: Any, field: str) -> Iterator[tuple[str, Any]]:
    if isinstance(node, dict):
        for name, child in node.items():
            yield from _iter_leaves(child, name)
    elif isinstance(node, list):
        for child in node:
            yield from _iter_leaves(child, field)
    elif node is not None:
        yield field, node


def _match_value(words: str) -> re.Match[str] | None:
    return None if words.lower() in _ORDINARY_WORDS else _VALUE.fullmatch(words.strip())


def _describe(node: Any) -> Values:
    if isinstance(node, dict):
        return _describe_object(node)
    if isinstance(node, list):
        return _describe_array(node)
    if isinstance(node, str):
        return _describe_words(node)
    return {"examples": [node]}


def _describe_object(fields: Values) -> Values:
    schema: Values = {"type": "object", "properties": {}}
    for name, child in fields.items():
        schema["properties"][name] = _describe(child)
        match = _match_value(child) if isinstance(child, str) else None
        presence = (match["presence"] or "").lower() if match else ""
        if presence == "required":
            schema.setdefault("required", []).append(name)
        elif presence == "optional":
            schema["properties"][name][OPTIONAL] = True
    return schema


def _describe_array(entries: list[Any]) -> Values:
    by_text = {json.dumps(schema): schema for schema in map(_describe, entries)}
    alternatives = list(by_text.values())
    if not alternatives:
        return {"type": "array"}
    return {"type": "array", "items": alternatives[0] if len(alternatives) == 1 else {"anyOf": alternatives}}


def _describe_words(words: str) -> Values:
    match = _match_value(words)
    if match is None:
        named_format = _NAMED_FORMAT.match(words)
        return (_get_type(named_format[1]) if named_format else {}) | {"description": words}
    schema = _get_type(match["item"] or match["name"])
    if match["item"] or match["brackets"]:
        schema = {"type": "array", "items": schema}
    if match["null"]:
        schema["type"] = [schema["type"], "null"]
    if description := match["description"] or match["remark"] or match["aside"]:
        schema["description"] = description
    return schema


def _get_type(name: str) -> Values:
    return dict(_TYPES[name.lower()])
