"""The columns of the document's tables. A field that isn't named here gets a column once a row has a value for it."""

from collections.abc import Mapping

from registry.design.definitions.layouts import is_positional
from registry.design.fields.specs import Spec, get_column_specs
from registry.document.nodes import Node

_HEADERS = {"name": "which header?", "value": ""}
_POSITIONS = {"record_type": "", "name": "", "start": "where?", "length": "how long?"}
QUESTIONS = {
    "parties": {"role": "which side?", "system": "which system?", "team": "which team?", "contact": "whom to ask?"},
    "answers": {"about": "", "kind": ""},
    "links": {"title": "title?", "kind": "", "url": "which URL?"},
    "base_urls": {"environment": "where?", "url": "which URL?"},
    "headers": _HEADERS,
    "message_headers": _HEADERS,
    "columns": {"name": "", "type": "", "required": "", "description": ""},
    "errors": {"status": "status?", "code": "", "action": "what then?"},
    "topics": {
        "name": "name?",
        "partitions": "how many?",
        "retention": "how long?",
        "consumer_groups": "who reads?",
        "producer": "who writes?",
        "dead_letter": "which queue?",
        "broker": "",
    },
    "ordering": {"topic": "which topic?", "guarantee": "in order?", "scope": "", "notes": ""},
    "steps": {"name": "which step?", "service": "who does it?", "compensation": ""},
    "scenarios": {"title": "what happens?", "expected": "what follows?", "kind": "kind?"},
    "metrics": {
        "name": "name?",
        "type": "type?",
        "condition": "",
        "threshold": "limit?",
        "unit": "",
        "lasting": "",
        "severity": "",
    },
    "sampling": {"environment": "where?", "percent": "how many?"},
    "alert_routes": {"condition": "when?", "channel": "how?", "target": "to whom?", "escalation": ""},
}
"""By the list's name: its columns, each with the question of its blank. Other tables have a column for each field."""


def _get_questions(items: Node) -> Mapping[str, str]:
    if items.spec.name == "columns" and items.parent and is_positional(items.parent.stored):
        return _POSITIONS | QUESTIONS["columns"]
    return QUESTIONS.get(items.spec.name) or {spec.name: "" for spec in get_column_specs(items.spec.inner)}


def is_table(node: Node) -> bool:
    return node.spec.kind == "items" and all(spec.is_short for spec in get_column_specs(node.spec.inner))


def list_columns(items: Node) -> list[Spec]:
    specs = {spec.name: spec for spec in get_column_specs(items.spec.inner)}
    return [specs[name] for name in dict.fromkeys([*_get_questions(items), *specs])]


def is_in_use(items: Node, column: Spec) -> bool:
    return column.name in _get_questions(items) or any(row[column.name].is_stated for row in items)


def get_question(items: Node, row: Node, column: Spec) -> str:
    if column.name == "threshold" and not row["condition"].is_stated:
        return ""
    return _get_questions(items).get(column.name, "")
