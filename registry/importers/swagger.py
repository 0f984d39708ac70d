"""Converts the parts of Swagger 2.0 that differ from OpenAPI 3."""

from dataclasses import replace
from typing import Any

from .fitting import dict_of, list_of, text_of
from .paths import Operation
from .source import Source

__all__ = ["upgrade", "upgraded_operation"]

FLOWS = {"application": "clientCredentials", "accessCode": "authorizationCode"}
NOT_OF_SCHEMA = ("name", "in", "required", "collectionFormat", "allowEmptyValue")


def upgrade(source: Source) -> None:
    """Add `servers` and `components`."""
    value = source.value
    schemes = list_of(value.get("schemes")) or ["https"]
    scheme = "https" if "https" in schemes else text_of(schemes[0])
    host, base = text_of(value.get("host")), text_of(value.get("basePath")).rstrip("/")
    if host or base:
        value["servers"] = [{"url": f"{scheme}://{host}{base}" if host else base}]
    security = {name: _scheme(dict_of(each)) for name, each in dict_of(value.get("securityDefinitions")).items()}
    value["components"] = {"securitySchemes": security}
    source.moved[("servers", 0)] = ("host",) if host else ("basePath",)
    source.moved[("components", "securitySchemes")] = ("securityDefinitions",)


def _scheme(scheme: dict[str, Any]) -> dict[str, Any]:
    if scheme.get("type") == "basic":
        return {"type": "http", "scheme": "basic"}
    flow = text_of(scheme.get("flow"))
    return scheme | {"flows": {FLOWS.get(flow, flow): scheme}} if flow else scheme


def upgraded_operation(operation: Operation, source: Source) -> Operation:
    """Move body and form parameters to `requestBody`, and schemas of responses to `content`."""
    if "swagger" not in source.value:
        return operation
    value = dict(operation.value)
    parameters = operation.parameters(source)
    value["parameters"] = [
        each if "$ref" in each else each | {"schema": _schema(each)}
        for each in parameters
        if each.get("in") not in ("body", "formData")
    ]
    consumes, produces = (list_of(value.get(name, source.value.get(name))) for name in ("consumes", "produces"))
    if form := [each for each in parameters if each.get("in") == "formData"]:
        value["requestBody"] = {"content": _content(consumes or ["application/x-www-form-urlencoded"], _form(form))}
    for body in (each for each in parameters if each.get("in") == "body"):
        value["requestBody"] = body | {"content": _content(consumes, body)}
    responses = dict_of(source.followed(value.get("responses"), ())[0])
    value["responses"] = {status: _response(each, produces, source) for status, each in responses.items()}
    return replace(operation, value=value, shared=())


def _response(raw: Any, media_types: list[Any], source: Source) -> Any:
    response = source.followed(raw, ())[0]
    if isinstance(response, dict) and ("schema" in response or "examples" in response):
        return response | {"content": _content(media_types, response)}
    return response


def _schema(parameter: dict[str, Any]) -> dict[str, Any]:
    return {name: each for name, each in parameter.items() if name not in NOT_OF_SCHEMA}


def _form(fields: list[dict[str, Any]]) -> dict[str, Any]:
    schema = {"type": "object", "properties": {text_of(each.get("name")): _schema(each) for each in fields}}
    required = [text_of(each.get("name")) for each in fields if each.get("required") is True]
    return {"schema": schema | ({"required": required} if required else {})}


def _content(media_types: list[Any], holder: dict[str, Any]) -> dict[str, Any]:
    examples = dict_of(holder.get("examples"))
    schema = {"schema": holder["schema"]} if "schema" in holder else {}
    kinds = [*map(text_of, media_types[:20]), *examples] or ["application/json"]
    return {kind: schema | ({"example": examples[kind]} if kind in examples else {}) for kind in kinds}
