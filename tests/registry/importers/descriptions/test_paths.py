"""Operations are found through references within an OpenAPI file, and can be imported in parts if there are too many
for a contract.
"""

import json
from typing import Any

import pytest

from registry.importers import ImportOptions, ImportResult, read

from ..corpus import list_left_out


def import_operations(text: str | dict[str, Any], *only: str) -> dict[str, dict[str, Any]]:
    imported = read(text if isinstance(text, str) else json.dumps(text), options=ImportOptions(only=only))
    return {operation["name"]: operation for operation in imported.document["contracts"][0].get("operations", [])}


def find_note_lines(imported: ImportResult, word: str) -> list[int | None]:
    return [line for line, text in list_left_out(imported) if word in text]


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
    by_name = import_operations(SPLIT)
    assert {name: (operation["method"], operation["path"]) for name, operation in by_name.items()} == {
        "print-label": ("POST", "/labels"),
        "print-label-2": ("POST", "/stickers"),
        "get-vans": ("GET", "/vans"),
        "add-van": ("POST", "/vans"),
    }
    assert by_name["print-label"]["headers"] == [{"name": "X-Printer", "required": True}]
    assert by_name["add-van"]["summary"] == "Add a van"


def test_references_to_other_files_are_reported_by_line() -> None:
    imported = read(SPLIT)
    assert find_note_lines(imported, "paths/parcels.yaml") == [8]
    assert find_note_lines(imported, "vans/list.yaml") == [10]
    assert find_note_lines(imported, "is circular") == [12]


@pytest.mark.long("importing")
@pytest.mark.large_input
def test_references_that_repeat_much_are_bounded() -> None:
    item = {"get": {"tags": [f"t{n}" for n in range(2_000)], "parameters": [{"name": "a", "in": "query"}] * 500}}
    many = {f"/p{n}": {"$ref": "#/components/pathItems/Big"} for n in range(20_000)}
    text = json.dumps({"openapi": "3.1.0", "paths": many, "components": {"pathItems": {"Big": item}}})
    imported = read(text)
    assert find_note_lines(imported, "repeat too much")


def test_servers_shared_by_all_operations_become_base_urls() -> None:
    path_item = {"servers": [{"url": "https://slow.example.com"}], "get": {}}
    file: dict[str, Any] = {
        "openapi": "3.1.0",
        "servers": [{"url": "https://api.example.com"}],
        "paths": {"/a": path_item},
    }
    [contract] = read(json.dumps(file)).document["contracts"]
    assert contract["base_urls"] == [{"url": "https://slow.example.com"}]
    file["paths"]["/b"] = {"get": {}}
    imported = read(json.dumps(file, indent=1))
    assert imported.document["contracts"][0]["base_urls"][0]["url"] == "https://api.example.com"
    assert find_note_lines(imported, "https://slow.example.com") == [11]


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
    by_name = import_operations(text)
    assert json.loads(by_name["get-shelves"]["responses"][0]["body_schema"]) == {
        "type": "array",
        "items": {"type": "object"},
    }
    assert by_name["change-shelf"]["method"] == "PATCH"
    assert find_note_lines(read(text), "COPY") == [8]
    assert find_note_lines(read(text), "querystring q") == [5]


def test_webhooks_only_file_is_a_contract_in_the_other_direction() -> None:
    imported = read("openapi: 3.1.0\ninfo: {title: Tills}\nwebhooks: {sale: {post: {responses: {'204': {}}}}}")
    [contract] = imported.document["contracts"]
    assert (contract["consumer"], contract.get("provider")) == ("tills", None)
    assert imported.document["parties"][0]["role"] == "consumer"
    assert [(operation["name"], operation.get("path")) for operation in contract["operations"]] == [("post-sale", None)]


def build_versioned_api(count: int, prefix: str = "/v2") -> dict[str, Any]:
    paths: dict[str, Any] = {
        f"{prefix}/{area}/{n}": {"get": {}} for area in ("vans", "rounds", "depots") for n in range(count)
    }
    return {"openapi": "3.1.0", "paths": {"/health": {"get": {}}, "/a": {"get": {}}, "/b": {"get": {}}, **paths}}


def test_oversized_group_is_split_by_path_segments() -> None:
    file = build_versioned_api(90)
    file["paths"]["/v2"] = {"get": {}, "post": {}}
    counts = {group.name: group.count for group in read(json.dumps(file)).groups}
    beginnings = {"/a": 1, "/b": 1, "/health": 1}
    assert counts == {**beginnings, "GET /v2": 1, "POST /v2": 1, "/v2/vans": 90, "/v2/rounds": 90, "/v2/depots": 90}
    for name, count in counts.items():
        assert len(import_operations(file, name)) == count


def test_large_api_is_split_despite_path_parameters_and_a_shared_tag() -> None:
    file = build_versioned_api(90, "/{tenant}")
    for item in file["paths"].values():
        item["get"]["tags"] = ["everything"]
    assert max(group.count for group in read(json.dumps(file)).groups) == 90


def test_parameter_location_ignores_case_and_spaces() -> None:
    parameters = [{"name": "X-Printer", "in": "Header "}, {"name": "size", "in": "Query"}]
    file = {"openapi": "3.1.0", "paths": {"/labels": {"get": {"parameters": parameters}}}}
    assert [header["name"] for header in import_operations(file)["get-labels"]["headers"]] == ["X-Printer"]
    assert import_operations(file)["get-labels"]["parameters"] == [{"name": "size", "location": "query"}]


def test_path_selection_matches_whole_segments() -> None:
    file = {
        "openapi": "3.1.0",
        "paths": {"/orders": {"get": {}}, "/orders/{id}": {"get": {}}, "/orders-old": {"get": {}}},
    }
    assert list(import_operations(file, "/orders")) == ["get-orders", "get-orders-id"]
    assert list(import_operations(file, "/orders-")) == ["get-orders-old"]
