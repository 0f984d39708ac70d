"""Walks through a JSON Schema: its subschemas, properties, patterns and references."""

from collections.abc import Iterator
from typing import Any

_DATA = ("const", "enum", "default", "examples", "example")


def list_remote_references(schema: Any) -> list[str]:
    """Return references to other documents, which may not be accessible, without duplicates."""
    local_ids = {subschema["$id"] for subschema in iter_subschemas(schema) if isinstance(subschema.get("$id"), str)}
    references = dict.fromkeys(ref for ref in iter_references(schema) if not ref.startswith("#"))
    return [
        ref
        for ref in references
        if ref.split("#")[0] not in local_ids and not ref.startswith("https://json-schema.org/")
    ]


def iter_patterns(schema: Any) -> Iterator[str]:
    for subschema in iter_subschemas(schema):
        if isinstance(subschema.get("pattern"), str):
            yield subschema["pattern"]
        if isinstance(subschema.get("patternProperties"), dict):
            yield from subschema["patternProperties"]


def iter_properties(schema: Any) -> Iterator[tuple[str, Any]]:
    """Yield every named property of a schema with its own schema, at all levels."""
    for subschema in iter_subschemas(schema):
        if isinstance(subschema.get("properties"), dict):
            yield from subschema["properties"].items()


def iter_subschemas(schema: Any) -> Iterator[dict[str, Any]]:
    """Yield every object in a schema that can be a schema itself, but not the values of examples and enums."""
    stack = [schema]
    while stack:
        node = stack.pop()
        if isinstance(node, dict):
            yield node
            stack.extend(reversed([value for name, value in node.items() if name not in _DATA]))
        elif isinstance(node, list):
            stack.extend(reversed(node))


def get_object(schema: Any, name: str) -> dict[str, Any]:
    """Return the object under a keyword, or an empty one if there is none."""
    value = schema.get(name) if isinstance(schema, dict) else None
    return value if isinstance(value, dict) else {}


def get_list(schema: Any, name: str) -> list[Any]:
    """Return the list under a keyword, or an empty one if there is none."""
    value = schema.get(name) if isinstance(schema, dict) else None
    return value if isinstance(value, list) else []


class Definitions:
    """Resolves the local references of one schema."""

    def __init__(self, schema: Any) -> None:
        self._root = schema
        self._anchors = {
            subschema[key]: subschema
            for subschema in iter_subschemas(schema)
            for key in ("$anchor", "$dynamicAnchor")
            if isinstance(subschema.get(key), str)
        }
        # Up to draft 7, an anchor is written as an ID.
        for subschema in iter_subschemas(schema):
            identifier = subschema.get("$id", subschema.get("id"))
            if isinstance(identifier, str) and identifier.startswith("#"):
                self._anchors.setdefault(identifier[1:], subschema)

    def find_target(self, reference: str) -> Any:
        """Return the target of `#/$defs/Money` or `#money`, or None if there is none."""
        fragment = reference.removeprefix("#")
        if not reference.startswith("#"):
            return None
        if not fragment.startswith("/"):
            return self._root if fragment == "" else self._anchors.get(fragment)
        node = self._root
        for step in fragment[1:].split("/"):
            name = step.replace("~1", "/").replace("~0", "~").replace("%25", "%")
            if isinstance(node, list):
                node = dict(zip(map(str, range(len(node))), node, strict=True))
            if not isinstance(node, dict) or name not in node:
                return None
            node = node[name]
        return node

    def follow(self, schema: Any) -> tuple[Any, tuple[str, ...]]:
        """Return the schema at the end of a chain of references, merged with the keywords next to them, and the
        references.
        """
        chain: list[str] = []
        while isinstance(schema, dict) and isinstance(schema.get("$ref"), str) and schema["$ref"] not in chain:
            reference = schema["$ref"]
            chain.append(reference)
            siblings = {name: value for name, value in schema.items() if name != "$ref"}
            target = self.find_target(reference)
            schema = {**target, **siblings} if isinstance(target, dict) else siblings
        return schema, tuple(chain)


def iter_references(schema: Any) -> Iterator[str]:
    for subschema in iter_subschemas(schema):
        for key in ("$ref", "$dynamicRef"):
            if isinstance(subschema.get(key), str):
                yield subschema[key]
