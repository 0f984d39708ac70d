"""Swagger 2.0, Postman collections, calls in the other direction, and very large APIs."""

import contextlib
import json

import pytest

from registry.design.record.findings import InvalidRecord
from registry.importers import ImportOptions, Sides, apply_sides, guess_sides, read
from registry.importers.reading.source import read_source

from ..broken_values import list_paths, replace_at
from ..corpus import import_sample, read_sample


def test_swagger_keeps_address_security_and_bodies():
    parsed = import_sample("parcels.swagger.yaml")
    [contract] = parsed.document["contracts"]
    post, put = contract["operations"]
    assert contract["base_urls"][0]["url"] == "https://parcels.example.com/v1"
    assert "authentication" not in contract, "no operation requires the declared scheme"
    assert post["headers"] == [{"name": "X-Depot", "value": "string", "required": True}]
    assert json.loads(post["request_schema"])["properties"] == {"note": {"type": ["string", "null"]}}
    assert post["responses"][0]["body_schema"] == post["request_schema"]
    assert json.loads(post["responses"][0]["body_example"]) == {"note": None}
    assert json.loads(put["request_schema"])["properties"] == {"scan": {"type": "string", "format": "binary"}}
    required = read(read_sample("parcels.swagger.yaml") + "security: [{machine: []}]\n")
    assert required.document["contracts"][0]["authentication"]["token_endpoint"] == "https://auth.example.com/token"
    assert (7, "/securityDefinitions/machine") in {(note.line, note.path_in_source) for note in required.understood}


def test_postman_requests_become_operations_and_folders_tags():
    parsed = import_sample("parcels.postman.json")
    [contract] = parsed.document["contracts"]
    assert contract["operations"][0] == {
        "name": "change-parcel",
        "method": "PUT",
        "path": "/depots/{depot}/parcels/{id}",
        "summary": "Change parcel",
        "parameters": [{"name": "force", "location": "query"}],
        "headers": [{"name": "X-Depot", "required": False}],
        "request_example": '{\n  "grams": 20\n}',
        "responses": [{"status": 200, "body_example": '{\n  "id": 1\n}'}],
    }
    assert contract["base_urls"][0]["url"] == "https://parcels.example.com/v1"
    assert (contract["authentication"]["type"], contract["errors"][0]["code"]) == ("bearer_jwt", "GONE")
    assert [note.line for note in parsed.left_out if note.kind == "left"] == [17, 19]
    assert {group.name: group.count for group in parsed.groups} == {"Sending": 2, "/health": 1}
    assert parsed.reference is not None


def test_a_body_with_an_unknown_mode_is_reported():
    assert 13 not in [note.line for note in import_sample("parcels.postman.json").left_out]
    assert 13 in [note.line for note in read(read_sample("parcels.postman.json").replace('"raw",', '"text",')).left_out]


def test_a_collection_with_a_credential_is_imported_but_not_kept():
    imported = read(read_sample("parcels.postman.json").replace("{{token}}", "s3cret"))
    assert imported.reference is None
    assert imported.left_out[0].line == 4
    assert "s3cret" not in repr(imported)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["parcels.swagger.yaml", "parcels.postman.json"])
def test_a_value_of_the_wrong_type_anywhere_is_read_or_refused(name):
    value = read_source(read_sample(name)).value
    for place in list_paths(value)[1:]:
        with contextlib.suppress(InvalidRecord):
            imported = read(json.dumps(replace_at(value, place, [{"$ref": "#"}, 1])))
            assert imported.reference and all(entry.words for entry in imported.reference())


def test_webhooks_and_callbacks_become_a_contract_in_the_other_direction():
    imported = read("""
openapi: 3.1.0
info: {title: Bank}
servers: [{url: 'https://bank.example.com'}]
security: [{key: []}]
components: {securitySchemes: {key: {type: apiKey, in: header, name: Key}}}
paths: {/pay: {post: {callbacks: {paid: {'{$request.body#/url}/done': {post: {responses: {410: {}}}}}}}}}
webhooks: {closed: {put: {}}}
""")
    document = apply_sides(imported.document, guess_sides(imported) or Sides(), Sides("bank", "shop", "provider"), {})
    forward, backward = document["contracts"]
    assert (forward["provider"], backward["provider"], backward["consumer"]) == ("bank", "shop", "bank")
    assert [(operation["name"], operation.get("path")) for operation in backward["operations"]] == [
        ("put-closed", None),
        ("post-paid", "/done"),
    ]
    assert (forward.keys() - backward.keys(), backward.keys() - forward.keys()) == (
        {"authentication", "base_urls"},
        {"errors"},
    )
    assert document["overview"]["type"] == "bidirectional"


def test_thousands_of_operations_are_narrowed_without_hiding_other_notes():
    paths = {f"/v2/r{n // 10}/{n}": {"get": {"tags": [f"t{n // 10}"]}} for n in range(2_500)}
    imported = read(
        json.dumps({"openapi": "3.1.0", "paths": paths}), options=ImportOptions(only=("t249", "/v2/r1", "typo"))
    )
    assert len(imported.document["contracts"][0]["operations"]) == 20
    assert {"1,980 more operations are not selected.", "No operation has the tag or path typo."} <= {
        note.text for note in imported.left_out
    }
