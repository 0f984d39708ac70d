"""The example of a breaking change is valid in one version only. A stock validator is the judge."""

import json

import pytest
from jsonschema import Draft202012Validator, FormatChecker

from registry.design.compatibility import compare_schemas
from registry.design.compatibility.effects import REQUEST, RESPONSE

TEXT, INTEGER = {"type": "string"}, {"type": "integer"}
LIST = {"type": "array", "items": INTEGER}
OBJECT = {"type": "object", "properties": {"note": TEXT}}
WIDE_AND_NARROW = {
    "type": ({"type": "number"}, INTEGER),
    "null": ({"type": ["string", "null"]}, TEXT),
    "enum": ({"enum": ["a", "b"]}, {"enum": ["a"]}),
    "maximum": (INTEGER | {"maximum": 9}, INTEGER | {"maximum": 5}),
    "exclusiveMinimum": (INTEGER | {"minimum": 0}, INTEGER | {"exclusiveMinimum": 0}),
    "multipleOf": (INTEGER, INTEGER | {"multipleOf": 5}),
    "cents": ({"type": "number"}, {"type": "number", "multipleOf": 0.01}),
    "maxLength": (TEXT, TEXT | {"maxLength": 20}),
    "format": (TEXT, TEXT | {"format": "uuid"}),
    "pattern": (TEXT, TEXT | {"pattern": "^[a-z]+$"}),
    "minItems": (LIST, LIST | {"minItems": 1}),
    "uniqueItems": (LIST, LIST | {"uniqueItems": True}),
    "required": (OBJECT, OBJECT | {"required": ["note"]}),
    "oneOf": ({"oneOf": [TEXT, LIST, OBJECT]}, {"oneOf": [TEXT, OBJECT]}),
}


def wrap(schema):
    fields = {"sku": TEXT | {"pattern": r"^[A-Z]{3}-\d{4}$"}, "day": TEXT | {"format": "date"}, "value": schema}
    line = {"type": "object", "required": ["sku", "day"], "properties": fields}
    lines = {"type": "array", "minItems": 2, "items": {"$ref": "#/$defs/Line"}}
    return {"type": "object", "properties": {"lines": lines}, "$defs": {"Line": line}}


@pytest.mark.parametrize(("direction", "accepted_by"), [(REQUEST, "old"), (RESPONSE, "new")], ids=["sent", "received"])
@pytest.mark.parametrize("keyword", WIDE_AND_NARROW)
def test_example_is_only_valid_in_the_wider_version(keyword, direction, accepted_by):
    wide, narrow = map(wrap, WIDE_AND_NARROW[keyword])
    old, new = (wide, narrow) if accepted_by == "old" else (narrow, wide)
    [effect] = compare_schemas(old, new, (direction,), "Order", "body")
    assert effect.example and effect.example.accepted_by == accepted_by
    validators = [Draft202012Validator(schema, format_checker=FormatChecker()) for schema in (wide, narrow)]
    assert [validator.is_valid(json.loads(effect.example.json)) for validator in validators] == [True, False]


def test_change_without_a_confirmed_example_is_still_breaking():
    elsewhere = {"$ref": "https://example.com/sender.json"}
    old, new = ({"required": ["sender"], "properties": {"sender": elsewhere, "id": kind}} for kind in (TEXT, INTEGER))
    [effect] = compare_schemas(old, new, (REQUEST,), "Order", "body")
    assert (effect.verdict, effect.example) == ("breaking", None)
