"""The reference of an OpenAPI description: all its operations, whether or not a contract uses them."""

from collections.abc import Iterator
from typing import Any

from ..fitting import dict_of, line, list_of, prose, text_of
from ..paths import Operation, tags_of
from ..source import Source
from ..swagger import upgraded_operation
from .entries import Entry, Row
from .schemas import SchemaTables, about

__all__ = ["entries"]

MAX_RESPONSES = 100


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
        f"{operation.verb.upper()} {operation.name or operation.template}",
        line(value.get("summary")) or line(value.get("operationId")) or "",
        prose(source.followed(value.get("description"), ())[0]) or "",
        tables,
        (*sorted(tags_of(operation)), *(["deprecated"] if value.get("deprecated") is True else [])),
    )


def _parameter(parameter: dict[str, Any], schemas: SchemaTables) -> Row:
    own = {name: parameter[name] for name in ("description", "deprecated", "$ref") if name in parameter}
    name = f"{text_of(parameter.get('name'))} ({text_of(parameter.get('in'))})"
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
