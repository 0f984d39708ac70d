"""Finds breaking changes in what a design record doesn't contain: parameters, and messages of imported packages."""

from collections.abc import Iterator, Mapping

from ..base import Description
from .entries import Entry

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
        before, after = ({row.name: row for row in each.tables.get(title, ())} for each in (old[new.name], new))
        yield from (f"{new.name}: {name} was removed." for name in before if name not in after)
        for name, row in after.items():
            was = before.get(name)
            if row.is_required and not (was and was.is_required):
                yield f"{new.name}: {name} is now required."
            elif was and was.type != row.type:
                yield f"{new.name}: {name} changed from {was.type or 'any'} to {row.type or 'any'}."
