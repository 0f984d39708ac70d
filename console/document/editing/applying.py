"""Applies one edit, from the script or from a plain form."""

from console.document import page
from console.document.editing import actions, texts
from console.document.editing.workspace import Workspace
from console.document.version_view import VersionView
from console.integration import discussion
from registry.authoring import editing
from registry.design import secret_text
from registry.design.record.findings import InvalidRecord
from registry.design.writing import leftovers
from registry.design.writing.drafts import Draft
from registry.document.inputs import typed_values
from registry.document.inputs.edits import Edit, Outcome
from registry.document.pasted import UnreadableText
from registry.document.pasted.lacking_rows import UnclearRemoval
from registry.document.pasted.tables import UnclearTable
from registry.models import DraftEdit, Revision
from registry.support.errors import Conflict, DomainError
from registry.support.validation import is_storable


def apply_edit(view: VersionView, edit: Edit) -> tuple[VersionView, Outcome]:
    """Return the view after the edit, and the outcome. A refused edit changes nothing, and returns all typed text."""
    entry = DraftEdit(key=edit.key, window=edit.window, turn=edit.turn)
    if edit.verb in (DraftEdit.Kind.UNDO, DraftEdit.Kind.REDO):
        entry.kind = edit.verb
    outcome: Outcome | None = None

    def change(revision: Revision) -> Draft:
        nonlocal outcome
        work = Workspace(revision, edit, view.user)
        _run(work)
        outcome = work.outcome
        if entry.kind == DraftEdit.Kind.EDIT:
            outcome.remarks += leftovers.describe_leftovers(revision.record, work.draft.record)
        entry.place = edit.place or outcome.focus or next(iter(outcome.saved), "")
        entry.answer = outcome.model_dump_json(exclude={"saved"}, exclude_defaults=True)
        return work.draft

    try:
        revision = editing.apply(view.integration, change, entry, by=view.user)
    except (UnclearTable, UnclearRemoval) as unclear:
        return view, _refuse(edit, str(unclear)).model_copy(update={"question": unclear.question})
    except (UnreadableText, InvalidRecord) as error:
        return view, _refuse(edit, typed_values.describe_error(error))
    except DomainError as error:
        return view, _refuse(edit, discussion.describe_error(error, "record").strip())
    # `change` isn't called for an edit that was applied before. `entry` then has the stored answer.
    return page.continue_with(view, revision), outcome or _repeat_outcome(entry, edit)


def _repeat_outcome(entry: DraftEdit, edit: Edit) -> Outcome:
    """Return the stored outcome of an edit that was sent twice.

    Secrets are masked in the stored answer, so the texts that it hands back come from the edit that was sent again.
    """
    outcome = Outcome.model_validate_json(entry.answer)
    typed_texts = {typed.place: typed.text for typed in edit.texts}
    for unsaved in outcome.unsaved:
        if secret_text.MASK in unsaved.text:
            unsaved.text = typed_texts.get(unsaved.place, unsaved.text)
    return outcome


def _run(work: Workspace) -> None:
    if not is_storable(work.edit.text):
        raise Conflict("The text contains a character that cannot be displayed (U+0000).", "Remove it.")
    if action := actions.BEFORE_TEXTS.get(work.edit.verb):
        action(work)
    texts.write_texts(work)
    if action := actions.AFTER_TEXTS.get(work.edit.verb):
        action(work)
        work.collect_nodes()


def _refuse(edit: Edit, message: str) -> Outcome:
    outcome = Outcome(unsaved=[texts.hand_back(typed, "refused", message) for typed in edit.texts])
    if edit.verb in actions.AFTER_TEXTS:
        outcome.refusal = message
    return outcome
