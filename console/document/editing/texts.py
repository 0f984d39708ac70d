"""Writes typed texts into the values that they were aimed at. A text that can't go there is handed back.

A text has `seen`, which is what its control had before. `work.names.write` returns a node's value as a control shows
it, and `read_text` parses a text into a node, or sets the node's `problem`.
"""

from collections.abc import Iterable

from console.document.editing.workspace import Workspace
from registry.access import permissions
from registry.authoring import draft_history
from registry.document import table_layouts
from registry.document.block_form import insert_row
from registry.document.inputs import typed_values
from registry.document.inputs.edits import Reason, TypedText, UnsavedText
from registry.document.nodes import Node
from registry.models import DraftEdit


def write_texts(work: Workspace) -> None:
    nodes = []
    for typed in work.edit.texts:
        node = work.root.find_by_id(typed.place)
        if node is None and _may_add_row(work, typed):
            node = insert_row(work.root, typed, work.names)
        if node is None or not node.is_typed:
            if typed.text.strip():
                work.outcome.unsaved.append(hand_back(typed, "gone", work.describe_deletion(typed.place)))
        elif conflict := _find_conflict(work, node, typed):
            work.outcome.unsaved.append(conflict)
        else:
            typed_values.read_text(node, typed.text, work.names)
            nodes.append(node)
    finish_typing(work, nodes)


def hand_back(typed: TypedText, reason: Reason, message: str) -> UnsavedText:
    return UnsavedText(**dict(typed), reason=reason, message=message)


def _may_add_row(work: Workspace, typed: TypedText) -> bool:
    """Whether typing may create a missing row.

    A row that was only emptied in this window is still on the page, so it may return. A deleted row stays deleted.
    """
    if typed.place.startswith("overview.custom_fields."):
        return True
    row_place = typed.place.rpartition(".")[0]
    deletion = draft_history.find_last_edit(work.revision, row_place)
    if deletion is None:
        return typed.is_new_row
    was_emptied = deletion.kind == DraftEdit.Kind.EDIT and deletion.place != row_place
    return was_emptied and work.is_from_this_window(deletion)


def _find_conflict(work: Workspace, node: Node, typed: TypedText) -> UnsavedText | None:
    """Return the text as a clash if its value was changed elsewhere since the page showed it."""
    saved_text = work.names.write(node)
    if saved_text in (typed.seen, typed.text):
        return None
    # An answer is stored in a row of its own.
    answer_places = [row.id for row in work.root["answers"] if row.stored is node.answer]
    last_edit = draft_history.find_last_edit(work.revision, next(iter(answer_places), node.id))
    if work.is_from_this_window(last_edit):
        return None
    conflict = hand_back(typed, "clash", f"{work.name_author(last_edit)} changed this too. Choose which value to keep.")
    conflict.label, conflict.theirs = node.label_in_block, saved_text
    return conflict


def finish_typing(work: Workspace, nodes: Iterable[Node]) -> None:
    """Complete the blocks of these values, and report each text as saved or unreadable. Blank rows aren't saved."""
    nodes = list(nodes)
    for block in dict.fromkeys(node.find_block() for node in nodes):
        work.outcome.remarks += block.block.complete(block, work.draft.record, work.names)
    for node in nodes:
        if node.problem:
            work.outcome.unsaved.append(_describe_unreadable(work, node))
        else:
            work.outcome.saved[node.id] = work.names.write(node)
    for row in dict.fromkeys(node.parent for node in nodes):
        if row and row.parent and table_layouts.is_table(row.parent) and row.is_blank_row:
            row.parent.set_rows([other for other in row.parent if other is not row])
    work.collect_nodes()


def _describe_unreadable(work: Workspace, node: Node) -> UnsavedText:
    assert node.problem is not None
    unsaved = UnsavedText(
        place=node.id,
        text=node.typed or "",
        seen=work.names.write(node),
        label=node.label_in_block,
        reason="unreadable",
        message=f"{node.problem.message}. {node.problem.fix}".strip(),
    )
    row = node.parent
    if row and row.parent and row.index is not None:
        unsaved.is_new_row = row.is_blank_row
        if row.index > 0:
            unsaved.row_above = row.parent.children[row.index - 1].id
    if node.new_name:
        if node.spec.suggestions == "systems" or permissions.may_manage_catalog(work.by):
            unsaved.reason = "new_name"
        else:
            unsaved.message += " Choose another team, or ask an administrator to add it."
    return unsaved
