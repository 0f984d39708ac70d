"""A value in the document's words."""

import re

from registry.design.fields.specs import Spec
from registry.design.record.repeats import is_safe_by_nature
from registry.document.nodes import Node
from registry.document.pickers import Names
from registry.services.catalog_names import MODELS


def format_value(node: Node, names: Names) -> str:
    """Return a value as plain text with its unit, or "" if it isn't stated."""
    if node.stored and node.spec.name == "about":
        return node.name_pointer(node.stored)
    is_by_nature = node.spec.name == "idempotent_by_nature" and node.stored
    if is_by_nature and node.parent and is_safe_by_nature(node.parent.stored):
        return "by its nature"
    if node.stored and node.spec.suggestions in MODELS:
        return node.spec.format_value(node.stored, names.get_by_slug(node.spec.suggestions))
    return _format_unbroken(node.spec, node.stored)


def format_waits(retry: Node) -> str:
    return _format_unbroken(retry["delays_ms"].spec, retry.stored.waits_ms())


def format_applied_waits(retry: Node) -> str:
    """Return the waits if they aren't the listed delays, as with fewer retries than delays."""
    if retry["delays_ms"].is_stated and retry.stored.delays_ms != retry.stored.waits_ms():
        return format_waits(retry)
    return ""


def _format_unbroken(spec: Spec, stored: object) -> str:
    """A line doesn't break between a number and its unit."""
    text = spec.format_value(stored)
    if spec.quantity and not spec.is_duration:
        return re.sub(r"(?<=\d) ", "\N{NO-BREAK SPACE}", text)
    return text
