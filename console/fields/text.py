"""Typed text: a tree with the structure of the record, whose leaves are the exact text of the form's controls.

The tree also holds invalid values, so that nothing a user typed is lost.
"""

import functools
import re
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from registry.design.record import DesignRecord, documents
from registry.design.record.base import Part
from registry.design.record.findings import InvalidRecord, Problem
from registry.design.record.overview import CustomValue

from . import lists, name_suggestions, quantity_fields
from .specs import Kind, Spec, format_for_control, get_section_spec, get_specs

Text = str | list["Text"] | dict[str, "Text"]

OPEN = "~open"
"""Stored with an item's fields: whether its block is expanded, so that it stays expanded after a POST request."""
MAX_ITEMS = 1_000
MAX_FIELDS = 20_000
"""The most fields that a POST request can have. Parsing reports up to this many problems at once, because each further
attempt takes as long as the first.
"""
MAX_DEPTH = 16


def build_item_title(part: type[Part], text: Mapping[str, Text], index: int) -> str:
    """Return the title of an item for headings and messages: its name, or else its first value or its position."""
    if part.KEY:
        return str(text.get(part.KEY, "")).strip() or f"{part.TITLE} {index + 1}"
    first = str(text.get(get_specs(part)[0].name, "")).strip()
    return f"{part.TITLE} {first or index + 1}"


def section_to_text(section: str, value: Any) -> Text:
    """Convert a section to the text of its controls."""
    return value_to_text(get_section_spec(section), value)


def value_to_text(spec: Spec, value: Any) -> Text:
    if spec.kind == "group":
        return {child.name: value_to_text(child, getattr(value, child.name)) for child in get_specs(spec.inner)}
    if spec.kind == "items":
        inner = get_specs(spec.inner)
        return [{child.name: value_to_text(child, getattr(item, child.name)) for child in inner} for item in value]
    return format_for_control(spec, value)


def parse_control(spec: Spec, typed: str) -> Any:
    """Convert the text of one control to plain data, or to None if it is empty."""
    value = _to_data(spec, typed)
    return None if value in ("", []) else value


def read_posted_text(section: str, post: Mapping[str, str]) -> Text:
    """Return the text of a section's form from a POST request. Unknown field names are ignored."""
    tree: dict[str, Any] = {}
    for name in post:
        steps = name.split(".", MAX_DEPTH)
        if steps[0] == section and all(steps) and len(steps) <= MAX_DEPTH:
            node = tree
            for step in steps:
                node = node.setdefault(step, {})
            node[""] = post[name]
    return _read_node(get_section_spec(section), tree.get(section, {}))


def _read_node(spec: Spec, node: dict[str, Any]) -> Text:
    if spec.kind == "group":
        return _read_part(spec, node)
    if spec.kind == "items":
        indexes = sorted((step for step in node if step.isascii() and step.isdigit() and len(step) < 10), key=int)
        return [_read_part(spec, node[index]) for index in indexes[:MAX_ITEMS]]
    return str(node.get("", ""))


def _read_part(spec: Spec, node: dict[str, Any]) -> dict[str, Text]:
    part = {child.name: _read_node(child, node.get(child.name, {})) for child in get_specs(spec.inner)}
    return {**part, OPEN: str(node[OPEN].get("", ""))} if OPEN in node else part


def _to_data(spec: Spec, text: Text) -> Any:
    """Convert typed text to plain data. Text that is not a valid number or yes/no value stays as it is."""
    if isinstance(text, dict):
        data = {child.name: _to_data(child, text[child.name]) for child in get_specs(spec.inner)}
        filled = {name: value for name, value in data.items() if value not in (None, "", {}, [])}
        if spec.inner is CustomValue and "value" not in filled:
            # The form has a row for every defined field.
            return {}
        return name_suggestions.strip_base_urls(spec.inner, name_suggestions.split_method(spec.inner, filled))
    if isinstance(text, list):
        return [_to_data(spec, item) for item in text]
    if spec.kind == "lines":
        return lists.split_values(text)
    if spec.kind == "words":
        if spec.quantity:
            return quantity_fields.parse_values(spec.quantity, text)
        if spec.is_slug:
            return [name_suggestions.to_slug(name) for name in name_suggestions.split_names(text)]
        return [_parse_scalar(spec.items_kind, word) for word in re.split(r"[,;\s]+", text) if word]
    if spec.quantity:
        return quantity_fields.parse_value(spec.quantity, text)
    return _parse_scalar(spec.kind, name_suggestions.to_slug(text) if spec.is_slug else text)


def _parse_scalar(kind: Kind, text: str) -> Any:
    trimmed = text.strip()
    if kind == "yesno":
        return {"yes": True, "no": False}.get(trimmed, trimmed)
    return text if trimmed else ""


@dataclass(frozen=True, slots=True)
class ParsedSection:
    """The parsed form: the section with its valid values, and the problems of the invalid ones."""

    value: Any
    problems: tuple[Problem, ...] = ()


def parse_text(section: str, text: Text) -> ParsedSection:
    """Parse the section. Invalid values are left out and reported in `problems`."""
    spec = get_section_spec(section)
    data: dict[str, Any] = {section: _to_data(spec, text)}
    problems: list[Problem] = []
    while True:
        try:
            value = (
                documents.parse_section(section, data[section], max_problems=MAX_FIELDS)
                if section in data
                else getattr(DesignRecord(), section)
            )
            return ParsedSection(value, tuple(problems))
        except InvalidRecord as error:
            problems += [
                _explain_problem(_name_invalid_value(problem, data), section, data) for problem in error.problems
            ]
            for problem in error.problems:
                _remove_value(data, problem.location or (section,))


def _explain_problem(problem: Problem, section: str, data: Any) -> Problem:
    """Add the possible meanings of the value to a problem of a field with a unit."""
    spec = get_section_spec(section)
    node = data
    for step in problem.location:
        node = node[step]
        if isinstance(step, str) and step != section:
            spec = next((child for child in get_specs(spec.inner) if child.name == step), spec)
    return (
        quantity_fields.explain_problem(spec.quantity, node, problem)
        if spec.quantity and isinstance(node, str)
        else problem
    )


def _name_invalid_value(problem: Problem, data: Any) -> Problem:
    """Name the invalid value in a problem of a control with several values."""
    if not problem.location or not isinstance(problem.location[-1], int):
        return problem
    value = functools.reduce(lambda node, step: node[step], problem.location, data)
    return replace(problem, message=f"“{value}” {problem.message}")


def _remove_value(data: Any, location: tuple[int | str, ...]) -> None:
    """Remove the value at `location`. A list of scalars is removed completely, so that other locations stay valid."""
    if isinstance(location[-1], int):
        location = location[:-1]
    node = data
    for step in location[:-1]:
        if isinstance(node, dict) and step not in node:
            return
        node = node[step]
    node.pop(location[-1], None)


def drop_blank_items(value: Any) -> Any:
    """Return plain data without empty list items."""
    if isinstance(value, dict):
        return {name: cleaned for name, inner in value.items() if (cleaned := drop_blank_items(inner)) not in ({}, [])}
    if isinstance(value, list):
        return [cleaned for inner in value if (cleaned := drop_blank_items(inner)) != {}]
    return value
