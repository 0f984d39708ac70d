"""Alerts of integrations: Alertmanager's webhook, and the list of alerts."""

from datetime import UTC, datetime
from typing import Annotated, Any, Literal

from pydantic import AwareDatetime, ConfigDict, Field
from rest_framework.request import Request

from api import bodies
from api.auth import get_person
from api.endpoints import Endpoint, get_integration
from api.openapi_decorators import describe
from api.query_params import MAX_UNPAGED
from api.shapes import Shape, Text, Total
from registry.access import permissions
from registry.models import Alert
from registry.monitoring import alerting_tokens, alerts
from registry.support.shortening import shorten

NEVER = datetime(1, 1, 1, tzinfo=UTC)
"""What Alertmanager sends as the end of an alert that has none."""


class _Labels(Shape):
    """The labels that are used. Others are ignored."""

    model_config = ConfigDict(extra="ignore")

    alertname: Text = ""
    """The name of the alert."""
    integration: Text = ""
    """The slug of the integration."""
    environment: Text = ""
    """The slug of the environment."""
    severity: Text = ""
    """The severity."""
    registry_test: Text = ""
    """Marks a test alert, which is not stored."""


class _Annotations(Shape):
    """The annotations that are used. Others are ignored."""

    model_config = ConfigDict(extra="ignore")

    summary: Text = ""
    """The alert in one line."""


class AlertmanagerAlert(Shape):
    """An alert in Alertmanager's format."""

    model_config = ConfigDict(extra="ignore")

    status: Literal["firing", "resolved"]
    """Whether it is still firing."""
    labels: _Labels
    """Its labels. `integration` is the slug of the integration."""
    annotations: _Annotations = _Annotations()
    """Its annotations."""
    starts_at: AwareDatetime = Field(alias="startsAt")
    """When it started."""
    ends_at: AwareDatetime = Field(default=NEVER, alias="endsAt")
    """When it ended."""
    fingerprint: Annotated[str, Field(min_length=1, max_length=64, pattern=r"^[0-9A-Za-z]+$")]
    """Identifies its labels."""


class AlertmanagerMessage(Shape):
    """A message of Alertmanager's webhook, version 4."""

    model_config = ConfigDict(extra="ignore")

    alerts: list[AlertmanagerAlert]
    """The alerts of a group."""


class AlertsReceived(Shape):
    """How many alerts belong to an integration."""

    stored: Total
    """The number of stored alerts."""
    ignored: Total
    """The number of alerts without the label of a known integration."""


class IntegrationAlert(Shape):
    """An alert of an integration."""

    name: str
    """The name of the alert."""
    severity: str
    """The severity."""
    environment: str | None
    """The slug of the environment, if the alert names one."""
    summary: str
    """The alert in one line."""
    is_firing: bool
    """Whether it is still firing."""
    started_at: datetime
    """When it started."""
    ended_at: datetime | None
    """When it ended."""


class IntegrationAlerts(Shape):
    """The alerts of an integration."""

    items: list[IntegrationAlert]
    """The last hundred alerts, newest first."""


class AlertWebhook(Endpoint):
    @describe(
        AlertsReceived,
        request=AlertmanagerMessage,
        operation_id="receive_alerts",
    )
    def post(self, request: Request) -> AlertsReceived:
        """Store alerts of integrations, from Alertmanager's webhook receiver.

        Needs a personal token of an administrator or of someone on call, as `authorization` in the receiver's
        `http_config`.
        """
        by = get_person(request)
        permissions.require_alert_reporter(by)
        received_alerts = bodies.parse_body(request, AlertmanagerMessage).alerts
        stored = alerts.receive([_convert_alert(alert) for alert in received_alerts], by=by)
        alerting_tokens.record_use(alerting_tokens.Purpose.REPORTING, request.auth)
        return AlertsReceived(stored=stored, ignored=len(received_alerts) - stored)


class AlertList(Endpoint):
    @describe(IntegrationAlerts, "not-found", operation_id="list_alerts")
    def get(self, request: Request, slug: str) -> IntegrationAlerts:
        """List the last hundred alerts, newest first."""
        queryset: Any = (
            Alert.objects.with_state().filter(integration=get_integration(slug)).select_related("environment")
        )
        items = [
            IntegrationAlert.from_attributes(alert, environment=alert.environment.slug if alert.environment else None)
            for alert in shorten(queryset, MAX_UNPAGED, "alerts")
        ]
        return IntegrationAlerts(items=items)


def _convert_alert(alert: AlertmanagerAlert) -> alerts.AlertReport:
    return alerts.AlertReport(
        integration=alert.labels.integration,
        environment=alert.labels.environment,
        fingerprint=alert.fingerprint,
        name=alert.labels.alertname,
        severity=alert.labels.severity,
        summary=alert.annotations.summary,
        started_at=alert.starts_at,
        ended_at=max(alert.starts_at, alert.ends_at) if alert.status == "resolved" else None,
        test_id=alert.labels.registry_test,
    )
