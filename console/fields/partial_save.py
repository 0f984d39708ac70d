"""Saves the valid values of a form. Invalid ones keep their saved value and do not block the others."""

from typing import Any

from registry.design.merge import match
from registry.design.record import documents
from registry.design.record.base import Part

from .text import ParsedSection

MISSING = object()


def restore_invalid_values(section: str, parsed: ParsedSection, saved: Any) -> dict[str, Any]:
    """Return the section as plain data, with the saved value in place of each invalid one."""
    data: dict[str, Any] = {section: documents.dump(parsed.value)}
    for problem in parsed.problems:
        location = problem.location or (section,)
        if isinstance(location[-1], int):
            location = location[:-1]
        before = _find_saved_value(parsed.value, saved, location[1:])
        if before is not MISSING:
            _put(data, location, documents.dump(before))
    return data


def _find_saved_value(typed: Any, saved: Any, steps: tuple[int | str, ...]) -> Any:
    """Return the saved value for the typed field at `steps`. List items may have moved since the last save."""
    for step in steps:
        if isinstance(step, int):
            index = match(typed, saved).get(step)
            if index is None:
                return MISSING
            typed, saved = typed[step], saved[index]
        else:
            typed, saved = getattr(typed, step), getattr(saved, step)
    return MISSING if isinstance(saved, Part) or saved in (None, ()) else saved


def _put(data: Any, location: tuple[int | str, ...], value: Any) -> None:
    node = data
    for step in location[:-1]:
        node = node[step] if isinstance(step, int) else node.setdefault(step, {})
    node[location[-1]] = value
