"""Alerts from Alertmanager's webhook."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from django.db import transaction
from django.db.models import Exists, OuterRef, Subquery
from django.utils import timezone

from registry.access import permissions
from registry.models import Alert, Environment, Integration, Person
from registry.services.live import safeguard

MAX_NAME_LENGTH = 300
MAX_SUMMARY_LENGTH = 500
MAX_SEVERITY_LENGTH = 50


@dataclass(frozen=True, slots=True)
class AlertReport:
    """An alert as Alertmanager reports it. `integration` and `environment` are slugs from its labels."""

    integration: str
    environment: str
    fingerprint: str
    name: str
    severity: str
    summary: str
    started_at: datetime
    ended_at: datetime | None


def receive(alerts: Sequence[AlertReport], *, by: Person) -> int:
    """Store new alerts, update known ones, and return how many belong to an integration. Others are ignored.

    A critical alert that follows a release closely rolls it back, if the design record says so.
    """
    permissions.require_alert_reporter(by)
    integrations = dict(
        Integration.objects.filter(slug__in={report.integration for report in alerts}).values_list("slug", "pk")
    )
    environments = dict(
        Environment.objects.filter(slug__in={report.environment for report in alerts}).values_list("slug", "pk")
    )
    now = timezone.now()
    rows = {
        (integrations[report.integration], report.fingerprint, report.started_at): Alert(
            integration_id=integrations[report.integration],
            environment_id=environments.get(report.environment),
            fingerprint=report.fingerprint,
            name=_to_single_line(report.name, MAX_NAME_LENGTH),
            severity=_to_single_line(report.severity, MAX_SEVERITY_LENGTH),
            summary=_to_single_line(report.summary, MAX_SUMMARY_LENGTH),
            started_at=report.started_at,
            ended_at=report.ended_at,
            seen_at=now,
        )
        for report in alerts
        if report.integration in integrations
    }
    with transaction.atomic():
        # Rows are always written in the same order, to avoid deadlocks between two reports.
        Alert.objects.bulk_create(
            [rows[key] for key in sorted(rows)],
            update_conflicts=True,
            unique_fields=("integration", "fingerprint", "started_at"),
            update_fields=("environment", "name", "severity", "summary", "ended_at", "seen_at"),
        )
        _end_other_starts(list(rows.values()))
    for alert in Alert.objects.firing().filter(pk__in=[row.pk for row in rows.values()]).order_by("started_at"):
        safeguard.roll_back(alert)
    return len(rows)


def _end_other_starts(alerts: Sequence[Alert]) -> None:
    """End the rows that Alertmanager will never resolve, because it knows the same alert by another start.

    It only remembers one start for a fingerprint: a later one if the alert began again between two notifications, and
    an earlier one if it merged two.
    """
    unresolved = Alert.objects.filter(
        integration__in={alert.integration_id for alert in alerts},
        fingerprint__in={alert.fingerprint for alert in alerts},
        ended_at__isnull=True,
    )
    same = Alert.objects.filter(integration=OuterRef("integration"), fingerprint=OuterRef("fingerprint"))
    later = same.filter(started_at__gt=OuterRef("started_at")).order_by("started_at")
    unresolved.filter(Exists(later)).update(ended_at=Subquery(later.values("started_at")[:1]))
    covering = same.filter(pk__in=[alert.pk for alert in alerts], ended_at__gt=OuterRef("started_at"))
    unresolved.filter(Exists(covering)).update(ended_at=Subquery(covering.values("ended_at")[:1]))


def prune(*, at: datetime | None = None) -> int:
    """Delete alerts that are older than 90 days."""
    deleted, _ = Alert.objects.outdated(at or timezone.now()).delete()
    return deleted


def _to_single_line(text: str, max_length: int) -> str:
    return " ".join(text.replace("\x00", " ").split())[:max_length]
