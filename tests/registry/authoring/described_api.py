"""Submits a version with an API description."""

from typing import Any

from registry.authoring import revisions
from registry.review import submitting

MONEY: dict[str, Any] = {"type": "object", "required": ["cents"], "properties": {"cents": {"type": "integer"}}}
API: dict[str, Any] = {
    "openapi": "3.1.0",
    "info": {"title": "Payments", "version": "1"},
    "servers": [{"url": "https://payments.example.com/v1"}],
    "paths": {
        "/payments": {
            "post": {
                "parameters": [{"name": "X-Shop", "in": "header", "schema": {"type": "string", "maxLength": 20}}],
                "requestBody": {"content": {"application/json": {"schema": {"$ref": "#/components/schemas/Money"}}}},
                "responses": {
                    "201": {"content": {"application/json": {"schema": {"$ref": "#/components/schemas/Money"}}}},
                    "400": {"content": {"application/json": {"schema": {"$ref": "#/components/schemas/Problem"}}}},
                },
            }
        }
    },
    "components": {"schemas": {"Money": MONEY, "Problem": {"properties": {"title": {"type": "string"}}}}},
}


def submit(draft, author, **options):
    justifications = {finding.key: "Agreed." for finding in revisions.list_findings(draft)}
    return submitting.submit(
        draft, by=author, if_match=draft.etag, change_note="Sync", justifications=justifications, **options
    )
