"""Goes back and forth through one person's edits of a draft, and leaves those of colleagues alone.

These functions run inside an edit (`editing.apply`), which holds the lock and saves the result.

Edits with the same `turn` are taken back together. A side of a change is a list that begins with the value, or None.
"""

from dataclasses import dataclass, field
from typing import Any

from django.db.models import QuerySet

from registry.authoring import draft_history
from registry.design.writing.drafts import Change, Draft, FlatDraft, is_about_item, put_first
from registry.design.writing.identities import is_within
from registry.design.writing.secret_changes import clean_side
from registry.models import DraftEdit, Person, Revision

Kind, State = DraftEdit.Kind, DraftEdit.State


@dataclass(frozen=True, slots=True)
class Reversal:
    draft: Draft
    changes: list[Change] = field(default_factory=list)
    """The changes that were to be taken back. Empty if nothing is left."""
    obstacle: str = ""
    """The name of the colleague whose later edit prevents it."""
    lacks_secret: bool = False
    """Whether the earlier text had a key, which doesn't come back."""


def undo(revision: Revision, *, by: Person) -> Reversal:
    return _take_back_newest(revision, _select_own(revision, by).exclude(kind=Kind.UNDO))


def redo(revision: Revision, *, by: Person) -> Reversal:
    """Reverse the user's latest undo, unless they have made a new edit since."""
    own_edits = _select_own(revision, by)
    undone = own_edits.filter(kind=Kind.UNDO)
    if last_edit := own_edits.exclude(kind__in=(Kind.UNDO, Kind.REDO)).defer("changes").first():
        undone = undone.filter(number__gt=last_edit.number)
    return _take_back_newest(revision, undone)


def _select_own(revision: Revision, person: Person) -> QuerySet[DraftEdit]:
    if revision.approved_at:
        return DraftEdit.objects.none()
    return revision.edits.filter(by=person).exclude(changes=[])


def _take_back_newest(revision: Revision, candidates: QuerySet[DraftEdit]) -> Reversal:
    candidates = candidates.filter(state=State.IN_EFFECT)
    while newest := candidates.first():
        turn = candidates.filter(pk=newest.pk)
        if newest.turn:
            turn = candidates.filter(turn=newest.turn)
        flat = draft_history.flatten(revision)
        first_changes: dict[str, Change] = {}
        for edit in list(turn):
            if obstacle := _find_obstacle(revision, edit, flat):
                turn.update(state=State.PASSED_OVER)
                return Reversal(revision.draft, edit.changes, obstacle)
            flat.take_back(edit.changes)
            first_changes |= {change["place"]: change for change in edit.changes}
        incomplete_changes = [change for change in first_changes.values() if change.get("had_secret")]
        turn.update(state=State.TAKEN_BACK)
        # Typing that ended with the text that it began with is no step.
        if changes := draft_history.flatten(revision).list_changes_since(flat) or incomplete_changes:
            return Reversal(flat.to_draft(), put_first(changes, newest.place), lacks_secret=bool(incomplete_changes))
    return Reversal(revision.draft)


def _find_obstacle(revision: Revision, edit: DraftEdit, flat: FlatDraft) -> str:
    """Return the name of whoever has changed the edit's places since, or ""."""
    places = {change["place"] for change in edit.changes}
    added_items = [change["place"] for change in edit.changes if is_about_item(change) and change["before"] is None]
    later_edits = revision.edits.filter(number__gt=edit.number).select_related("by")
    # An edit and its undoing cancel each other.
    for later_edit in later_edits.exclude(by=edit.by_id).exclude(state=State.TAKEN_BACK).exclude(kind=Kind.UNDO):
        for change in later_edit.changes:
            if change["place"] in places or any(is_within(change["place"], item) for item in added_items):
                return later_edit.by.name
    if not _is_still_in_effect(edit.changes, flat):
        return "Someone"
    return ""


def _is_still_in_effect(changes: list[Change], flat: FlatDraft) -> bool:
    deleted_items = [change["place"] for change in changes if is_about_item(change) and change["after"] is None]
    for change in changes:
        place = change["place"]
        outer_place = place.rpartition(".")[0]
        if not flat.has_items_of(outer_place) and not any(is_within(outer_place, item) for item in deleted_items):
            return False
        if is_about_item(change):
            if flat.has_items_of(place) != (change["after"] is not None):
                return False
        elif _get_plain(clean_side(place, flat.get_side(place))) != _get_plain(change["after"]):
            return False
    return True


def _get_plain(side: list[Any] | None) -> Any:
    return side[0] if side else None
