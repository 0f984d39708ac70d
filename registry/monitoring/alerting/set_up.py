"""How far the way from signed alerts to their receivers is set up, for the whole installation."""

from collections import defaultdict
from dataclasses import dataclass
from itertools import product

from django.utils import timezone

from registry.design.alerts.listing import ERROR_ALERTS
from registry.design.alerts.routes import SEVERITIES
from registry.models import AlertingToken, Alertmanager, AlertTest, Environment, Integration, LoadedRoutes, Team
from registry.monitoring import alerting_tokens
from registry.monitoring.alerting.notifications import describe_failures, list_failing
from registry.monitoring.rendering.alertmanager import REGISTRY
from registry.monitoring.rendering.inputs import INPUTS
from registry.monitoring.rendering.own_receivers import find_own_receivers, is_own
from registry.monitoring.rendering.routing_tree import LoadedRoute
from registry.monitoring.server_readings import Servers, explain_unread, load_servers


@dataclass(frozen=True, slots=True)
class Checkpoint:
    """One part of the set-up, and whether the registry has seen it work."""

    is_seen: bool
    text: str


def find_production() -> Environment | None:
    return min(Environment.objects.all(), key=lambda environment: environment.distance, default=None)


def check_steps(servers: Servers) -> dict[str, list[Checkpoint]]:
    """Return the checkpoints of each step of the set-up."""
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
    alertmanager = None if doubts["Alertmanager"] else servers.alertmanager
    if alertmanager and not _may_route_to_registry(alertmanager):
        is_reporting = False
    steps = {
        "connect": [Checkpoint(not doubt, doubt or f"{name} answers") for name, doubt in doubts.items()],
        "configure": [
            Checkpoint(bool(reading and reading.scrapes_registry), "Prometheus scrapes the registry"),
            Checkpoint(bool(sends_alerts), "Prometheus sends to Alertmanager"),
        ],
        "load": [
            Checkpoint(bool(reading and reading.has_rules), "Prometheus evaluates the rules"),
            Checkpoint(has_routes, "Alertmanager has the routes"),
            *(Checkpoint(False, problem) for problem in alerting_tokens.list_problems(AlertingToken.Purpose.FETCHING)),
        ],
        "test": [
            Checkpoint(has_test_arrived, "A test alert reached Alertmanager"),
            Checkpoint(is_reporting, "Alertmanager reports to the registry"),
        ],
    }
    if alertmanager and (failing := list_failing(alertmanager.notification_counts)):
        steps["test"].append(Checkpoint(False, describe_failures(failing)))
    return steps


def _may_route_to_registry(alertmanager: Alertmanager) -> bool:
    names = {REGISTRY, *alertmanager.hidden_webhooks}
    if any(
        route.receiver in names and route.has_destination
        for route in map(LoadedRoute._make, alertmanager.common_routes)
    ):
        return True
    return LoadedRoutes.objects.filter(alertmanager=alertmanager, content__contains=[[REGISTRY]]).exists()


def list_own_receivers(
    routes: dict[str, list[LoadedRoute]], environment: Environment
) -> list[tuple[str, list[str], list[str]]]:
    """Return the company's receivers that can get the registry's alerts, with the severities and environments."""
    slugs = [slug for slug, own_routes in routes.items() if any(map(is_own, own_routes))]
    if not slugs:
        return []
    by_path: dict[tuple[int, ...], LoadedRoute] = {}
    for slug in ["", *Integration.objects.filter(slug__in=slugs).values_list("slug", flat=True)]:
        by_path |= {tuple(route.path): route for route in routes[slug]}
    prometheus = load_servers(environment).prometheus
    candidates = {name: [text] for name, text in prometheus.external_labels.items()} if prometheus else {}
    candidates["team"] = list(Team.objects.values_list("slug", flat=True))
    candidates["alertname"] = [*ERROR_ALERTS, *(signal.alert for signal in INPUTS)]
    severities, places = defaultdict(set), defaultdict(set)
    for severity, place in product(SEVERITIES, Environment.objects.all()):
        candidates |= {"severity": [severity], "environment": [place.slug]}
        for name in find_own_receivers(by_path.values(), candidates):
            severities[name].add(severity)
            places[name].add(place.name)
    return [(name, sorted(severities[name], key=SEVERITIES.index), sorted(places[name])) for name in sorted(places)]
