"""The API description is valid and complete, and contains the schema of the design record."""

import json
import re
from pathlib import Path
from typing import Any

import pytest
from django.contrib.staticfiles import finders
from django.core.management import call_command
from django.test import Client
from jsonschema import Draft202012Validator
from openapi_spec_validator import validate

from api.guide.groups import load_groups
from api.openapi import build_description
from registry.design.record import SECTIONS, documents
from tests.api.checked import assert_matches_schema
from tests.record_fields import build_full_document
from tests.sample_data import build_document

PUBLIC = ("/api/v1/keys",)


@pytest.mark.long("authoring")
def test_the_description_is_made_without_a_warning(tmp_path: Path) -> None:
    call_command("spectacular", "--file", str(tmp_path / "api.yaml"), "--fail-on-warn", "--validate")


@pytest.mark.long("authoring")
def test_the_description_is_valid_openapi(client: Client) -> None:
    response = client.get("/api/schema/")
    assert response["Content-Type"] == "application/vnd.oai.openapi+json"
    spec = json.loads(response.content)
    assert spec["openapi"] == "3.1.0"
    validate(spec)
    assert client.get("/api/schema/", headers={"If-None-Match": response["ETag"]}).status_code == 304


def test_every_schema_reference_resolves() -> None:
    text = json.dumps(build_description())
    referenced = set(re.findall(r'"#/components/schemas/([^"]+)"', text))
    assert referenced <= set(build_description()["components"]["schemas"])


def test_the_design_record_is_described_field_by_field() -> None:
    schemas = build_description()["components"]["schemas"]
    assert tuple(schemas["DesignRecord"]["properties"]) == SECTIONS
    field = schemas["Timeouts"]["properties"]["read_ms"]
    assert field == {
        "anyOf": [{"type": "integer", "minimum": 1, "maximum": 86_400_000}, {"type": "null"}],
        "description": "Time limit for receiving the first byte. (ms)",
        "examples": [2_000],
        "title": "Read Ms",
        "unit": "ms",
    }
    assert schemas["NewIntegration"]["properties"]["document"]["$ref"] == "#/components/schemas/DesignRecord"


def test_a_record_with_every_field_fits_its_description() -> None:
    document = documents.dump(documents.parse(build_full_document()))
    assert_matches_schema(document, {"$ref": "#/components/schemas/DesignRecord"})


def test_every_component_field_has_a_description() -> None:
    schemas: dict[str, Any] = build_description()["components"]["schemas"]
    undescribed = [
        f"{name}.{field}"
        for name, schema in schemas.items()
        for field, about in schema.get("properties", {}).items()
        if not about.get("description") and "$ref" not in about
    ]
    assert undescribed == []


def test_every_operation_has_a_description_and_auth_errors() -> None:
    for path, operations in build_description()["paths"].items():
        for method, operation in operations.items():
            assert operation["description"], (method, path)
            if path.startswith("/api/v1") and path not in PUBLIC:
                assert {"401", "403"} <= set(operation["responses"]), (method, path)


@pytest.mark.long("authoring")
def test_record_json_schema_accepts_valid_and_rejects_invalid_records(client: Client) -> None:
    response = client.get("/api/schemas/design-record.json")
    schema = json.loads(response.content)
    Draft202012Validator.check_schema(schema)
    validator = Draft202012Validator(schema)
    assert list(validator.iter_errors(documents.dump(documents.parse(build_document())))) == []
    assert not validator.is_valid({"sla": {"rpo": 5}})
    assert not validator.is_valid({"slo": {}})
    assert client.get("/api/schemas/design-record.json", headers={"If-None-Match": response["ETag"]}).status_code == 304


def test_swagger_ui_loads_only_local_assets(client: Client) -> None:
    response = client.get("/api/docs/swagger/")
    text = response.content.decode()
    addresses = re.findall(r'(?:src|href|data-schema)="([^"]+)"', text)
    assert all(url.startswith(("/static/", "/api/")) for url in addresses)
    assert all(finders.find(url.removeprefix("/static/")) for url in addresses if url.startswith("/static/"))
    assert "'unsafe-inline'" not in re.findall(r"script-src[^;]*", response["Content-Security-Policy"])[0]
    assert not re.search(r"<script>|<style|\sstyle=|\son\w+=", text)


@pytest.mark.parametrize(
    ("path", "schemes"),
    [
        ("/ofrep/v1/evaluate/flags", ["token", "api_key"]),
        ("/spring/{name}/{profiles}", ["token", "password", "config_token"]),
    ],
)
def test_each_way_to_send_a_token_is_described(path: str, schemes: list[str]) -> None:
    described = build_description()
    [operation] = described["paths"][path].values()
    assert [name for requirement in operation["security"] for name in requirement] == schemes
    assert set(schemes) <= described["components"]["securitySchemes"].keys()


def test_answers_may_gain_fields_and_requests_may_not() -> None:
    schemas = build_description()["components"]["schemas"]
    for name in ("Problem", "LiveSettings", "VersionInBrief", "Timeouts"):
        assert schemas[name].get("additionalProperties", True) is True
    assert schemas["NewIntegration"]["additionalProperties"] is False


def test_every_operation_is_in_one_group_with_its_own_summary() -> None:
    operations = [operation for methods in build_description()["paths"].values() for operation in methods.values()]
    grouped = [name for group in load_groups() for name in group.operations]
    assert sorted(grouped) == sorted(operation["operationId"] for operation in operations), "see api/guide/groups.yaml"
    assert len({operation["summary"] for operation in operations} - {""}) == len(operations)
