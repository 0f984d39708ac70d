"""What the diagram may join to the alert system: only what a route of the record sends there."""

import re
from dataclasses import dataclass

from registry.design.alerts.listing import Alert
from registry.design.alerts.routes import CHANNELS, plan_alerts
from registry.design.alerts.signals import CUSTOM, SIGNALS
from registry.design.record import DesignRecord

_DEAD_LETTER_METRIC = re.compile(r"dlq|dead_?letter", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class AlertSources:
    dead_letters: bool = False
    breakers: bool = False


def find_alert_sources(record: DesignRecord) -> AlertSources:
    """If the alert system is named after a channel, such as PagerDuty, routes to other channels don't reach it."""
    name = (record.topology.alert_system or "").lower()
    if not name:
        return AlertSources()
    named_channels = {channel for channel, label in CHANNELS.items() if channel in name or label.lower() in name}
    alerts: list[Alert] = []
    for route in plan_alerts(record, slug="").routes:
        if not named_channels or route.channel in named_channels:
            alerts += route.alerts
    own_metrics = [alert.metric for alert in alerts if alert.signal is CUSTOM]
    has_depth_alert = any(alert.signal is SIGNALS["dlq_depth"] for alert in alerts)
    return AlertSources(
        dead_letters=has_depth_alert or any(map(_DEAD_LETTER_METRIC.search, own_metrics)),
        breakers=any(alert.is_open_breaker for alert in alerts),
    )
