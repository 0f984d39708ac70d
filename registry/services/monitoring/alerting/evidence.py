"""Stores and loads what Prometheus and Alertmanager have for each integration."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from registry.formats.monitoring.routing_tree import LoadedRoute
from registry.models import Environment, Integration, LoadedRoutes, LoadedRules
from registry.services.server_readings import Servers, load_servers


class RuleSet(NamedTuple):
    """The loaded alerts of one version."""

    environment: str
    is_rolled_out: bool
    version: str
    hashes: list[str]
    reads_telemetry: bool
    has_current_telemetry: bool
    damaged_hashes: Sequence[str] = ()
    """The alerts whose rules were edited or removed, or fail."""


@dataclass(frozen=True, slots=True)
class AlertEvidence:
    servers: Servers
    rule_sets: Sequence[RuleSet] = ()
    own_routes: Sequence[LoadedRoute] = ()
    had_rules: bool = False
    had_routes: bool = False
    """Whether the servers ever had any of this integration."""

    @property
    def routes(self) -> list[LoadedRoute]:
        assert self.servers.alertmanager is not None
        return [*map(LoadedRoute._make, self.servers.alertmanager.common_routes), *self.own_routes]


def load_evidence(integration_ids: Collection[int], environment: Environment) -> dict[int, AlertEvidence]:
    servers = load_servers(environment)
    rules: dict[int, Any] = {}
    routes: dict[int, Any] = {}
    if servers.prometheus:
        rule_rows = LoadedRules.objects.filter(reading=servers.prometheus, integration__in=integration_ids)
        rules = dict(rule_rows.values_list("integration", "content"))
    if servers.alertmanager:
        route_rows = LoadedRoutes.objects.filter(alertmanager=servers.alertmanager, integration__in=integration_ids)
        routes = dict(route_rows.values_list("integration", "content"))
    return {
        key: AlertEvidence(
            servers,
            [*map(RuleSet._make, rules.get(key, ()))],
            [*map(LoadedRoute._make, routes.get(key, ()))],
            had_rules=key in rules,
            had_routes=key in routes,
        )
        for key in integration_ids
    }


def replace_contents(model: Any, contents: Mapping[str, Sequence[tuple[Any, ...]]], **server: object) -> None:
    """Store what a server has, by the slugs of integrations. That rarely changes, so only differences are written.

    What was removed keeps an empty row, which tells it from what was never set up.
    """
    integrations = Integration.objects.filter(slug__in=contents).values_list("slug", "pk")
    new = {key: [list(entry) for entry in contents[slug]] for slug, key in integrations}
    rows = model.objects.filter(**server)
    old = dict(rows.values_list("integration", "content"))
    changed = [key for key in old | new if old.get(key) != new.get(key, [])]
    rows.filter(integration__in=changed).delete()
    model.objects.bulk_create(model(integration_id=key, content=new.get(key, []), **server) for key in changed)
