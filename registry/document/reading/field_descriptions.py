"""What the script needs to know to turn a value into a field without a request."""

from collections.abc import Iterator
from functools import cache
from typing import Any

from django.utils.html import json_script
from django.utils.safestring import SafeString

from registry.design.custom_values import Definition
from registry.design.record import DesignRecord
from registry.document import safety
from registry.document.blocks.listing import build_tree
from registry.document.fields import shown_units
from registry.document.fields.text import format_example
from registry.document.inputs import answers
from registry.document.nodes import Node
from registry.document.pickers import SAFE_TO_REPEAT

_NAMES_WITH_EFFECTS = ("path", "delays_ms", "idempotency_header")
"""Fields from which other values are derived when they are saved."""


@cache
def render_descriptions() -> SafeString:
    """Return the descriptions of all fields by their patterns. Fields that are alike share one."""
    descriptions: list[dict[str, Any]] = []
    positions = {}
    for node in _iter_values(build_tree(DesignRecord())):
        description = describe_field(node)
        if description not in descriptions:
            descriptions.append(description)
        positions[node.pattern] = descriptions.index(description)
    return json_script({"descriptions": descriptions, "positions": positions}, "field-descriptions")


def _iter_values(node: Node) -> Iterator[Node]:
    if node.is_value:
        yield node
    elif node.spec.kind == "items":
        yield from _iter_values(node.build_row())
    else:
        for child in node:
            yield from _iter_values(child)


def describe_field(node: Node) -> dict[str, Any]:
    """Return the facts about a field's control, without empty ones. The page adds a row's label to the field's."""
    spec = node.spec
    label = node.label_in_block
    if node.parent and node.parent.index is not None:
        label = node.label
    choices = list(spec.choices)
    if node.pattern == SAFE_TO_REPEAT:
        choices = safety.list_choices(node)
    elif spec.kind == "yesno":
        choices = [("yes", "Yes"), ("no", "No")]
    description = {
        "label": label,
        "help": _write_help(node),
        "kind": "choice" if node.pattern == SAFE_TO_REPEAT else spec.kind,
        "choices": choices,
        "answers": answers.list_choices(node),
        # Whether "not known" and the like may be typed in place of a value.
        "takesAnswer": answers.takes_answer(node),
        # Whether the author's own words may replace the value. The script then offers "Save it as text".
        "takesWords": answers.takes_words(node),
        "unit": spec.unit,
        "isQuantity": spec.quantity is not None,
        "isTime": shown_units.is_time(spec),
        "language": spec.language,
        "suggestions": spec.suggestions,
        "takesSeveral": spec.is_list,
        "isSavedOnLeaving": _is_saved_on_leaving(node),
    }
    return {name: fact for name, fact in description.items() if fact}


def describe_custom_field(node: Node, definition: Definition) -> dict[str, Any]:
    description = describe_field(node) | {"label": definition.name, "help": definition.description}
    if definition.kind == "choice":
        description["choices"] = [(choice, choice) for choice in definition.choices]
    return description


def _is_saved_on_leaving(node: Node) -> bool:
    """Whether the field is only saved when it loses the focus. Other values would follow a half-typed name."""
    is_key = node.parent is not None and node.spec.name == node.parent.spec.inner.KEY
    return is_key or bool(node.spec.suggestions) or node.spec.name in _NAMES_WITH_EFFECTS


def _write_help(node: Node) -> str:
    spec = node.spec
    if spec.kind in ("choice", "yesno", "code") or spec.suggestions or spec.example is None:
        return spec.help
    return f"{spec.help} For example: {format_example(spec)}".strip()
