"""Finds breaking changes in what a design record doesn't contain: parameters, and messages of imported packages."""

from collections.abc import Iterable, Iterator, Mapping

from ..base import Description
from .entries import Entry, Row

__all__ = ["find_breaking_changes", "get_used_operations"]


def get_used_operations(description: Description) -> set[str]:
    """Return the names of the entries whose operations are in a contract."""
    contracts = description.document.get("contracts", [])
    return {
        f"{operation.get('method')} {operation.get('path')}"
        for contract in contracts
        for operation in contract.get("operations", [])
    }


def find_breaking_changes(old: Mapping[str, Entry], new: Entry) -> Iterator[str]:
    """Compare an entry with the old one of the same name, and describe each change that can break a caller."""
    if new.name not in old:
        return
    for title in ("Parameters", "Fields", "Values"):
        before, after = (_index_rows(entry.tables.get(title, ())) for entry in (old[new.name], new))
        yield from (f"{new.name}: {row.name} was removed." for key, row in before.items() if key not in after)
        for key, row in after.items():
            name, old_row = row.name, before.get(key)
            if row.is_required and not (old_row and old_row.is_required):
                yield f"{new.name}: {name} is now required."
            elif old_row and old_row.type != row.type:
                yield f"{new.name}: {name} changed from {old_row.type or 'any'} to {row.type or 'any'}."


def _index_rows(rows: Iterable[Row]) -> dict[str, Row]:
    """The names of headers don't depend on letter case."""
    return {row.name.lower() if row.name.endswith(" (header)") else row.name: row for row in rows}
