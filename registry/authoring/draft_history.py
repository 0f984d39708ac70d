"""Stores what each save of a draft changed, and rebuilds the draft as it was.

A `FlatDraft` has the draft's values by their places. A change has one place, with its value before and after.
"""

import json
from collections.abc import Iterable
from datetime import datetime

from registry.design import secret_text
from registry.design.writing.drafts import FlatDraft, put_first
from registry.design.writing.secret_changes import remove_secrets
from registry.models import DraftEdit, PendingComment, Person, Revision, Thread


def flatten(revision: Revision) -> FlatDraft:
    return FlatDraft.from_document(revision.document, revision.identities)


def append(draft: Revision, after: FlatDraft, entry: DraftEdit, *, by: Person, at: datetime) -> None:
    """Add `entry` with the changes that lead to `after`. The caller has locked the draft, and then writes it."""
    if draft.edit_count == 0:
        _place_comments(draft)
    draft.edit_count += 1
    entry.changes = put_first(map(remove_secrets, after.list_changes_since(flatten(draft))), entry.place)
    # This is the response to the edit's request, which a repeat of that request gets again.
    if entry.answer:
        entry.answer = json.dumps(secret_text.change_texts(json.loads(entry.answer), secret_text.mask_unfinished))
    entry.revision, entry.number, entry.by, entry.at = draft, draft.edit_count, by, at
    entry.save()
    draft.store_identities(after.identities)


def _place_comments(draft: Revision) -> None:
    """Fill in the `place` of comments that only have a pointer, because they predate the IDs of the draft's items."""
    comments: Iterable[Thread | PendingComment] = [
        *Thread.objects.filter(revision=draft),
        *PendingComment.objects.filter(revision=draft),
    ]
    for comment in comments:
        if not comment.place:
            comment.place = draft.find_place_id(comment.path)
            comment.save(update_fields=("place",))


def rebuild(revision: Revision, number: int) -> FlatDraft:
    """Return the draft as it was after the edit with this number. 0 is its beginning."""
    flat = flatten(revision)
    later_edits = revision.edits.filter(number__gt=number, number__lte=revision.edit_count)
    for changes in later_edits.values_list("changes", flat=True):
        flat.take_back(changes)
    return flat


def find_last_edit(revision: Revision, place: str) -> DraftEdit | None:
    return revision.edits.filter(changes__contains=[{"place": place}]).select_related("by").first()


def prune() -> None:
    open_revisions = Revision.objects.filter(state__in=(Revision.State.DRAFT, Revision.State.IN_REVIEW))
    DraftEdit.objects.exclude(revision__in=open_revisions).delete()
