"""Applies an author's edit to the newest version, which becomes a draft if it was approved."""

from collections.abc import Callable

from django.db import transaction

from registry.access import permissions
from registry.design.record import documents
from registry.design.writing import deriving
from registry.design.writing.defaults import MarkedRecord
from registry.models import Integration, Person, Revision
from registry.services import locks
from registry.services.audit import events
from registry.services.authoring import revisions

Edit = Callable[[MarkedRecord], MarkedRecord]


@transaction.atomic
def apply(integration: Integration, edit: Edit, *, by: Person) -> Revision:
    """Run `edit` on the record under the lock, so that it sees every earlier save. Return the newest version.

    What follows from the edit is saved with it. An edit that changes nothing starts no draft.
    """
    permissions.require_writer(by, integration)
    locked_integration = locks.lock_integration(integration.pk)
    revision = locked_integration.revisions.select_for_update(no_key=True).get(pk=locked_integration.current_id or 0)
    before = MarkedRecord(revision.record, frozenset(revision.defaults))
    edited = edit(before)
    if edited == before:
        return revision
    after = deriving.derive(before, edited)
    if after == before:
        return revision
    record = revisions.parse(documents.dump(after.record))
    if revision.pk == locked_integration.in_force_id:
        locked_integration, revision = locks.lock_revision(revisions.start_draft(locked_integration, by=by).pk)
    revisions.require_open(locked_integration, revision)
    if record != before.record:
        return revisions.replace(locked_integration, revision, record, by=by, defaults=after.defaults)
    revision.defaults = sorted(after.defaults)
    revision.save(update_fields=("defaults",))
    events.record(
        "revision.defaults_kept",
        by=by,
        integration=locked_integration,
        subject=revisions.format_subject(revision),
        data={"count": len(before.defaults - after.defaults)},
    )
    return revision
