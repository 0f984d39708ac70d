"""A change gets the same verdict in two API descriptions (`sync`) and in the records made from them (`plan`)."""

import json

import pytest

from registry import importers
from registry.design.compatibility import find_worst
from registry.design.diff import compare, judge_records
from registry.design.record import documents
from tests.registry.design.compatibility.comparing import compare_texts
from tests.registry.design.compatibility.sample_apis import BASIC, INFO, describe_call


def describe_events(*names, media_type="application/json"):
    messages = [{"name": name, "contentType": media_type, "payload": {"type": "object"}} for name in names]
    return {"asyncapi": "2.6.0", "info": INFO, "channels": {"vans": {"subscribe": {"message": {"oneOf": messages}}}}}


def describe_self_reference(kind):
    properties = {"plate": {"$ref": "file:///van.json#/definitions/plate"}}
    schema = {"title": "Van", "type": "object", "properties": properties, "definitions": {"plate": {"type": kind}}}
    return {"$schema": "http://json-schema.org/draft-07/schema#", **schema}


def convert(description):
    return documents.parse(importers.read(json.dumps(description), "api.json").document)


UTF_8, LATIN = "application/json; charset=utf-8", "application/json; charset=iso-8859-1"
CHANGES = {
    "behind a file's address": (describe_self_reference("integer"), describe_self_reference("string"), "breaking"),
    "the usual charset of an event": (describe_events("a"), describe_events("a", media_type=UTF_8), "harmless"),
    "another charset": (describe_events("a"), describe_events("a", media_type=LATIN), "breaking"),
    "the usual charset of a response": (describe_call(), describe_call(media_type=UTF_8), "harmless"),
    "a second kind of message": (describe_events("a"), describe_events("a", "b"), "breaking"),
    "a first host": (describe_call(), describe_call("https://a.example/"), "harmless"),
    "a number becomes text": (describe_call(), describe_call(kind="string"), "harmless"),
    "text becomes a number": (describe_call(kind="string"), describe_call(), "breaking"),
}


@pytest.mark.parametrize(("old", "new", "verdict"), CHANGES.values(), ids=list(CHANGES))
def test_descriptions_and_their_records_get_one_verdict(old, new, verdict):
    assert find_worst(compare_texts(old, new)) == verdict
    assert judge_records(convert(old), convert(new)).name == verdict


@pytest.mark.parametrize("old_urls", [[], ["https://a.example"], ["https://a.example/v1"], ["https://b.example/v2"]])
def test_a_changed_base_url_is_not_compared_and_a_first_one_is_harmless(old_urls):
    old, new = convert(describe_call(*old_urls)), convert(describe_call("https://a.example/v2"))
    assert judge_records(old, new).name == ("not_compared" if old_urls else "harmless")
    assert any("base_urls" in change.path for change in compare(old, new))


def test_another_path_prefix_of_a_description_is_not_harmless():
    assert find_worst(compare_texts(describe_call("/v1"), describe_call("/v2"))) == "breaking"
    assert find_worst(compare_texts(describe_call(), describe_call("/v2"))) == "not_compared"


def test_an_example_in_a_shared_schema_is_the_code_of_no_status():
    body = {"schema": {"properties": {"code": {"type": "string", "example": "PLATE_MISSING"}}}}
    bodies = {"400": body, "404": body | {"example": {"code": "NO_VAN"}}, "500": body}
    errors = {status: {"content": {"application/json": media}} for status, media in bodies.items()}
    assert [row.code for row in convert(describe_call(errors=errors)).contracts[0].errors] == [None, "NO_VAN", None]


def test_filling_in_a_blank_authentication_is_harmless_as_in_0_5():
    blank, stated = convert(describe_call()), convert(describe_call() | BASIC)
    assert judge_records(blank, stated).name == "harmless"
    none = documents.replace_value(blank, "contracts[vans].authentication.type", "none")
    assert judge_records(none, stated).name == "breaking"
