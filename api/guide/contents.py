"""Turns the API description into what the guide shows."""

import functools
import json
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any

from django.utils.safestring import SafeString
from markdown_it import MarkdownIt

from api.guide.examples import JSON, load_answers, load_requests
from api.guide.groups import load_groups
from api.openapi import build_description

Node = dict[str, Any]
_MARKDOWN = MarkdownIt("js-default")


@dataclass(frozen=True, slots=True)
class FieldRow:
    name: str
    kind: str
    is_required: bool
    description: SafeString


@functools.cache
def build_contents() -> dict[str, Any]:
    description = build_description()
    lead, *topics = description["info"]["description"].split("\n## ")
    sections = []
    for topic in topics:
        title, _, text = topic.partition("\n")
        sections.append({"title": title, "text": _render(text)})
    operations = index_operations(description)
    for group in load_groups():
        entries: Any = [_build_entry(*operations[operation_id]) for operation_id in group.operations]
        sections.append({"title": group.title, "text": _render(group.description), "operations": entries})
    return {"release": description["info"]["version"], "lead": lead, "sections": sections}


def index_operations(description: Node) -> dict[str, tuple[str, str, Node]]:
    """Return the method, the path and the operation of each operation ID."""
    operations = {}
    for path, methods in description["paths"].items():
        for method, operation in methods.items():
            operations[operation["operationId"]] = (method, path, operation)
    return operations


def _build_entry(method: str, path: str, operation: Node) -> Node:
    operation_id = operation["operationId"]
    # The lowest status is that of a success.
    status = min(operation["responses"])
    body = operation.get("requestBody", {})
    parameters = sorted(operation.get("parameters", ()), key=lambda parameter: parameter["in"] != "path")
    entry = {
        "id": operation_id,
        "method": method.upper(),
        "path": path,
        "summary": operation["summary"],
        "text": _render(f"{operation['description']}\n\n{body.get('description', '')}"),
        "field_lists": [
            ("Parameters", [_describe_parameter(parameter) for parameter in parameters]),
            ("Body", _list_fields(_get_json_schema(body))),
            (f"Answer ({status})", _list_fields(_get_json_schema(operation["responses"][status]))),
        ],
    }
    if answer := load_answers().get(operation_id):
        entry["caller"] = load_requests()[operation_id]["as"]
        entry["request"] = operation["x-codeSamples"][0]["source"]
        entry["answer"] = _format_answer(answer)
    return entry


def _format_answer(answer: Node) -> str:
    lines = [f"HTTP/1.1 {answer['status']} {HTTPStatus(answer['status']).phrase}"]
    lines += [f"{name}: {text}" for name, text in answer["headers"].items()]
    return "\n".join([*lines, "", json.dumps(answer["body"], indent=2, ensure_ascii=False)])


def _describe_parameter(parameter: Node) -> FieldRow:
    text = _render_with_choices(parameter["description"], parameter["schema"])
    return FieldRow(parameter["name"], parameter["in"], parameter.get("required", False), text)


def _get_json_schema(message: Node) -> Node:
    return _resolve(message.get("content", {}).get(JSON, {}).get("schema", {}))


def _list_fields(schema: Node, prefix: str = "") -> list[FieldRow]:
    """List the fields of a body, and those of a list's items. Swagger UI shows the deeper ones."""
    rows = []
    for name, field in schema.get("properties", {}).items():
        resolved = _resolve(field)
        text = _render_with_choices(field.get("description") or resolved.get("description", ""), resolved)
        rows.append(FieldRow(prefix + name, resolved.get("type", "any"), name in schema.get("required", ()), text))
        if name == "items" and not prefix:
            rows += _list_fields(_resolve(resolved["items"]), "items[].")
    return rows


def _resolve(schema: Node) -> Node:
    if "$ref" in schema:
        return _resolve(build_description()["components"]["schemas"][schema["$ref"].rpartition("/")[2]])
    return _resolve(schema["anyOf"][0]) if "anyOf" in schema else schema


def _render_with_choices(text: str, schema: Node) -> SafeString:
    if choices := ", ".join(f"`{choice}`" for choice in schema.get("enum", ()) if choice):
        text = f"{text.removesuffix('.')}. Values: {choices}."
    return SafeString(_MARKDOWN.renderInline(text))


def _render(text: str) -> SafeString:
    """The renderer escapes HTML in its input."""
    return SafeString(_MARKDOWN.render(text).replace("<pre>", '<pre class="code">'))
