"""What a draft still has of an earlier API description, although the newer one has dropped it."""

from collections.abc import Collection, Iterator
from contextlib import suppress
from typing import Any

from registry.design.change_sets.apis import identify_route
from registry.design.record import DesignRecord, addresses, documents
from registry.design.record.findings import InvalidRecord
from registry.design.writing.annotations import follow_places
from registry.design.writing.drafts import Draft
from registry.design.writing.identities import Identities
from registry.document.blocks.listing import build_tree
from registry.document.nodes import Node

SECTIONS = ("contracts", "events", "topics")


def find_dropped(record: DesignRecord, earlier_files: list[dict[str, Any]], file: dict[str, Any]) -> dict[str, str]:
    """Return their names by pointer."""
    dropped: dict[str, str] = {}
    for earlier_file in earlier_files:
        with suppress(InvalidRecord):
            trees = [build_tree(version) for version in (record, documents.parse(earlier_file), documents.parse(file))]
            for section in SECTIONS:
                dropped |= {row.pointer: row.full_name for row in _iter_dropped(*(tree[section] for tree in trees))}
    return dropped


def _iter_dropped(current: Node, old: Node, new: Node) -> Iterator[Node]:
    if old.stored == new.stored or current.spec.name == "policy":
        return
    old_children, new_children = ({_identify(child): child for child in node} for node in (old, new))
    for child in current:
        key = _identify(child)
        if not key or key not in old_children:
            continue
        if key in new_children:
            yield from _iter_dropped(child, old_children[key], new_children[key])
        else:
            yield child


def _identify(node: Node) -> str | None:
    """Return what identifies a node. For an operation that is its route, because people rename operations."""
    if node.index is None:
        return node.spec.name
    return identify_route(node.stored) if node.pattern == "contracts.*.operations.*" else node.stored.item_key


def remove_items(record: DesignRecord, pointers: Collection[str]) -> DesignRecord:
    """A topic takes its ordering with it, and an operation its settings. Paragraphs stay, as after any deletion."""
    root = build_tree(record)
    rows = {root.find_nearest(pointer) for pointer in pointers}
    for row in list(rows):
        if row.pattern == "topics.*":
            rows.update(ordering for ordering in root["ordering"] if ordering.stored.topic == row.stored.name)
        elif row.pattern == "contracts.*.operations.*" and row.contract:
            rows.update(own for own in row.contract["policy"]["operations"] if own.stored.operation == row.stored.name)
    remaining, identities = record, {}
    # Inner lists come first, while the positions around them still hold.
    for items in sorted({row.parent for row in rows if row.parent}, key=lambda items: -len(items.numbers)):
        remaining_rows = [row for row in items if row not in rows]
        parts = tuple(addresses.get(remaining, row.address) for row in remaining_rows)
        remaining = addresses.replace(remaining, items.address, parts)
        identities[items.id] = [row.identity for row in remaining_rows]
    if not identities:
        return record
    return follow_places(Draft(record, Identities()), Draft(remaining, Identities().replace(identities))).record
