"""Review dates: the day by which the owner confirms that the version in force is still correct."""

from datetime import datetime

from django.db import connection, transaction
from django.db.models import F
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.models import Integration, Person, locks
from registry.models.authoring.integrations import REVIEW_NOTICE
from registry.notifications import integration_notices
from registry.support.errors import Conflict, NotAllowed
from registry.support.validation import clean_remark

MAX_PER_RUN = 200
_SET_DUE_DATES = """
UPDATE registry_integration integration SET review_due_on = CASE WHEN integration.state <> 'retired' THEN (
    (greatest(revision.approved_at, integration.confirmed_at) AT TIME ZONE 'UTC') + make_interval(months => (
        SELECT (review_months ->> (revision.document #>> '{overview,criticality}'))::integer
        FROM registry_organisation))
    )::date END
FROM registry_revision revision
WHERE revision.id = integration.in_force_id AND (%(key)s::bigint IS NULL OR integration.id = %(key)s)
RETURNING review_due_on
"""


def update_due_date(integration: Integration) -> None:
    """Set the review date after an approval, a confirmation or a retirement was saved."""
    with connection.cursor() as cursor:
        cursor.execute(_SET_DUE_DATES, {"key": integration.pk})
        [integration.review_due_on] = cursor.fetchone() or [None]


def update_all_due_dates() -> None:
    with connection.cursor() as cursor:
        cursor.execute(_SET_DUE_DATES, {"key": None})


def may_confirm(by: Person, integration: Integration) -> bool:
    if by.pk == integration.owner_id:
        return permissions.may_change(by)
    return permissions.may_edit(by, integration)


@transaction.atomic
def confirm(integration: Integration, *, seen_version: str, remark: str = "", by: Person) -> Integration:
    """Confirm that the version in force is still correct. The next period starts now."""
    if by.is_machine or not may_confirm(by, integration):
        raise NotAllowed("Only the owner or an architect can confirm a design.", "Ask the owner.")
    remark = clean_remark("remark", remark)
    locked_integration = locks.lock_integration(integration.pk)
    in_force = locked_integration.in_force
    if in_force is None or locked_integration.state == Integration.State.RETIRED:
        raise Conflict(f"{locked_integration.name} has no version in use.", "There is nothing to confirm.")
    if in_force.version != seen_version:
        raise Conflict(f"Version {in_force.version} was approved in the meantime.", "Read that version.")
    locked_integration.confirmed_at, locked_integration.confirmed_by = timezone.now(), by
    locked_integration.save(update_fields=("confirmed_at", "confirmed_by"))
    update_due_date(locked_integration)
    event_data = {
        "content_hash": in_force.content_hash,
        "remark": remark,
        "review_due_on": str(locked_integration.review_due_on or ""),
    }
    subject = f"integration/{locked_integration.slug}/{in_force.version}"
    events.record("revision.confirmed", by=by, integration=locked_integration, subject=subject, data=event_data)
    return locked_integration


def announce(*, now: datetime | None = None) -> int:
    """Notify owners once of each review date that is near. Safe to run concurrently. Return how many there were."""
    horizon = ((now or timezone.now()) + REVIEW_NOTICE).date()
    due = Integration.objects.filter(review_due_on__lte=horizon).exclude(announced_review_due_on=F("review_due_on"))
    with transaction.atomic():
        integrations = list(due.select_for_update(skip_locked=True, no_key=True)[:MAX_PER_RUN])
        for integration in integrations:
            integration.announced_review_due_on = integration.review_due_on
            integration.save(update_fields=("announced_review_due_on",))
            integration_notices.notify_review_due(integration)
    return len(integrations)
