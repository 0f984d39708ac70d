"""The buttons that go back in the history: undo, redo, and bringing a deleted item back."""

from console.document.editing.edit_names import name_changes
from console.document.editing.workspace import Workspace
from registry.authoring import draft_history, undoing
from registry.design.writing.identities import is_within
from registry.document.pickers import Names
from registry.support.errors import Conflict


def undo(work: Workspace) -> None:
    _report(work, undoing.undo(work.revision, by=work.by), "undone")


def redo(work: Workspace) -> None:
    _report(work, undoing.redo(work.revision, by=work.by), "redone")


def revive(work: Workspace) -> None:
    """Bring back the deleted item that a text was typed into."""
    if work.root.find_by_id(work.edit.place):
        return
    item_place = work.find_missing_item(work.edit.place)
    deletion = draft_history.find_last_edit(work.revision, item_place)
    if deletion is None:
        raise Conflict("The history of this draft doesn't have it.", "Copy your text.")
    flat = draft_history.flatten(work.revision)
    flat.take_back(change for change in deletion.changes if is_within(change["place"], item_place))
    work.replace_draft(flat.to_draft())
    work.names = Names(work.draft.record)


def _report(work: Workspace, reversal: undoing.Reversal, participle: str) -> None:
    """Apply an undo or a redo, and say what it did. Its `obstacle` is who has changed the value since."""
    if work.edit.texts:
        raise Conflict(f"Nothing was {participle}.", "Save or discard what you typed first.")
    if not reversal.changes:
        work.outcome.remarks.append(f"You have nothing to {work.edit.verb}.")
        return
    earlier_root = work.root
    work.replace_draft(reversal.draft)
    subject = name_changes(reversal.changes, work.root, earlier_root)
    if reversal.obstacle:
        work.outcome.remarks.append(f"Not {participle}: {subject}. {reversal.obstacle} has changed it since.")
    else:
        work.outcome.remarks.append(f"{participle.capitalize()}: {subject}.")
    if reversal.lacks_secret:
        work.outcome.remarks.append("A possible secret was left out, because the history doesn't store secrets.")
    work.outcome.focus = work.root.find_nearest_by_id(reversal.changes[0]["place"]).id
