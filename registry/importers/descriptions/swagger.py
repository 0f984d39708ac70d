"""Converts the parts of Swagger 2.0 that differ from OpenAPI 3."""

from collections.abc import Collection
from dataclasses import replace
from typing import Any

from registry.design.compatibility.documents import has_effect

from ..coercion import as_dict, as_list, as_text
from ..reading.source import Source
from .paths import Operation

FLOWS = {"application": "clientCredentials", "accessCode": "authorizationCode"}
NON_SCHEMA_KEYS = ("name", "in", "required", "collectionFormat", "allowEmptyValue")
STYLES = {"ssv": "spaceDelimited", "pipes": "pipeDelimited", "tsv": "tabDelimited"}


def upgrade(source: Source) -> None:
    """Add `servers` and `components`."""
    value = source.value
    schemes = as_list(value.get("schemes")) or ["https"]
    scheme = "https" if "https" in schemes else as_text(schemes[0])
    host = as_text(value.get("host"))
    base = as_text(value.get("basePath")).rstrip("/")
    if host or base:
        value["servers"] = [{"url": f"{scheme}://{host}{base}" if host else base}]
    security = {
        name: _convert_scheme(as_dict(definition))
        for name, definition in as_dict(value.get("securityDefinitions")).items()
    }
    value["components"] = {"securitySchemes": security}
    source.moved[("servers", 0)] = ("host",) if host else ("basePath",)
    source.moved[("components", "securitySchemes")] = ("securityDefinitions",)


def _convert_scheme(scheme: dict[str, Any]) -> dict[str, Any]:
    if scheme.get("type") == "basic":
        return {"type": "http", "scheme": "basic"}
    flow = as_text(scheme.get("flow"))
    return scheme | {"flows": {FLOWS.get(flow, flow): scheme}} if flow else scheme


def upgrade_operation(operation: Operation, source: Source) -> Operation:
    """Move body and form parameters to `requestBody`, and schemas of responses to `content`."""
    if "swagger" not in source.value:
        return operation
    value = dict(operation.value)
    parameters = operation.list_parameters(source)
    value["parameters"] = [
        _convert_parameter(parameter) for parameter in parameters if parameter.get("in") not in ("body", "formData")
    ]
    consumes, produces = (as_list(value.pop(name, source.value.get(name))) for name in ("consumes", "produces"))
    if form := [parameter for parameter in parameters if parameter.get("in") == "formData"]:
        content = _build_content(consumes or ["application/x-www-form-urlencoded"], _build_form_body(form))
        formats = {
            as_text(field.get("name")): field["collectionFormat"] for field in form if "collectionFormat" in field
        }
        value["requestBody"] = {"content": content, "collectionFormat": formats or None}
    for body in (parameter for parameter in parameters if parameter.get("in") == "body"):
        value["requestBody"] = _omit(body, ("name", "in", "schema")) | {"content": _build_content(consumes, body)}
    responses = as_dict(source.follow(value.get("responses")))
    value["responses"] = {
        status: _convert_response(response, produces, source) for status, response in responses.items()
    }
    return replace(operation, value=value, shared=())


def _convert_response(raw: Any, media_types: list[Any], source: Source) -> Any:
    response = source.follow(raw)
    if not isinstance(response, dict):
        return response
    headers = {name: _convert_parameter(as_dict(header)) for name, header in as_dict(response.get("headers")).items()}
    converted = _omit(response, ("schema",)) | ({"headers": headers} if headers else {})
    if "schema" in response or "examples" in response:
        converted["content"] = _build_content(media_types, response)
    return converted


def _convert_parameter(parameter: dict[str, Any]) -> dict[str, Any]:
    if "$ref" in parameter:
        return parameter
    schema = _omit(parameter, NON_SCHEMA_KEYS)
    converted = _omit(parameter, ["collectionFormat", *filter(has_effect, schema)]) | {"schema": schema}
    separator = as_text(parameter.get("collectionFormat"))
    if parameter.get("type") == "array":
        converted |= {"style": STYLES.get(separator), "explode": separator == "multi"}
    return converted


def _omit(value: dict[str, Any], names: Collection[str]) -> dict[str, Any]:
    return {name: field for name, field in value.items() if name not in names}


def _build_form_body(fields: list[dict[str, Any]]) -> dict[str, Any]:
    schema = {
        "type": "object",
        "properties": {as_text(field.get("name")): _omit(field, NON_SCHEMA_KEYS) for field in fields},
    }
    required = [as_text(field.get("name")) for field in fields if field.get("required") is True]
    return {"schema": schema | ({"required": required} if required else {})}


def _build_content(media_types: list[Any], holder: dict[str, Any]) -> dict[str, Any]:
    examples = as_dict(holder.get("examples"))
    schema = {"schema": holder["schema"]} if "schema" in holder else {}
    kinds = [*map(as_text, media_types[:20]), *examples] or ["application/json"]
    return {kind: schema | ({"example": examples[kind]} if kind in examples else {}) for kind in kinds}
