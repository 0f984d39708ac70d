"""The locked draft while one edit is applied to it.

A node's `stored` is its value, and a row's `identity` the ID that outlasts renames. A window is the browser tab that
sent an edit.
"""

from collections.abc import Iterator
from typing import Any

from registry.authoring import draft_history
from registry.design.record import DesignRecord
from registry.design.writing.drafts import Draft
from registry.design.writing.identities import is_within
from registry.document.blocks.listing import build_tree
from registry.document.inputs.edits import Edit, Outcome
from registry.document.nodes import Node
from registry.document.pickers import Names
from registry.models import DraftEdit, Person, Revision
from registry.support.errors import Conflict


class Workspace:
    """An edit changes the nodes below `root`, or replaces the whole draft."""

    def __init__(self, revision: Revision, edit: Edit, by: Person) -> None:
        self.revision = revision
        self.edit = edit
        self.by = by
        self.names = Names(revision.record)
        self.outcome = Outcome()
        self.replace_draft(revision.draft)

    def replace_draft(self, draft: Draft) -> None:
        self.draft = draft
        self.root = build_tree(draft.record, draft.identities)

    def replace_record(self, record: DesignRecord, *, has_only_grown: bool = False) -> None:
        identities = self.draft.identities.follow(self.draft.record, record, has_only_grown=has_only_grown)
        self.replace_draft(Draft(record, identities))

    def collect_nodes(self) -> None:
        """Rebuild the draft from the current values of the nodes."""
        lists: dict[str, list[str]] = {}
        record = self._collect(self.root, lists)
        if answered_nodes := list(_iter_newly_answered(self.root)):
            self._write_answers(answered_nodes, record, lists)
            record = self._collect(self.root, lists)
        if lists or record != self.draft.record:
            self.replace_draft(Draft(record, self.draft.identities.replace(lists)))

    def _write_answers(self, nodes: list[Node], record: DesignRecord, lists: dict[str, list[str]]) -> None:
        """Store the nodes' new answers, such as "not known", in the record's list `answers`.

        The same edit may have named the row, so an answer gets the pointer that its place has now.
        """
        items = self.root["answers"]
        new_root = build_tree(record, self.draft.identities.replace(lists))
        old_pointers = {node.pointer for node in nodes}
        rows = [row for row in items if row.stored.about not in old_pointers]
        for node in nodes:
            if node.answer and (new_node := new_root.find_by_id(node.id)):
                rows.append(items.build_row(node.answer.model_copy(update={"about": new_node.pointer})))
        items.set_rows(rows)

    def _collect(self, node: Node, lists: dict[str, list[str]]) -> Any:
        """Return the node's value with the changes below it, and add the lists whose rows have changed to `lists`.

        A node builds its children on first use, so one that hasn't done so is unchanged.
        """
        if node.is_value or "children" not in vars(node):
            return node.stored
        if node.spec.kind == "group":
            return node.stored.model_copy(update={child.spec.name: self._collect(child, lists) for child in node})
        identities = [row.identity for row in node]
        if identities != node.identities.get(node.id, len(node.stored)):
            lists[node.id] = identities
        return tuple(self._collect(row, lists) for row in node)

    def require_node(self, place: str) -> Node:
        node = self.root.find_by_id(place)
        if node is None:
            raise Conflict(self.describe_deletion(place), "")
        return node

    def find_missing_item(self, place: str) -> str:
        """Return the place of the outermost item around a place that the draft no longer has."""
        list_place = self.root.find_nearest_by_id(place).id
        identity = place.removeprefix(f"{list_place}.").partition(".")[0]
        return f"{list_place}.{identity}"

    def describe_deletion(self, place: str) -> str:
        items = self.root.find_nearest_by_id(place)
        if items.spec.kind != "items":
            return "The record has no such part."
        deletion = draft_history.find_last_edit(self.revision, self.find_missing_item(place))
        return f"{self.name_author(deletion)} deleted this {items.spec.inner.TITLE.lower()}."

    @property
    def seen_edits(self) -> int:
        """The number of edits that the page showed.

        The page of an approved version sends 0, for the draft to come. It has seen all that led to that version.
        """
        if self.revision.may_change:
            return self.edit.seen_edits
        return self.edit.seen_edits or self.revision.edit_count

    def require_seen(self, node: Node) -> None:
        """Refuse the edit if another window has changed something inside the node since the page was drawn."""
        later_edits = self.revision.edits.filter(number__gt=self.seen_edits)
        for later_edit in later_edits.select_related("by"):
            if self.is_from_this_window(later_edit):
                continue
            for change in later_edit.changes:
                if change["place"] != node.id and is_within(change["place"], node.id):
                    raise Conflict(f"{self.name_author(later_edit)} changed {node.label} meanwhile.", "Read it first.")

    def require_seen_order(self, items: Node) -> None:
        """Refuse a paste if rows have moved since the page was drawn, because its cells would land in other rows.

        That includes the author's own move, which their page may not show yet.
        """
        seen_order = draft_history.rebuild(self.revision, self.seen_edits).lists.get(items.id, [])
        if [row.identity for row in items if row.identity in seen_order] != seen_order:
            raise Conflict(
                f"The rows of {items.label} have moved meanwhile.", "Check that you are pasting into the right row."
            )

    def is_from_this_window(self, entry: DraftEdit | None) -> bool:
        if entry is None or not entry.window:
            return False
        return entry.window == self.edit.window and entry.by_id == self.by.pk

    def name_author(self, entry: DraftEdit | None) -> str:
        if entry is None:
            return "Someone"
        if self.is_from_this_window(entry):
            return "You"
        if entry.by_id == self.by.pk:
            return "You, in another place,"
        return entry.by.name


def _iter_newly_answered(node: Node) -> Iterator[Node]:
    if node.has_new_answer:
        yield node
    for child in vars(node).get("children", ()):
        yield from _iter_newly_answered(child)
