"""Small pairs of descriptions in every format get the right verdict."""

import pytest

from registry.design.compatibility import find_worst
from tests.registry.design.compatibility.comparing import compare_texts
from tests.registry.design.compatibility.judged_pairs import PAIRS, VERDICTS


@pytest.mark.parametrize("pair", PAIRS, ids=[pair["name"] for pair in PAIRS])
def test_pair_gets_its_verdict(pair):
    effects = compare_texts(pair["old"], pair["new"], pair["filename"])
    assert find_worst(effects) == VERDICTS[pair["breaking"]], effects


@pytest.mark.parametrize("pair", PAIRS, ids=[pair["name"] for pair in PAIRS])
def test_description_does_not_differ_from_itself(pair):
    assert compare_texts(pair["new"], pair["new"], pair["filename"]) == []


def describe(schema, *, version="3.0.3", path="/trips"):
    body = {"content": {"application/json": {"schema": schema}}}
    paths = {path: {"post": {"requestBody": body, "responses": {}}}}
    return {"openapi": version, "info": {"title": "Trips", "version": "1"}, "paths": paths}


def describe_code(dialect):
    code = {"$ref": "#/definitions/text", "maxLength": 3}
    return describe({"properties": {"code": code}}, version=dialect) | {"definitions": {"text": TEXT}}


TEXT, NULLABLE = {"type": "string"}, {"type": "string", "nullable": True}
CLOSED = {"type": "object", "properties": {"a": TEXT}, "additionalProperties": False}
PROTO = """syntax = "proto3"; package a; service S { rpc Get(M) returns (M); } message M { E e = 1; }
enum E { option allow_alias = true; NONE = 0; %s = 1; %s = 1; }"""
GRAPHQL = "schema { query: %s } type A { one: Int } type B { two: Int }"
LOOKALIKES = {
    "a closed part of allOf": (
        describe(CLOSED | {"properties": {"a": TEXT, "b": TEXT}}),
        describe({"allOf": [CLOSED, {"properties": {"b": TEXT}}]}),
        "api.json",
        "breaking",
    ),
    "swapped placeholders": (describe(TEXT, path="/{a}/{b}"), describe(TEXT, path="/{b}/{a}"), "api.json", "breaking"),
    "renamed placeholders": (describe(TEXT, path="/{a}/{b}"), describe(TEXT, path="/{a}/{c}"), "api.json", "harmless"),
    "digits in a string": (describe(TEXT), describe(TEXT | {"format": "int64"}), "api.json", "breaking"),
    "nullable in 3.1": (describe(NULLABLE), describe(NULLABLE, version="3.1.0"), "api.json", "not_compared"),
    "a limit beside a reference": (describe_code("3.0.3"), describe_code("3.1.0"), "api.json", "not_compared"),
    "the order of aliases": (PROTO % ("OPEN", "NEW"), PROTO % ("NEW", "OPEN"), "a.proto", "breaking"),
    "another query type": (GRAPHQL % "A", GRAPHQL % "B", "a.graphql", "breaking"),
}


@pytest.mark.parametrize(("old", "new", "filename", "verdict"), LOOKALIKES.values(), ids=list(LOOKALIKES))
def test_change_that_looks_like_other_words_gets_its_verdict(old, new, filename, verdict):
    assert find_worst(compare_texts(old, new, filename)) == verdict
