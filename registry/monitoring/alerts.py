"""Stores the alerts that Alertmanager sends, or that are read from it."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime

from django.db import transaction
from django.db.models import Exists, F, OuterRef, Subquery
from django.db.models.functions import Greatest
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.models import Alert, Alertmanager, AlertTest, Environment, Integration, Person, RuleReading
from registry.models.monitoring.alerts import RETENTION
from registry.monitoring.rendering.proof_rules import TEST_LABEL
from registry.monitoring.server_readings import load_servers
from registry.releases import safeguard
from registry.support.errors import Conflict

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
    silenced_until: datetime | None = None
    test_id: str = ""
    is_inhibited: bool = False
    labels: dict[str, str] = field(default_factory=dict)


def receive(alerts: Sequence[AlertReport], *, by: Person) -> int:
    """Store new alerts, update known ones, and return how many belong to an integration. Others are ignored.

    A critical alert that follows a release closely rolls it back, if the design record says so.
    """
    permissions.require_alert_reporter(by)
    with transaction.atomic():
        lock_alerts()
        note_arrived_tests(alerts)
        rows = build_rows(alerts)
        save_rows(rows, "seen_at", "is_reported")
    _roll_back(rows)
    return len(rows)


def _roll_back(rows: Sequence[Alert]) -> None:
    firing = Alert.objects.against_releases().firing().filter(pk__in=[row.pk for row in rows])
    for alert in firing.order_by("started_at"):
        safeguard.roll_back(alert)


@transaction.atomic
def close(alert: Alert, *, by: Person) -> None:
    """End an alert by hand. It fires again if Alertmanager reports it again."""
    permissions.require_alert_handler(by)
    alert = Alert.objects.select_for_update(no_key=True).get(pk=alert.pk)
    if alert.ended_at:
        raise Conflict("This alert has already ended.", "Reload the page.")
    if alert.is_confirmed:
        raise Conflict(
            "Alertmanager says that this alert still fires.", "Fix its cause, or silence it in Alertmanager."
        )
    alert.ended_at = max(alert.started_at, timezone.now())
    alert.save(update_fields=("ended_at",))
    details = {"alert": alert.name, "environment": alert.environment.slug if alert.environment else ""}
    events.record_change("alert.closed", alert.integration, details, by=by)


def lock_alerts() -> None:
    """Lock the rows of the Alertmanagers until the transaction ends.

    The webhook and a reading could both add the same alert, so they take turns.
    """
    list(Alertmanager.objects.select_for_update(no_key=True).order_by("pk").values_list("pk"))


def note_arrived_tests(alerts: Sequence[AlertReport]) -> None:
    for test_id in {report.test_id for report in alerts} - {""}:
        waiting = AlertTest.objects.filter(arrived_at=None, labels__contains={TEST_LABEL: test_id})
        waiting.update(arrived_at=timezone.now())


def build_rows(alerts: Sequence[AlertReport]) -> list[Alert]:
    """Return unsaved rows for the reports, without test alerts and those of no integration."""
    integrations = dict(
        Integration.objects.filter(slug__in={report.integration for report in alerts}).values_list("slug", "pk")
    )
    environments = dict(
        Environment.objects.filter(slug__in={report.environment for report in alerts}).values_list("slug", "pk")
    )
    now = timezone.now()
    rows = {
        (integrations[report.integration], report.fingerprint, _round_down(report.started_at)): Alert(
            integration_id=integrations[report.integration],
            environment_id=environments.get(report.environment),
            fingerprint=report.fingerprint,
            name=_to_single_line(report.name, MAX_NAME_LENGTH),
            severity=_to_single_line(report.severity, MAX_SEVERITY_LENGTH),
            summary=_to_single_line(report.summary, MAX_SUMMARY_LENGTH),
            started_at=report.started_at,
            ended_at=report.ended_at,
            seen_at=now,
            silenced_until=report.silenced_until,
            is_inhibited=report.is_inhibited,
            labels=report.labels,
        )
        for report in alerts
        if report.integration in integrations and not report.test_id
    }
    stored = Alert.objects.filter(integration__in=integrations.values(), fingerprint__in={key[1] for key in rows})
    for integration_id, fingerprint, started_at in stored.values_list("integration", "fingerprint", "started_at"):
        if row := rows.get((integration_id, fingerprint, _round_down(started_at))):
            row.started_at = started_at
            row.ended_at = row.ended_at and max(row.ended_at, started_at)
    # Rows are always written in the same order, to avoid deadlocks between two reports.
    return [rows[key] for key in sorted(rows)]


def save_rows(rows: Sequence[Alert], *further_fields: str) -> None:
    Alert.objects.bulk_create(
        rows,
        update_conflicts=True,
        unique_fields=("integration", "fingerprint", "started_at"),
        update_fields=("name", "severity", "summary", "ended_at", *further_fields),
    )
    _end_other_starts(rows)
    firing_again = [row.pk for row in rows if row.ended_at is None]
    Alert.objects.filter(pk__in=firing_again, lost_at__isnull=False).update(lost_at=None)
    note_lost([row for row in rows if row.ended_at])


def note_lost(ended: Sequence[Alert]) -> None:
    """Set `lost_at` on the alerts that ended while their Prometheus couldn't be read.

    Alertmanager resolves every alert that Prometheus stops repeating, so such an end says nothing of the trouble.
    """
    if not ended or not RuleReading.objects.exclude(problem="").exists():
        return
    for environment in Environment.objects.all():
        prometheus = load_servers(environment).prometheus
        if prometheus is None or not prometheus.problem:
            continue
        own_ids = (environment.pk, None) if environment.is_production else (environment.pk,)
        lost = Alert.objects.filter(pk__in=[alert.pk for alert in ended if alert.environment_id in own_ids])
        if prometheus.read_at is None:
            lost.update(lost_at=F("started_at"))
        else:
            lost = lost.filter(ended_at__gt=prometheus.read_at)
            lost.update(lost_at=Greatest(F("started_at"), prometheus.read_at))


def _round_down(at: datetime) -> datetime:
    """Alertmanager's API gives milliseconds, and its webhook more digits."""
    return at.replace(microsecond=at.microsecond // 1_000 * 1_000)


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
    AlertTest.objects.filter(sent_at__lt=(at or timezone.now()) - RETENTION).delete()
    deleted, _ = Alert.objects.outdated(at or timezone.now()).delete()
    return deleted


def _to_single_line(text: str, max_length: int) -> str:
    return " ".join(text.replace("\x00", " ").split())[:max_length]
