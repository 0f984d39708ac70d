"""Avro records are converted to JSON Schema, if that is possible."""

from typing import Any

import pytest
from jsonschema import Draft202012Validator

from registry.importers.descriptions.avro import to_json_schema


def build_record(*fields: dict[str, Any]) -> dict[str, Any]:
    return {"type": "record", "name": "example.Order", "doc": "An order.", "fields": list(fields)}


def test_record_keeps_fields_descriptions_and_optionality() -> None:
    line = {"type": "record", "name": "Line", "fields": [{"name": "article", "type": "string"}]}
    schema = to_json_schema(
        build_record(
            {"name": "id", "type": {"type": "string", "logicalType": "uuid"}, "doc": "Its id."},
            {"name": "state", "type": {"type": "enum", "name": "State", "symbols": ["OPEN", "DONE"]}},
            {"name": "note", "type": ["null", "string"], "default": None},
            {"name": "lines", "type": {"type": "array", "items": line}},
            {"name": "first", "type": "Line"},
            {"name": "labels", "type": {"type": "map", "values": "int"}, "default": {}},
        )
    )
    assert schema is not None
    Draft202012Validator.check_schema(schema)
    assert schema["description"] == "An order."
    assert schema["required"] == ["id", "state", "lines", "first"]
    assert schema["properties"]["id"] == {"type": "string", "format": "uuid", "description": "Its id."}
    assert schema["properties"]["note"] == {"type": ["string", "null"]}
    assert schema["properties"]["first"] == {"$ref": "#/$defs/Line"}
    validator = Draft202012Validator(schema)
    good = {"id": "x", "state": "OPEN", "lines": [{"article": "a"}], "first": {"article": "b"}, "labels": {"a": 1}}
    assert validator.is_valid(good)
    assert not validator.is_valid(good | {"state": "LOST"})
    assert not validator.is_valid(good | {"first": {}})


def test_recursive_record_refers_to_itself() -> None:
    schema = to_json_schema(build_record({"name": "parent", "type": ["null", "Order"], "default": None}))
    assert schema is not None
    assert list(schema["$defs"]) == ["Order"]
    assert Draft202012Validator(schema).is_valid({"parent": {"parent": None}})


@pytest.mark.parametrize(
    "schema",
    [
        None,
        "string",
        {"type": "enum", "name": "A", "symbols": []},
        {"type": "record", "name": "A"},
        {"type": "record", "fields": []},
        build_record({"name": "a", "type": "Nowhere"}),
        build_record({"type": "string"}),
        build_record({"name": "a", "type": {"type": "array"}}),
    ],
)
def test_incomplete_record_is_not_converted(schema: Any) -> None:
    assert to_json_schema(schema) is None


def test_too_deep_or_large_record_is_not_converted() -> None:
    deep: Any = "string"
    for _ in range(200):
        deep = {"type": "array", "items": deep}
    assert to_json_schema(build_record({"name": "a", "type": deep})) is None
    assert to_json_schema(build_record(*({"name": f"a{n}", "type": "int"} for n in range(3_000)))) is None


def test_types_with_the_same_short_name_stay_distinct() -> None:
    address = {"type": "record", "name": "Address", "fields": [{"name": "street", "type": "string"}]}
    box = {"type": "record", "name": "Address", "namespace": "b", "fields": [{"name": "box", "type": "int"}]}
    fields = [("from", address), ("to", box), ("again", "Address"), ("other", "b.Address"), ("same", "a.Address")]
    order = {"type": "record", "name": "Order", "namespace": "a"}
    schema = to_json_schema(order | {"fields": [{"name": name, "type": kind} for name, kind in fields]})
    assert schema is not None
    assert list(schema["$defs"]["Address"]["properties"]) == ["street"]
    assert list(schema["$defs"]["b.Address"]["properties"]) == ["box"]
    referred = [schema["properties"][name]["$ref"].rpartition("/")[2] for name in ("again", "other", "same")]
    assert referred == ["Address", "b.Address", "Address"]
