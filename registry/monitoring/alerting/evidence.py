"""Stores and loads what Prometheus and Alertmanager have for each integration."""

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from django.db.models import Q
from django.utils import timezone

from registry.models import Alert, Environment, Integration, LoadedRoutes, LoadedRules
from registry.models.monitoring.alerts import READING_LASTS
from registry.monitoring import alerting_tokens
from registry.monitoring.rendering.inhibitions import Inhibition
from registry.monitoring.rendering.routing_tree import LoadedRoute
from registry.monitoring.server_readings import Servers, load_servers


class RuleSet(NamedTuple):
    """The loaded alerts of one version."""

    environment: str
    """Empty for the rules of production, and of the environments with the same alerts."""
    is_rolled_out: bool
    version: str
    hashes: list[str]
    reads_telemetry: bool
    has_current_telemetry: bool
    """Whether the rules look for calls where the telemetry now has them."""
    damaged_hashes: Sequence[str] = ()
    """The alerts whose rules were edited or removed, or fail."""


class Input(NamedTuple):
    """Series that a rule reads."""

    metric: str
    environment: str
    """Empty if they name none that the registry knows."""
    contract: str
    is_present: bool = True


@dataclass(frozen=True, slots=True)
class AlertEvidence:
    servers: Servers
    rule_sets: Sequence[RuleSet] = ()
    own_routes: Sequence[LoadedRoute] = ()
    had_rules: bool = False
    had_routes: bool = False
    """Whether the servers ever had any of this integration."""
    inputs: Sequence[Input] = ()
    seen_alerts: Sequence[Alert] = ()
    """The alerts that Alertmanager has, and those that ended under a silence."""
    reporting_problem: str = ""
    """Why the token of Alertmanager's webhook no longer works, or ""."""

    @property
    def external_labels(self) -> dict[str, str]:
        return self.servers.prometheus.external_labels if self.servers.prometheus else {}

    @property
    def inhibitions(self) -> list[Inhibition]:
        return [*map(Inhibition._make, self.servers.alertmanager.inhibitions)] if self.servers.alertmanager else []

    @property
    def routes(self) -> list[LoadedRoute]:
        assert self.servers.alertmanager is not None
        return [*map(LoadedRoute._make, self.servers.alertmanager.common_routes), *self.own_routes]


def load_evidence(integration_ids: Collection[int], environment: Environment) -> dict[int, AlertEvidence]:
    servers = load_servers(environment)
    rules: dict[int, Any] = {}
    routes: dict[int, Any] = {}
    inputs: dict[int, Any] = {}
    seen_alerts = defaultdict(list)
    reporting_problem = ""
    if servers.prometheus:
        rule_rows = LoadedRules.objects.filter(reading=servers.prometheus, integration__in=integration_ids)
        for key, *columns in rule_rows.values_list("integration", "content", "inputs"):
            rules[key], inputs[key] = columns
    if servers.alertmanager:
        route_rows = LoadedRoutes.objects.filter(alertmanager=servers.alertmanager, integration__in=integration_ids)
        routes = dict(route_rows.values_list("integration", "content"))
        alerts = Alert.objects.of_environment(environment).filter(integration__in=integration_ids)
        is_current = Q(ended_at=None, polled_at__gte=timezone.now() - READING_LASTS)
        for alert in alerts.filter(is_current | Q(ended_at__isnull=False, silenced_until__gt=timezone.now())):
            seen_alerts[alert.integration_id].append(alert)
        reporting_problem = "".join(alerting_tokens.list_problems(alerting_tokens.Purpose.REPORTING))
    return {
        key: AlertEvidence(
            servers,
            [*map(RuleSet._make, rules.get(key, ()))],
            [*map(LoadedRoute._make, routes.get(key, ()))],
            had_rules=key in rules,
            had_routes=key in routes,
            inputs=[*map(Input._make, inputs.get(key, ()))],
            seen_alerts=seen_alerts[key],
            reporting_problem=reporting_problem,
        )
        for key in integration_ids
    }


def replace_contents(model: Any, server: dict[str, object], **columns: Mapping[str, Sequence[tuple[Any, ...]]]) -> None:
    """Store what a server has, by the slugs of integrations. That rarely changes, so only differences are written.

    What was removed keeps an empty row, which tells it from what was never set up.
    """
    rows = model.objects.filter(**server)
    old = {row.pop("integration"): row for row in rows.values("integration", *columns)}
    new: dict[int, dict[str, list[Any]]] = {key: {name: [] for name in columns} for key in old}
    for slug, key in Integration.objects.filter(slug__in=columns["content"]).values_list("slug", "pk"):
        new[key] = {name: [*map(list, entries[slug])] for name, entries in columns.items()}
    changed = [key for key in new if old.get(key) != new[key]]
    rows.filter(integration__in=changed).delete()
    model.objects.bulk_create(model(integration_id=key, **new[key], **server) for key in changed)
