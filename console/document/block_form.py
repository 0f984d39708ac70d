"""The form of one block: what it was opened with, what was typed into it, and how both are merged into the record."""

import hashlib
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from console.document import typed_values
from console.document.nodes import Node
from console.document.pickers import Names
from console.document.places import Place, Step
from console.forms import sealing
from registry.design import merge
from registry.design.record import DesignRecord, addresses, documents
from registry.design.record.base import MAX_LIST_LENGTH
from registry.design.record.overview import CustomValue
from registry.models import Revision


class Clash(Exception):
    """Someone else has saved other values for fields that this form changes."""

    def __init__(self, conflicts: tuple[merge.Conflict, ...]) -> None:
        super().__init__("both sides changed the same fields")
        self.conflicts = conflicts


def name_choice(conflict: merge.Conflict) -> str:
    """Return the name of the control for a conflict. A choice only counts for the saved value that the user saw."""
    return "take-" + hashlib.sha256(documents.to_canonical_bytes([conflict.path, conflict.theirs])).hexdigest()[:16]


@dataclass(slots=True)
class BlockForm:
    node: Node
    place: Place
    etag: str
    base: Any
    """The block as the form last showed it, with its blank rows."""
    integration_id: int
    focus: Node | None = None
    added: set[Node] = field(default_factory=set)
    """What stood behind *Add* when the block was opened. It stays there, so that nothing moves while it is typed."""
    remarks: list[str] = field(default_factory=list)
    refusal: str = ""
    undo: str = ""
    conflicts: tuple[merge.Conflict, ...] = ()
    was_merged: bool = False

    @classmethod
    def open(cls, target: Node, revision: Revision, names: Names) -> "BlockForm":
        """Open the block of a node, with the focus there."""
        node = target.find_block()
        if node.pattern == "overview.custom_fields":
            stated = {row.name for row in node.stored}
            rows = [node.build_row(CustomValue(name=slug)) for slug in names.custom_fields if slug not in stated]
            node.set_rows([*node.children, *rows][:MAX_LIST_LENGTH])
        base = node.collect(keeps_blank_rows=True)
        return cls(node, Place.from_node(node), revision.etag, base, revision.integration_id, focus=target)

    @classmethod
    def read(cls, post: Mapping[str, str], revision: Revision, names: Names) -> "BlockForm | None":
        """Return the form as typed, or None if it arrived incomplete. Its base is its last field."""
        match sealing.unseal(post.get("base", "")):
            case [revision.integration_id, str(etag), str(address), list(steps), plain]:
                place = Place(address, [Step(*step) for step in steps])
            case _:
                return None
        node = place.rebuild(Node.from_record(revision.record))
        node.stored = base = addresses.parse_at(address, plain)
        _read_node(node, post, names)
        form = cls(node, place, etag, base, revision.integration_id)
        form.focus = form.find(post.get("focus", ""))
        added_addresses = post.get("added", "").split()
        form.added = {child for child in node.walk_block() if child.address in added_addresses}
        return form

    def find(self, address: str) -> Node | None:
        return next((node for node in self.node.walk_block() if node.address == address), None)

    @property
    def sealed_base(self) -> str:
        return self.seal(self.base)

    def seal(self, base: Any) -> str:
        return sealing.seal(
            [self.integration_id, self.etag, self.place.address, self.place.steps, documents.dump(base)]
        )

    @property
    def unread_nodes(self) -> list[Node]:
        return [node for node in self.node.walk_block() if node.problem]

    @property
    def is_unsaved(self) -> bool:
        return bool(self.refusal or self.conflicts or self.unread_nodes)

    @property
    def choices(self) -> list[tuple[str, merge.Conflict]]:
        return [(name_choice(conflict), conflict) for conflict in self.conflicts]

    def merge_into(self, record: DesignRecord, post: Mapping[str, str]) -> tuple[DesignRecord, str]:
        """Return the record with what was changed in the form, and the block's address in it. Raises Clash."""
        saved_node = self.place.find(Node.from_record(record))
        base_node = Node(self.node.spec, self.base, self.node.parent, self.node.index)
        base, theirs = base_node.collect(), saved_node.collect()
        self.was_merged = theirs != base or saved_node.address != self.place.address
        mine = self.node.collect()
        if mine == base and _count_rows(self.node) >= _count_rows(base_node):
            return record, saved_node.address
        _, conflicts = merge.merge_values(base, mine, theirs, take={})
        sides: dict[str, Any] = {conflict.path: post.get(name_choice(conflict)) for conflict in conflicts}
        if not set(sides.values()) <= {"mine", "theirs"}:
            raise Clash(conflicts)
        merged, _ = merge.merge_values(base, mine, theirs, take=sides)
        return addresses.replace(record, saved_node.address, _add_inner_blocks(merged, saved_node)), saved_node.address

    def continue_from(self, saved_node: Node, etag: str) -> None:
        """Take over what is saved. Text stays as it was typed wherever it still means the saved value."""
        node = self.node
        node.parent, node.index, node.item_step = saved_node.parent, saved_node.index, saved_node.item_step
        _take_over(node, saved_node.stored)
        self.place, self.etag, self.base = Place.from_node(saved_node), etag, node.collect(keeps_blank_rows=True)


def _count_rows(node: Node) -> int:
    return sum(child.index is not None for child in node.walk_block())


def _read_node(node: Node, post: Mapping[str, str], names: Names) -> None:
    """A value without a control in the request stays as it is."""
    if node.is_value and node.address in post:
        typed_values.read_text(node, post[node.address], names)
    while node.spec.kind == "items" and len(node.children) < MAX_LIST_LENGTH:
        row = node.build_row()
        if not any(post.get(cell.address, "").strip() for cell in row):
            break
        node.children.append(row)
    for child in node.own_children:
        _read_node(child, post, names)


def _add_inner_blocks(content: Any, saved_node: Node) -> Any:
    if saved_node.spec.kind != "group":
        return content
    fields = {}
    for child in saved_node:
        name = child.spec.name
        fields[name] = child.stored if child.is_block else _add_inner_blocks(getattr(content, name), child)
    return content.model_copy(update=fields)


def _take_over(node: Node, saved: Any) -> None:
    if node.spec.kind == "items":
        _take_over_rows(node, saved)
    elif node.spec.kind == "group":
        for child in node.own_children:
            _take_over(child, getattr(saved, child.spec.name))
    elif node.stored != saved and not node.problem:
        node.typed = None
    node.stored = saved


def _take_over_rows(node: Node, saved: tuple[Any, ...]) -> None:
    """Blank rows aren't saved, but keep their place in the form."""
    blank_rows = [(index, row) for index, row in enumerate(node) if row.is_blank_row]
    typed_rows = [row for row in node if not row.is_blank_row]
    rows = [row for row in map(node.build_row, saved) if not row.is_blank_row]
    matches = merge.match([row.collect() for row in typed_rows], [row.stored for row in rows])
    for typed_index, index in matches.items():
        _take_over(typed_rows[typed_index], rows[index].stored)
        rows[index] = typed_rows[typed_index]
    for index, row in blank_rows:
        rows.insert(index, row)
    node.set_rows(rows[:MAX_LIST_LENGTH])
