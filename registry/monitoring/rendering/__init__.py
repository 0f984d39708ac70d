"""Renders the monitoring section and the service levels of design records as configuration of monitoring tools. Uses no
Django, network or clock: the same record always results in the same bytes.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass

from .alertmanager import render_alertmanager, render_alertmanager_routes
from .grafana import render_grafana
from .kubernetes import render_alertmanager_config, render_prometheus_rule
from .openslo import render_openslo
from .prometheus_rules import render_prometheus_rules
from .rule_tests import render_rule_tests
from .subject import MonitoredEnvironment, Subject


@dataclass(frozen=True, slots=True)
class Rendering:
    """A file for a monitoring tool."""

    name: str
    label: str
    use: str
    ending: str
    media_type: str
    write: Callable[[Iterable[Subject]], Iterator[str]]
    """Yield the file in pieces, for any number of integrations."""

    @property
    def has_routes(self) -> bool:
        return self.name.startswith("alertmanager")


RENDERINGS = (
    Rendering("prometheus-rules", "Prometheus rules", "Metrics and alerts. Add the file to rule_files.",
              ".yml", "application/yaml", render_prometheus_rules),
    Rendering("prometheus-rule-tests", "Tests of the rules", "For the command promtool test rules.",
              ".yml", "application/yaml", render_rule_tests),
    Rendering("alertmanager", "Alertmanager", "Who is notified of which alert.",
              ".yml", "application/yaml", render_alertmanager),
    Rendering("openslo", "OpenSLO", "The service levels, for SLO tools.", ".yml", "application/yaml", render_openslo),
    Rendering("grafana", "Grafana dashboard", "Calls, errors, latency, circuit breakers and dead letters.",
              ".json", "application/json", render_grafana),
    Rendering("alertmanager-routes", "Alertmanager routes", "The same routes, to merge into an existing file.",
              ".yml", "application/yaml", render_alertmanager_routes),
    Rendering("prometheus-rule-resources", "PrometheusRule", "The rules, for the Prometheus Operator.",
              ".yml", "application/yaml", render_prometheus_rule),
    Rendering("alertmanager-config-resources", "AlertmanagerConfig", "The routes, for the Prometheus Operator.",
              ".yml", "application/yaml", render_alertmanager_config),
)  # fmt: skip


def find(name: str) -> Rendering | None:
    return next((rendering for rendering in RENDERINGS if rendering.name == name), None)
