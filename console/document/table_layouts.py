"""The columns of the document's tables. A field that isn't named here gets a column once a row has a value for it."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from console.document.nodes import Node
from registry.design.fields.specs import Spec, get_specs


@dataclass(frozen=True, slots=True)
class Layout:
    questions: Mapping[str, str] = field(default_factory=dict)
    """The columns in their order, each with the question of its blank. An optional value has none."""
    anchor: str = ""


_HEADERS = Layout({"name": "which header?", "value": ""})
LAYOUTS = {
    "parties": Layout(
        {"role": "which side?", "system": "which system?", "team": "which team?", "contact": "whom to ask?"}, "party-{}"
    ),
    "answers": Layout({"about": "", "kind": ""}),
    "links": Layout({"title": "title?", "kind": "", "url": "which URL?"}),
    "base_urls": Layout({"environment": "where?", "url": "which URL?"}),
    "headers": _HEADERS,
    "message_headers": _HEADERS,
    "errors": Layout({"status": "status?", "code": "", "action": "what then?"}, "contract-{}-error-{}"),
    "topics": Layout(
        {
            "name": "name?",
            "partitions": "how many?",
            "retention": "how long?",
            "consumer_groups": "who reads?",
            "producer": "who writes?",
            "dead_letter": "which queue?",
            "broker": "",
        },
        "topic-{}",
    ),
    "ordering": Layout({"topic": "which topic?", "guarantee": "in order?", "scope": "", "notes": ""}, "ordering-{}"),
    "steps": Layout({"name": "which step?", "service": "who does it?", "compensation": ""}, "saga-step-{}"),
    "scenarios": Layout({"title": "what happens?", "expected": "what follows?", "kind": "kind?"}, "scenario-{}"),
    "metrics": Layout(
        {"name": "name?", "type": "type?", "condition": "", "threshold": "limit?", "unit": "", "lasting": ""}
        | {"severity": ""},
        "metric-{}",
    ),
    "sampling": Layout({"environment": "where?", "percent": "how many?"}),
    "alert_routes": Layout(
        {"condition": "when?", "channel": "how?", "target": "to whom?", "escalation": ""}, "alert-route-{}"
    ),
}
"""By the name of the list. Other tables have a column for each field."""


def get_layout(items: Node) -> Layout:
    return LAYOUTS.get(items.spec.name) or Layout({spec.name: "" for spec in get_specs(items.spec.inner)})


def is_table(node: Node) -> bool:
    return node.spec.kind == "items" and all(spec.is_short for spec in get_specs(node.spec.inner))


def list_columns(items: Node) -> list[Spec]:
    specs = {spec.name: spec for spec in get_specs(items.spec.inner)}
    return [specs[name] for name in dict.fromkeys([*get_layout(items).questions, *specs])]


def is_in_use(items: Node, column: Spec) -> bool:
    return column.name in get_layout(items).questions or any(row[column.name].is_stated for row in items)


def get_question(items: Node, row: Node, column: Spec) -> str:
    if column.name == "threshold" and not row["condition"].is_stated:
        return ""
    return get_layout(items).questions.get(column.name, "")
