"""Converts the text of a control to plain data. Text that can't be read stays as it is, and the record refuses it."""

import re
from typing import Any

from registry.support.names import derive_slug

from . import lists, name_suggestions, quantity_fields
from .specs import Spec


def parse_control(spec: Spec, typed: str) -> Any:
    """Return None for an empty control."""
    text = typed.strip()
    if not text:
        return None
    if spec.is_list:
        return _parse_list(spec, text) or None
    if spec.quantity:
        return quantity_fields.parse_value(spec.quantity, text)
    if spec.kind == "yesno":
        return {"yes": True, "no": False}.get(text, text)
    if spec.is_slug:
        return derive_slug(text) or text
    return typed


def _parse_list(spec: Spec, text: str) -> list[Any]:
    if spec.kind == "lines":
        return lists.split_values(text)
    if spec.quantity:
        return quantity_fields.parse_values(spec.quantity, text)
    if spec.is_slug:
        return [derive_slug(name) or name for name in name_suggestions.split_names(text)]
    return [word for word in re.split(r"[,;\s]+", text) if word]
