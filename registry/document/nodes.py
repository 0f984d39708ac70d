"""A place as the document shows it, and the block in which it stands."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import ClassVar

from registry.catalog.catalog_names import MODELS
from registry.design.phrases import lower_first
from registry.design.record import DesignRecord
from registry.design.record.field_names import find_name, spell_path
from registry.design.record.findings import Problem
from registry.document.answered_places import AnsweredNode
from registry.document.pickers import Names

NEW_ROW = "~new"
"""Stands for the identity of a table's empty last row, until something is typed into it."""
_NOT_TYPED = ("attachments.*.sha256", "contracts.*.idempotent_by_nature", "contracts.*.retries_only_queries")


class Node(AnsweredNode):
    """A place in the record, whose children templates reach by field name. `blocks.listing.build_tree` makes them."""

    BLOCKS: ClassVar[Mapping[str, Block]]
    OUTER_PATTERNS: ClassVar[set[str]]
    """The address patterns of the places that have blocks inside them."""

    typed: str | None = None
    """In a form: the text as it was typed. `stored` is then the last value that could be read."""
    problem: Problem | None = None
    new_name = ""
    """A typed name that the catalog doesn't have."""
    change = ""
    """In a comparison: "changed", or "added" or "removed" for an item and everything in it."""
    moved_from = 0
    """In a comparison: the earlier position of a moved item, counted from 1."""
    catalog_names: Names | None = None
    """On the root of a document that people read: the names for rows whose key is a slug."""

    @property
    def is_typed(self) -> bool:
        """Whether it has a control. A hash follows from its file, and two values are chosen under *Idempotent*."""
        return self.is_value and self.pattern not in _NOT_TYPED

    @property
    def is_stated(self) -> bool:
        """Whether there is anything to show, apart from the blocks inside a part."""
        if self.spec.kind == "group":
            return any(child.is_stated for child in self.own_children)
        if self.spec.kind == "items":
            return bool(self.children)
        return self.stored not in (None, ()) or self.problem is not None or bool(self.answer_text)

    @property
    def earlier_self(self) -> Node:
        return self

    @property
    def is_block(self) -> bool:
        return self.pattern in self.BLOCKS

    @property
    def block(self) -> Block:
        return self.BLOCKS[self.pattern]

    @property
    def own_children(self) -> list[Node]:
        return [child for child in self.children if not child.is_block]

    def walk_block(self) -> Iterator[Node]:
        yield self
        for child in self.own_children:
            yield from child.walk_block()

    def walk_blocks(self) -> Iterator[Node]:
        """Yield the blocks inside it, without building the nodes of their values."""
        for child in self if self.pattern in self.OUTER_PATTERNS else ():
            if child.is_block:
                yield child
            yield from child.walk_blocks()

    def find_block(self) -> Node:
        """Return the block that shows this place. For a group that only contains blocks, return the first of them."""
        if not self.is_block and self.spec.kind == "group" and not self.own_children:
            return self.children[0].find_block()
        return next((node for node in self.walk_up() if node.is_block), None) or self.children[0]

    @property
    def label(self) -> str:
        if self.index is None:
            return find_name(self.pattern) or self.spec.heading
        if self.pattern == "answers.*" and self.stored.about:
            return f"{self.name_pointer(self.stored.about)} ({self.stored.text})"
        key = self.stored.item_key
        if key != self.stored.full_key and self.parent and sum(row.stored.item_key == key for row in self.parent) > 1:
            key = self.stored.full_key
        return f"{self.spec.label} {self._name_key(key) if key else self.index + 1}"

    def _name_key(self, key: str) -> str:
        kind = self[self.stored.KEY].spec.suggestions if self.stored.KEY else ""
        if self.root.catalog_names is None or kind not in MODELS:
            return key
        return self.root.catalog_names.get_by_slug(kind).get(key, key)

    @property
    def short_title(self) -> str:
        """What people call an item of a list."""
        return self.block.name_item(self)

    @property
    def block_title(self) -> str:
        return self.block.write_title(self)

    @property
    def is_removable(self) -> bool:
        """Whether an answer can replace this block. An item of a list is deleted instead."""
        return self.index is None and not self.block.is_essential and self.block.asked_for != "never"

    def find_subject(self, pointer: str) -> Node | None:
        """Return the place that a note or an answer is about. In a comparison, it may have its earlier name."""
        return self.root.find(pointer)

    def name_pointer(self, pointer: str) -> str:
        """Name another place of the same record in the document's words."""
        node = self.root.find_subject(pointer)
        if node is None or node.pattern.startswith(("notes", "answers")):
            return spell_path(pointer)
        return node.full_name

    @property
    def full_name(self) -> str:
        """What it is called away from its block."""
        if self.is_block:
            return self.block_path
        if find_name(self.pattern) and self.find_block().index is None and not self.pattern.startswith("topics."):
            return self._add_contract(self.label_in_block)
        row = self.parent if self.index is None else self
        if row is None or row.index is None or row.is_block:
            return f"{self.block_path}, {self.label_in_block}"
        name = row.label if row is self else f"{self.label} of {lower_first(row.label)}"
        if row.parent and row.parent.is_block:
            return self._add_contract(name)
        return f"{self.block_path}, {name}"

    @property
    def block_path(self) -> str:
        return self._add_contract(self.find_block().block_title)

    def _add_contract(self, name: str) -> str:
        """Prefix the name with its contract, if the record has several."""
        contract = self.contract
        if contract and contract is not self.find_block() and contract.parent and len(contract.parent.children) > 1:
            return f"{contract.short_title}, {name}"
        return name

    @property
    def label_in_block(self) -> str:
        """The label with those of the rows and groups around it, such as "Response 201: Body schema"."""
        labels = [self.label]
        named = (self, self.parent) if find_name(self.pattern) else (self,)
        for node in self.walk_up():
            if node.is_block:
                break
            if node not in named and node.spec.kind == "group":
                labels.insert(0, node.label)
        return ": ".join(labels)

    @property
    def is_blank_row(self) -> bool:
        # A form has a row for every custom field that is defined.
        nodes = [self["value"]] if self.pattern == "overview.custom_fields.*" else self.walk_block()
        return all(node.stored in (None, ()) and not node.answer for node in nodes if node.is_value)


@dataclass(frozen=True)
class Block:
    """What a block does unless its own class in `blocks` says otherwise."""

    title: str
    template: str
    """Its layout in templates/document/blocks/. Values that the layout doesn't place are listed below it."""
    heading_level: int = 3
    """0 if the layout has its own heading, or needs none."""
    asked_for: str = "all"
    """Whether it shows blanks while it is empty: see `Drawing.is_asked_for`."""
    prompt: str = ""
    """For a list whose items are blocks: what to type to add one. Its layout is the form for that."""
    is_row: bool = False
    """Whether its heading is the label of a row, with the sentences beside it."""
    is_essential: bool = False
    """Whether a real value is required, so that "not known" isn't accepted."""
    folds_in_long_list: bool = False
    takes_paragraph: bool = True
    takes_files: bool = False
    has_test_results: bool = False
    is_stacked: bool = False
    """Whether each row of its table takes several lines."""
    pages: Mapping[str, str] = field(default_factory=dict)
    """The console's pages to which its fields link."""
    web_link: str = ""
    """The field whose value is a web page."""
    has_defined_rows: bool = False
    """Whether its rows are the custom fields that administrators have defined."""

    line_template = ""
    """The part of the layout that stays visible while the rest is folded."""
    buttons_template = ""
    """Further buttons under *Add*."""
    question_template = ""
    """What its author is asked below its values."""
    fallbacks_template = "document/blocks/fallbacks.html"
    """Where `describe_fallbacks` stands."""
    shows_alerts = False
    """Whether the record's alerts stand below its values, each with its receivers."""

    def name_item(self, node: Node) -> str:
        return node.stored.item_key or f"No. {node.numbers[-1]}"

    def write_title(self, node: Node) -> str:
        if node.index is None:
            return self.title
        return f"{self.title} {self.name_item(node)}"

    def is_offered(self, node: Node) -> bool:
        """Whether authors can add it while it is empty."""
        return True

    def summarize(self, node: Node) -> str:
        """Return what stands beside its title while it is folded."""
        return getattr(node.stored, "summary", None) or ""

    def list_showing_blocks(self, node: Node, changed_id: str) -> list[Node]:
        """Return the blocks to draw anew after a change in this one."""
        return [node]

    def find_follower(self, node: Node) -> Node | None:
        """Return the block whose repairs are offered while this one is open."""
        return None

    def name_blank(self, row: Node, name: str, blank: str, names: Names) -> str:
        """Return the name of a blank cell of its table."""
        return blank

    def name_mark(self, row: Node, name: str) -> str:
        """Return what a cell of its table means for the SDKs, if that stands beside its value."""
        return ""

    def asks_for_column(self, name: str, names: Names) -> bool:
        """Whether authors see a column that its table usually leaves out."""
        return False

    def describe_fallbacks(self, node: Node) -> str:
        """Say what the SDKs do where it states no value."""
        return ""

    def complete(self, node: Node, record: DesignRecord, names: Names) -> list[str]:
        """Fill the other fields that a typed value implies. Return remarks on what was left out.

        `node.stored` is still the block as it was before.
        """
        return []

    def explain(self, cell: Node, problem: Problem) -> Problem:
        """Give better advice on a text that can't be read."""
        return problem

    def name_change(self, part: Node, names: Names) -> str:
        """Name a place inside it for the list of changes."""
        return part.full_name

    def list_risky_parts(self, node: Node) -> list[Node]:
        """Return what the list of changes names separately when the whole block is new."""
        return []
