"""The JSON Schema of the design record, for editors that complete YAML files."""

import functools
import hashlib
import json
from typing import Any

from django.http import HttpRequest, HttpResponse

from api.etags import is_unchanged
from api.problems import read_only
from registry.design.record.base import UNITS
from registry.design.record.documents import build_json_schema


@read_only
def design_record(request: HttpRequest) -> HttpResponse:
    """Return the schema with its ETag. It is public because it contains no integration's data."""
    body, etag = _build_document()
    headers = {"ETag": etag, "Cache-Control": "public, no-cache", "Access-Control-Allow-Origin": "*"}
    if is_unchanged(request.headers.get("If-None-Match"), etag):
        return HttpResponse(status=304, headers=headers)
    return HttpResponse(body, content_type="application/schema+json", headers=headers)


def simplify_schema(schema: Any) -> Any:
    """Return the schema without empty defaults, and with each property's unit as `unit` and in the description."""
    if isinstance(schema, list):
        return [simplify_schema(child) for child in schema]
    if not isinstance(schema, dict):
        return schema
    simplified = {name: simplify_schema(value) for name, value in schema.items() if name != "default"}
    if isinstance(properties := simplified.get("properties"), dict):
        simplified["properties"] = {
            name: _add_unit(name, property_schema) for name, property_schema in properties.items()
        }
    return simplified


def _add_unit(name: str, schema: Any) -> Any:
    if not isinstance(schema, dict):
        return schema
    unit = schema.get("unit") or next((unit for ending, unit in UNITS.items() if name.endswith(ending)), "")
    description = schema.get("description", "")
    if not unit or description.endswith(f"({unit})"):
        return schema
    return {**schema, "unit": unit, "description": f"{description} ({unit})".strip()}


@functools.cache
def _build_document() -> tuple[bytes, str]:
    body = json.dumps(simplify_schema(build_json_schema()), ensure_ascii=False, indent=1).encode()
    return body, f'"{hashlib.sha256(body).hexdigest()[:32]}"'
