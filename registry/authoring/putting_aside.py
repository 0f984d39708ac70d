"""Puts a draft aside, so that another change can be signed first."""

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.authoring import corrections, descriptions_aside, revisions
from registry.models import DraftAside, Integration, Person, Revision, locks
from registry.notifications import draft_notices
from registry.support.errors import Conflict

MAX_DRAFTS_ASIDE = 20


@transaction.atomic
def put_aside(draft: Revision, *, by: Person, makes_room: bool = False) -> DraftAside:
    """Make the version in force the newest again. With `makes_room`, the caller opens the next version at once."""
    permissions.require_writer(by, draft.integration)
    if locks.lock_integration(draft.integration_id).current_id != draft.pk:
        raise Conflict("That draft is no longer open.", "Check what is open now, and try again.")
    integration, draft = locks.lock_revision(draft.pk)
    revisions.require_open(integration, draft)
    if integration.in_force is None:
        raise Conflict("This draft is the only version.", "Make your change in it.")
    if DraftAside.objects.filter(revision__integration=integration).count() >= MAX_DRAFTS_ASIDE:
        raise Conflict("There are too many drafts put aside.", "Discard one of them under Changes.")
    if not makes_room:
        draft_notices.notify_can_return(integration)
    editor_ids = list(draft.contributions.values_list("person", flat=True))
    draft_aside = DraftAside.objects.create(
        revision=draft, editor_ids=editor_ids, put_aside_by=by, put_aside_at=timezone.now()
    )
    draft.contributions.all().delete()
    descriptions_aside.store(draft_aside)
    draft_notices.notify_put_aside(draft_aside)
    corrections.close_draft(integration, draft, "revision.put_aside", by=by, keeps_text=True)
    return draft_aside


@transaction.atomic
def discard(draft_aside: DraftAside, *, by: Person) -> None:
    """Give up a draft that was put aside. Its text stays, as a discarded version."""
    integration, draft_aside = lock(draft_aside, by=by)
    draft = draft_aside.revision
    revisions.copy_editors_from_aside(draft, draft)
    draft_notices.notify_discarded(draft, by=by)
    draft_notices.close(draft_aside)
    draft_aside.delete()
    corrections.record_draft_end(integration, draft, "revision.discarded", by=by)


def lock(draft_aside: DraftAside, *, by: Person) -> tuple[Integration, DraftAside]:
    """Read the draft again under the lock, because a colleague may have taken it up or discarded it meanwhile."""
    permissions.require_writer(by, draft_aside.revision.integration)
    integration = locks.lock_integration(draft_aside.revision.integration_id)
    stored = DraftAside.objects.filter(pk=draft_aside.pk).select_related("revision").first()
    if stored is None:
        raise Conflict("This draft is no longer put aside.", "See what happened under Changes.")
    return integration, stored
