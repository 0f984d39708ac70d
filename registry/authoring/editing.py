"""Applies an author's edit to the newest version, which becomes a draft if it was approved."""

from collections.abc import Callable

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.authoring import draft_history, revisions
from registry.design.record import documents
from registry.design.writing import annotations, deriving, fillers
from registry.design.writing.drafts import Draft, FlatDraft
from registry.models import DraftEdit, Integration, Person, Revision, locks

Edit = Callable[[Revision], Draft]


@transaction.atomic
def apply(integration: Integration, edit: Edit, entry: DraftEdit, *, by: Person) -> Revision:
    """Run `edit` on the newest version under the lock, so that it sees every earlier save. Return that version.

    `entry` is added to the draft's history. If its key is there already, the request is a repeat: nothing is saved, and
    `entry` gets the earlier answer. Values derived from an edit are saved with it. An edit that changes nothing starts
    no draft.
    """
    permissions.require_writer(by, integration)
    locked_integration = locks.lock_integration(integration.pk)
    revision = locked_integration.revisions.select_for_update(no_key=True).get(pk=locked_integration.current_id or 0)
    if entry.key and (first_entry := revision.edits.filter(key=entry.key).defer("changes").first()):
        entry.answer = first_entry.answer
        return revision
    before = revision.draft
    after = edit(revision)
    if entry.kind == DraftEdit.Kind.EDIT and _differs(before, after):
        after = _derive(before, after)
    if not _differs(before, after):
        if entry.kind in (DraftEdit.Kind.UNDO, DraftEdit.Kind.REDO) and revision.may_change:
            # Sent again, it would go one step further back.
            _save_beside_record(revision, after, entry, by=by)
        return revision
    record = revisions.parse(documents.dump(after.record))
    if revision.pk == locked_integration.in_force_id:
        locked_integration, revision = locks.lock_revision(revisions.start_draft(locked_integration, by=by).pk)
    revisions.require_open(locked_integration, revision)
    if record == before.record:
        _save_beside_record(revision, after, entry, by=by)
        return revision
    revisions.replace(locked_integration, revision, record, by=by, identities=after.identities, entry=entry)
    revision.record = record
    return revision


def _differs(before: Draft, after: Draft) -> bool:
    return (before.record, before.identities) != (after.record, after.identities)


def _derive(before: Draft, edited: Draft) -> Draft:
    """Return the draft with the values that follow from the edit."""
    edited = fillers.unmark_renamed(before, edited)
    record = deriving.derive(before.record, edited.record)
    identities = edited.identities.follow(edited.record, record, has_only_grown=True)
    return annotations.follow_places(before, Draft(record, identities))


def _save_beside_record(revision: Revision, after: Draft, entry: DraftEdit, *, by: Person) -> None:
    """Store the line of history and the identities of an edit that leaves the record as it is. No event is logged."""
    flat = FlatDraft.from_document(revision.document, after.identities)
    draft_history.append(revision, flat, entry, by=by, at=timezone.now())
    revision.save(update_fields=("stored_identities", "edit_count"))
