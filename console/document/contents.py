"""The table of contents, down to operations and events."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from console.document.chapters import Chapter
from console.document.nodes import Node
from console.document.sheet import Sheet


class Entry(NamedTuple):
    title: str
    anchor: str
    depth: int = 0


def build_entry(node: Node, depth: int = 0) -> Entry:
    return Entry(node.short_title, node.block.anchor.format(*node.numbers), depth)


def iter_entries(sheet: Sheet, chapter: Chapter, notes: Sequence[Node]) -> Iterator[Entry]:
    yield Entry(f"{chapter.number} {chapter.title}", chapter.name)
    if chapter.name == "contracts":
        for contract in sheet.root["contracts"]:
            yield build_entry(contract, 1)
            yield from (build_entry(message, 2) for message in _list_messages(contract))
    elif chapter.name == "events":
        yield from (build_entry(event, 1) for event in sheet.root["events"])
    yield from (build_entry(note, 1) for note in notes)


def list_interfaces(sheet: Sheet) -> list[Entry]:
    """Return the endpoints and events. A contract without listed operations stands for itself."""
    nodes = []
    for contract in sheet.root["contracts"]:
        nodes += _list_messages(contract) or [contract]
    return [build_entry(node) for node in (*nodes, *sheet.root["events"])]


def _list_messages(contract: Node) -> list[Node]:
    return [*contract["operations"], *contract["definition"]["frames"]]
