"""A release that the automatic rollback watches."""

from datetime import timedelta

from django.utils import timezone

from registry.models import Person
from registry.monitoring import alerts
from registry.monitoring.alerts import AlertReport


def report(
    by: Person,
    *,
    minutes: int = 4,
    severity: str = "critical",
    environment: str = "production",
    name: str = "IntegrationErrorRate",
    integration: str = "orders-to-payments",
) -> None:
    started_at = timezone.now() + timedelta(minutes=minutes)
    alert = AlertReport(
        integration=integration,
        environment=environment,
        fingerprint=f"f{minutes}",
        name=name,
        severity=severity,
        summary="",
        started_at=started_at,
        ended_at=None,
    )
    alerts.receive([alert], by=by)
