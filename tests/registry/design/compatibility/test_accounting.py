"""A difference that no rule has judged is not compared, also if a rule overlooks it."""

import pytest

from registry.design import compatibility
from registry.design.compatibility import find_worst
from tests.registry.design.compatibility.comparing import compare_texts
from tests.registry.design.compatibility.sample_apis import build_api, build_get

TEXT, INTEGER = {"type": "string"}, {"type": "integer"}


def describe_media_types(schemas):
    content = {f"application/json; version={number}": {"schema": schema} for number, schema in enumerate(schemas)}
    return build_api({"/a": {"get": {"responses": {"200": {"content": content}}}}})


def describe_headers(schemas):
    headers = [{"name": name, "in": "header", "schema": schema} for name, schema in zip("aA", schemas, strict=True)]
    return build_api({"/a": build_get(TEXT, parameters=headers)})


def describe_paths(schemas):
    return build_api({f"/a/{{id{number}}}": build_get(schema) for number, schema in enumerate(schemas)})


def describe_channels(schemas):
    channels = {
        f"a.{{id{number}}}": {"subscribe": {"message": {"name": "Sent", "payload": schema}}}
        for number, schema in enumerate(schemas)
    }
    return {"asyncapi": "2.6.0", "info": {"title": "Shop", "version": "1"}, "channels": channels}


@pytest.mark.parametrize("describe", [describe_media_types, describe_headers, describe_paths, describe_channels])
@pytest.mark.parametrize("schemas", [(INTEGER, TEXT), (TEXT, INTEGER)], ids=["first", "second"])
def test_change_to_one_of_two_parts_with_the_same_key_is_not_harmless(describe, schemas):
    assert find_worst(compare_texts(describe((TEXT, TEXT)), describe(schemas))) != "harmless"


def test_change_is_not_compared_if_the_rules_overlook_it(monkeypatch):
    monkeypatch.setattr(compatibility, "compare_http", lambda old, new: [])
    assert find_worst(compare_texts(describe_paths([TEXT]), describe_paths([INTEGER]))) == "not_compared"


def test_change_to_a_schema_that_nothing_uses_has_no_effect():
    old, new = (describe_paths([TEXT]) | {"components": {"schemas": {"Spare": spare}}} for spare in (TEXT, INTEGER))
    assert compare_texts(old, new) == []


@pytest.mark.parametrize(
    ("values", "verdict"), [("FREE = 0; CLOSED = 1;", "breaking"), ("OPEN = 0; PAID = 1;", "harmless")]
)
def test_field_of_an_event_may_only_move_to_an_enum_whose_numbers_mean_the_same(values, verdict):
    text = (
        'syntax = "proto3"; message Paid { %s state = 1; enum A { OPEN = 0; PAID = 1; } message In { enum B { %s } } }'
    )
    assert find_worst(compare_texts(text % ("A", values), text % ("In.B", values), "paid.proto")) == verdict


def test_second_kind_of_message_on_a_channel_breaks_its_consumers():
    old, new = describe_channels([TEXT]), describe_channels([TEXT])
    operation = new["channels"]["a.{id0}"]["subscribe"]
    operation["message"] = {"oneOf": [operation["message"], {"name": "Lost", "payload": INTEGER}]}
    assert find_worst(compare_texts(old, new)) == "breaking"


def describe_lamp(action, **operations):
    channels = {name: {"address": name, "messages": {"Switch": {"payload": TEXT}}} for name in ("on", "off")}
    uses = {name: {"action": action, "channel": {"$ref": f"#/channels/{key}"}} for name, key in operations.items()}
    return {"asyncapi": "3.0.0", "info": {"title": "Lamp", "version": "1"}, "channels": channels, "operations": uses}


@pytest.mark.parametrize("action", ["send", "receive"])
@pytest.mark.parametrize(
    ("operations", "verdict"),
    [
        ({"start": "on"}, "breaking"),
        ({}, "breaking"),
        ({"start": "on", "stop": "on"}, "breaking"),
        ({"start": "off", "stop": "on"}, "not_compared"),
        ({"begin": "on", "end": "off"}, "harmless"),
    ],
)
def test_operations_count_although_their_channels_stay(action, operations, verdict):
    old, new = describe_lamp(action, start="on", stop="off"), describe_lamp(action, **operations)
    assert find_worst(compare_texts(old, new)) == verdict
