"""A client whose types are generated from the API description of a release. It shares no code with the registry.

Generated clients treat an unknown field in one of two ways: they throw, or they drop it. This one does both: it notes
a complaint, and goes on without the field.
"""

import gzip
import json
from functools import cache
from typing import Any, Literal, NotRequired, Union

from django.test import Client
from pydantic import TypeAdapter, ValidationError
from typing_extensions import TypedDict

from server.places import PROJECT

DESCRIPTIONS = PROJECT / "registry/support/released/api"
PLAIN_TYPES = {"string": str, "integer": int, "number": float, "boolean": bool, "null": None}
REMOVED_FIELDS = {"mend"}
"""Descriptions up to 0.11.0 require it, and that of 0.12.0 announced its end. A pin brings no field back."""


@cache
def load_description(release: str) -> dict[str, Any]:
    return dict(json.loads(gzip.decompress((DESCRIPTIONS / f"{release}.json.gz").read_bytes())))


@cache
def generate_component(release: str, name: str) -> Any:
    return generate_type(release, load_description(release)["components"]["schemas"][name])


def generate_type(release: str, schema: dict[str, Any]) -> Any:
    if "$ref" in schema:
        return generate_component(release, schema["$ref"].rpartition("/")[2])
    if "anyOf" in schema:
        return Union[tuple(generate_type(release, option) for option in schema["anyOf"])]  # noqa: UP007
    if "enum" in schema:
        return Literal[tuple(schema["enum"])]
    if "properties" in schema and not schema.get("additionalProperties"):
        fields = {}
        for name, field_schema in schema["properties"].items():
            fields[name] = generate_type(release, field_schema)
            if name not in schema.get("required", ()) or name in REMOVED_FIELDS:
                fields[name] = NotRequired[fields[name]]
        return TypedDict("Generated", fields)  # type: ignore[operator]
    if schema.get("type") == "array":
        return list[generate_type(release, schema.get("items", {}))]  # type: ignore[misc]
    if isinstance(schema.get("additionalProperties"), dict):
        return dict[str, generate_type(release, schema["additionalProperties"])]  # type: ignore[misc]
    return PLAIN_TYPES.get(schema.get("type", ""), Any)


@cache
def build_parser(release: str, reference: str) -> TypeAdapter[Any]:
    return TypeAdapter(generate_type(release, {"$ref": reference}))


class StrictClient:
    def __init__(self, release: str, token: str) -> None:
        self.release = release
        self.http = Client(headers={"Authorization": f"Bearer {token}"})
        self.complaints: set[str] = set()
        self.etag = ""
        """That of the last answer that had one."""
        self.operations = {}
        for path, operations in load_description(release)["paths"].items():
            for method, operation in operations.items():
                self.operations[operation["operationId"]] = {"path": path, "method": method, **operation}

    def call(self, name: str, body: Any = None, *, is_refused: bool = False, **parameters: Any) -> Any:
        """Parameters that the path doesn't name go into the query."""
        operation = self.operations[name]
        query = {key: text for key, text in parameters.items() if f"{{{key}}}" not in operation["path"]}
        content = b""
        if body is not None:
            schema = operation["requestBody"]["content"]["application/json"]["schema"]
            content = json.dumps(build_parser(self.release, schema["$ref"]).validate_python(body)).encode()
        url = operation["path"].format(**parameters)
        response = self.http.generic(
            operation["method"], url, content, "application/json", headers={"If-Match": self.etag}, query_params=query
        )
        assert (response.status_code >= 400) == is_refused, response.text
        return self.parse(name, response)

    def parse(self, name: str, response: Any) -> Any:
        """Return the answer as the generated types hold it, or None if it is a file or empty."""
        self.etag = response.get("ETag", self.etag)
        media_types = self.operations[name]["responses"][str(response.status_code)].get("content", {})
        media_type = response.get("Content-Type", "").partition(";")[0]
        reference = media_types.get(media_type, {}).get("schema", {}).get("$ref")
        if not reference or not media_type.endswith("json"):
            return None
        parser = build_parser(self.release, reference)
        try:
            return parser.validate_json(response.content, strict=True, extra="forbid")
        except ValidationError as error:
            for problem in error.errors():
                place = ".".join(step for step in problem["loc"] if isinstance(step, str))
                self.complaints.add(f"{name}: {place}: {problem['type']}")
        return parser.validate_json(response.content, extra="ignore")
