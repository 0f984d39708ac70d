"""The alerts of a record with their receivers, and the checkboxes of each route."""

import zlib
from dataclasses import dataclass

from registry.design.alerts.listing import label_by_key
from registry.design.alerts.misleading import find_mismatch
from registry.design.alerts.proposals import propose_alerts
from registry.design.alerts.routes import format_receivers, plan_alerts
from registry.design.alerts.signals import SYNTHETIC_CHECK
from registry.design.record import DesignRecord
from registry.design.record.monitoring import NO_ALERTS, AlertRoute
from registry.document.nodes import Node

ROUTES = "monitoring.alert_routes"


@dataclass(frozen=True, slots=True)
class AlertRow:
    condition: str
    severity: str
    receivers: list[str]


@dataclass(frozen=True, slots=True)
class Checkbox:
    key: str
    label: str
    is_ticked: bool


@dataclass(frozen=True, slots=True)
class RouteChoice:
    row: Node
    checkboxes: list[Checkbox]
    needs_list: bool
    """Whether the route lists no alerts, and its condition doesn't clearly name those that it selects."""

    @property
    def title(self) -> str:
        route = self.row.stored
        title = f"“{route.condition}”" if route.condition else f"route {self.row.numbers[-1]}"
        if route.channel and route.target:
            receiver = format_receivers([f"{route.channel}: {route.target}"])
            title += f" ({receiver})"
        return title

    @property
    def checksum(self) -> str:
        return compute_checksum(self.row.stored)


def compute_checksum(route: AlertRoute) -> str:
    """The form names the list that it showed, so that it overwrites no colleague's ticks."""
    return f"{zlib.crc32(ascii(route.alerts).encode()):x}"


def list_rows(record: DesignRecord, slug: str) -> list[AlertRow]:
    """Return each alert with its receivers, or nothing if the record states neither an alert nor a route."""
    plan = plan_alerts(record, slug)
    if not record.monitoring.alert_routes and all(alert.signal is SYNTHETIC_CHECK for alert in plan.alerts):
        return []
    rows = []
    for alert in plan.alerts:
        condition = f"{alert.label}, if one is set up" if alert.signal is SYNTHETIC_CHECK else alert.label
        rows.append(AlertRow(condition, alert.severity, plan.list_receivers(alert)))
    return rows


def list_choices(routes: Node, slug: str) -> list[RouteChoice]:
    alerts = plan_alerts(routes.root.stored, slug).alerts
    labels = label_by_key(alerts)
    choices = []
    for row in routes:
        keys = row.stored.alerts
        if not keys and row.stored.condition:
            keys = [alert.key for alert in propose_alerts(row.stored.condition, alerts, slug)]
        unknown = {key: f"{key} (no such alert)" for key in keys if key not in labels and key != NO_ALERTS}
        checkboxes = [Checkbox(key, label, key in keys) for key, label in (labels | unknown).items()]
        needs_list = find_mismatch(row.stored, alerts, slug) is not None
        choices.append(RouteChoice(row, checkboxes, needs_list))
    return choices
