"""Removes items from a record, together with what belongs to them."""

from collections.abc import Collection

from ..record import DesignRecord, addresses
from .annotations import follow_places
from .drafts import Draft
from .identities import Identities
from .places import RecordNode


def remove_items(record: DesignRecord, pointers: Collection[str]) -> DesignRecord:
    """Return the record without the list items at these pointers.

    A topic takes its ordering with it, and an operation its policy. A note about a removed item stays, and gets a title
    if it has none. An answer about one is dropped.
    """
    root = RecordNode.from_record(record)
    rows = {root.find_nearest(pointer) for pointer in pointers}
    for row in list(rows):
        if row.pattern == "topics.*":
            rows.update(ordering for ordering in root["ordering"] if ordering.stored.topic == row.stored.name)
        elif row.pattern == "contracts.*.operations.*" and row.contract:
            rows.update(own for own in row.contract["policy"]["operations"] if own.stored.operation == row.stored.name)
    remaining, identities = record, {}
    # Inner lists come first, while the positions around them still hold.
    # `numbers` has one position for each item around a list, so its length is the list's depth.
    for items in sorted({row.parent for row in rows if row.parent}, key=lambda items: -len(items.numbers)):
        remaining_rows = [row for row in items if row not in rows]
        parts = tuple(addresses.get(remaining, row.address) for row in remaining_rows)
        remaining = addresses.replace(remaining, items.address, parts)
        identities[items.id] = [row.identity for row in remaining_rows]
    if not identities:
        return record
    # The identities tell which items remain, so that notes and answers can be pointed at their new places.
    return follow_places(Draft(record, Identities()), Draft(remaining, Identities().replace(identities))).record
