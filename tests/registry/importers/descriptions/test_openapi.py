"""Import of OpenAPI 3 as a REST contract."""

import json
from typing import Any

import pytest

from registry.design.record.findings import InvalidRecord
from registry.importers import ImportOptions, read

from ..corpus import import_sample, list_left_out, read_sample


def import_contract() -> dict[str, Any]:
    [contract] = import_sample("orders.openapi.yaml").document["contracts"]
    return dict(contract)


def test_addresses_and_authentication_are_those_of_the_file() -> None:
    contract = import_contract()
    assert contract["base_urls"] == [
        {"url": "https://orders.example.com/v1"},
        {"environment": "staging", "url": "https://orders.staging.example.com/v1"},
        {"url": "http://localhost:8080/v1"},
    ]
    assert contract["authentication"] == {
        "type": "oauth2_client_credentials",
        "header": "Authorization: Bearer <access token>",
        "scopes": ["orders.write"],
        "token_endpoint": "https://auth.example.com/token",
    }


def test_each_error_status_gets_a_row_without_an_action() -> None:
    assert import_contract()["errors"] == [
        {"status": "409", "notes": "Placed before (POST /orders)"},
        {"status": "4xx", "notes": "Wrong (POST /orders)"},
        {"status": "503", "notes": "Overloaded (GET /orders)"},
        {"status": "5xx"},
    ]


def test_operations_have_names_headers_bodies_and_answers() -> None:
    place, read_all, _ = import_contract()["operations"]
    assert (place["name"], place["method"], place["path"]) == ("place-order", "POST", "/orders")
    assert place["headers"] == [{"name": "X-Request-ID", "value": "a UUID", "required": True}]
    assert json.loads(place["request_example"]) == {"id": "o-1"}
    assert [response["status"] for response in place["responses"]] == [201]
    assert read_all["name"] == "get-orders"
    assert json.loads(read_all["responses"][0]["body_schema"])["items"]["properties"]["id"]["type"] == "string"


def test_schemas_become_json_schema_2020_12() -> None:
    properties = json.loads(import_contract()["operations"][0]["request_schema"])["properties"]
    assert properties["note"] == {"type": ["string", "null"]}
    assert properties["amount"] == {"type": "integer", "exclusiveMinimum": 0}
    assert properties["id"] == {"type": "string", "examples": ["o-1"]}


def test_recursive_schema_keeps_a_reference_to_its_definitions() -> None:
    schema = json.loads(import_contract()["operations"][2]["responses"][0]["body_schema"])
    assert schema["properties"]["parts"]["items"] == {"$ref": "#/$defs/Part"}
    assert schema["$defs"]["Part"]["properties"]["parts"]["items"] == {"$ref": "#/$defs/Part"}


def test_unsupported_content_is_listed_with_its_line() -> None:
    assert list_left_out(import_sample("orders.openapi.yaml"))[:6] == [
        (4, "The version of an API is not part of a design record."),
        (11, "This server has no complete URL (https://…): enter the base URLs yourself."),
        (25, "#/components/schemas/Nowhere is not in this file: add it, or remove the reference."),
        (25, "other.yaml#/More is in another file, which is not fetched. Import both files together."),
        (27, "application/xml: not imported, because application/json describes the same body."),
        (42, "TRACE is not a method of a contract."),
    ]


def test_operations_are_selected_by_tag_or_path_prefix() -> None:
    def list_operations(*only: str) -> list[str]:
        [contract] = read(read_sample("orders.openapi.yaml"), options=ImportOptions(only=only)).document["contracts"]
        return [operation["name"] for operation in contract.get("operations", [])]

    assert list_operations("reading") == ["get-orders"]
    assert list_operations("/orders/{id}") == ["get-orders-id-parts"]
    assert list_operations("nothing") == []


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ('swagger: "1.2"\npaths: {}', "line 1, column 1: is Swagger 1.2, which is not supported"),
        ("info: {}\nopenapi: 4.0.0", "line 2, column 1: names no OpenAPI version 3"),
        ("openapi: 3.1.0\npaths: [a]", "line 2, column 1: paths is not a group of fields"),
        ('{"openapi": "3.1.0",\n "paths": }', "line 2, column 11: expecting value"),
        ("openapi: 3.1.0\npaths: .inf", "line 2, column 8: .inf is not a number that can be kept"),
    ],
)
def test_a_broken_file_is_refused_with_line_and_column(text: str, problem: str) -> None:
    with pytest.raises(InvalidRecord) as caught:
        read(text)
    [actual] = caught.value.problems
    assert actual.message == problem
    assert actual.fix


RICH = """
openapi: 3.1.0
info: {title: Payments API v2}
security: []
paths:
  /payments:
    post:
      tags: [pay]
      parameters:
        - {name: Idempotency-Key, in: header, required: true, schema: {type: string}}
        - {name: traceparent, in: header, schema: {type: string}}
      requestBody: {content: {application/json: {schema: {type: object, required: [id]}, example: {}}}}
      responses:
        "401": {description: Who are you}
        "409":
          description: Paid before
          content: {application/json: {example: {code: ALREADY_PAID}}}
        "422":
          description: No
          content: {application/json: {schema: {properties: {code: {enum: [NO_MONEY, NO_CARD]}}}}}
        "503":
          description: Overloaded.
          headers: {Retry-After: {schema: {type: integer}}}
        default: {description: Anything}
  /payments/{id}:
    get: {tags: [read], deprecated: true, responses: {"200": {description: One}}}
"""


def test_idempotency_tracing_error_codes_and_retry_after_are_imported() -> None:
    imported = read(RICH)
    [api] = imported.document["contracts"]
    assert (api["name"], api["idempotent"], api["idempotency_header"]) == ("payments-api", True, "Idempotency-Key")
    assert api["authentication"] == {"type": "none"}
    assert imported.document["monitoring"]["tracing"]["headers"] == ["traceparent"]
    assert api["errors"] == [
        {"status": "401", "notes": "Who are you (POST /payments)"},
        {"status": "409", "code": "ALREADY_PAID", "notes": "Paid before (POST /payments)"},
        {"status": "422", "notes": "No (POST /payments)"},
        {"status": "503", "notes": "Overloaded (POST /payments). Retry-After says how long to wait."},
        {"status": "4xx"},
        {"status": "5xx"},
    ]


def test_invalid_example_and_deprecation_are_reported() -> None:
    assert list_left_out(read(RICH)) == [
        (12, "Example does not match its schema: $: 'id' is a required property."),
        (15, "The bodies of errors and their examples stay in the file."),
        (23, "Response headers are only in the API description: Retry-After."),
        (26, "get-payments-id is marked as deprecated. Consider using another operation."),
    ]


def test_selectable_groups_have_operation_counts() -> None:
    assert [(group.name, group.count) for group in read(RICH).groups] == [("pay", 1), ("read", 1)]
    untagged = "openapi: 3.1.0\npaths:\n" + "".join(
        f"  /v1/{area}/{{id}}: {{get: {{}}, put: {{}}}}\n" for area in ("a", "b", "c", "d")
    )
    assert [(group.name, group.count) for group in read(untagged).groups] == [
        ("/v1/a", 2),
        ("/v1/b", 2),
        ("/v1/c", 2),
        ("/v1/d", 2),
    ]
    assert read("openapi: 3.1.0\npaths: {/a: {get: {}}}").groups == ()


def test_read_only_api_is_idempotent() -> None:
    imported = read("openapi: 3.1.0\npaths: {/a: {get: {responses: {}}}}")
    assert imported.document["contracts"][0]["idempotent"] is True


def test_discriminator_values_become_enums() -> None:
    parts = [{"type": "object", "properties": {"kind": {"type": "string"}}}, {"required": ["iban"]}]
    schemas = {"Card": parts[0], "Sepa": {"allOf": parts}, "Cash": parts[0]}
    refs = [f"#/components/schemas/{name}" for name in schemas]
    choice = {
        "oneOf": [{"$ref": ref} for ref in refs],
        "discriminator": {"propertyName": "kind", "mapping": {"card": refs[0], "credit": refs[0], "sepa": "Sepa"}},
    }
    body = {"content": {"application/json": {"schema": choice, "example": {"kind": "sepa", "iban": "DE00"}}}}
    paths = {"/pay": {"post": {"requestBody": body}}}
    imported = read(json.dumps({"openapi": "3.1.0", "paths": paths, "components": {"schemas": schemas}}))
    [operation] = imported.document["contracts"][0]["operations"]
    variants = json.loads(operation["request_schema"])["oneOf"]
    assert [variant["properties"]["kind"]["enum"] for variant in variants] == [["card", "credit"], ["sepa"], ["Cash"]]
    assert json.loads(operation["request_example"])["kind"] == "sepa"
