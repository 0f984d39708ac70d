"""Carries the changes between two states of an API description over to a record that people have edited since."""

import re
from dataclasses import dataclass, field, replace
from typing import Any

from .base import Description, Sides
from .system_guesses import with_sides

__all__ = ["Updated", "call_of", "fitted", "updated", "with_contract_name"]

Values = dict[str, Any]
SECTIONS = ("contracts", "events", "topics")
INTERFACE = frozenset({"operations", "definition", "data_schema"})
"""Fields in which the description wins a conflict."""
KEYS = ("name", "status", "environment")


@dataclass(slots=True)
class Updated:
    """The new document, and a sentence for each conflict."""

    document: Values
    conflicts: list[str] = field(default_factory=list)


def fitted(description: Description, guessed: Sides, sides: Sides, name: str = "") -> Description:
    """Return the description with the systems of an integration, and the name that it has there."""
    document = with_contract_name(with_sides(description.document, guessed, sides, {}), name)
    options = replace(description.options, sides=sides)
    return replace(description, name=name or description.name, document=document, options=options)


def with_contract_name(document: Values, name: str) -> Values:
    """Rename the first contract, and the contract of its webhooks."""
    contracts = document.get("contracts")
    if not name or not contracts:
        return document
    old = contracts[0].get("name")
    names = {old: name, f"{old}-webhooks": f"{name[:90]}-webhooks"}
    return document | {
        "contracts": [each | {"name": names.get(each.get("name"), each.get("name"))} for each in contracts]
    }


def updated(record: Values, old: Values, new: Values) -> Updated:
    """Apply what changed from `old` to `new`. `old` is empty the first time, and then nothing is removed."""
    result = Updated(dict(record))
    for section in SECTIONS:
        three = record.get(section), old.get(section), new.get(section)
        result.document[section] = _merged(*three, (section,), result.conflicts)
    return result


def _merged(own: Any, old: Any, new: Any, path: tuple[str, ...], conflicts: list[str]) -> Any:
    if new in (old, own):
        return own
    if own == old:
        return new
    if _is_items(own or new):
        return _items(own or [], old or [], new or [], path, conflicts)
    is_item = path[-1].startswith("[")
    pointer = ".".join(path).replace(".[", "[")
    if own is None and is_item:
        conflicts.append(f"{pointer}: changed in the description, but is no longer in the record.")
        return None
    if isinstance(own or new, dict) and (new or not is_item):
        own, old, new = own or {}, old or {}, new or {}
        return {key: _merged(own.get(key), old.get(key), new.get(key), (*path, key), conflicts) for key in own | new}
    wins = not INTERFACE.isdisjoint(path) or is_item
    if path[-1] != "name":
        outcome = (
            "the value of the description replaces an edit" if wins else "differs from the description, and is kept"
        )
        conflicts.append(f"{pointer}: {outcome}.")
    return new if wins and path[-1] != "name" else own


def _is_items(value: Any) -> bool:
    return isinstance(value, list) and all(isinstance(each, dict) for each in value)


def _items(
    own: list[Values], old: list[Values], new: list[Values], path: tuple[str, ...], conflicts: list[str]
) -> list[Values]:
    """Merge lists. An item that someone removed from the record stays removed."""
    three = [_by_key(each) for each in (own, old, new)]
    merged = []
    for key in three[0] | three[2]:
        mine, before, after = (each.get(key) for each in three)
        merged.append(_merged(mine, before, after, (*path, f"[{_name(mine or after or {})}]"), conflicts))
    return [each for each in merged if each is not None]


def _by_key(items: list[Values]) -> dict[str, Values]:
    """Identify operations by method and path, because people give them names of their own."""
    found: dict[str, Values] = {}
    for each in items:
        key = call_of(each) or _name(each)
        while key in found:
            key += "+"
        found[key] = each
    return found


def call_of(operation: Values) -> str:
    """Return the method and the path without the names of its parameters, or "" if there is no path."""
    path = re.sub(r"\{[^}]*\}", "{}", operation.get("path", ""))
    return path and f"{operation.get('method', '')} {path}"


def _name(item: Values) -> str:
    return next((str(item[each]) for each in KEYS if each in item), "")
