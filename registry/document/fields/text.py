"""Converts between values and the text of controls. Text that can't be read stays, and the record refuses it."""

import re
from typing import Any

from registry.design.fields.specs import Spec
from registry.design.record.base import format_duration
from registry.support.names import derive_slug

from . import lists, quantity_fields


def format_for_control(spec: Spec, stored: Any) -> str:
    if stored is None:
        return ""
    if spec.kind == "lines":
        return ", ".join(map(lists.escape_value, stored))
    if isinstance(stored, tuple | list):
        return ", ".join(map(str, stored))
    if isinstance(stored, bool):
        return "yes" if stored else "no"
    # Words that are read back as another text would change the record when it is saved.
    if spec.quantity and spec.is_duration and spec.quantity.read(format_duration(stored)) == stored:
        return format_duration(stored)
    return str(stored)


def format_example(spec: Spec) -> str:
    if spec.is_duration:
        return spec.format_value(spec.example)
    return format_for_control(spec, spec.example)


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
    if spec.name == "scopes":
        # OAuth separates scopes by spaces, so none contains one.
        return " ".join(lists.split_values(text)).split()
    if spec.kind == "lines":
        return lists.split_values(text)
    if spec.quantity:
        return quantity_fields.parse_values(spec.quantity, text)
    if spec.is_slug:
        return [derive_slug(name) or name for name in lists.split_names(text)]
    return [word for word in re.split(r"[,;\s]+", text) if word]
