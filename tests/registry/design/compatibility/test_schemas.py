"""A changed JSON Schema breaks those who write the value, those who read it, both or no one."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from jsonschema import Draft202012Validator

from registry.design.compatibility import budget, compare_schemas, find_worst
from registry.design.compatibility.documents import Document
from registry.design.compatibility.effects import BACKWARD, FORWARD, REQUEST, RESPONSE
from registry.design.compatibility.schemas import SchemaComparison

TEXT, NUMBER = {"type": "string"}, {"type": "number"}
CAT, DOG = {"properties": {"lives": NUMBER}}, {"properties": {"bark": TEXT}}


def compare(old, new, direction):
    comparison = SchemaComparison(Document(old), Document(new))
    comparison.add(old, new, direction, "Order", "")
    return list(comparison.list_effects())


def build_pets(*names):
    return {"oneOf": [{"$ref": f"#/$defs/{name}"} for name in names], "$defs": {"Cat": CAT, "Dog": DOG}}


@pytest.mark.parametrize(
    ("old", "new", "what", "broken"),
    [
        ({}, {"required": ["b"], "properties": {"b": {}}}, "b is new and required", "request backward"),
        ({"required": ["b"]}, {}, "b is no longer required", "response forward"),
        ({"properties": {"b": {}}}, {}, "b was removed", "request response forward"),
        ({}, {"properties": {"b": {}}}, "b is new", ""),
        (
            {"additionalProperties": False},
            {"additionalProperties": False, "properties": {"b": {}}},
            "b is new",
            "forward",
        ),
        (NUMBER, {"type": "integer"}, "the value is now an integer instead of a number", "request backward"),
        (TEXT, {"anyOf": [TEXT, {"type": "null"}]}, "the value can now be null", "response forward"),
        ({"enum": ["a", "b"]}, {"enum": ["a"]}, 'the value can no longer be "b"', "request backward"),
        (
            {"maxLength": 9},
            {"maxLength": 10},
            "the value now has the maximum length 10 instead of 9",
            "response forward",
        ),
        ({"multipleOf": 0.1}, {"multipleOf": 0.5}, "the value now has the step 0.5 instead of 0.1", "request backward"),
        ({"not": {"enum": [1]}}, {"not": {"enum": [1, 2]}}, "(not) can now be 2", "request backward"),
        ({}, {"dependentRequired": {"a": ["b"]}}, "b is now required with a", "request backward"),
        ({}, {"if": CAT, "then": DOG}, "the value has a new condition (if)", "request backward"),
        (build_pets("Cat", "Dog"), build_pets("Cat"), "the value can no longer be Dog", "request backward"),
        (
            {"additionalProperties": {"maximum": 2}},
            {"additionalProperties": {}},
            "* no longer has the maximum 2",
            "response forward",
        ),
    ],
)
def test_change_is_described_and_breaks_its_directions(old, new, what, broken):
    for name, direction in {"request": REQUEST, "response": RESPONSE, "backward": BACKWARD, "forward": FORWARD}.items():
        verdict = "breaking" if name in broken.split() else "harmless"
        assert [(effect.what, effect.verdict) for effect in compare(old, new, direction)] == [(what, verdict)], name


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ({"type": "string", "nullable": True}, {"oneOf": [{"type": "null"}, TEXT]}),
        ({"enum": ["a", "b"]}, {"oneOf": [{"const": "b"}, {"const": "a"}]}),
        ({"type": "integer", "minimum": 0, "exclusiveMinimum": True}, {"type": "integer", "minimum": 1}),
        ({"allOf": [CAT, {"allOf": [DOG]}]}, {"properties": CAT["properties"] | DOG["properties"]}),
        ({"items": {"$ref": "#text"}, "$defs": {"A": TEXT | {"$anchor": "text"}}}, {"items": TEXT | {"title": "A"}}),
        ({"items": [TEXT], "additionalItems": False}, {"prefixItems": [TEXT], "items": False}),
        ({"anyOf": [CAT, DOG]}, {"anyOf": [DOG, CAT]}),
        ({"items": TEXT}, {"type": "array", "items": TEXT}),
        ({"type": "number"}, {"type": "number", "format": "double"}),
        (TEXT | {"format": "byte"}, TEXT | {"contentEncoding": "base64"}),
        (TEXT | {"x-examples": ["a"], "x-beta": True}, TEXT),
    ],
)
def test_same_meaning_written_another_way_is_no_change(old, new):
    assert compare(old, new, REQUEST) == compare(old, new, RESPONSE) == []


@pytest.mark.parametrize(("old", "new"), [({"$ref": "a.json"}, {"$ref": "b.json"}), ({}, {"divisibleBy": 2})])
def test_missing_target_and_unknown_keyword_are_not_compared(old, new):
    assert find_worst(compare(old, new, REQUEST)) == "not_compared"


def tagged(kind):
    return {"type": "object", "required": ["kind"], "properties": {"kind": {"const": kind}}}


def with_fields(*names, required=()):
    return {"type": "object", "properties": dict.fromkeys(names, TEXT), "required": list(required)}


@pytest.mark.parametrize(
    ("old", "added", "verdict"),
    [
        (tagged("cat"), tagged("dog"), "harmless"),
        (with_fields("a", required="a"), with_fields("b", required="b"), "harmless"),
        (with_fields("a", "b", required="a"), with_fields("a", "b", required="b"), "not_compared"),
        (with_fields("a", required="a"), with_fields("a", "b"), "breaking"),
        (TEXT, TEXT | {"maxLength": 3}, "not_compared"),
    ],
)
def test_new_alternative_of_one_of_must_not_match_what_was_sent(old, added, verdict):
    assert find_worst(compare({"oneOf": [old]}, {"oneOf": [old, added]}, REQUEST)) == verdict
    assert find_worst(compare({"anyOf": [old]}, {"anyOf": [old, added]}, REQUEST)) == "harmless"


def test_further_overlap_of_alternatives_that_overlapped_before_is_not_compared():
    pets = [with_fields("name", pet) for pet in ("cat", "dog")]
    assert (
        find_worst(compare({"oneOf": pets}, {"oneOf": [*pets, with_fields("name", "cat", "dog")]}, REQUEST))
        == "not_compared"
    )


def test_schema_beyond_the_limits_is_not_compared(monkeypatch):
    combinations = {"allOf": [{"anyOf": [{"required": [f"a{n}"]}, {"required": [f"b{n}"]}]} for n in range(20)]}
    assert find_worst(compare(combinations, combinations, REQUEST)) == "not_compared"
    monkeypatch.setattr(budget, "MAX_STEPS", 1)
    assert find_worst(compare_schemas({"items": TEXT}, {"items": NUMBER}, (REQUEST,), "body", "")) == "not_compared"


@pytest.mark.long("review")
@pytest.mark.large_input
def test_change_at_the_end_of_a_long_circular_chain_is_found():
    links = {
        f"d{n}": {"properties": {"next": {"$ref": f"#/$defs/d{n + 1}"}, "top": {"$ref": "#"}}} for n in range(3_000)
    }
    old, new = ({"$ref": "#/$defs/d0", "$defs": links | {"d3000": last}} for last in (TEXT, NUMBER))
    assert [effect.subject for effect in compare(old, new, REQUEST)] == ["d3000"]


KEYWORDS = (
    *("type", "enum", "const", "required", "properties", "patternProperties", "additionalProperties", "items"),
    *("prefixItems", "allOf", "oneOf", "anyOf", "not", "if", "then", "$ref", "minimum", "exclusiveMinimum"),
    *("maxLength", "multipleOf", "pattern", "discriminator", "dependencies", "contains", "default"),
)
ANYTHING = st.recursive(
    st.sampled_from([None, True, False, 0, 1.5, "#", "(", "string", "object"]),
    lambda inner: st.lists(inner, max_size=2) | st.dictionaries(st.sampled_from(KEYWORDS), inner, max_size=4),
    max_leaves=12,
)


@pytest.mark.long("review")
@given(ANYTHING, ANYTHING)
def test_malformed_schemas_get_a_verdict(old, new):
    assert all(effect.what for effect in compare(old, new, BACKWARD))


LEAVES = st.fixed_dictionaries(
    {},
    optional={
        "type": st.sampled_from(["string", "integer", "number", "array", ["string", "null"]]),
        "minimum": st.integers(0, 2),
        "maxLength": st.integers(0, 2),
    },
) | st.builds(lambda values: {"enum": values}, st.lists(st.sampled_from([1, 2, "a", "abc", None]), min_size=1))
SCHEMAS = st.recursive(
    LEAVES,
    lambda inner: (
        st.dictionaries(st.just("anyOf"), st.lists(inner, min_size=1, max_size=2), min_size=1)
        | st.builds(lambda schema: {"type": "array", "items": schema}, inner)
    ),
    max_leaves=4,
)
VALUES: list[object] = [None, True, -1, 0, 1, 2, 0.5, 1.5, "", "a", "ab", "abc", {}]


@given(SCHEMAS, SCHEMAS)
def test_harmless_change_refuses_no_value_that_was_valid(old, new):
    before, after = Draft202012Validator(old), Draft202012Validator(new)
    refused = [
        value for value in (*VALUES, *([value] for value in VALUES)) if before.is_valid(value) > after.is_valid(value)
    ]
    assert not refused or find_worst(compare(old, new, BACKWARD)) == "breaking"
