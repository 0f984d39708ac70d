"""Finds the changes to an API description that its design record doesn't show, and that are therefore not compared."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from ...definitions.differences import MISSING, NAMED_SCHEMAS, DifferenceFinder, Follow, Pair

__all__ = ["Interface", "list_changes_outside_record"]

MAX_RECORDED_DEPTH = 55
"""Schemas are cut off in a record a little below this depth."""
_DROPPED_FROM_SCHEMAS = frozenset({"$ref", "discriminator", "xml"})


@dataclass(frozen=True, slots=True)
class Interface:
    """What callers of a description rely on, by operation, channel or type."""

    parts: dict[str, Any]
    follow: Follow = lambda value: value
    recorded_parts: frozenset[str] = frozenset()
    """The parts whose removal the record shows."""
    recorded_schemas: dict[int, Any] = field(default_factory=dict)
    """The schemas that are in the record, by their `id`."""
    name_keywords: frozenset[str] = frozenset()
    """The format's keywords whose keys are names."""
    extensible: frozenset[str] = frozenset()
    """The keywords under which a new, optional entry affects no one."""


def list_changes_outside_record(old: Interface, new: Interface) -> Iterator[str]:
    """Describe each such change. A change to a shared value is listed once, with the first part that uses it."""
    finder = DifferenceFinder(
        old.follow,
        new.follow,
        name_keywords=NAMED_SCHEMAS | new.name_keywords,
        mark=lambda before, after: id(before) in old.recorded_schemas and id(after) in new.recorded_schemas,
    )
    for name, part in old.parts.items():
        if name in new.parts:
            pairs = finder.find(Pair(part, new.parts[name]))
            yield from (_describe(name, pair) for pair in pairs if not _is_judged(pair, new))
        elif name not in old.recorded_parts:
            yield f"{name} was removed."


def _is_judged(pair: Pair, interface: Interface) -> bool:
    """Whether the comparison of the records covers the change, or it only adds something optional."""
    if pair.is_marked:
        return len(pair.path) <= MAX_RECORDED_DEPTH and _DROPPED_FROM_SCHEMAS.isdisjoint(pair.path)
    if pair.old is not MISSING or len(pair.path) < 2 or pair.path[-2] not in interface.extensible:
        return False
    addition = interface.follow(pair.new)
    if not isinstance(addition, dict):
        return False
    return "default" in addition if pair.path[-2] == "fields" else addition.get("required") is not True


def _describe(part: str, pair: Pair) -> str:
    steps = [step[:100] for step in pair.path if step not in ("$ref", "parameters", "fields", "properties")]
    place = " › ".join(steps if len(steps) <= 10 else [*steps[:4], "…", *steps[-5:]]) or "its definition"
    if pair.old is MISSING:
        return f"{part}: {place} was added."
    if pair.new is MISSING:
        return f"{part}: {place} was removed."
    return f"{part}: {place} changed."
