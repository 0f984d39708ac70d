"""Swagger 2.0, Postman collections, calls in the other direction, and very large APIs."""

import contextlib
import json

import pytest

from registry.importers import ImportOptions, Sides, apply_sides, guess_sides, read
from registry.importers.source import read_source
from registry.record.findings import InvalidRecord

from .corpus import imported, own
from .test_hostile import places, replaced


def test_swagger_keeps_address_security_and_bodies():
    found = imported("parcels.swagger.yaml")
    [contract] = found.document["contracts"]
    post, put = contract["operations"]
    assert contract["base_urls"][0]["url"] == "https://parcels.example.com/v1"
    assert contract["authentication"]["token_endpoint"] == "https://auth.example.com/token"
    assert post["headers"] == [{"name": "X-Depot", "value": "string", "required": True}]
    assert json.loads(post["request_schema"])["properties"] == {"note": {"type": ["string", "null"]}}
    assert post["responses"][0]["body_schema"] == post["request_schema"]
    assert json.loads(post["responses"][0]["body_example"]) == {"note": None}
    assert json.loads(put["request_schema"])["properties"] == {"scan": {"type": "string", "format": "binary"}}
    assert {(3, "/host"), (7, "/securityDefinitions/machine")} <= {(n.line, n.path_in_source) for n in found.understood}


def test_postman_requests_become_operations_and_folders_tags():
    found = imported("parcels.postman.json")
    [contract] = found.document["contracts"]
    assert contract["operations"][0] == {
        "name": "change-parcel",
        "method": "PUT",
        "path": "/depots/{depot}/parcels/{id}",
        "summary": "Change parcel",
        "headers": [{"name": "X-Depot", "required": False}],
        "request_example": '{\n  "grams": 20\n}',
        "responses": [{"status": 200, "body_example": '{\n  "id": 1\n}'}],
    }
    assert contract["base_urls"][0]["url"] == "https://parcels.example.com/v1"
    assert (contract["authentication"]["type"], contract["errors"][0]["code"]) == ("bearer_jwt", "GONE")
    assert [each.line for each in found.left_out if each.kind == "left"] == [17, 19]
    assert {each.name: each.count for each in found.groups} == {"Sending": 2, "/health": 1}
    assert found.reference is not None


def test_a_body_with_an_unknown_mode_is_reported():
    assert 13 not in [each.line for each in imported("parcels.postman.json").left_out]
    assert 13 in [each.line for each in read(own("parcels.postman.json").replace('"raw",', '"text",')).left_out]


def test_a_collection_with_a_credential_is_imported_but_not_kept():
    found = read(own("parcels.postman.json").replace("{{token}}", "s3cret"))
    assert found.reference is None
    assert found.left_out[0].line == 4
    assert "s3cret" not in repr(found)


@pytest.mark.parametrize("name", ["parcels.swagger.yaml", "parcels.postman.json"])
def test_a_value_of_the_wrong_type_anywhere_is_read_or_refused(name):
    value = read_source(own(name)).value
    for place in places(value)[1:]:
        with contextlib.suppress(InvalidRecord):
            found = read(json.dumps(replaced(value, place, [{"$ref": "#"}, 1])))
            assert found.reference and all(each.words for each in found.reference())


def test_webhooks_and_callbacks_become_a_contract_in_the_other_direction():
    found = read("""
openapi: 3.1.0
info: {title: Bank}
servers: [{url: 'https://bank.example.com'}]
security: [{key: []}]
components: {securitySchemes: {key: {type: apiKey, in: header, name: Key}}}
paths: {/pay: {post: {callbacks: {paid: {'{$request.body#/url}/done': {post: {responses: {410: {}}}}}}}}}
webhooks: {closed: {put: {}}}
""")
    document = apply_sides(found.document, guess_sides(found) or Sides(), Sides("bank", "shop", "provider"), {})
    forth, back = document["contracts"]
    assert (forth["provider"], back["provider"], back["consumer"]) == ("bank", "shop", "bank")
    assert [(each["name"], each.get("path")) for each in back["operations"]] == [
        ("put-closed", None),
        ("post-paid", "/done"),
    ]
    assert (forth.keys() - back.keys(), back.keys() - forth.keys()) == ({"authentication", "base_urls"}, {"errors"})
    assert document["overview"]["type"] == "bidirectional"


def test_thousands_of_operations_are_narrowed_without_hiding_other_notes():
    paths = {f"/v2/r{n // 10}/{n}": {"get": {"tags": [f"t{n // 10}"]}} for n in range(2_500)}
    found = read(
        json.dumps({"openapi": "3.1.0", "paths": paths}), options=ImportOptions(only=("t249", "/v2/r1", "typo"))
    )
    assert len(found.document["contracts"][0]["operations"]) == 20
    assert {"1,980 more operations are not selected.", "No operation has the tag or path typo."} <= {
        each.text for each in found.left_out
    }
