"""The OpenAPI 3.1 description of the API."""

import functools
import hashlib
import json
import re
from pathlib import Path
from typing import Any

from django.http import HttpRequest, HttpResponse
from drf_spectacular.generators import SchemaGenerator

from api.authoring.schemas import simplify_schema
from api.etags import is_unchanged
from api.guide.examples import add_example
from api.guide.groups import find_summary
from api.guide.parameters import describe_parameters
from api.openapi_decorators import ANY_FILE
from api.problems import read_only
from registry.design.record.notes import Attachment
from registry.support.released_api import read_running_release

INTRODUCTION = Path(__file__).parent / "guide" / "introduction.md"
MEDIA_TYPE = "application/vnd.oai.openapi+json"
FILE_SCHEMA = {"type": "string", "format": "binary"}
"""OpenAPI 3.1 doesn't need the format, but generators of clients do."""
EXTRA_SECURITY_SCHEMES = {
    "/ofrep/": [
        ("api_key", {"type": "apiKey", "in": "header", "name": "X-API-Key", "description": "A service token."})
    ],
    "/spring/": [
        ("password", {"type": "http", "scheme": "basic", "description": "A service token as the password."}),
        (
            "config_token",
            {"type": "apiKey", "in": "header", "name": "X-Config-Token", "description": "A service token."},
        ),
    ],
}
"""How clients of other protocols can send a token, by URL prefix."""


def postprocess_schema(result: dict[str, Any], generator: Any, request: Any, public: bool) -> dict[str, Any]:
    """Complete the generated description with units, summaries, examples and the introduction.

    A field with `x-component` is a plain object in its shape, and becomes a reference to that component.
    """
    schemas = result["components"]["schemas"]
    # `Attachment` is the answer to an upload, and components are named after their classes.
    schemas["RecordAttachment"] = Attachment.model_json_schema(mode="serialization") | {"title": "RecordAttachment"}
    schemas["DesignRecord"]["properties"]["attachments"]["items"] = {"$ref": "#/components/schemas/RecordAttachment"}
    for schema in schemas.values():
        for name, property_schema in schema.get("properties", {}).items():
            if component := property_schema.pop("x-component", ""):
                reference = {"description": property_schema["description"], "$ref": f"#/components/schemas/{component}"}
                schema["properties"][name] = reference
    result["components"]["schemas"] = {name: simplify_schema(schema) for name, schema in schemas.items()}
    result["components"]["securitySchemes"] |= {
        name: scheme for schemes in EXTRA_SECURITY_SCHEMES.values() for name, scheme in schemes
    }
    for path, operations in result["paths"].items():
        for method, operation in operations.items():
            operation["summary"] = find_summary(operation["operationId"])
            operation.setdefault("security", [])
            describe_parameters(method, path, operation)
            add_example(method, path, operation)
            _postprocess_operation(path, operation)
    _allow_new_fields_in_answers(result)
    result["info"] |= {"version": read_running_release(), "description": INTRODUCTION.read_text("utf-8")}
    return result


def _allow_new_fields_in_answers(description: dict[str, Any]) -> None:
    """Let a client that was generated today accept the answers of later versions."""
    unvisited_schemas = dict(description["components"]["schemas"])
    pending = []
    for operations in description["paths"].values():
        pending += [operation["responses"] for operation in operations.values()]
    while pending:
        for name in re.findall(r'"#/components/schemas/([^"]+)"', json.dumps(pending.pop(), default=str)):
            if schema := unvisited_schemas.pop(name, None):
                pending.append(schema)
                if schema.get("additionalProperties") is False:
                    del schema["additionalProperties"]


def _postprocess_operation(path: str, operation: dict[str, Any]) -> None:
    """Describe files so that generated clients pass their bytes on, and add the other ways to send a token."""
    body = operation.get("requestBody", {})
    if ANY_FILE in body.get("content", {}):
        body["description"] = "The file itself, not a form. Its own media type is accepted too."
        body["required"] = True
    answer = operation["responses"].get("200", {})
    if ANY_FILE in answer.get("content", {}):
        # Generators parse every answer as the first type that they know.
        del answer["content"][ANY_FILE]
        answer["content"] = {ANY_FILE: {"schema": dict(FILE_SCHEMA)}} | answer["content"]
    for prefix, schemes in EXTRA_SECURITY_SCHEMES.items():
        if path.startswith(prefix):
            operation["security"] += [{name: []} for name, _ in schemes]


@functools.cache
def build_description() -> dict[str, Any]:
    """Return the description. It is generated once, since it is the same for every caller."""
    schema: dict[str, Any] = SchemaGenerator().get_schema(request=None, public=True)  # type: ignore[no-untyped-call]
    return schema


@read_only
def document(request: HttpRequest) -> HttpResponse:
    """Return the description as JSON."""
    body, etag = _serialize_description()
    headers = {"ETag": etag, "Cache-Control": "public, no-cache"}
    if is_unchanged(request.headers.get("If-None-Match"), etag):
        return HttpResponse(status=304, headers=headers)
    return HttpResponse(body, content_type=MEDIA_TYPE, headers=headers)


@functools.cache
def _serialize_description() -> tuple[bytes, str]:
    body = json.dumps(build_description(), ensure_ascii=False).encode()
    return body, f'"{hashlib.sha256(body).hexdigest()[:32]}"'
