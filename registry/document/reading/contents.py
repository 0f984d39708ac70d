"""The table of contents, down to a contract's retries."""

from typing import NamedTuple

from registry.document.chapters import CHAPTERS
from registry.document.document_view import DocumentView
from registry.document.nodes import Node


class Entry(NamedTuple):
    title: str
    anchor: str
    depth: int = 0
    item_count: int = 0


def build_entry(node: Node, depth: int = 0) -> Entry:
    return Entry(node.short_title, node.anchor, depth)


def list_entries(view: DocumentView) -> list[Entry]:
    if view.before is not None:
        return []
    entries = [build_entry(note) for note in view.placed_notes.leading]
    for chapter in CHAPTERS:
        entries.append(Entry(f"{chapter.number} {chapter.title}", chapter.name))
        if chapter.name == "contracts":
            for contract in view.root["contracts"]:
                entries.append(build_entry(contract, 1))
                if contract not in view.folded_contracts:
                    entries += _list_parts(contract, view)
        elif chapter.name == "events":
            entries += [build_entry(event, 1) for event in view.root["events"]]
        entries += [build_entry(note, 1) for note in view.placed_notes.by_chapter[chapter]]
    return entries


def _list_parts(contract: Node, view: DocumentView) -> list[Entry]:
    anchor, entries = contract.anchor, []
    for items in (contract["operations"], contract["definition"]["frames"], contract["errors"]):
        if items.stored:
            entries.append(Entry(items.label, f"{anchor}-{items.spec.name}", 2, len(items.stored)))
    if shows_policy(contract, view):
        entries.append(Entry("Retries and timeouts", f"{anchor}-policy", 2))
    return entries


def shows_list(items: Node, view: DocumentView) -> bool:
    """Whether a list of a contract has items, or the line that adds the first."""
    assert items.contract
    return bool(items.stored) or (view.is_editable and items.spec.applies_to(items.contract.stored.protocol))


def shows_policy(contract: Node, view: DocumentView) -> bool:
    if view.is_editable or contract.stored.traits.is_call:
        return True
    return any(block.is_stated or block.answer for block in contract["policy"])


def list_interfaces(view: DocumentView) -> list[Entry]:
    """Return the endpoints and events. A contract that is folded or has no operations gets a single entry."""
    nodes = []
    for contract in view.root["contracts"]:
        if contract in view.folded_contracts:
            nodes.append(contract)
        else:
            nodes += [*contract["operations"], *contract["definition"]["frames"]] or [contract]
    return [build_entry(node) for node in (*nodes, *view.root["events"])]
