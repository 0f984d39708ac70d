"""A block with all its fields. It is also how the document is written without JavaScript."""

import hashlib
import secrets
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from pydantic import ValidationError

from registry.design.record.base import MAX_LIST_LENGTH
from registry.design.record.findings import Problem
from registry.design.writing.identities import IDENTITY, MARK
from registry.document import sealing, table_layouts
from registry.document.blocks.listing import build_tree
from registry.document.fields import shown_units
from registry.document.inputs.edits import Edit, Outcome, TypedText, UnsavedText
from registry.document.nodes import NEW_ROW, Node
from registry.document.pasted import tables
from registry.document.pickers import Names
from registry.models import Revision


@dataclass(slots=True)
class BlockForm:
    node: Node
    revision: Revision
    names: Names
    focus: Node | None = None
    added: set[Node] = field(default_factory=set)
    """The fields that were under *Add* when the block was opened. They stay there, so nothing moves during typing."""
    unsaved: dict[Node, UnsavedText] = field(default_factory=dict)
    remarks: list[str] = field(default_factory=list)
    paste: Edit | None = None
    """A paste that waits for an answer."""
    question_html: str = ""

    @classmethod
    def open(cls, revision: Revision, place: str, names: Names) -> BlockForm | None:
        """Open the block of a place, with the focus there. A list of blocks has no form."""
        target = build_tree(revision.record, revision.identities).find_nearest_by_id(place)
        node = target.find_block()
        if node.block.prompt:
            return None
        if node.block.has_defined_rows:
            node.set_rows([*node.children, *names.list_missing_custom_rows(node)][:MAX_LIST_LENGTH])
        return cls(node, revision, names, focus=target)

    def show_outcome(self, outcome: Outcome) -> None:
        """Put the unsaved texts back into their fields, as far as those still exist."""
        root = self.node.root
        self.remarks = outcome.remarks
        for unsaved in outcome.unsaved:
            if unsaved.reason == "gone":
                continue
            node = root.find_by_id(unsaved.place) or insert_row(root, unsaved, self.names)
            if node and node.find_block() is self.node:
                node.typed, node.problem = unsaved.text, Problem("", unsaved.message)
                self.unsaved[node] = unsaved
        self.focus = next(iter(self.unsaved), self.focus)

    @property
    def sealed_base(self) -> str:
        """The hidden field `base`: signed data on what each control stands for and showed, by its name."""
        controls = {}
        for node in self._iter_values():
            control = {"place": node.id, "seen": self.names.write(node)}
            if unsaved := self.unsaved.get(node):
                control |= {"seen": unsaved.seen, "theirs": unsaved.theirs}
            controls[node.address] = control
        revision, window = self.revision, secrets.token_hex(5)
        return sealing.seal(
            {
                "integration": revision.integration_id,
                "seen_edits": revision.edit_count if revision.may_change else 0,
                "block": self.node.id,
                "window": window,
                "controls": controls,
            }
        )

    def _iter_values(self) -> Iterator[Node]:
        for node in self.node.walk_block():
            if node.is_typed:
                yield node
            elif table_layouts.is_table(node):
                yield from node.build_row(identity=NEW_ROW).own_children


def insert_row(root: Node, typed: TypedText, names: Names) -> Node | None:
    """Give a table the row that a text was typed into, and return the text's cell."""
    row_place = typed.place.rpartition(".")[0]
    list_place, _, identity = row_place.rpartition(".")
    items = root.find_by_id(list_place)
    if items is None or not table_layouts.is_table(items) or root.find_by_id(row_place):
        return None
    if identity == NEW_ROW or not IDENTITY.fullmatch(identity):
        return None
    rows = list(items)
    if items.find_block().block.has_defined_rows:
        rows += [row for row in names.list_missing_custom_rows(items) if row.identity == identity]
    else:
        index = next((index + 1 for index, row in enumerate(rows) if row.id == typed.row_above), len(rows))
        rows.insert(index, items.build_row(identity=identity))
    items.set_rows(rows)
    return root.find_by_id(typed.place)


def read_posted_form(post: Mapping[str, str], revision: Revision) -> tuple[str, Edit] | None:
    """Return the block's place and the edit, or None if the form arrived incomplete. Its base is its last field."""
    base = sealing.unseal(post.get("base", ""))
    if not isinstance(base, dict) or base.get("integration") != revision.integration_id:
        return None
    typed_texts = []
    for name, control in base["controls"].items():
        # After a clash with a colleague's edit, `take-…` says whose value to keep.
        text = post.get(name, control["seen"]).replace("\r\n", "\n")
        choice = post.get(f"take-{name}")
        if text == control["seen"] or choice == "theirs":
            continue
        text = shown_units.add_unit(text, post.get(f"unit.{name}", ""))
        place = control["place"].replace(f".{NEW_ROW}.", f".{MARK}{base['window']}.")
        typed = TypedText(place=place, text=text, seen=control["seen"], is_new_row=not control["seen"])
        if choice == "mine":
            typed.seen = control.get("theirs", typed.seen)
        typed_texts.append(typed)
    verb, _, place = post.get("act", post.get("waiting_act", "")).partition(":")
    text = post.get(f"pasted.{place}", "")
    if post.get("paragraph", "").strip():
        # Whichever button was pressed, this text must not be lost.
        verb, place, text = "explain", base["block"], post["paragraph"]
    try:
        edit = Edit(
            key=hashlib.sha256(ascii(sorted(post.items())).encode()).hexdigest()[:32],
            window=base["window"],
            texts=typed_texts,
            verb=verb,
            place=place,
            text=text,
            answers={name: post[name] for name in post if name.startswith(tables.PREFIX)},
            seen_edits=base["seen_edits"],
        )
    except ValidationError:
        return None
    return base["block"], edit
