"""Whether the alert routes that are generated from a design can wake anybody."""

from registry.design.record import DesignRecord
from registry.formats.monitoring import Subject
from registry.formats.monitoring.alerts import FAILING_CALL_ALERTS, Alert
from registry.formats.monitoring.routes import build_plan
from registry.formats.monitoring.signals import CUSTOM

PAGING_CHANNELS = ("pagerduty", "webhook")
"""Other pagers than PagerDuty are reached by a webhook."""


def list_paging_alerts(slug: str, record: DesignRecord) -> list[Alert]:
    subject = Subject(slug=slug, name="", version="", record=record, environments=(), url="")
    alerts: list[Alert] = []
    for route in build_plan(subject).routes:
        if route.channel in PAGING_CHANNELS:
            alerts += route.alerts
    return alerts


def may_page_for_outage(slug: str, record: DesignRecord) -> bool:
    """An alert on a service's own metric may be about its calls."""
    return any(
        alert.name in FAILING_CALL_ALERTS or alert.signal is CUSTOM for alert in list_paging_alerts(slug, record)
    )
