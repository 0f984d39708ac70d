"""Finds a block again after other people have moved, renamed or deleted the items around it."""

import zlib
from dataclasses import dataclass
from typing import NamedTuple

from console.document.nodes import Node
from registry.support.errors import Conflict


class Step(NamedTuple):
    """What identifies an item on the way to a block."""

    keys: list[str | None]
    """The names in its list."""
    traits: list[int]
    """A checksum of each of its other plain values, which tell a renamed item from a new one."""


@dataclass(frozen=True, slots=True)
class Place:
    address: str
    steps: list[Step]

    @classmethod
    def from_node(cls, node: Node) -> "Place":
        rows = reversed([row for row in node.walk_up() if row.index is not None])
        return cls(node.address, [Step(_list_keys(row.parent), _list_traits(row)) for row in rows if row.parent])

    def find(self, root: Node) -> Node:
        node, steps = root, iter(self.steps)
        for step in self.address.split("."):
            node = _find_row(node, int(step), next(steps)) if step.isdigit() else node[step]
        return node

    def rebuild(self, root: Node) -> Node:
        """Return a node with the old address, whatever the record has there now."""
        node, steps = root, iter(self.steps)
        for step in self.address.split("."):
            if not step.isdigit():
                node = node[step]
                continue
            try:
                row = _find_row(node, int(step), next(steps))
            except Conflict:
                row = node.build_row()
            row.index = int(step)
            node = row
        return node


def _list_keys(items: Node) -> list[str | None]:
    return [part.item_key for part in items.stored]


def _list_traits(row: Node) -> list[int]:
    values = [node for node in row if node.is_value and node.is_stated and node.spec.name != row.spec.inner.KEY]
    return [zlib.crc32(f"{node.spec.name}={node.stored}".encode()) for node in values]


def _is_alike(row: Node, traits: list[int]) -> bool:
    return not traits or 2 * len(set(traits).intersection(_list_traits(row))) > len(traits)


def _find_row(items: Node, index: int, step: Step) -> Node:
    old_keys = step.keys
    keys, key = _list_keys(items), old_keys[index]
    if keys[: len(old_keys)] == old_keys:
        return items.children[index]
    if key and keys.count(key) == old_keys.count(key) == 1:
        return items.children[keys.index(key)]
    if index < len(keys) and keys[index] not in old_keys and _is_alike(items.children[index], step.traits):
        return items.children[index]
    raise Conflict(f"Someone has deleted this {items.spec.inner.TITLE.lower()}.", "Copy what you still need.")
