"""Operations are found through references within an OpenAPI file, and can be imported in parts if there are too many
for a contract.
"""

import json
from typing import Any

import pytest

from registry.importers import ImportOptions, ImportResult, read

from .corpus import left


def operations(text: str | dict[str, Any], *only: str) -> dict[str, dict[str, Any]]:
    found = read(text if isinstance(text, str) else json.dumps(text), options=ImportOptions(only=only))
    return {each["name"]: each for each in found.document["contracts"][0].get("operations", [])}


def noted(found: ImportResult, word: str) -> list[int | None]:
    return [line for line, text in left(found) if word in text]


SPLIT = """openapi: 3.1.0
info: {title: Parcels}
paths:
  /labels:
    $ref: '#/components/pathItems/Labels'
    summary: Labels
  /stickers: {$ref: '#/paths/~1labels'}
  /parcels: {$ref: paths/parcels.yaml}
  /vans:
    get: {$ref: 'vans/list.yaml'}
    post: {$ref: '#/components/x-operations/addVan'}
  /rounds: {$ref: '#/paths/~1rounds'}
components:
  pathItems:
    Labels:
      parameters: [{name: X-Printer, in: header, required: true}]
      post:
        operationId: printLabel
        responses: {'201': {description: Printed}}
  x-operations:
    addVan: {operationId: addVan, summary: Add a van}
"""


def test_references_to_path_items_and_operations_are_followed() -> None:
    found = operations(SPLIT)
    assert {name: (each["method"], each["path"]) for name, each in found.items()} == {
        "print-label": ("POST", "/labels"),
        "print-label-2": ("POST", "/stickers"),
        "get-vans": ("GET", "/vans"),
        "add-van": ("POST", "/vans"),
    }
    assert found["print-label"]["headers"] == [{"name": "X-Printer", "required": True}]
    assert found["add-van"]["summary"] == "Add a van"


def test_what_stands_in_another_file_is_named_with_its_line() -> None:
    found = read(SPLIT)
    assert noted(found, "paths/parcels.yaml") == [8]
    assert noted(found, "vans/list.yaml") == [10]
    assert noted(found, "is circular") == [12]


@pytest.mark.large_input
def test_references_that_repeat_much_are_bounded() -> None:
    item = {"get": {"tags": [f"t{n}" for n in range(2_000)], "parameters": [{"name": "a", "in": "query"}] * 500}}
    many = {f"/p{n}": {"$ref": "#/components/pathItems/Big"} for n in range(20_000)}
    text = json.dumps({"openapi": "3.1.0", "paths": many, "components": {"pathItems": {"Big": item}}})
    found = read(text)
    assert noted(found, "repeat too much")


def test_servers_that_all_operations_have_are_the_contracts() -> None:
    own = {"servers": [{"url": "https://slow.example.com"}], "get": {}}
    file: dict[str, Any] = {"openapi": "3.1.0", "servers": [{"url": "https://api.example.com"}], "paths": {"/a": own}}
    [contract] = read(json.dumps(file)).document["contracts"]
    assert contract["base_urls"] == [{"environment": "production", "url": "https://slow.example.com"}]
    file["paths"]["/b"] = {"get": {}}
    found = read(json.dumps(file, indent=1))
    assert found.document["contracts"][0]["base_urls"][0]["url"] == "https://api.example.com"
    assert noted(found, "https://slow.example.com") == [11]


def test_openapi_3_2_is_read_or_noted() -> None:
    text = """openapi: 3.2.0
paths:
  /shelves:
    get:
      parameters: [{name: q, in: querystring, content: {}}]
      responses: {'200': {description: All, content: {application/jsonl: {itemSchema: {type: object}}}}}
    additionalOperations:
      COPY: {}
      PATCH: {operationId: changeShelf}
"""
    found = operations(text)
    assert json.loads(found["get-shelves"]["responses"][0]["body_schema"]) == {
        "type": "array",
        "items": {"type": "object"},
    }
    assert found["change-shelf"]["method"] == "PATCH"
    assert noted(read(text), "COPY") == [8]
    assert noted(read(text), "querystring q") == [5]


def test_a_file_of_webhooks_alone_is_a_contract_of_calls_to_the_other_side() -> None:
    found = read("openapi: 3.1.0\ninfo: {title: Tills}\nwebhooks: {sale: {post: {responses: {'204': {}}}}}")
    [contract] = found.document["contracts"]
    assert (contract["consumer"], contract.get("provider")) == ("tills", None)
    assert found.document["parties"][0]["role"] == "consumer"
    assert [(each["name"], each.get("path")) for each in contract["operations"]] == [("post-sale", None)]


def versioned(count: int, prefix: str = "/v2") -> dict[str, Any]:
    paths: dict[str, Any] = {
        f"{prefix}/{area}/{n}": {"get": {}} for area in ("vans", "rounds", "depots") for n in range(count)
    }
    return {"openapi": "3.1.0", "paths": {"/health": {"get": {}}, "/a": {"get": {}}, "/b": {"get": {}}, **paths}}


def test_a_group_that_no_contract_holds_is_divided_by_further_steps() -> None:
    file = versioned(90)
    file["paths"]["/v2"] = {"get": {}, "post": {}}
    listed = {each.name: each.count for each in read(json.dumps(file)).groups}
    beginnings = {"/a": 1, "/b": 1, "/health": 1}
    assert listed == {**beginnings, "GET /v2": 1, "POST /v2": 1, "/v2/vans": 90, "/v2/rounds": 90, "/v2/depots": 90}
    for name, count in listed.items():
        assert len(operations(file, name)) == count


def test_parameters_and_tags_do_not_keep_a_large_api_whole() -> None:
    file = versioned(90, "/{tenant}")
    for item in file["paths"].values():
        item["get"]["tags"] = ["everything"]
    assert max(each.count for each in read(json.dumps(file)).groups) == 90


def test_a_parameter_that_is_written_carelessly_is_read() -> None:
    parameters = [{"name": "X-Printer", "in": "Header "}, {"name": "size", "in": "Query"}]
    file = {"openapi": "3.1.0", "paths": {"/labels": {"get": {"parameters": parameters}}}}
    assert [each["name"] for each in operations(file)["get-labels"]["headers"]] == ["X-Printer"]
    assert noted(read(json.dumps(file)), "query size") == [1]


def test_a_path_stands_for_whole_steps() -> None:
    file = {
        "openapi": "3.1.0",
        "paths": {"/orders": {"get": {}}, "/orders/{id}": {"get": {}}, "/orders-old": {"get": {}}},
    }
    assert list(operations(file, "/orders")) == ["get-orders", "get-orders-id"]
    assert list(operations(file, "/orders-")) == ["get-orders-old"]
