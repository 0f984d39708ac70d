"""Finds the fields that a design's events mark with x-pii."""

import re
from collections.abc import Iterator
from typing import Any

from registry.design.definitions import proto, schema_traversal, schemas
from registry.design.record import DesignRecord
from registry.design.record.events import Event

MARK = "x-pii"
MAX_NAME_LENGTH = 200
_MARK_IN_COMMENT = re.compile(r"\b(?:x-)?pii\b", re.IGNORECASE)


def list_personal_fields(record: DesignRecord | None) -> list[str]:
    """Return names for masks. A mask matches at any depth, so it needs no more of a path than the marked field's own
    part of the schema has.
    """
    names = [name for event in (record.events if record else ()) for name in _iter_names(event)]
    return sorted({name for name in names if name.strip() and len(name) <= MAX_NAME_LENGTH and name.isprintable()})


def _iter_names(event: Event) -> Iterator[str]:
    if event.data_schema and MARK in event.data_schema:
        schema = schemas.read(event.data_schema).value
        yield from _iter_json_names(schema, schema_traversal.Definitions(schema))
    if event.avro_schema and MARK in event.avro_schema:
        for declaration in schema_traversal.iter_subschemas(schemas.read(event.avro_schema).value):
            fields = schema_traversal.get_list(declaration, "fields")
            yield from (str(field.get("name", "")) for field in fields if _has_mark(field))
    if event.proto_schema and (file := proto.read(event.proto_schema).file):
        for message in file.walk():
            yield from (field.name for field in message.fields if _MARK_IN_COMMENT.search(field.doc))


def _iter_json_names(schema: Any, definitions: schema_traversal.Definitions) -> Iterator[str]:
    """Properties that are declared in place get their whole path, so that `customer.name` doesn't hide each `name`."""
    paths = {id(schema): ""}
    for subschema in schema_traversal.iter_subschemas(schema):
        path = paths.get(id(subschema), "")
        paths[id(subschema.get("items"))] = path
        for name, property_schema in schema_traversal.get_object(subschema, "properties").items():
            paths[id(property_schema)] = f"{path}{name}."
            if _is_marked(property_schema, definitions):
                yield path + name


def _is_marked(schema: Any, definitions: schema_traversal.Definitions) -> bool:
    """The mark may also be on the type that a property refers to, on its items, or on one of its alternatives."""
    target, _ = definitions.follow(schema)
    parts = [target, schema_traversal.get_object(target, "items")]
    for keyword in ("allOf", "anyOf", "oneOf"):
        parts += schema_traversal.get_list(target, keyword)
    return any(_has_mark(definitions.follow(part)[0]) for part in parts)


def _has_mark(schema: Any) -> bool:
    return isinstance(schema, dict) and schema.get(MARK, False) is not False
