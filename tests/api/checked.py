"""A test client that checks each response against the API description: status, type, headers and body."""

import json
import re
from functools import cache
from typing import Any

import yaml
from django.test import Client
from jsonschema import Draft202012Validator

from api.openapi import build_description
from api.problems import MEDIA_TYPE

COMMON = {404, 405}
"""Statuses that any URL may return, even if they aren't described."""
OCCASIONAL_HEADERS = {"X-Settings-Retired"}


class CheckedClient(Client):
    """Django's test client, which fails the test on a response that doesn't match the description."""

    def request(self, **request: Any) -> Any:
        response = super().request(**request)
        if request["PATH_INFO"].startswith("/api/"):
            assert_matches_description(request["REQUEST_METHOD"], response)
        return response


def assert_matches_description(method: str, response: Any) -> None:
    status, media_type = response.status_code, response.get("Content-Type", "").split(";")[0]
    if status >= 400:
        assert media_type == MEDIA_TYPE, (status, response.content)
        assert_matches_schema(json.loads(response.content), {"$ref": "#/components/schemas/Problem"})
        assert response.json()["status"] == status
    operation = find_operation(method, response)
    if operation is None:
        return
    if status not in COMMON or str(status) in operation["responses"]:
        assert str(status) in operation["responses"], f"{status} is not described: {response.content!r}"
        assert_matches_response(operation["responses"][str(status)], method, media_type, response)


def assert_matches_response(response_spec: dict[str, Any], method: str, media_type: str, response: Any) -> None:
    for header, header_spec in response_spec.get("headers", {}).items():
        if header in OCCASIONAL_HEADERS and header not in response:
            continue
        assert header in response, f"{header} is described and not sent"
        assert_matches_schema(response[header], header_spec["schema"])
    content = response_spec.get("content", {})
    if not content:
        assert response.content == b""
    elif method != "HEAD":
        assert media_type in content, f"{media_type} is not described"
        assert_matches_schema(parse_content(response.content, media_type), content[media_type]["schema"])


def parse_content(content: bytes, media_type: str) -> Any:
    if media_type.startswith("text/"):
        return content.decode()
    return next(iter(yaml.safe_load_all(content))) if "yaml" in media_type else json.loads(content)


def find_operation(method: str, response: Any) -> dict[str, Any] | None:
    match = response.resolver_match
    if match is None:
        return None
    path = "/" + re.sub(r"<(?:\w+:)?(\w+)>", r"{\1}", match.route)
    operations = build_description()["paths"].get(path, {})
    operation: dict[str, Any] | None = operations.get("get" if method == "HEAD" else method.lower())
    return operation


def assert_matches_schema(value: Any, schema: dict[str, Any]) -> None:
    errors = [f"{error.json_path}: {error.message}" for error in build_validator(json.dumps(schema)).iter_errors(value)]
    assert not errors, errors


@cache
def build_closed_components() -> dict[str, Any]:
    """Later versions may add fields to answers, but this version has to describe all that it sends."""
    schemas = dict(build_description()["components"]["schemas"])
    for name, schema in schemas.items():
        if "properties" in schema:
            schemas[name] = {"additionalProperties": False} | schema
    return {"schemas": schemas}


@cache
def build_validator(schema: str) -> Draft202012Validator:
    full_schema = {**json.loads(schema), "components": build_closed_components()}
    return Draft202012Validator(full_schema, format_checker=Draft202012Validator.FORMAT_CHECKER)
