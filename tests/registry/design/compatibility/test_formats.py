"""Each format's changes are described in sentences, with what they reach."""

import pytest
import yaml

from registry import importers
from registry.design import compatibility
from registry.design.record import documents
from registry.design.rules import check
from registry.exporting.asyncapi import write_asyncapi
from registry.exporting.markdown import Cover
from registry.exporting.openapi import write_openapi
from tests.registry.design.compatibility.comparing import compare_texts
from tests.registry.design.compatibility.sample_apis import build_api, build_get

PROTO = """syntax = "proto3"; package shop;
service Stock { rpc Watch (Id) returns (Item); rpc Old (Id) returns (Id); }
message Id { string id = 1; }
message Item { int32 count = 2; string gone = 3; string name = 5; }
"""


def summarize(effects):
    return [(effect.verdict, f"{effect.subject}: {effect.what}", *effect.reaches) for effect in effects]


def list_errors(imported, *sections):
    findings = check(documents.parse(imported.document))
    return [
        finding.code
        for finding in findings
        if finding.severity == "error" and any(section in finding.path for section in sections)
    ]


def test_change_to_a_base_schema_is_listed_once_with_the_operations_that_reach_it():
    base = {"$ref": "#/components/schemas/Base"}
    paths = {
        "/a": build_get({"allOf": [base, {"required": ["a"]}]}),
        "/b": build_get({"items": base}),
        "/c": build_get({}),
    }
    old, new = (
        build_api(paths, components={"schemas": {"Base": {"properties": fields}}})
        for fields in ({"id": True, "name": True}, {"name": True})
    )
    assert summarize(compare_texts(old, new)) == [("breaking", "Base: id was removed", "GET /a", "GET /b")]


def test_path_that_moves_from_the_server_to_the_operations_is_no_change():
    old = build_api({"/a": build_get({})}, servers=[{"url": "https://shop.example.com/v1"}])
    new = build_api({"/v1/a": build_get({})}, servers=[{"url": "https://shop.example.com"}])
    assert compare_texts(old, new) == []


def test_renamed_security_scheme_is_no_change_but_another_token_url_breaks():
    def secure(name, url):
        scheme = {"type": "oauth2", "flows": {"clientCredentials": {"tokenUrl": url}}}
        return build_api({"/a": build_get({})}, security=[{name: []}], components={"securitySchemes": {name: scheme}})

    assert compare_texts(secure("a", "/token"), secure("b", "/token")) == []
    assert summarize(compare_texts(secure("a", "/token"), secure("a", "/new"))) == [
        ("breaking", "Authentication: a now has the tokenUrl /new instead of /token", "GET /a")
    ]


def test_proto_calls_protect_generated_code():
    new = (
        PROTO.replace("rpc Old", "rpc New")
        .replace("int32", "int64")
        .replace("string gone = 3;", "")
        .replace("name =", "title =")
    )
    assert summarize(compare_texts(PROTO, new, "a.proto")) == [
        ("breaking", "/shop.Stock/Old: the method was removed", "/shop.Stock/Old"),
        ("harmless", "/shop.Stock/New: the method is new", "/shop.Stock/New"),
        ("breaking", "Item: count is now int64 instead of int32", "/shop.Stock/Watch"),
        ("breaking", "Item: name is now called title", "/shop.Stock/Watch"),
        ("breaking", "Item: gone was removed", "/shop.Stock/Watch"),
    ]


def test_proto_without_a_service_becomes_events_that_protect_their_bytes():
    old = 'syntax = "proto3"; message Shipped { Place to = 1; int32 count = 2; } message Place { string city = 1; }'
    imported = importers.read(old, "a.proto")
    assert [(event["name"], event["proto_schema"]) for event in imported.document["events"]] == [("Shipped", old)]
    assert summarize(compare_texts(old, old.replace("int32", "int64").replace("string", "double"), "a.proto")) == [
        ("breaking", "Shipped: count is now int64 instead of int32", "Shipped"),
        ("breaking", "Place: city is now double instead of string", "Shipped"),
    ]


def test_repeated_option_of_another_file_is_no_error():
    source = PROTO.replace("package shop;", 'import "marks.proto";').replace(
        "id = 1", "id = 1 [(a.mark) = A, (a.mark) = B]"
    )
    assert list_errors(importers.read(source, "a.proto"), "definition") == []


def test_graphql_change_reaches_the_operations_that_lead_to_its_type():
    old = "type Query { a: A, b: Int, c: AWSDate } type A { inner: B } type B { id: ID! }"
    assert summarize(compare_texts(old, old.replace("ID!", "ID"), "a.graphql")) == [
        ("breaking", "B: Field B.id changed type from ID! to ID", "a")
    ]
    assert summarize(compare_texts("query A { a } query B { b }", "query A { a }", "a.graphql")) == [
        ("harmless", "B: the operation is no longer used", "B")
    ]


@pytest.mark.long("review")
def test_graphql_schema_that_is_too_long_for_a_record_is_imported_and_compared_in_full():
    old = f'type Query {{ a(id: ID!): A }} "{"Long. " * 200_000}" type A {{ id: ID }}'
    imported = importers.read(old, "a.graphql")
    assert imported.document["contracts"][0]["definition"]["graphql"].endswith("  a(id: ID!): A\n}\n\nscalar A")
    assert list_errors(imported, "definition") == []
    assert [effect.verdict for effect in compare_texts(old, old.replace("id: ID }", "id: Int }"), "a.graphql")] == [
        "breaking"
    ]


def test_avro_type_of_another_file_is_kept_in_the_event_and_compared():
    main = b'{"type": "record", "name": "Paid", "fields": [{"name": "a", "type": "Sum"}, {"name": "b", "type": "Sum"}]}'
    folder = importers.Folder(
        {"Paid.avsc": main, "Sum.avsc": b'{"type": "fixed", "name": "Sum", "size": 4}'}, main="Paid.avsc"
    )
    text = importers.read_folder(folder).document["events"][0]["avro_schema"]
    assert summarize(compare_texts(text, text.replace("4", "8"), "a.avsc")) == [
        ("breaking", "Sum: the size is now 8 instead of 4", "Paid")
    ]


def test_webhook_and_sample_token_cause_no_error_and_the_export_keeps_names_and_media_types():
    form = {"schema": {"type": "object"}, "example": {"token": "ghs_" + "a" * 36}}
    post: dict[str, object] = {
        "operationId": "CreateCall",
        "requestBody": {"content": {"application/x-www-form-urlencoded": form}},
    }
    post["parameters"] = [{"name": "page", "in": "query", "schema": {"type": "integer"}}]
    imported = importers.read(yaml.safe_dump(build_api({"/calls": {"post": post}}, webhooks={"ended": {"post": {}}})))
    assert list_errors(imported, "operations") == []
    exported = yaml.safe_load(write_openapi(documents.parse(imported.document), Cover("Shop", "1.0", "", "", "")))
    form["example"] = {"token": "<secret>"}
    form["schema"] = {"$ref": "#/components/schemas/CreateCall.request"}
    assert exported["paths"]["/calls"]["post"] == post | {"tags": ["shop"]}
    assert list(exported["webhooks"]) == ["ended"]


def test_plain_message_is_exported_without_an_envelope():
    message = {"name": "Shipped", "payload": {"type": "object"}, "contentType": "application/json"}
    source = {
        "asyncapi": "2.6.0",
        "info": {"title": "Shop"},
        "channels": {"shipped": {"subscribe": {"message": message}}},
    }
    imported = importers.read(yaml.safe_dump(source))
    imported.document["events"][0]["envelope"] = "none"
    assert list_errors(imported, "events[") == []
    exported = write_asyncapi(documents.parse(imported.document), Cover("Shop", "1.0", "", "", ""))
    assert "specversion" not in exported
    assert yaml.safe_load(exported)["channels"]["shipped"]["messages"]["Shipped"]["contentType"] == "application/json"


@pytest.mark.parametrize(
    ("old", "new", "mode"),
    [
        ("int64", "int32", "backward"),
        ("int32", "int64", "forward"),
        ("bytes", "string", "backward"),
        ("repeated string", "string", "backward"),
        ("int32", "uint32", "full"),
        ("fixed32", "sfixed32", "full"),
    ],
)
def test_proto_event_breaks_the_readers_that_lose_values(old, new, mode):
    before, after = (f'syntax = "proto3"; message Shipped {{ {kind} count = 1; }}' for kind in (old, new))
    assert [(effect.verdict, effect.mode) for effect in compare_texts(before, after, "a.proto")] == [("breaking", mode)]


@pytest.mark.parametrize(
    ("old", "new", "verdicts"),
    [
        ("(validate.rules).string.max_len = 5", "(validate.rules).string = {max_len: 5}", []),
        ("(validate.rules).message.required = true", "(buf.validate.field).required = true", []),
        ("(validate.rules).string.max_len = 5", "(validate.rules).string = {max_len: 9}", ["harmless"]),
        ("(buf.validate.field).string.min_len = 1", "(buf.validate.field).string.min_len = 2", ["breaking"]),
        ("deprecated = false", "(buf.validate.field).required = true", ["breaking"]),
        ('(validate.rules).string.pattern = "a"', '(validate.rules).string.pattern = "b"', ["not_compared"]),
        ("(google.api.field_behavior) = OPTIONAL", "(google.api.field_behavior) = REQUIRED", ["not_compared"]),
        ('(a.field) = {description: "One" " {"}', '(a.field) = {description: "Two"}', []),
    ],
)
def test_proto_option_is_judged_or_not_compared(old, new, verdicts):
    before, after = (PROTO.replace("id = 1", f"id = 1 [{option}]") for option in (old, new))
    assert [effect.verdict for effect in compare_texts(before, after, "a.proto")] == verdicts


def test_new_proto_field_that_may_be_demanded_is_not_compared():
    new = PROTO.replace("id = 1;", "id = 1; string shop = 2 [(google.api.field_behavior) = REQUIRED];")
    assert [effect.verdict for effect in compare_texts(PROTO, new, "a.proto")] == ["not_compared"]


def test_proto_type_of_another_package_counts_as_long_as_its_file_is_imported():
    def read(main, flags):
        files = {"a.proto": main.encode(), "flags.proto": f'syntax = "proto3"; package flags; {flags}'.encode()}
        build_api = importers.read_folder(importers.Folder(files, main="a.proto")).build_api
        assert build_api is not None
        return build_api().interface

    importing = PROTO.replace("package shop;", 'package shop; import "flags.proto";')
    old = read(importing, "message Flags {}")
    assert summarize(compatibility.compare(old, read(importing, ""))) == [
        ("breaking", "flags.Flags: the type was removed")
    ]
    assert compatibility.compare(old, read(PROTO, "")) == []


def test_swagger_rewritten_as_openapi_is_no_change():
    docks = {"name": "docks", "in": "query"}
    texts = {"type": "array", "items": {"type": "string"}}
    old_response = {"headers": {"Left": {"type": "integer"}}, "schema": {"type": "file"}}
    old_get = {"produces": ["image/png"], "parameters": [docks | texts], "responses": {"200": old_response}}
    old = {"swagger": "2.0", "host": "a.example.com", "schemes": ["https"], "paths": {"/a/{id}": {"get": old_get}}}
    parameters = [
        docks | {"explode": False, "schema": texts},
        {"name": "id", "in": "path", "schema": {"type": "string"}},
    ]
    response = {"headers": {"Left": {"schema": {"type": "integer"}}}, "content": {"image/png": {}}}
    get = {"parameters": parameters, "responses": {"200": response}}
    assert compare_texts(old, build_api({"/a/{id}": {"get": get}}, servers=[{"url": "https://a.example.com"}])) == []


@pytest.mark.parametrize("remaining", ["/files/{id}", "/files/{name}"])
def test_removed_operation_is_not_matched_with_its_twin(remaining):
    def describe(*paths):
        operation = {"get": {"responses": {"200": {"description": "A file"}}}}
        return {"openapi": "3.0.3", "info": {"title": "Files"}, "paths": dict.fromkeys(paths, operation)}

    effects = compare_texts(describe("/files/{id}", "/files/{name}"), describe(remaining))
    assert [(effect.verdict, effect.what) for effect in effects] == [("breaking", "the operation was removed")]
