"""A value in the document's words."""

from console.document.nodes import Node
from console.document.pickers import MODELS, Names
from registry.design.record import labels
from registry.design.record.base import format_duration


def format_value(node: Node, names: Names) -> str:
    """Return a value as plain text with its unit, or "" if it isn't stated."""
    spec, stored = node.spec, node.stored
    if stored in (None, ()):
        return ""
    if spec.suggestions in MODELS:
        return ", ".join(names.list_names(node))
    if spec.kind == "choice":
        return labels.format_choice(stored)
    if spec.kind == "yesno":
        return "Yes" if stored else "No"
    if spec.is_duration:
        return format_duration(stored)
    if spec.is_list:
        text = ", ".join(map(str, stored))
    elif isinstance(stored, int):
        text = f"{stored:,}"
    else:
        text = stored
    return f"{text}\N{NO-BREAK SPACE}{spec.unit}" if spec.unit else text


def format_waits(retry: Node) -> str:
    waits = retry.stored.waits_ms()
    return f"{', '.join(map(str, waits))}\N{NO-BREAK SPACE}ms" if waits else ""
