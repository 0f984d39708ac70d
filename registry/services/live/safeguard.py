"""Finds releases that an alert followed closely, and rolls them back if the design record says so."""

from dataclasses import dataclass
from datetime import timedelta

from django.db import transaction

from registry.errors import DomainError
from registry.models import Alert, Release
from registry.services import locks
from registry.services.live import releases

SOON = timedelta(minutes=30)
CRITICAL = "critical"
CAUSES = (Release.Kind.APPROVAL, Release.Kind.PUBLISHED, Release.Kind.SCHEDULED, Release.Kind.PROMOTED)
"""The kinds of releases that bring another version."""


@dataclass(frozen=True, slots=True)
class Suspicion:
    """A release that may have caused an alert, and the one to return to."""

    release: Release
    before: Release

    def minutes(self, alert: Alert) -> int:
        """Return how long after the release the alert started."""
        return int((alert.started_at - self.release.released_at).total_seconds()) // 60


def suspicion(alert: Alert) -> Suspicion | None:
    """Return the release in force if the alert started soon after it and another version preceded it."""
    if alert.environment is None:
        return None
    release = releases.in_force(alert.integration, alert.environment)
    if release is None or release.kind not in CAUSES or not _is_soon(alert, release):
        return None
    earlier = Release.objects.filter(integration=alert.integration, environment=alert.environment)
    others = earlier.filter(number__lt=release.number).exclude(revision=release.revision_id)
    before = others.select_related("revision", "environment").defer("body").order_by("-number").first()
    return Suspicion(release, before) if before else None


def roll_back(alert: Alert) -> Release | None:
    """Roll back the release that a critical alert followed, if its design record asks for it."""
    if alert.severity != CRITICAL or alert.ended_at is not None or alert.environment is None:
        return None
    try:
        return _roll_back(alert)
    except DomainError:
        return None  # for example because the integration is retired


@transaction.atomic
def _roll_back(alert: Alert) -> Release | None:
    alert.integration = locks.integration(alert.integration_id)
    found = suspicion(alert)
    if found is None or not found.release.revision.record.monitoring.roll_back_on_alert:
        return None
    releases.require_not_retired(alert.integration)
    by = found.release.released_by
    reason = f"{alert.name} started {found.minutes(alert)} minutes after release {found.release.number}."[:500]
    revision = found.before.revision
    revision.integration = alert.integration
    return releases.return_to(
        revision, found.release.environment, found.release, by=by, reason=reason, alert=alert.name
    )


def _is_soon(alert: Alert, release: Release) -> bool:
    return timedelta() <= alert.started_at - release.released_at <= SOON
