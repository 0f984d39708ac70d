"""Removes the values from an imported document that are invalid in a record."""

from collections.abc import Callable
from typing import Any

from registry.design.record import documents
from registry.design.record.base import MAX_LIST_LENGTH
from registry.design.record.findings import InvalidRecord, Problem

from .base import Path

MAX_ROUNDS = 60


ReportDropped = Callable[[Path, str, str], None]
"""Takes the location of a dropped value, the reason, and its pointer in the record."""


def drop_invalid_values(document: dict[str, Any], report_dropped: ReportDropped) -> dict[str, Any]:
    """Return `document` without the values that are invalid in a record, and report each of them."""
    for _ in range(MAX_ROUNDS):
        try:
            valid_document: dict[str, Any] = documents.dump(documents.parse(document))
        except InvalidRecord as error:
            if not all(problem.location for problem in error.problems):
                raise
            _drop_values(document, error.problems, report_dropped)
        else:
            return valid_document
    message = "has too many values that can't be imported"
    raise InvalidRecord([Problem("", message, "Correct the file, or import a part of it.")])


def _drop_values(document: dict[str, Any], problems: list[Problem], report_dropped: ReportDropped) -> None:
    for problem in sorted(problems, key=lambda entry: _get_sort_key(entry.location), reverse=True):
        remark = _remove(document, problem.location)
        report_dropped(problem.location, f"{problem.path}: {problem.message}{remark}"[:5_000], problem.path)


def _get_sort_key(location: Path) -> list[tuple[bool, int, str]]:
    return [(isinstance(step, int), step if isinstance(step, int) else 0, str(step)) for step in location]


def _remove(document: Any, location: Path) -> str:
    """Remove the value at `location`. If it is a list that is too long, remove only its end, and name those items."""
    node = document
    for position, step in enumerate(location, 1):
        if not _has_step(node, step):
            break
        if position == len(location) and isinstance(node[step], list) and len(node[step]) > MAX_LIST_LENGTH:
            return _shorten(node[step])
        if position == len(location) or not isinstance(node[step], dict | list):
            del node[step]
            break
        node = node[step]
    return ""


def _shorten(items: list[Any]) -> str:
    """Keep the first items, and return a remark that names the others."""
    names = [str(entry.get("name", "")) if isinstance(entry, dict) else str(entry) for entry in items[MAX_LIST_LENGTH:]]
    del items[MAX_LIST_LENGTH:]
    return f"; the first {MAX_LIST_LENGTH} are kept, left out: {', '.join(names)}"


def _has_step(node: Any, step: str | int) -> bool:
    if isinstance(step, int):
        return isinstance(node, list) and step < len(node)
    return isinstance(node, dict) and step in node
