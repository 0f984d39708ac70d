"""Typed text: a tree with the structure of the record, whose leaves are the exact text of the form's controls.

The tree also holds invalid values, so that nothing a user typed is lost.
"""

import functools
import re
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from registry.record import DesignRecord, documents
from registry.record.base import Part
from registry.record.findings import InvalidRecord, Problem

from . import known, lists, measured
from .specs import Kind, Spec, section_spec, specs, written

Text = str | list["Text"] | dict[str, "Text"]

OPEN = "~open"
"""Stored with an item's fields: whether its block is expanded, so that it stays expanded after a POST request."""
MAX_ITEMS = 1_000
MAX_FIELDS = 20_000
"""The most fields that a POST request can have. Parsing reports up to this many problems at once, because each further
attempt takes as long as the first.
"""
MAX_DEPTH = 16


def place_of(step: str) -> int | None:
    """Return the list index that a step of a field's name stands for, or None."""
    return int(step) if step.isascii() and step.isdigit() and len(step) < 10 else None


def title_of(part: type[Part], text: Mapping[str, Text], index: int) -> str:
    """Return the title of an item for headings and messages: its name, or else its first value or its position."""
    if part.KEY:
        return str(text.get(part.KEY, "")).strip() or f"{part.TITLE} {index + 1}"
    first = str(text.get(specs(part)[0].name, "")).strip()
    return f"{part.TITLE} {first or index + 1}"


def as_text(section: str, value: Any) -> Text:
    """Convert a section to the text of its controls."""
    return as_text_of(section_spec(section), value)


def as_text_of(spec: Spec, value: Any) -> Text:
    if spec.kind == "group":
        return {each.name: as_text_of(each, getattr(value, each.name)) for each in specs(spec.inner)}
    if spec.kind == "items":
        inner = specs(spec.inner)
        return [{each.name: as_text_of(each, getattr(item, each.name)) for each in inner} for item in value]
    return written(spec, value)


def value_of(spec: Spec, typed: str) -> Any:
    """Convert the text of one control to plain data, or to None if it is empty."""
    value = _as_data(spec, typed)
    return None if value in ("", []) else value


def posted_text(section: str, post: Mapping[str, str]) -> Text:
    """Return the text of a section's form from a POST request. Unknown field names are ignored."""
    tree: dict[str, Any] = {}
    for name in post:
        steps = name.split(".", MAX_DEPTH)
        if steps[0] == section and len(steps) <= MAX_DEPTH:
            node = tree
            for step in steps:
                node = node.setdefault(step, {})
            node[""] = post[name]
    return _posted(section_spec(section), tree.get(section, {}))


def _posted(spec: Spec, node: dict[str, Any]) -> Text:
    if spec.kind == "group":
        return _posted_part(spec, node)
    if spec.kind == "items":
        places = sorted((step for step in node if step.isascii() and step.isdigit() and len(step) < 10), key=int)
        return [_posted_part(spec, node[place]) for place in places[:MAX_ITEMS]]
    return str(node.get("", ""))


def _posted_part(spec: Spec, node: dict[str, Any]) -> dict[str, Text]:
    part = {each.name: _posted(each, node.get(each.name, {})) for each in specs(spec.inner)}
    return {**part, OPEN: str(node[OPEN].get("", ""))} if OPEN in node else part


def _as_data(spec: Spec, text: Text) -> Any:
    """Convert typed text to plain data. Text that is not a valid number or yes/no value stays as it is."""
    if isinstance(text, dict):
        data = {each.name: _as_data(each, text[each.name]) for each in specs(spec.inner)}
        stated = {name: value for name, value in data.items() if value not in (None, "", {}, [])}
        return known.within_base(spec.inner, known.apart(spec.inner, stated))
    if isinstance(text, list):
        return [_as_data(spec, item) for item in text]
    if spec.kind == "lines":
        return lists.parted(text)
    if spec.kind == "words":
        if spec.quantity:
            return measured.values(spec.quantity, text)
        return [_value(spec.items_kind, word) for word in re.split(r"[,;\s]+", text) if word]
    if spec.quantity:
        return measured.value(spec.quantity, text)
    return _value(spec.kind, known.as_slug(text) if spec.is_slug else text)


def _value(kind: Kind, text: str) -> Any:
    trimmed = text.strip()
    if kind == "yesno":
        return {"yes": True, "no": False}.get(trimmed, trimmed)
    return text if trimmed else ""


@dataclass(frozen=True, slots=True)
class Reading:
    """The parsed form: the section with its valid values, and the problems of the invalid ones."""

    value: Any
    problems: tuple[Problem, ...] = ()


def read(section: str, text: Text) -> Reading:
    """Parse the section. Invalid values are left out and reported in `problems`."""
    spec = section_spec(section)
    data: dict[str, Any] = {section: _as_data(spec, text)}
    problems: list[Problem] = []
    while True:
        try:
            value = (
                documents.parse_section(section, data[section], max_problems=MAX_FIELDS)
                if section in data
                else getattr(DesignRecord(), section)
            )
            return Reading(value, tuple(problems))
        except InvalidRecord as invalid:
            problems += [_explained(_of_item(each, data), section, data) for each in invalid.problems]
            for each in invalid.problems:
                _forget(data, each.location or (section,))


def _explained(problem: Problem, section: str, data: Any) -> Problem:
    """Add the possible meanings of the value to a problem of a field with a unit."""
    spec, here = section_spec(section), data
    for step in problem.location:
        here = here[step]
        if isinstance(step, str) and step != section:
            spec = next((each for each in specs(spec.inner) if each.name == step), spec)
    return measured.explained(spec.quantity, here, problem) if spec.quantity and isinstance(here, str) else problem


def _of_item(problem: Problem, data: Any) -> Problem:
    """Name the invalid value in a problem of a control with several values."""
    if not problem.location or not isinstance(problem.location[-1], int):
        return problem
    value = functools.reduce(lambda here, step: here[step], problem.location, data)
    return replace(problem, message=f"“{value}” {problem.message}")


def _forget(data: Any, location: tuple[int | str, ...]) -> None:
    """Remove the value at `location`. A list of scalars is removed completely, so that other locations stay valid."""
    if isinstance(location[-1], int):
        location = location[:-1]
    here = data
    for step in location[:-1]:
        if isinstance(here, dict) and step not in here:
            return
        here = here[step]
    here.pop(location[-1], None)


def without_blank_items(value: Any) -> Any:
    """Return plain data without empty list items."""
    if isinstance(value, dict):
        return {name: each for name, inner in value.items() if (each := without_blank_items(inner)) not in ({}, [])}
    if isinstance(value, list):
        return [each for inner in value if (each := without_blank_items(inner)) != {}]
    return value
