"""How far the way from signed alerts to their receivers is set up, for the whole installation."""

from dataclasses import dataclass

from django.utils import timezone

from registry.models import AlertingToken, AlertTest, Environment, LoadedRoutes
from registry.services import alerting_tokens
from registry.services.server_readings import Servers, explain_unread


@dataclass(frozen=True, slots=True)
class Sign:
    """One part of the set-up, and whether the registry has seen it work."""

    is_seen: bool
    text: str


def find_production() -> Environment | None:
    return min(Environment.objects.all(), key=lambda environment: environment.distance, default=None)


def check_steps(servers: Servers) -> dict[str, list[Sign]]:
    """Return the signs of each step of the set-up."""
    now, prometheus = timezone.now(), servers.prometheus
    doubts = {
        "Prometheus": explain_unread("Prometheus", prometheus, now),
        "Alertmanager": explain_unread("Alertmanager", servers.alertmanager, now),
    }
    reading = None if doubts["Prometheus"] else prometheus
    has_test_arrived = AlertTest.objects.filter(arrived_at__isnull=False).exists()
    sends_alerts = reading and (has_test_arrived if reading.has_alertmanager is None else reading.has_alertmanager)
    routes = LoadedRoutes.objects.filter(alertmanager=servers.alertmanager)
    has_routes = not doubts["Alertmanager"] and routes.exists()
    has_reported = AlertingToken.objects.filter(purpose=AlertingToken.Purpose.REPORTING).exists()
    is_reporting = has_reported and not alerting_tokens.list_problems(AlertingToken.Purpose.REPORTING)
    return {
        "connect": [Sign(not doubt, doubt or f"{name} answers") for name, doubt in doubts.items()],
        "configure": [
            Sign(bool(reading and reading.scrapes_registry), "Prometheus scrapes the registry"),
            Sign(bool(sends_alerts), "Prometheus sends to Alertmanager"),
        ],
        "load": [
            Sign(bool(reading and reading.has_rules), "Prometheus evaluates the rules"),
            Sign(has_routes, "Alertmanager has the routes"),
            *(Sign(False, problem) for problem in alerting_tokens.list_problems(AlertingToken.Purpose.FETCHING)),
        ],
        "test": [
            Sign(has_test_arrived, "A test alert reached Alertmanager"),
            Sign(is_reporting, "Alertmanager reports to the registry"),
        ],
    }
