"""The reference of an OpenAPI description: all its operations, whether or not a contract uses them."""

import itertools
from collections.abc import Iterator
from typing import Any

from ...definitions.differences import MISSING
from ...record.base import MAX_LIST_LENGTH
from ..fitting import dict_of, line, list_of, prose, text_of
from ..paths import Operation, tags_of
from ..schemas import Schemas
from ..source import Source
from ..swagger import upgraded_operation
from .entries import Entry, Row
from .interfaces import Interface
from .schemas import SchemaTables, about

__all__ = ["build_interface", "entries"]

MAX_RESPONSES = 100
_EXTENSIBLE = frozenset({"parameters", "responses", "content", "headers", "servers"})
_NAMED = _EXTENSIBLE | {"encoding", "mapping", "variables"}


def entries(source: Source, operations: list[Operation]) -> Iterator[Entry]:
    schemas = SchemaTables(source)
    yield about(source)
    for each in operations:
        yield _operation(upgraded_operation(each, source), schemas)
    yield from schemas.named()


def _operation(operation: Operation, schemas: SchemaTables) -> Entry:
    value, source = operation.value, schemas.source
    security = list_of(value.get("security", source.value.get("security")))
    tables = {
        "Parameters": [_parameter(each, schemas) for each in operation.parameters(source)],
        "Request body": _body(value.get("requestBody"), schemas),
    }
    for status, each in list(dict_of(source.followed(value.get("responses"), ())[0]).items())[:MAX_RESPONSES]:
        tables[f"Response {status}"] = _body(each, schemas)
    tables["Security"] = [
        Row(name, text=", ".join(map(text_of, list_of(scopes))))
        for each in security
        for name, scopes in dict_of(each).items()
    ]
    return Entry(
        "Webhook" if operation.name else "Operation",
        _format_name(operation),
        line(value.get("summary")) or line(value.get("operationId")) or "",
        prose(source.followed(value.get("description"), ())[0]) or "",
        tables,
        (*sorted(tags_of(operation)), *(["deprecated"] if value.get("deprecated") is True else [])),
    )


def _parameter(parameter: dict[str, Any], schemas: SchemaTables) -> Row:
    own = {name: parameter[name] for name in ("description", "deprecated", "$ref") if name in parameter}
    name = _format_parameter(parameter)
    return schemas.row(name, dict_of(parameter.get("schema")) | own, is_required=parameter.get("required") is True)


def _body(raw: Any, schemas: SchemaTables) -> list[Row]:
    """Return the rows of a request or response. Of several media types, the fields of JSON are listed."""
    if raw is None:
        return []
    body = dict_of(schemas.source.followed(raw, ())[0])
    content = dict_of(body.get("content"))
    kinds = sorted(content, key=lambda kind: "json" not in kind)
    first, *fields = schemas.rows(
        dict_of(content[kinds[0]]).get("schema") if kinds else {}, ", ".join(kinds) or "no body"
    )
    headers = [
        _parameter(dict_of(schemas.source.followed(each, ())[0]) | {"name": name, "in": "header"}, schemas)
        for name, each in dict_of(body.get("headers")).items()
    ]
    text = line(body.get("description"), 2_000) or first.text
    return [first._replace(text=text, is_required=body.get("required") is True), *fields, *headers]


def _format_name(operation: Operation) -> str:
    return f"{operation.verb.upper()} {operation.name or operation.template}"


def _format_parameter(parameter: dict[str, Any]) -> str:
    return f"{text_of(parameter.get('name'))} ({text_of(parameter.get('in'))})"


def build_interface(source: Source, schemas: Schemas, contracts: list[list[Operation]]) -> Interface:
    """Return what callers of the selected operations rely on."""
    parts: dict[str, Any] = {"API": {"servers": _index_servers(source.value.get("servers"))}}
    for operation in itertools.chain(*contracts):
        parts[_format_name(operation)] = _select_interface(upgraded_operation(operation, source), source)
    recorded = frozenset(_format_name(operation) for contract in contracts for operation in contract[:MAX_LIST_LENGTH])
    return Interface(parts, source.follow, recorded, schemas.recorded, _NAMED, _EXTENSIBLE)


def _select_interface(operation: Operation, source: Source) -> dict[str, Any]:
    parameters = {}
    for parameter in operation.parameters(source):
        if parameter.get("in") == "header":
            parameter = parameter | {"name": text_of(parameter.get("name")).lower()}
        parameters[_format_parameter(parameter)] = {"required": False} | parameter
    return {
        "parameters": parameters,
        "request body": operation.value.get("requestBody", MISSING),
        "responses": operation.value.get("responses", {}),
        "servers": _index_servers([server for _, server in operation.servers]),
        "security": _describe_security(operation, source),
    }


def _index_servers(servers: Any) -> dict[str, Any]:
    return {text_of(dict_of(server).get("url")): server for server in list_of(servers)}


def _describe_security(operation: Operation, source: Source) -> dict[str, Any]:
    """Return each way to authenticate with its schemes and scopes, so that their order doesn't matter."""
    schemes = dict_of(dict_of(source.value.get("components")).get("securitySchemes"))
    ways = {}
    for way in map(dict_of, list_of(operation.value.get("security", source.value.get("security")))):
        scopes = sorted(text_of(scope) for scheme_scopes in way.values() for scope in list_of(scheme_scopes))
        ways[" ".join([*sorted(way), *scopes]) or "none"] = [schemes.get(name) for name in sorted(way)]
    return ways
