"""Fillers are the unused columns of a fixed-width file. One that gets a real name becomes an ordinary column."""

from dataclasses import replace

from ..definitions.layouts import UNUSED_NAME
from ..record import addresses
from .drafts import Draft
from .places import RecordNode


def unmark_renamed(before: Draft, after: Draft) -> Draft:
    """Return the edited draft without the mark `filler` on renamed columns, so that later changes are compared."""
    old_names = {row.id: row.stored.name for row in _list_marked(before)}
    record = after.record
    for row in _list_marked(after):
        name = row.stored.name
        if name and old_names.get(row.id, name) != name and not UNUSED_NAME.fullmatch(name):
            record = addresses.replace(record, f"{row.address}.filler", None)
    return replace(after, record=record)


def _list_marked(draft: Draft) -> list[RecordNode]:
    rows: list[RecordNode] = []
    for contract in RecordNode.from_record(draft.record, draft.identities)["contracts"]:
        if contract.stored.definition.columns:
            rows += [row for row in contract["definition"]["columns"] if row.stored.filler]
    return rows
