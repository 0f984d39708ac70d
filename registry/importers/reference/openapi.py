"""The reference of an OpenAPI description: all its operations, whether or not a contract uses them."""

from collections.abc import Iterator
from typing import Any

from ..coercion import as_dict, as_list, as_text, to_line, to_prose
from ..descriptions.paths import Operation, get_tags
from ..descriptions.swagger import upgrade_operation
from ..reading.source import Source
from .entries import Entry, Row
from .schemas import SchemaTables, build_overview_entry

MAX_RESPONSES = 100


def iter_entries(source: Source, operations: list[Operation]) -> Iterator[Entry]:
    schemas = SchemaTables(source)
    yield build_overview_entry(source)
    for operation in operations:
        yield _build_operation_entry(upgrade_operation(operation, source), schemas)
    yield from schemas.iter_named_schemas()


def _build_operation_entry(operation: Operation, schemas: SchemaTables) -> Entry:
    value = operation.value
    source = schemas.source
    security = as_list(value.get("security", source.value.get("security")))
    tables = {
        "Parameters": [_build_parameter_row(parameter, schemas) for parameter in operation.list_parameters(source)],
        "Request body": _build_body_rows(value.get("requestBody"), schemas),
    }
    for status, response in list(as_dict(source.follow(value.get("responses"))).items())[:MAX_RESPONSES]:
        tables[f"Response {status}"] = _build_body_rows(response, schemas)
    tables["Security"] = [
        Row(name, text=", ".join(map(as_text, as_list(scopes))))
        for requirement in security
        for name, scopes in as_dict(requirement).items()
    ]
    return Entry(
        "Webhook" if operation.name else "Operation",
        _format_name(operation),
        to_line(value.get("summary")) or to_line(value.get("operationId")) or "",
        to_prose(source.follow(value.get("description"))) or "",
        tables,
        (*sorted(get_tags(operation)), *(["deprecated"] if value.get("deprecated") is True else [])),
    )


def _build_parameter_row(parameter: dict[str, Any], schemas: SchemaTables) -> Row:
    details = {name: parameter[name] for name in ("description", "deprecated", "$ref") if name in parameter}
    name = _format_parameter(parameter)
    return schemas.build_row(
        name, as_dict(parameter.get("schema")) | details, is_required=parameter.get("required") is True
    )


def _build_body_rows(raw: Any, schemas: SchemaTables) -> list[Row]:
    """Return the rows of a request or response. Of several media types, the fields of JSON are listed."""
    if raw is None:
        return []
    body = as_dict(schemas.source.follow(raw))
    content = as_dict(body.get("content"))
    kinds = sorted(content, key=lambda kind: "json" not in kind)
    first, *fields = schemas.list_rows(
        as_dict(content[kinds[0]]).get("schema") if kinds else {}, ", ".join(kinds) or "no body"
    )
    headers = [
        _build_parameter_row(as_dict(schemas.source.follow(header)) | {"name": name, "in": "header"}, schemas)
        for name, header in as_dict(body.get("headers")).items()
    ]
    text = to_line(body.get("description"), 2_000) or first.text
    return [first._replace(text=text, is_required=body.get("required") is True), *fields, *headers]


def _format_name(operation: Operation) -> str:
    return f"{operation.verb.upper()} {operation.name or operation.template}"


def _format_parameter(parameter: dict[str, Any]) -> str:
    return f"{as_text(parameter.get('name'))} ({as_text(parameter.get('in'))})"
