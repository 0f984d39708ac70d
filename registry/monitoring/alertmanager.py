"""Routes and receivers for Alertmanager. Secrets are read from files, which the deployment provides."""

import hashlib
import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from .alerts import Alert
from .outages import is_about_outage
from .routes import Plan, Route, plan
from .subject import Place, Subject
from .writing import comment, template, yaml_text

SECRETS = "/etc/alertmanager/secrets"
NOBODY = "unrouted"
"""The receiver of alerts that no route of the record covers. It notifies nobody."""
SHOWN = "".join(f"{{{{ .Annotations.{name} }}}}\n" for name in ("summary", "description", "record"))
RESOLVED = '{{ if eq .Status "resolved" }}Resolved: {{ end }}'
TEXT = f"{{{{ range .Alerts }}}}{RESOLVED}{SHOWN}{{{{ end }}}}"
SUMMARIES = "{{ range $index, $alert := .Alerts }}{{ if $index }}; {{ end }}{{ $alert.Annotations.summary }}{{ end }}"
URGENCY = (
    '{{ if eq .CommonLabels.severity "medium" "low" }}warning{{ else if eq .CommonLabels.severity "high" }}error'
    "{{ else }}critical{{ end }}"
)
"""PagerDuty's severity, by which a service can decide whether somebody is called at night. Only critical and high
alerts are ever grouped, so a group without a common severity is critical.
"""
_UNSAFE = re.compile(r"[^a-z0-9]+")


def alertmanager(subjects: Iterable[Subject]) -> Iterator[str]:
    """Yield the file in pieces."""
    receivers: dict[str, dict[str, Any]] = {NOBODY: {"name": NOBODY}}
    routes: list[dict[str, Any]] = []
    for subject in subjects:
        made = plan(subject)
        yield from (comment(f"{subject.slug}: {each}") for each in made.unrouted)
        receivers |= {_name(route): _receiver(route, subject) for route in made.routes}
        if below := list(_list_routes(made, subject.environments)):
            routes.append({"matchers": [f'integration="{subject.slug}"'], "routes": below})
    grouped = ["integration", "environment", "alertname", "severity"]
    head: dict[str, Any] = {"route": {"receiver": NOBODY, "group_by": grouped, "routes": routes}}
    if any("email_configs" in each for each in receivers.values()):
        head = {"global": {"smtp_smarthost": "localhost:25", "smtp_from": "alertmanager@localhost"}} | head
    head["inhibit_rules"] = []  # for programs that merge this file into their own
    yield yaml_text(head | {"receivers": [receivers[name] for name in sorted(receivers)]})


def _by_receiver(made: Plan) -> Iterator[tuple[Route, tuple[Alert, ...]]]:
    """Yield each receiver once, with all its alerts, so that nobody gets the same notification twice."""
    for name in dict.fromkeys(map(_name, made.routes)):
        routes = [each for each in made.routes if _name(each) == name]
        covered = tuple(alert for alert in made.alerts if any(alert in route.alerts for route in routes))
        if covered:
            yield routes[0], covered


def _list_routes(plan: Plan, environments: Sequence[Place]) -> Iterator[dict[str, Any]]:
    """Yield the routes of an integration. The alerts of an outage are one group, which is one incident in PagerDuty."""
    for route, alerts in _by_receiver(plan):
        outage = [alert for alert in alerts if is_about_outage(alert)]
        if outage:
            yield _route(route, outage, environments) | {"group_by": ["integration", "environment"]}
        others = [alert for alert in alerts if not is_about_outage(alert)]
        # Alerts of the error budget share their metric, so one route for all the others could also match an urgent one.
        for severity in dict.fromkeys(alert.severity for alert in others):
            yield _route(route, [alert for alert in others if alert.severity == severity], environments)


def _route(route: Route, covered: Sequence[Alert], environments: Sequence[Place]) -> dict[str, Any]:
    matchers = [
        _one_of("metric", (each.metric for each in covered)),
        _one_of("severity", (each.severity for each in covered)),
    ]
    testing = [each.slug for each in environments if not each.is_production]
    if route.channel == "pagerduty" and testing and len(testing) < len(environments):
        matchers.append(f'environment!~"{"|".join(map(re.escape, sorted(testing)))}"'.replace("\\", "\\\\"))
    return {"matchers": matchers, "receiver": _name(route), "continue": True}


def _one_of(label: str, values: Iterable[str]) -> str:
    """Return a matcher. The values only consist of letters, digits, underscores and colons."""
    return f'{label}=~"{"|".join(sorted(set(values)))}"'


def _name(route: Route) -> str:
    return f"{route.channel}: {route.target}"


def _receiver(route: Route, subject: Subject) -> dict[str, Any]:
    configs: list[dict[str, Any]]
    if route.channel == "pagerduty":
        configs = [{"routing_key_file": _secret(route), "severity": URGENCY, "description": SUMMARIES}]
    elif route.channel == "slack":
        configs = _list_slack_configs(route, has_shared_secret=subject.has_shared_slack_secret)
    elif route.channel == "email":
        configs = [{"to": template(route.target)}]
    else:
        configs = [{"url_file": _secret(route)}]
    return {"name": _name(route), f"{route.channel}_configs": [config | {"send_resolved": True} for config in configs]}


def _list_slack_configs(route: Route, *, has_shared_secret: bool) -> list[dict[str, Any]]:
    """Return the route's own webhook, and the shared one. Alertmanager logs a missing file and uses the other."""
    channel = template(route.target)
    own = {"api_url_file": _secret(route), "channel": channel, "text": TEXT}
    if not has_shared_secret:
        return [own]
    footer = f"For {channel}, sent with the shared webhook. Put that channel's own webhook into {_secret(route)}."
    return [own, own | {"api_url_file": f"{SECRETS}/slack", "footer": footer}]


def _secret(route: Route) -> str:
    """Return the file for a receiver's secret. Different targets never share one."""
    target = route.target.removeprefix("#") if route.channel == "slack" else route.target
    plain = _UNSAFE.sub("-", target.lower()).strip("-")[:60]
    digest = "" if plain == target else f"-{hashlib.sha256(target.encode()).hexdigest()[:8]}"
    return f"{SECRETS}/{route.channel}-{plain}{digest}"
