"""Whether the alert routes that are generated from a design can wake anybody."""

from registry.design.alerts.listing import FAILING_CALL_ALERTS, Alert
from registry.design.alerts.routes import plan_alerts
from registry.design.alerts.signals import CUSTOM
from registry.design.record import DesignRecord

PAGING_CHANNELS = ("pagerduty", "webhook")
"""Other pagers than PagerDuty are reached by a webhook."""


def list_paging_alerts(slug: str, record: DesignRecord) -> list[Alert]:
    alerts: list[Alert] = []
    for route in plan_alerts(record, slug).routes:
        if route.channel in PAGING_CHANNELS:
            alerts += route.alerts
    return alerts


def may_page_for_outage(slug: str, record: DesignRecord) -> bool:
    """An alert on a service's own metric may be about its calls."""
    return any(
        alert.name in FAILING_CALL_ALERTS or alert.signal is CUSTOM for alert in list_paging_alerts(slug, record)
    )
