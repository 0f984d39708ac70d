"""Section 7 of the document: what is measured, traced and alerted."""

from typing import ClassVar, Literal

from .base import Decimal, Duration, Line, Part, Percent, Slug, Url, YesNo, list_field, optional_field
from .meanings import HARMLESS

MetricType = Literal["counter", "gauge", "histogram"]
Condition = Literal["above", "below", "equals"]
Severity = Literal["critical", "high", "medium", "low"]
Channel = Literal["pagerduty", "slack", "email", "webhook"]
NO_ALERTS = "no alerts"
"""The only entry of a route's list that has no alert. An empty list is the same as none, so the words would apply."""


class Metric(Part):
    """A metric, and when it raises an alert."""

    TITLE: ClassVar[str] = "Metric"
    KEY: ClassVar[str | None] = "name"
    ON_CHANGE = HARMLESS

    name: Line | None = optional_field("integration_orders_payments_error_rate")
    """The metric's name."""
    type: MetricType | None = optional_field("gauge")
    """Counter, gauge or histogram."""
    condition: Condition | None = optional_field("above")
    """Whether the alert is raised above or below the threshold."""
    threshold: Decimal | None = optional_field("5")
    """The threshold."""
    unit: Line | None = optional_field("%")
    """The threshold's unit."""
    lasting: Duration | None = optional_field("PT5M")
    """How long the condition must last before the alert fires. Without a time, it fires at once."""
    severity: Severity | None = optional_field("high")
    """The severity of the alert."""


class Sampling(Part):
    """The share of calls traced in one environment."""

    TITLE: ClassVar[str] = "Sampling"
    KEY: ClassVar[str | None] = "environment"
    ON_CHANGE = HARMLESS

    environment: Slug | None = optional_field("production", refers_to="environments")
    """The environment."""
    percent: Percent | None = optional_field("10")
    """The percentage of calls that are traced."""


class Tracing(Part):
    """How a call is traced across both sides."""

    TITLE: ClassVar[str] = "Tracing"
    ON_CHANGE = HARMLESS

    headers: tuple[Line, ...] = list_field(["X-Request-ID", "traceparent"])
    """Headers that are passed on to the next service."""
    sampling: tuple[Sampling, ...] = list_field()
    """The share of calls that are traced in each environment."""
    tool: Line | None = optional_field("Tempo", describes="text")
    """The tracing tool."""
    dashboard_url: Url | None = optional_field("https://grafana.example.com/d/orders-payments", describes="address")
    """The dashboard to open first."""


class AlertRoute(Part):
    """Who is notified, and what they do."""

    TITLE: ClassVar[str] = "Alert route"
    ON_CHANGE = HARMLESS

    condition: Line | None = optional_field("Circuit breaker open")
    """The event that triggers the notification."""
    channel: Channel | None = optional_field("pagerduty")
    """How the notification is sent."""
    target: Line | None = optional_field("checkout-on-call")
    """The service, channel, mailbox or URL that receives it."""
    escalation: Line | None = optional_field("On-call engineer, then the team lead after 15 minutes", describes="text")
    """Who responds, how quickly, and who is next."""
    alerts: tuple[Line, ...] = list_field(
        ["integration_orders_payments_circuit_open", "error_budget_1h"], title="Listed alerts"
    )
    """The alerts that it gets, by their keys, or “no alerts”. Without a list, the condition selects them."""

    @property
    def item_key(self) -> str | None:
        """Items have no key, because one condition may have several channels."""
        return f"{self.condition} by {self.channel}" if self.condition and self.channel else None


class Monitoring(Part):
    """Metrics, tracing and alert routes."""

    TITLE: ClassVar[str] = "Monitoring"
    ON_CHANGE = HARMLESS

    metrics: tuple[Metric, ...] = list_field()
    """The metrics and their alerts."""
    tracing: Tracing = Tracing()
    """How calls are traced."""
    alert_routes: tuple[AlertRoute, ...] = list_field()
    """Who is notified of which alert."""
    roll_back_on_alert: YesNo | None = optional_field(False)
    """Whether a release is rolled back automatically if a critical alert starts within 30 minutes after it."""
