"""Whether the servers of alerts were read. Pages and release checks both ask."""

from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime, timedelta

from django.conf import settings

from registry.models import Alertmanager, Environment, RuleReading
from registry.models.monitoring.alerts import READING_LASTS

QUEUE_READING_LASTS = timedelta(minutes=5)


@dataclass(frozen=True, slots=True)
class Servers:
    """The Prometheus and the Alertmanager that answer for one environment."""

    prometheus: RuleReading | None
    alertmanager: Alertmanager | None


def load_servers(environment: Environment) -> Servers:
    """Return the servers that answer for an environment.

    The files cover all environments, so production's servers stand in where an environment has no rules.
    """
    readings = list(RuleReading.objects.select_related("server__environment"))
    by_environment = {reading.server.environment: reading for reading in readings if reading.server}
    candidates = [by_environment[place] for place in list_answering(environment, by_environment)]
    if settings.PROMETHEUS_URL:
        candidates += [reading for reading in readings if reading.server is None]
    alertmanagers = {server.environment: server for server in Alertmanager.objects.select_related("environment")}
    return Servers(
        max(candidates, key=lambda reading: reading.has_rules, default=None),
        next((alertmanagers[place] for place in list_answering(environment, alertmanagers)), None),
    )


def list_answering(environment: Environment | None, connected: Collection[Environment]) -> list[Environment]:
    """Return the connected environments whose servers are asked: this environment first, then production."""
    candidates = [place for place in connected if place == environment or place.is_production]
    return sorted(candidates, key=lambda place: (place != environment, place.distance))


def explain_unread(name: str, server: RuleReading | Alertmanager | None, now: datetime) -> str:
    """Say why nothing is known from a server. Its error may name hosts, so only the set-up page shows that."""
    if server is None:
        return f"{name} is not connected."
    if server.problem:
        return f"{name} can't be read."
    if server.read_at is None:
        return f"{name} hasn't been read yet."
    return f"{name} hasn't been read lately." if server.read_at < now - READING_LASTS else ""
