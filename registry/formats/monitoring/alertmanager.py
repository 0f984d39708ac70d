"""Routes and receivers for Alertmanager. Secrets are read from files, which the deployment provides."""

import hashlib
import itertools
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from .alerts import Alert
from .outages import is_about_outage
from .routes import Plan, Route, build_plan
from .subject import MonitoredEnvironment, Subject
from .writing import dump_yaml, escape_template, format_comment

SECRETS = "/etc/alertmanager/secrets"
UNROUTED = "unrouted"
"""The receiver of alerts that no route of the record covers. It notifies nobody."""
REGISTRY = "integration registry"
GROUP_BY = ["integration", "environment", "alertname", "severity"]
ANNOTATIONS = "".join(f"{{{{ .Annotations.{name} }}}}\n" for name in ("summary", "description", "record"))
RESOLVED = '{{ if eq .Status "resolved" }}Resolved: {{ end }}'
TEXT = f"{{{{ range .Alerts }}}}{RESOLVED}{ANNOTATIONS}{{{{ end }}}}"
SUMMARIES = "{{ range $index, $alert := .Alerts }}{{ if $index }}; {{ end }}{{ $alert.Annotations.summary }}{{ end }}"
URGENCY = (
    '{{ if eq .CommonLabels.severity "medium" "low" }}warning{{ else if eq .CommonLabels.severity "high" }}error'
    "{{ else }}critical{{ end }}"
)
"""PagerDuty's severity, by which a service can decide whether somebody is called at night. Only critical and high
alerts are ever grouped, so a group without a common severity is critical.
"""
_UNSAFE = re.compile(r"[^a-z0-9]+")


@dataclass(frozen=True, slots=True)
class Configuration:
    comments: list[str]
    routes: list[dict[str, Any]]
    receivers: list[dict[str, Any]]


def build_configuration(subjects: Iterable[Subject], *, with_shared_slack: bool = True) -> Configuration:
    receivers: dict[str, dict[str, Any]] = {UNROUTED: {"name": UNROUTED}}
    routes: list[dict[str, Any]] = []
    comments: list[str] = []
    for subject in subjects:
        alert_plan = build_plan(subject)
        has_shared_secret = with_shared_slack and subject.has_shared_slack_secret
        comments += (format_comment(f"{subject.slug}: {left_out}") for left_out in alert_plan.unrouted)
        for route in alert_plan.routes:
            receivers[_name_receiver(route)] = _build_receiver(route, has_shared_secret=has_shared_secret)
        if child_routes := list(_list_routes(alert_plan, subject.environments)):
            routes.append({"matchers": [f'integration="{subject.slug}"'], "routes": child_routes})
    return Configuration(comments, routes, [receivers[name] for name in sorted(receivers)])


def render_alertmanager(subjects: Iterable[Subject]) -> Iterator[str]:
    """Yield the file in pieces."""
    configuration = build_configuration(subjects)
    yield from configuration.comments
    head: dict[str, Any] = {"route": {"receiver": UNROUTED, "group_by": GROUP_BY, "routes": configuration.routes}}
    if any("email_configs" in receiver for receiver in configuration.receivers):
        head = {"global": {"smtp_smarthost": "localhost:25", "smtp_from": "alertmanager@localhost"}} | head
    head["inhibit_rules"] = []  # for programs that merge this file into their own
    yield dump_yaml(head | {"receivers": configuration.receivers})


def render_alertmanager_routes(subjects: Iterable[Subject]) -> Iterator[str]:
    """Yield one route and its receivers, for the lists of an existing file. The registry gets the alerts too."""
    remaining = iter(subjects)
    first = next(remaining, None)
    if first is None:
        yield dump_yaml({"route": {"routes": []}, "receivers": []})
        return
    configuration = build_configuration(itertools.chain([first], remaining))
    yield from configuration.comments
    webhook = {
        "url": f"{first.url}/api/v1/alerts",
        "http_config": {"authorization": {"credentials_file": f"{SECRETS}/registry-token"}},
        "send_resolved": True,
    }
    route = {
        "matchers": ['integration!=""'],
        "receiver": UNROUTED,
        "group_by": GROUP_BY,
        "continue": True,
        "routes": [{"receiver": REGISTRY, "continue": True}, *configuration.routes],
    }
    receivers = [{"name": REGISTRY, "webhook_configs": [webhook]}, *configuration.receivers]
    yield dump_yaml({"route": {"routes": [route]}, "receivers": receivers})


def _group_by_receiver(alert_plan: Plan) -> Iterator[tuple[Route, tuple[Alert, ...]]]:
    """Yield each receiver once, with all its alerts, so that nobody gets the same notification twice."""
    for name in dict.fromkeys(map(_name_receiver, alert_plan.routes)):
        routes = [route for route in alert_plan.routes if _name_receiver(route) == name]
        covered = tuple(alert for alert in alert_plan.alerts if any(alert in route.alerts for route in routes))
        if covered:
            yield routes[0], covered


def _list_routes(plan: Plan, environments: Sequence[MonitoredEnvironment]) -> Iterator[dict[str, Any]]:
    """Yield the routes of an integration. The alerts of an outage are one group, which is one incident in PagerDuty."""
    for route, alerts in _group_by_receiver(plan):
        outage = [alert for alert in alerts if is_about_outage(alert)]
        if outage:
            yield _build_route(route, outage, environments) | {"group_by": ["integration", "environment"]}
        others = [alert for alert in alerts if not is_about_outage(alert)]
        # Alerts of the error budget share their metric, so one route for all the others could also match an urgent one.
        for severity in dict.fromkeys(alert.severity for alert in others):
            yield _build_route(route, [alert for alert in others if alert.severity == severity], environments)


def _build_route(
    route: Route, covered: Sequence[Alert], environments: Sequence[MonitoredEnvironment]
) -> dict[str, Any]:
    matchers = [
        _match_one_of("metric", (alert.metric for alert in covered)),
        _match_one_of("severity", (alert.severity for alert in covered)),
    ]
    non_production = [environment.slug for environment in environments if not environment.is_production]
    if route.channel == "pagerduty" and non_production and len(non_production) < len(environments):
        matchers.append(f'environment!~"{"|".join(map(re.escape, sorted(non_production)))}"'.replace("\\", "\\\\"))
    return {"matchers": matchers, "receiver": _name_receiver(route), "continue": True}


def _match_one_of(label: str, values: Iterable[str]) -> str:
    """Return a matcher. The values only consist of letters, digits, underscores and colons."""
    return f'{label}=~"{"|".join(sorted(set(values)))}"'


def _name_receiver(route: Route) -> str:
    return f"{route.channel}: {route.target}"


def _build_receiver(route: Route, *, has_shared_secret: bool) -> dict[str, Any]:
    configs: list[dict[str, Any]]
    if route.channel == "pagerduty":
        configs = [{"routing_key_file": _get_secret_path(route), "severity": URGENCY, "description": SUMMARIES}]
    elif route.channel == "slack":
        configs = _list_slack_configs(route, has_shared_secret=has_shared_secret)
    elif route.channel == "email":
        configs = [{"to": escape_template(route.target)}]
    else:
        configs = [{"url_file": _get_secret_path(route)}]
    return {
        "name": _name_receiver(route),
        f"{route.channel}_configs": [config | {"send_resolved": True} for config in configs],
    }


def _list_slack_configs(route: Route, *, has_shared_secret: bool) -> list[dict[str, Any]]:
    """Return the route's own webhook, and the shared one. Alertmanager logs a missing file and uses the other."""
    channel = escape_template(route.target)
    config = {"api_url_file": _get_secret_path(route), "channel": channel, "text": TEXT}
    if not has_shared_secret:
        return [config]
    footer = (
        f"For {channel}, sent with the shared webhook. Put that channel's own webhook into {_get_secret_path(route)}."
    )
    return [config, config | {"api_url_file": f"{SECRETS}/slack", "footer": footer}]


def _get_secret_path(route: Route) -> str:
    """Return the file for a receiver's secret. Different targets never share one."""
    target = route.target.removeprefix("#") if route.channel == "slack" else route.target
    safe_name = _UNSAFE.sub("-", target.lower()).strip("-")[:60]
    digest = "" if safe_name == target else f"-{hashlib.sha256(target.encode()).hexdigest()[:8]}"
    return f"{SECRETS}/{route.channel}-{safe_name}{digest}"
