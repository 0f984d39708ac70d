"""Finds breaking changes in what a design record doesn't contain: parameters, and messages of imported packages."""

from collections.abc import Iterable, Iterator, Mapping

from ..base import Description
from .entries import Entry, Row

__all__ = ["breaking_changes", "used_operations"]


def used_operations(description: Description) -> set[str]:
    """Return the names of the entries whose operations are in a contract."""
    contracts = description.document.get("contracts", [])
    return {f"{each.get('method')} {each.get('path')}" for one in contracts for each in one.get("operations", [])}


def breaking_changes(old: Mapping[str, Entry], new: Entry) -> Iterator[str]:
    """Compare an entry with the old one of the same name, and describe each change that can break a caller."""
    if new.name not in old:
        return
    for title in ("Parameters", "Fields", "Values"):
        before, after = (_index_rows(entry.tables.get(title, ())) for entry in (old[new.name], new))
        yield from (f"{new.name}: {row.name} was removed." for key, row in before.items() if key not in after)
        for key, row in after.items():
            name, was = row.name, before.get(key)
            if row.is_required and not (was and was.is_required):
                yield f"{new.name}: {name} is now required."
            elif was and was.type != row.type:
                yield f"{new.name}: {name} changed from {was.type or 'any'} to {row.type or 'any'}."


def _index_rows(rows: Iterable[Row]) -> dict[str, Row]:
    """The names of headers don't depend on letter case."""
    return {row.name.lower() if row.name.endswith(" (header)") else row.name: row for row in rows}
