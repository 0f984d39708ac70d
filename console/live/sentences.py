"""Served settings in the sentences of the document's own templates."""

from dataclasses import dataclass, field
from typing import Any

from django.template.loader import render_to_string
from django.utils.html import format_html
from django.utils.safestring import SafeString

from registry.design.quantities.plurals import join_words
from registry.design.record import DesignRecord
from registry.design.record.contracts import Contract
from registry.design.record.error_rows import ErrorRow
from registry.design.record.policy import LIVE_PARTS, Policy
from registry.document.blocks.listing import build_tree
from registry.document.nodes import Node


@dataclass(slots=True)
class _PlainCanvas:
    """Draws values without the document's fields and anchors."""

    placed_names: set[str] = field(default_factory=set)

    def place(self, node: Node, question: str, derived: str) -> SafeString:
        self.placed_names.add(node.spec.name)
        elements = node.stored if node.spec.is_list else [node.stored]
        return format_html("<b>{}</b>", join_words(map(node.spec.format_value, elements)) or derived or "not stated")


def write_sentences(key: str, served: dict[str, Any], contract: dict[str, Any]) -> tuple[SafeString, set[str]]:
    """Return the sentences for one part of a policy, and the names of the settings that they state."""
    stored = {name: tuple(setting) if isinstance(setting, list) else setting for name, setting in served.items()}
    policy = Policy().model_copy(update={key: LIVE_PARTS[key]().model_copy(update=stored)})
    errors = tuple(ErrorRow().model_copy(update=row) for row in contract.get("errors", ()))
    fields = {"policy": policy, "protocol": contract.get("protocol", "other"), "errors": errors}
    record = DesignRecord().model_copy(update={"contracts": (Contract().model_copy(update=fields),)})
    node = build_tree(record).descend(f"contracts.0.policy.{key}")
    canvas, is_stated = _PlainCanvas(), {child.spec.name: child.is_stated for child in node}
    context = {"node": node, "canvas": canvas, "shows": is_stated, "has": is_stated}
    return render_to_string(f"document/blocks/{node.block.template}.html", context), canvas.placed_names
