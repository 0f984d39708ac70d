"""The record as a tree, in which each value knows its field and its place. Templates walk it by field names."""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import cache, cached_property
from typing import Any

from console.document.blocks import BLOCKS, Block
from registry.design.fields.specs import Spec, get_specs
from registry.design.record import DesignRecord, addresses, documents, labels, pointers
from registry.design.record.answers import Answer
from registry.design.record.base import Part
from registry.design.record.findings import Problem
from registry.design.writing.identities import Identities, create_identity

RECORD_SPEC = Spec("", DesignRecord.TITLE, "", "group", part=DesignRecord)
NEW_ROW = "~new"
"""Stands for the identity of a table's empty last row, until something is typed into it."""


@cache
def get_item_spec(spec: Spec) -> Spec:
    return replace(spec, kind="group", label=spec.inner.TITLE)


@cache
def _get_positions(part: type[Part]) -> dict[str, int]:
    return {name: position for position, name in enumerate(part.model_fields)}


class Node:
    """A value, a part, or a list of parts. No attribute is named like a field of the record."""

    typed: str | None = None
    """In a form: the text as it was typed. `stored` is then the last value that could be read."""
    problem: Problem | None = None
    new_name = ""
    """A typed name that the catalog doesn't have."""
    change = ""
    """In a comparison: "changed", or "added" or "removed" for an item and everything in it."""
    moved_from = 0
    """In a comparison: the earlier position of a moved item, counted from 1."""
    identity = ""
    """Of an item. A removed one has none."""
    identities = Identities()
    has_new_answer = False

    def __init__(self, spec: Spec, stored: Any, parent: "Node | None" = None, index: int | None = None) -> None:
        self.spec = spec
        self.stored = stored
        self.parent = parent
        self.index = index
        self.pattern: str = addresses.join(parent.pattern, spec.name if index is None else "*") if parent else ""
        self.item_step = ""
        if parent:
            self.identities = parent.identities
            self.answers_by_pointer: Mapping[str | None, Answer] = parent.answers_by_pointer
        else:
            self.answers_by_pointer = {answer.about: answer for answer in stored.answers}

    @classmethod
    def from_record(cls, record: DesignRecord, identities: Identities | None = None) -> "Node":
        root = cls(RECORD_SPEC, record)
        root.identities = identities or Identities()
        return root

    @cached_property
    def children(self) -> list["Node"]:
        if self.spec.kind == "group":
            return [Node(spec, getattr(self.stored, spec.name), self) for spec in get_specs(self.spec.inner)]
        if self.spec.kind != "items":
            return []
        identities = self.identities.get(self.place, len(self.stored))
        rows = [self.build_row(part, index, identities[index]) for index, part in enumerate(self.stored)]
        for row, step in zip(rows, pointers.list_item_steps(self.stored), strict=True):
            row.item_step = step
        return rows

    def build_row(self, part: Part | None = None, index: int | None = None, identity: str = "") -> "Node":
        """Return an item for this list, without adding it. By default it is new and empty, and follows the last one."""
        index = len(self.children) if index is None else index
        row = Node(get_item_spec(self.spec), part or self.spec.inner(), self, index)
        row.item_step = pointers.format_index_step(index)
        row.identity = identity or create_identity()
        return row

    def set_rows(self, rows: list["Node"]) -> None:
        self.children = rows
        steps = pointers.list_item_steps([row.stored for row in rows])
        for index, row in enumerate(rows):
            row.index, row.item_step = index, steps[index]

    def __getitem__(self, name: str) -> "Node":
        if self.spec.kind != "group":
            raise KeyError(name)
        return self.children[_get_positions(self.spec.inner)[name]]

    def __iter__(self) -> Iterator["Node"]:
        return iter(self.children)

    @property
    def address(self) -> str:
        if self.parent is None:
            return ""
        return addresses.join(self.parent.address, self.spec.name if self.index is None else self.index)

    @property
    def pointer(self) -> str:
        if self.parent is None:
            return ""
        if self.index is None:
            return pointers.join(self.parent.pointer, self.spec.name)
        return self.parent.pointer + self.item_step

    @cached_property
    def place(self) -> str:
        """Where it is, by the identities of the items around it."""
        if self.parent is None:
            return ""
        return addresses.join(self.parent.place, self.spec.name if self.index is None else self.identity)

    @property
    def fragment(self) -> str:
        return pointers.to_fragment(self.pointer)

    @property
    def is_value(self) -> bool:
        return self.spec.part is None

    @property
    def is_typed(self) -> bool:
        """An attachment's hash follows from its file."""
        return self.is_value and self.pattern != "attachments.*.sha256"

    @cached_property
    def answer(self) -> Answer | None:
        """What stands in place of this value or block."""
        if not self.answers_by_pointer or self.pointer not in self.answers_by_pointer:
            return None
        if documents.dump(self.stored) not in (None, {}, []):
            return None
        return self.answers_by_pointer[self.pointer]

    @property
    def answer_text(self) -> str:
        return self.answer.text if self.answer else ""

    def set_answer(self, answer: Answer | None) -> None:
        if answer or self.pointer in self.answers_by_pointer or self.has_new_answer:
            self.answer, self.has_new_answer = answer, True

    @property
    def is_stated(self) -> bool:
        """Whether there is anything to show, apart from the blocks inside a part."""
        if self.spec.kind == "group":
            return any(child.is_stated for child in self.own_children)
        if self.spec.kind == "items":
            return bool(self.children)
        return self.stored not in (None, ()) or self.problem is not None or bool(self.answer_text)

    @property
    def earlier_self(self) -> "Node":
        return self

    @property
    def is_block(self) -> bool:
        return self.pattern in BLOCKS

    @property
    def block(self) -> Block:
        return BLOCKS[self.pattern]

    @property
    def own_children(self) -> list["Node"]:
        return [child for child in self.children if not child.is_block]

    def walk_block(self) -> Iterator["Node"]:
        yield self
        for child in self.own_children:
            yield from child.walk_block()

    def walk_up(self) -> Iterator["Node"]:
        yield self
        if self.parent:
            yield from self.parent.walk_up()

    def find_block(self) -> "Node":
        """Return the block that shows this place. For a mere group of blocks, that is its first."""
        if not self.is_block and self.spec.kind == "group" and not self.own_children:
            return self.children[0].find_block()
        return next((node for node in self.walk_up() if node.is_block), None) or self.children[0]

    @property
    def contract(self) -> "Node | None":
        return next((node for node in self.walk_up() if node.pattern == "contracts.*"), None)

    @property
    def numbers(self) -> list[int]:
        """The positions of the items around it, from the outside, counted from 1."""
        return [node.index + 1 for node in self.walk_up() if node.index is not None][::-1]

    @property
    def label(self) -> str:
        if self.index is None:
            return self.spec.heading
        if self.pattern == "answers.*" and self.stored.about:
            return f"{self.name_pointer(self.stored.about)} ({self.stored.text})"
        return f"{self.spec.label} {self.stored.item_key or self.index + 1}"

    @property
    def short_title(self) -> str:
        """What people call an item of a list."""
        if self.pattern == "contracts.*.operations.*" and self.stored.path:
            return f"{self.stored.method or ''} {self.stored.path}".strip()
        return self.stored.item_key or f"No. {self.numbers[-1]}"

    @property
    def block_title(self) -> str:
        if self.index is None:
            return self.block.title
        if self.pattern == "contracts.*.operations.*":
            return self.short_title
        if self.pattern == "notes.*" and self.stored.about and not self.stored.title:
            return f"Paragraph on {self.name_pointer(self.stored.about)}"
        return f"{self.block.title} {self.short_title}"

    def name_pointer(self, pointer: str) -> str:
        """Name another place of the same record in the document's words."""
        *_, root = self.walk_up()
        node = root.find_nearest(pointer)
        if node.pointer != pointer or node.pattern.startswith(("notes", "answers")):
            return labels.format_path(pointer)
        if node.is_block:
            return node.block_path
        return f"{node.block_path}, {node.label_in_block}"

    @property
    def block_path(self) -> str:
        """The title of its block, with that of the contract if the record has several."""
        block, contract = self.find_block(), self.contract
        if contract and contract is not block and contract.parent and len(contract.parent.children) > 1:
            return f"{contract.short_title}, {block.block_title}"
        return block.block_title

    @property
    def label_in_block(self) -> str:
        """The label with those of the rows and groups around it, such as "Response 201: Body schema"."""
        labels = [self.label]
        for node in self.walk_up():
            if node.is_block:
                break
            if node is not self and node.spec.kind == "group":
                labels.insert(0, node.label)
        return ": ".join(labels)

    def descend(self, address: str) -> "Node":
        node = self
        for step in address.split("."):
            node = next(row for row in node if row.index == int(step)) if step.isdigit() else node[step]
        return node

    def find_nearest(self, pointer: str) -> "Node":
        """Return the node at a pointer, or else the nearest one around it."""
        try:
            steps = pointers.split(pointer)
        except ValueError:
            return self
        node = self
        for step in steps:
            child = next((child for child in node if (child.item_step or child.spec.name) == step), None)
            if child is None:
                break
            node = child
        return node

    def find_nearest_place(self, place: str) -> "Node":
        """Return the node at a place, or else the nearest one around it."""
        node = self
        for step in place.split("."):
            child = next((child for child in node if (child.identity or child.spec.name) == step), None)
            if child is None:
                break
            node = child
        return node

    def find_place(self, place: str) -> "Node | None":
        node = self.find_nearest_place(place)
        return node if node.place == place else None

    @property
    def is_blank_row(self) -> bool:
        # A form has a row for every custom field that is defined.
        nodes = [self["value"]] if self.pattern == "overview.custom_fields.*" else self.walk_block()
        return all(node.stored in (None, ()) and not node.answer for node in nodes if node.is_value)
