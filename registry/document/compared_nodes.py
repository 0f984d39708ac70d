"""The record as a tree in which each value also knows what it was in an earlier version."""

from collections.abc import Iterator
from functools import cached_property
from typing import Any, Self

from registry.design.diff.matching import find_moved, match
from registry.design.fields.specs import Spec, get_specs
from registry.design.record import DesignRecord, addresses, pointers
from registry.design.record.base import Part
from registry.design.writing.identities import Identities
from registry.design.writing.places import get_item_spec
from registry.design.writing.rename_effects import RenameEffects, trace_renames
from registry.document.blocks.listing import DocumentNode
from registry.document.nodes import Node


class ComparedNode(DocumentNode):
    """A removed item stays in its list, with its earlier content."""

    earlier: Any = None
    origin: int | None = None
    """The earlier position of an item that both versions have."""

    @classmethod
    def from_records(cls, before: DesignRecord, after: DesignRecord, identities: Identities | None = None) -> Self:
        root = cls.from_record(after, identities)
        root.earlier, root.change = before, "" if before == after else "changed"
        return root

    @cached_property
    def children(self) -> list[Self]:
        if self.spec.kind == "group":
            return [
                self._build_child(spec, getattr(self.earlier, spec.name), getattr(self.stored, spec.name))
                for spec in get_specs(self.spec.inner)
            ]
        return self._build_rows() if self.spec.kind == "items" else []

    @cached_property
    def _renames(self) -> RenameEffects:
        return self.parent._renames if self.parent else trace_renames(self.earlier, self.stored)

    @property
    def _renamed_value(self) -> Any:
        """The earlier value with only the renames applied."""
        address = self.earlier_address
        return addresses.get(self._renames.renamed, address) if address else self.earlier

    @property
    def earlier_address(self) -> str | None:
        """None unless both versions have this place."""
        if self.parent is None:
            return ""
        outer, step = self.parent.earlier_address, self.spec.name if self.index is None else self.origin
        return None if outer is None or step is None else addresses.join(outer, step)

    @property
    def followed_address(self) -> str | None:
        """If the value has only followed a rename, the earlier address of that name."""
        cause = self._renames.causes.get(self.earlier_address or "")
        return cause if cause and self.stored == self._renamed_value else None

    def find_subject(self, pointer: str) -> Node | None:
        return super().find_subject(pointer) or self.root._earlier_tree.find(pointer)

    @cached_property
    def _earlier_tree(self) -> Node:
        return DocumentNode.from_record(self.earlier)

    def build_row(self, part: Part | None = None, index: int | None = None, identity: str = "") -> Self:
        row = super().build_row(part, index, identity)
        row.earlier = row.stored
        return row

    def _build_child(self, spec: Spec, earlier: Any, stored: Any, index: int | None = None) -> Self:
        child = type(self)(spec, stored, self, index)
        child.earlier = earlier
        if self.change in ("added", "removed") and stored not in (None, ()):
            child.change = self.change
        elif earlier != stored:
            child.change = "changed"
        return child

    def _build_rows(self) -> list[Self]:
        spec = get_item_spec(self.spec)
        is_same = self.earlier == self.stored
        origins = (
            {index: index for index in range(len(self.stored))} if is_same else match(self._renamed_value, self.stored)
        )
        moved_indexes = set() if is_same else find_moved(origins)
        identities = self.identities.get(self.id, len(self.stored))
        rows: list[Self] = []
        for index, step in enumerate(pointers.list_item_steps(self.stored)):
            earlier = self.earlier[origins[index]] if index in origins else spec.inner()
            row = self._build_child(spec, earlier, self.stored[index], index)
            row.item_step, row.identity = step, identities[index]
            row.origin = origins.get(index)
            if index not in origins:
                row.change = "added"
            elif index in moved_indexes:
                row.moved_from = origins[index] + 1
            rows.append(row)
        for index, step in enumerate(pointers.list_item_steps(self.earlier)):
            if index not in origins.values():
                row = self._build_child(spec, self.earlier[index], self.earlier[index], len(rows))
                row.item_step = pointers.format_index_step(len(rows)) if step.startswith("[#") else step
                row.change = "removed"
                rows.insert(index, row)
        return rows

    @property
    def is_stated(self) -> bool:
        return super().is_stated or (self.is_value and bool(self.change))

    @property
    def earlier_self(self) -> Node:
        return DocumentNode(self.spec, self.earlier, self.parent, self.index)


def iter_changes(node: Node) -> Iterator[Node]:
    """Yield each changed value, and each item that was added, removed or moved."""
    is_whole_item = node.change in ("added", "removed")
    if node.moved_from or is_whole_item or (node.is_value and node.change):
        yield node
    if node.change == "changed":
        for child in node:
            yield from iter_changes(child)


def has_changes(block: Node) -> bool:
    if block.moved_from:
        return True
    if not block.change:
        return False
    for node in block.walk_block():
        is_whole_item = node.index is not None and node.change in ("added", "removed")
        if is_whole_item or node.moved_from or (node.is_value and node.change):
            return True
    return False
