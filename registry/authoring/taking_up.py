"""Takes up a draft that was put aside, by merging its changes into the version in force."""

import re
from collections.abc import Mapping
from dataclasses import dataclass

from django.db import transaction

from registry.access import withholding
from registry.audit import events
from registry.authoring import descriptions_aside, putting_aside, revisions
from registry.delivery.differences import SettingChange, find_lost
from registry.design import merge, secret_text
from registry.design.diff import compare
from registry.design.phrases import join_words
from registry.design.record import DesignRecord, documents
from registry.design.withheld_text import MARKER
from registry.models import (
    DraftAside,
    Environment,
    Integration,
    PendingComment,
    Person,
    Review,
    Revision,
    Thread,
    Visit,
)
from registry.notifications import draft_notices
from registry.support.errors import Conflict

Loss = tuple[Environment, SettingChange]
"""A setting that was approved while the draft was put aside and that the draft would undo, with its environment."""


@dataclass(frozen=True, slots=True)
class MergedDraft:
    record: DesignRecord
    conflicts: list[merge.Conflict]
    """The side `mine` is the draft, and `theirs` the version in force."""
    description_names: dict[int, str]
    losses: list[Loss]
    withheld_labels: list[str]
    """The fields that return without a text that was withheld meanwhile."""


@transaction.atomic
def take_up(draft_aside: DraftAside, *, by: Person, seen_version: str, sides: Mapping[str, merge.Side]) -> Revision:
    """Open the next version with the draft's changes, comments and editors. `sides` decides each conflict."""
    integration, draft_aside = putting_aside.lock(draft_aside, by=by)
    if obstacle := find_obstacle(integration):
        raise obstacle
    newest, old_draft = integration.in_force, draft_aside.revision
    assert newest is not None
    if seen_version != newest.version:
        raise Conflict(f"Version {newest.version} was approved since you opened this page.", "Check it again.")
    merged = merge_draft(draft_aside, newest, sides)
    for conflict in merged.conflicts:
        if conflict.path not in sides:
            raise Conflict(f"Both versions changed {conflict.label}.", "Choose which value to keep.")
    record = revisions.parse(documents.dump(merged.record))

    draft = revisions.build_successor(integration, newest, by=by)
    draft.created_by_id = old_draft.created_by_id
    draft.first_number = old_draft.work_number
    draft.change_note = old_draft.change_note
    # Comments find their places by the identities of the old draft.
    draft.store_identities(old_draft.identities.follow(old_draft.record, record))
    revisions.write(integration, draft, record, at=draft.created_at)
    integration.current = draft
    integration.save()

    descriptions_aside.bring_back(list(merged.description_names), draft)
    revisions.copy_editors_from_aside(old_draft, draft)
    revisions.note_contribution(draft, by=by, at=draft.created_at)
    Thread.objects.filter(revision=old_draft).update(revision=draft)
    PendingComment.objects.filter(revision=old_draft).update(revision=draft)
    Visit.objects.filter(revision=old_draft).update(revision=draft)
    old_draft.readers.update(revision=draft)
    draft_notices.close(draft_aside)
    draft_aside.delete()
    details = {
        "put_aside_as": old_draft.version,
        "based_on": newest.version,
        "content_hash": draft.content_hash,
        "changes": revisions.summarize_changes(newest.record, record),
    }
    events.record(
        "revision.taken_up", by=by, integration=integration, subject=revisions.format_subject(draft), data=details
    )
    return draft


def find_obstacle(integration: Integration) -> Conflict | None:
    if integration.state == Integration.State.RETIRED:
        return Conflict(f"{integration.name} is retired.", "The draft can only be discarded.")
    if integration.current_id != integration.in_force_id:
        fix = "You can take up this draft once that version is approved, put aside or discarded."
        return Conflict(f"Version {integration.current} is open.", fix)
    return None


def merge_draft(draft_aside: DraftAside, newest: Revision, sides: Mapping[str, merge.Side]) -> MergedDraft:
    """Apply the draft's changes to the approved version. A conflict without a side keeps the signed value."""
    base = draft_aside.revision.based_on
    assert base is not None
    merged = merge.merge(base.record, draft_aside.revision.record, newest.record, take=sides)
    readable = _remove_withheld_text(merged.record)
    withheld_labels = [change.label for change in compare(merged.record, readable)]
    record = documents.end_answers(readable)
    names, file_conflicts = descriptions_aside.merge(draft_aside, newest, sides)
    losses = _list_losses(base.record, newest.record, record)
    return MergedDraft(record, [*merged.conflicts, *file_conflicts], names, losses, withheld_labels)


def list_review_losses(review: Review) -> list[Loss]:
    """Return the settings that were approved while the draft was put aside, and that it would undo.

    A comparison with its earlier round wouldn't show them.
    """
    draft = review.revision
    if draft.first_number is None or draft.based_on is None:
        return []
    first_base = review.integration.revisions.get(number=draft.first_number).based_on
    assert first_base is not None
    return _list_losses(first_base.record, draft.based_on.record, review.record)


def group_losses(losses: list[Loss]) -> list[tuple[str, SettingChange]]:
    """Return each lost value once, with the names of its environments."""
    groups: dict[tuple[object, ...], list[Loss]] = {}
    for environment, change in losses:
        groups.setdefault((change.path, change.before_text, change.after_text), []).append((environment, change))
    rows = []
    for group in groups.values():
        _, change = group[0]
        rows.append((join_words(environment.name for environment, _ in group), change))
    return sorted(rows, key=lambda row: row[0])


def _list_losses(base: DesignRecord, signed: DesignRecord, record: DesignRecord) -> list[Loss]:
    losses: list[Loss] = []
    for environment in Environment.objects.all():
        losses += [(environment, change) for change in find_lost(base, signed, record, environment.slug)]
    return losses


def _remove_withheld_text(record: DesignRecord) -> DesignRecord:
    """Take withheld text out.

    No draft may hold withheld text, and nobody could correct this one while it was put aside.
    """
    withheld_texts = withholding.list_texts()
    if not withheld_texts:
        return record
    document = documents.dump(record)
    for withheld in withheld_texts:
        document = withholding.mask_column("document", document, withheld)
    long_markers = [re.escape(withheld.marker) for withheld in withheld_texts]
    markers = re.compile("|".join([*long_markers, MARKER.pattern]))
    return documents.parse_stored(secret_text.change_texts(document, lambda text: markers.sub("removed", text)))
