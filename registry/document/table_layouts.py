"""The columns of the document's tables. A field that isn't named here gets a column once a row has a value for it."""

from collections.abc import Mapping

from registry.design.definitions.layouts import is_positional
from registry.design.fields.specs import Spec, get_column_specs
from registry.document.nodes import Node

_HEADERS = {"name": "name", "value": ""}
_POSITIONS = {"record_type": "", "name": "", "start": "position", "length": "length"}
BLANKS = {
    "parties": {"role": "role", "system": "system", "team": "team", "contact": "contact"},
    "answers": {"about": "", "kind": ""},
    "links": {"title": "title", "kind": "", "url": "URL"},
    "base_urls": {"environment": "environment", "url": "URL"},
    "headers": _HEADERS,
    "message_headers": _HEADERS,
    "columns": {"name": "", "type": "", "required": "", "description": ""},
    "close_codes": {"code": "code", "meaning": "", "action": "action"},
    "errors": {"status": "status", "code": "", "action": "action"},
    "topics": {
        "name": "name",
        "partitions": "number",
        "retention": "duration",
        "consumer_groups": "consumer groups",
        "producer": "producer",
        "dead_letter": "queue name",
        "broker": "",
    },
    "ordering": {"topic": "topic", "guarantee": "guarantee", "scope": "", "notes": ""},
    "steps": {"name": "name", "service": "service", "action": "", "compensation": ""},
    "scenarios": {"title": "title", "expected": "expected result", "kind": "kind"},
    "metrics": {
        "name": "name",
        "type": "type",
        "condition": "",
        "threshold": "threshold",
        "unit": "",
        "lasting": "",
        "severity": "",
    },
    "sampling": {"environment": "environment", "percent": "percentage"},
    "alert_routes": {"condition": "condition", "channel": "channel", "target": "recipient", "escalation": ""},
}
"""By the list's name: its columns, each with the name of its blank. Other tables have a column for each field."""


def _get_blanks(items: Node) -> Mapping[str, str]:
    if items.spec.name == "columns" and items.parent and is_positional(items.parent.stored):
        return _POSITIONS | BLANKS["columns"]
    return BLANKS.get(items.spec.name) or {spec.name: "" for spec in get_column_specs(items.spec.inner)}


def is_table(node: Node) -> bool:
    return node.spec.kind == "items" and all(spec.is_short for spec in get_column_specs(node.spec.inner))


def list_columns(items: Node) -> list[Spec]:
    specs = {spec.name: spec for spec in get_column_specs(items.spec.inner)}
    return [specs[name] for name in dict.fromkeys([*_get_blanks(items), *specs])]


def is_in_use(items: Node, column: Spec) -> bool:
    return column.name in _get_blanks(items) or any(row[column.name].is_stated for row in items)


def get_blank(items: Node, row: Node, column: Spec) -> str:
    if column.name == "threshold" and not row["condition"].is_stated:
        return ""
    return _get_blanks(items).get(column.name, "")
