"""Undoes mistakes: renames an integration, discards a draft, or deletes an integration that was never approved."""

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.authoring import indexing, revisions
from registry.catalog.deletion_plans import Blocker, DeletionPlan
from registry.models import Comment, Description, Integration, Notice, Observation, Person, Revision, locks, sql
from registry.notifications import draft_notices
from registry.support.errors import Conflict
from registry.support.page_paths import build_path
from registry.support.validation import clean_line
from registry.withholding import guards


@transaction.atomic
def rename(integration: Integration, name: str, *, by: Person) -> None:
    """Change the name. It isn't part of the record, so signatures and served settings stay."""
    permissions.require_writer(by, integration)
    name = clean_line("name", name)
    integration = locks.lock_integration(integration.pk)
    if name != integration.name:
        guards.refuse_typed({"name": name})
        change = {"before": {"name": integration.name}, "after": {"name": name}}
        integration.name = name
        _index_newest_version(integration)
        events.record_change("integration.renamed", integration, change, by=by)


@transaction.atomic
def discard_draft(draft: Revision, *, by: Person, if_match: str = "") -> None:
    """Go back to the version in force. A draft with reviews or comments is kept as discarded, because these stay."""
    permissions.require_writer(by, draft.integration)
    integration, draft = locks.lock_revision(draft.pk)
    _require_draft(draft)
    if integration.in_force is None:
        raise Conflict("This draft is the only version.", "Delete the integration instead.")
    if if_match:
        revisions.require_fresh(draft, if_match)
    draft_notices.notify_discarded(draft, by=by)
    draft_notices.notify_can_return(integration)
    keeps_text = draft.reviews.exists() or draft.threads.exists()
    close_draft(integration, draft, "revision.discarded", by=by, keeps_text=keeps_text)


def close_draft(integration: Integration, draft: Revision, event_kind: str, *, by: Person, keeps_text: bool) -> None:
    """Make the version in force the newest. The caller has locked the draft.

    With `keeps_text`, the draft stays as a discarded version. Otherwise it is deleted.
    """
    integration.current = integration.in_force
    _index_newest_version(integration)
    if keeps_text:
        # Later versions would inherit them.
        Description.objects.filter(revision=draft).delete()
        Revision.objects.filter(pk=draft.pk).update(state=Revision.State.DISCARDED)
    else:
        Revision.objects.filter(pk=draft.pk).delete()
    review_url = build_path("review", integration.slug)
    Notice.objects.filter(url__startswith=review_url, read_at=None, at__gte=draft.created_at).update(
        read_at=timezone.now()
    )
    record_draft_end(integration, draft, event_kind, by=by)


def record_draft_end(integration: Integration, draft: Revision, event_kind: str, *, by: Person) -> None:
    details = {"version": draft.version, "content_hash": draft.content_hash}
    events.record(event_kind, by=by, integration=integration, subject=revisions.format_subject(draft), data=details)


@transaction.atomic
def delete(integration: Integration, *, by: Person, if_match: str | None = None, seen_plan: str = "") -> None:
    """Delete an integration with its draft, reviews and comments. Its audit log stays, with who signed what.

    `seen_plan` is the ETag of the deletion plan that the user was shown.
    """
    permissions.require_writer(by, integration)
    integration = locks.lock_integration(integration.pk)
    plan = plan_deletion(integration)
    plan.require_possible(seen_plan)
    draft = integration.current
    assert draft is not None
    if if_match is not None:
        revisions.require_fresh(draft, if_match)
    details = {"name": integration.name, "content_hash": draft.content_hash, "also_deleted": plan.losses}
    events.record_change("integration.deleted", integration, details, by=by)
    Notice.objects.filter(url__startswith=build_path("integration", integration.slug)).delete()
    Observation.objects.filter(draft_slug=integration.slug).update(draft_slug="")
    sql.select("SELECT registry_delete_reviews_of_proposal(%(key)s)", key=integration.pk)
    Integration.objects.filter(pk=integration.pk).update(current=None)
    draft.delete()
    integration.delete()


def plan_deletion(integration: Integration) -> DeletionPlan:
    draft = integration.current
    if integration.in_force_id or draft is None:
        blocker = Blocker(f"{integration.name} was approved, so it can't be deleted.", "Retire it instead.")
        return DeletionPlan(integration.name, None, [blocker])
    comment_count = Comment.objects.filter(thread__revision=draft).count()
    plan = DeletionPlan(integration.name, (integration.name, draft.pk, draft.etag, comment_count))
    try:
        _require_draft(draft)
    except Conflict as error:
        plan.blockers.append(Blocker(error.message, error.fix))
    plan.add_dependents(integration)
    plan.add_loss("attachments", [attachment.name for attachment in draft.record.attachments if attachment.name])
    return plan


def _require_draft(revision: Revision) -> None:
    if revision.state == Revision.State.IN_REVIEW:
        raise Conflict(f"Version {revision.version} is in review.", "Withdraw the review first.")
    if revision.state != Revision.State.DRAFT:
        raise Conflict(f"Version {revision.version} is not a draft.", "Only a draft can be discarded.")


def _index_newest_version(integration: Integration) -> None:
    newest = integration.current
    assert newest is not None
    integration.updated_at = timezone.now()
    findings = revisions.check_record_unredacted(newest, newest.record)
    indexing.rewrite(integration, newest, newest.record, findings, at=integration.updated_at)
    integration.save()
