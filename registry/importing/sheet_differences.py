"""Finds the values of a sheet's rows that their existing integration doesn't have.

`new` is what the rows say about one integration. `name` and `document` are those of the existing one.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from registry.design.record import field_names
from registry.importers.sheets import NewIntegration
from registry.importers.sheets.model import normalize_name


def list_differences(new: NewIntegration, name: str, document: Mapping[str, Any]) -> list[str]:
    """Return the labels of those values. What only the record states is no difference, except a party."""
    parties = [{"system": system, "role": role} if role else {"system": system} for system, role in new.parties.items()]
    stated = new.document | {"parties": parties, "notes": []}
    column_labels = {f".{field.address}": field.label for field, _ in new.values}
    labels = [column_labels.get(path) or field_names.name_field(path) for path in _compare(stated, document, "")]
    if new.is_named and normalize_name(new.name) != normalize_name(name):
        labels.insert(0, "Name")
    dropped = {party.get("system") for party in document.get("parties", ())} - new.parties.keys() - {None}
    labels += [f"Party {system}, which the row lacks" for system in sorted(dropped)]
    if not _collect_remarks(new.document) <= _collect_remarks(document):
        labels.append("Notes")
    return list(dict.fromkeys(labels))


def _compare(stated: Any, stored: Any, path: str) -> Iterator[str]:
    """Yield the paths that differ. A contract is compared with the stored one that is most like it."""
    if path == ".contracts":
        for contract in stated:
            # The import made up the name, and an author may have changed it.
            values = {name: value for name, value in contract.items() if name != "name"}
            comparisons = [list(_compare(values, other, f"{path}.0")) for other in stored or ()]
            yield from min(comparisons, key=len, default=[path])
    elif isinstance(stated, dict):
        for name, value in stated.items():
            yield from _compare(value, (stored or {}).get(name), f"{path}.{name}")
    elif isinstance(stated, list) and all(isinstance(entry, dict) for entry in stated):
        if not all(_is_among(entry, stored or []) for entry in stated):
            yield path
    elif stated != stored:
        yield path


def _is_among(entry: Mapping[str, Any], stored_entries: list[dict[str, Any]]) -> bool:
    return any(entry.items() <= other.items() for other in stored_entries)


def _collect_remarks(document: Mapping[str, Any]) -> set[str]:
    """Return the list items of the notes, in which an import keeps the cells that filled no field.

    The status is left out, because `sheet_marks` compares it with the integration's mark *running*.
    """
    lines = "\n".join(note.get("text", "") for note in document.get("notes", ())).splitlines()
    return {line for line in lines if line.startswith("- ") and not line.startswith("- Status: ")}
