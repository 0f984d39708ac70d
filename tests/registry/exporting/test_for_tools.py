"""Each export for another tool is accepted by that tool, and says what the record says."""

import io
import json
import zipfile
from contextlib import suppress
from importlib.resources import files

import graphql
import pytest
import yaml
from hypothesis import given
from jsonschema import Draft202012Validator

from registry import exporting, importers
from tests import tools
from tests.registry.exporting.samples import export, export_demo, load_demo
from tests.strategies import records

TREE = {
    "$id": "https://example.com/tree",
    "type": "object",
    "properties": {"default": {"$ref": "#/$defs/name"}, "children": {"type": "array", "items": {"$ref": "#"}}},
    "$defs": {"name": {"type": "string"}},
}
PET = {"type": "object", "required": ["name"], "properties": {"name": {"type": ["string", "null"], "maxLength": 9}}}
OAUTH = {"clientCredentials": {"tokenUrl": "https://auth.example.com/token", "scopes": {"pets": ""}}}


def build_rest_contract(name, path="/pets", **fields):
    return {"name": name, "protocol": "rest", "operations": [{"name": "list", "method": "GET", "path": path}], **fields}


def parse_valid_openapi(text):
    from openapi_spec_validator import OpenAPIV31SpecValidator

    description = yaml.safe_load(text)
    OpenAPIV31SpecValidator(description).validate()
    return description


@pytest.mark.long("document")
def test_openapi_has_every_operation():
    for slug, text in export_demo("openapi").items():
        operation_ids = [
            operation["operationId"]
            for item in parse_valid_openapi(text)["paths"].values()
            for operation in item.values()
        ]
        contracts = [contract for contract in load_demo()[slug].contracts if contract.protocol == "rest"]
        assert len(operation_ids) == sum(len(contract.operations) for contract in contracts)


@pytest.mark.parametrize(
    "scheme",
    [
        {"type": "http", "scheme": "bearer"},
        {"type": "http", "scheme": "basic"},
        {"type": "apiKey", "in": "header", "name": "X-Key"},
        {"type": "apiKey", "in": "query", "name": "key"},
        {"type": "mutualTLS"},
        {"type": "oauth2", "flows": OAUTH},
    ],
)
def test_openapi_keeps_paths_schemas_and_security_through_a_record(scheme):
    body = {"content": {"application/json": {"schema": {"$ref": "#/components/schemas/save.200"}}}}
    operation = {
        "operationId": "save",
        "parameters": [{"name": "id", "in": "path", "required": True, "schema": {}}],
        "requestBody": body,
        "responses": {"200": {"description": "OK", **body}},
    }
    original = {
        "openapi": "3.1.0",
        "info": {"title": "pets", "version": "1.0"},
        "servers": [{"url": "https://pets.example.com", "description": "production"}],
        "security": [{"pets": ["pets"] if "flows" in scheme else []}],
        "paths": {"/pets/{id}": {"put": operation}},
        "components": {"securitySchemes": {"pets": scheme}, "schemas": {"save.200": PET}},
    }
    assert parse_valid_openapi(export("openapi", importers.read(json.dumps(original)).document)) == original


def test_openapi_invents_nothing():
    assert parse_valid_openapi(
        export("openapi", {"contracts": [build_rest_contract("a", authentication={"type": "api_key"})]})
    ) == {
        "openapi": "3.1.0",
        "info": {"title": "a", "version": "1.0"},
        "paths": {"/pets": {"get": {"operationId": "list"}}},
    }


def test_the_error_table_becomes_responses():
    errors = [{"status": status, "code": status} for status in ("503", "502-504", "4xx")]
    operation = parse_valid_openapi(export("openapi", {"contracts": [build_rest_contract("a", errors=errors)]}))[
        "paths"
    ]["/pets"]["get"]
    descriptions = {status: response["description"] for status, response in operation["responses"].items()}
    assert descriptions == {"4XX": "4xx", "502": "502-504", "503": "503", "504": "502-504"}


def test_several_contracts_keep_their_own_security():
    contracts = [
        build_rest_contract("a", "/a", authentication={"type": "basic"}),
        build_rest_contract("b", "/b", authentication={"type": "none"}),
    ]
    paths = parse_valid_openapi(export("openapi", {"contracts": contracts}))["paths"]
    assert [path_item["get"]["security"] for path_item in paths.values()] == [[{"a": []}], []]


@pytest.mark.long("document")
def test_archive_has_a_file_per_contract_and_reports_failed_exports(db):
    record = {
        "contracts": [build_rest_contract("a"), build_rest_contract("b")],
        "events": [{"name": "placed", "example": "{"}],
    }
    with pytest.raises(exporting.CannotExport, match="GET /pets twice"):
        export("openapi", record)
    with zipfile.ZipFile(io.BytesIO(export("all.zip", record))) as archive:
        assert archive.read("orders-1.0-b.openapi.yaml").decode() == export("openapi", record, "b")
        assert b"placed" in archive.read("orders-1.0.cloudevents.json.error.txt")
        assert {entry.date_time[0] for entry in archive.infolist()} == {1980}


def test_references_within_a_schema_still_lead_to_the_same_parts():
    bundle = json.loads(export("json-schema", {"events": [{"name": "tree", "data_schema": json.dumps(TREE)}]}))
    validator = Draft202012Validator(bundle | {"$ref": "#/$defs/tree"})
    assert [validator.is_valid({"children": [{"default": value}]}) for value in ("a", 1)] == [True, False]


def test_json_schemas_are_valid():
    for text in export_demo("json-schema").values():
        assert list(Draft202012Validator(Draft202012Validator.META_SCHEMA).iter_errors(json.loads(text))) == []


def test_definitions_compile(tmp_path):
    from grpc_tools import protoc

    for text in export_demo("proto").values():
        (tmp_path / "a.proto").write_text(text)
        folders = [f"-I{tmp_path}", f"-I{files('grpc_tools') / '_proto'}"]
        assert protoc.main(["protoc", *folders, f"-o{tmp_path / 'out'}", "a.proto"]) == 0
    assert all(graphql.parse(text).definitions for text in export_demo("graphql").values())


@pytest.mark.long("formats")
def test_asyncapi_backstage_and_cloudevents_accept_the_files():
    odd = {
        "topics": [{"name": name} for name in ("заказы", "a/{b}", "x" * 90)],
        "events": [{"name": "a b", "data_schema": json.dumps(TREE)}],
        "contracts": [{"name": "q", "protocol": "amqp", "definition": {"routing_key": "order.#"}}],
    }
    catalogs = export_demo("backstage") | {"odd": export("backstage", odd), "wrong": "kind: API"}
    errors = tools.list_export_errors(
        {
            "asyncapi": export_demo("asyncapi") | {"odd": export("asyncapi", odd), "wrong": "asyncapi: 3.0.0"},
            "backstage": {name: list(yaml.safe_load_all(text)) for name, text in catalogs.items()},
            "cloudevents": export_demo("cloudevents") | {"wrong": "[{}]"},
        }
    )
    assert list(errors) == ["asyncapi wrong", "backstage wrong", "cloudevents wrong"], errors


@pytest.mark.parametrize(("topics", "address"), [(["a"], "a"), (["a", "b"], None)])
def test_an_event_gets_an_address_only_if_its_topic_is_certain(topics, address):
    record = {
        "topics": [{"name": name, "producer": "shop"} for name in topics],
        "events": [{"name": "placed", "published_by": "shop"}],
    }
    channels = yaml.safe_load(export("asyncapi", record))["channels"].values()
    assert [channel["address"] for channel in channels if "messages" in channel] == [address]


def test_backstage_links_both_sides_to_the_api():
    entities = list(yaml.safe_load_all(export("backstage", load_demo()["orders-to-payments"])))
    specs = {entity["metadata"]["name"]: entity["spec"] for entity in entities}
    assert {entity["kind"] for entity in entities} == {"System", "API", "Component"}
    assert "kind: Resource" in export("backstage", {"topics": [{"name": "orders"}]})
    assert "orders.payments-api" in specs["order-service"]["consumesApis"]
    assert "orders.payments-api" in specs["payment-service"]["providesApis"]
    assert specs["orders.payments-api"]["owner"] == "payments"


@pytest.mark.long("document")
@given(records())
def test_any_record_is_exported_or_refused_with_a_reason(record):
    for exporter in exporting.FOR_TOOLS:
        with suppress(exporting.CannotExport):
            text = export(exporter.name, record)
            if exporter.ending.endswith(".yaml"):
                assert all(isinstance(document, dict) for document in yaml.load_all(text, yaml.CSafeLoader))
