"""Repeats the checks of unchanged records, because a new system, team or rule can change their findings."""

from collections.abc import Iterable
from datetime import datetime, timedelta

from django.db import transaction
from django.db.models import Max
from django.utils import timezone

from registry.authoring import indexing, revisions
from registry.design.record.findings import Finding
from registry.design.rules.calls import keyless_writes
from registry.models import Event, Integration, Revision, locks
from registry.models.live_periods import is_live
from registry.notifications import integration_notices
from registry.releases import compared_contracts

MAX_UNCHECKED = timedelta(days=1)
CATALOG_EVENTS = (
    *("system.added", "team.added", "environment.added", "system.deleted", "team.deleted", "environment.deleted"),
    *("system.changed", "house_rule.added", "house_rule.changed", "house_rule.deleted"),
    *("custom_field.added", "custom_field.changed", "custom_field.deleted", "organisation.rules_changed"),
)


def recheck(*, limit: int = 100) -> int:
    """Check the records again whose last check is too old, the oldest first. Return how many were checked."""
    stale_integrations = Integration.objects.filter(checked_at__lt=_compute_stale_cutoff(), current__isnull=False)
    due = list(stale_integrations.order_by("checked_at", "id").values_list("pk", flat=True)[:limit])
    for key in due:
        _recheck(key)
    return len(due)


def request(integration_ids: Iterable[int]) -> None:
    """Make these integrations due, because a change of another one has changed their findings."""
    for key in integration_ids:
        Integration.objects.filter(pk=key).update(checked_at=timezone.now() - 2 * MAX_UNCHECKED)


def _compute_stale_cutoff() -> datetime:
    """Return the time before which checks are outdated."""
    last_added_at = Event.objects.filter(kind__in=CATALOG_EVENTS).aggregate(at=Max("at"))["at"]
    day_ago = timezone.now() - MAX_UNCHECKED
    return max(last_added_at, day_ago) if last_added_at else day_ago


@transaction.atomic
def _recheck(key: int) -> None:
    """Rebuild the index of one integration. Not logged, because the record doesn't change."""
    integration = locks.lock_integration(key)
    now = timezone.now()
    newest = integration.current
    in_force = integration.in_force
    assert newest is not None
    newest.integration = integration
    findings = {}
    if in_force is not None and in_force.pk != newest.pk:
        in_force.integration = integration
        findings[in_force] = revisions.list_findings(in_force)
        indexing.rewrite_rows(in_force, in_force.record, findings[in_force])
    for older in integration.revisions.filter(is_live("pk"), state=Revision.State.SUPERSEDED):
        indexing.rewrite_rows(older, older.record, revisions.list_findings(older))
        compared_contracts.mark(integration)
    findings[newest] = revisions.list_findings(newest)
    indexing.rewrite(integration, newest, newest.record, findings[newest], at=now)
    if integration.state != Integration.State.RETIRED:
        _announce_keyless_writes(integration, findings)
    integration.save()


def _announce_keyless_writes(integration: Integration, findings: dict[Revision, list[Finding]]) -> None:
    """Warn of writes without an idempotency key.

    Tell the owners once. Nobody looks for new findings in an approved record, and this one can cost money.
    """
    for revision, own_findings in findings.items():
        if unsafe := [finding for finding in own_findings if finding.code == keyless_writes.CODE]:
            if not integration.are_keyless_writes_announced:
                integration_notices.notify_keyless_writes(revision, unsafe)
            integration.are_keyless_writes_announced = True
            return
    integration.are_keyless_writes_announced = False
