"""Finds a block again after other people have moved, renamed or deleted the items around it."""

from dataclasses import dataclass

from console.document.nodes import Node
from registry.support.errors import Conflict

Keys = list[str | None]


@dataclass(frozen=True, slots=True)
class Place:
    """An address, with the names in each list on the way to it."""

    address: str
    keys: list[Keys]

    @classmethod
    def from_node(cls, node: Node) -> "Place":
        lists = [row.parent for row in node.walk_up() if row.index is not None and row.parent]
        return cls(node.address, [_list_keys(items) for items in reversed(lists)])

    def find(self, root: Node) -> Node:
        node, keys = root, iter(self.keys)
        for step in self.address.split("."):
            node = _find_row(node, int(step), next(keys)) if step.isdigit() else node[step]
        return node

    def rebuild(self, root: Node) -> Node:
        """Return a node with the old address, whatever the record has there now."""
        node, keys = root, iter(self.keys)
        for step in self.address.split("."):
            if not step.isdigit():
                node = node[step]
                continue
            try:
                row = _find_row(node, int(step), next(keys))
            except Conflict:
                row = node.build_row()
            row.index = int(step)
            node = row
        return node


def _list_keys(items: Node) -> Keys:
    return [part.item_key for part in items.stored]


def _find_row(items: Node, index: int, old_keys: Keys) -> Node:
    keys, key = _list_keys(items), old_keys[index]
    if keys[: len(old_keys)] == old_keys:
        return items.children[index]
    if key and keys.count(key) == old_keys.count(key) == 1:
        return items.children[keys.index(key)]
    is_renamed = len(keys) >= len(old_keys) and keys[index] not in old_keys and keys[:index] == old_keys[:index]
    if is_renamed:
        return items.children[index]
    raise Conflict(f"Someone has deleted this {items.spec.inner.TITLE.lower()}.", "Copy what you still need.")
