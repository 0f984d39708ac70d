"""Routes and receivers for Alertmanager. Secrets are read from files, which the deployment provides."""

import hashlib
import itertools
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from registry.design.alerts.listing import FAILING_CALL_ALERTS, Alert
from registry.design.alerts.routes import Plan, Route, can_page_in
from registry.design.alerts.signals import CUSTOM, MISSING_DATA, MISSING_FILE, REFUSED_CALLS, SIGNALS

from .outages import is_about_outage
from .subject import Subject
from .variants import Variant, list_variants, select_variants
from .writing import dump_yaml, escape_template, format_comment

SECRETS = "/etc/alertmanager/secrets"
UNROUTED = "unrouted"
"""The receiver of alerts that no route of the record covers. It notifies nobody."""
REGISTRY = "integration registry"
BUILT_IN_REGISTRY = f"built-in/{REGISTRY}"
"""Its name in a whole configuration. People add a receiver of the plain name to that file, and names must be unique."""
GROUP_BY = ["integration", "environment", "alertname", "severity"]
_NAMES = {*FAILING_CALL_ALERTS, *(signal.alert for signal in (*SIGNALS.values(), CUSTOM))}
ALWAYS_MATCHED = _NAMES - {REFUSED_CALLS.alert, MISSING_DATA.alert, MISSING_FILE.alert}
"""The alert names that every route matches. Other names are only added to routes that have such an alert.

Changed matchers would give each open incident a new key.
"""
_LINK = "{{ or .Annotations.problem .Annotations.record }}"
_RESOLVED = '{{ if eq .Status "resolved" }}Resolved: {{ end }}'
_CURRENT = "or .Alerts.Firing .Alerts"
"""Alerts that have ended are only listed when all have."""
TEXT = (
    f"{{{{ range {_CURRENT} }}}}{_RESOLVED}"
    f"{{{{ .Annotations.summary }}}}\n{{{{ .Annotations.description }}}}\n{_LINK}\n{{{{ end }}}}"
)
HEADLINE = f"{{{{ with index ({_CURRENT}) 0 }}}}{_RESOLVED}{{{{ .Annotations.summary }}}}{{{{ end }}}}"
PROBLEM_URL = f"{{{{ with index ({_CURRENT}) 0 }}}}{_LINK}{{{{ end }}}}"
SUMMARIES = (
    f'{{{{ $last := "" }}}}{{{{ range {_CURRENT} }}}}'
    "{{ if ne .Annotations.summary $last }}{{ if $last }}; {{ end }}{{ .Annotations.summary }}{{ end }}"
    "{{ $last = .Annotations.summary }}{{ end }}"
)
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
    alert_names: set[str]


@dataclass(frozen=True, slots=True)
class _OutageRoute:
    """One integration's route for the alerts of an outage, to one receiver."""

    slug: str
    route: dict[str, Any]
    siblings: list[dict[str, Any]]
    """The integration's list of routes, from which `route` is removed if it is shared."""
    covered: list[Alert]
    """The alerts that the route is meant for."""
    alerts: list[Alert]
    """All alerts of the integration that can arrive at a shared route."""
    has_list: bool
    """Whether the record lists the receiver's alerts one by one. Others are then kept out by child routes."""

    def can_share(self, matched: set[tuple[str, str]]) -> bool:
        """Whether a shared route for these pairs of metric and severity would deliver none of its other alerts."""
        return self.has_list or matched.isdisjoint(_collect_pairs(self.alerts) - _collect_pairs(self.covered))


def _collect_pairs(alerts: Iterable[Alert]) -> set[tuple[str, str]]:
    return {(alert.metric, alert.severity) for alert in alerts}


def _list_exclusions(
    matched: Sequence[Alert], covered: Sequence[Alert], alerts: Sequence[Alert], *matchers: str
) -> Iterator[dict[str, Any]]:
    """Yield a child route for each unlisted alert that has one of the metrics and one of the severities of `matched`.

    Narrower routes would split an outage into several incidents. Names are the last resort: a test alert has another.
    """
    metrics, severities = {alert.metric for alert in matched}, {alert.severity for alert in matched}
    unlisted = {(alert.metric, alert.severity, alert.name) for alert in alerts}
    unlisted -= {(alert.metric, alert.severity, alert.name) for alert in covered}
    for metric, severity, name in sorted(unlisted):
        if metric in metrics and severity in severities:
            own_matchers = [*matchers, f'metric="{metric}"', f'severity="{severity}"']
            if (metric, severity) in _collect_pairs(covered):
                own_matchers.append(f'alertname="{name}"')
            yield {"matchers": own_matchers, "receiver": UNROUTED}


class SharedOutages:
    """Merges the routes of several integrations, so that one outage notifies a receiver once.

    Alertmanager only groups within a route. Callers of one provider that notify the same people need to share it.
    """

    def __init__(self) -> None:
        self.by_audience: dict[tuple[str, str], list[_OutageRoute]] = defaultdict(list)

    def add(self, variants: list[Variant], child_routes: list[dict[str, Any]]) -> None:
        subject, plan = variants[0].subject, variants[0].plan
        if len(subject.providers) != 1:
            return
        grouped = {child["receiver"]: child for child in child_routes if "group_by" in child}
        arriving = list(plan.alerts)
        for variant in variants[1:]:
            if any(route.has_list for route in variant.plan.routes) and list(_list_routes(variant)) == child_routes:
                arriving += variant.alerts
        for route, alerts in _group_by_receiver(plan):
            receiver = route.receiver
            if covered := [alert for alert in alerts if is_about_outage(alert)]:
                has_list = plan.has_list_for(receiver)
                member = _OutageRoute(subject.slug, grouped[receiver], child_routes, covered, arriving, has_list)
                self.by_audience[subject.providers[0], receiver].append(member)

    def merge(self) -> Iterator[dict[str, Any]]:
        """Yield the shared routes, and remove the routes that they replace from each integration."""
        for candidates in self.by_audience.values():
            covered = list(itertools.chain.from_iterable(member.covered for member in candidates))
            metrics, severities = map(set, zip(*_collect_pairs(covered), strict=True))
            matched = set(itertools.product(metrics, severities))
            members = [member for member in candidates if member.can_share(matched)]
            if len(members) < 2:
                continue
            exclusions: list[dict[str, Any]] = []
            for member in members:
                member.siblings.remove(member.route)
                if member.has_list:
                    own_slug = f'integration="{member.slug}"'
                    exclusions += _list_exclusions(covered, member.covered, member.alerts, own_slug)
            matchers = [
                _match_one_of("integration", (member.slug.replace(".", "[.]") for member in members)),
                _match_one_of("alertname", ALWAYS_MATCHED),
                _match_one_of("metric", metrics),
                _match_one_of("severity", severities),
                *(matcher for matcher in members[0].route["matchers"] if matcher.startswith("environment")),
            ]
            shared_route = members[0].route | {"matchers": matchers, "group_by": ["environment"]}
            if exclusions:
                shared_route["routes"] = exclusions
            yield shared_route


def _match_own_alerts(names: set[str]) -> list[str]:
    """Return matchers for the alerts that the registry's rules raise.

    Other people's alerts have a label `integration` too. A route that matched them would take them from the root.
    """
    return [_match_one_of("alertname", ALWAYS_MATCHED | names), 'metric=~".+"']


def match_integration(subject: Subject, names: set[str]) -> list[str]:
    return [f'integration="{subject.slug}"', *_match_own_alerts(names)]


def _match_all_integrations(configuration: Configuration) -> list[str]:
    return ['integration!=""', *_match_own_alerts(configuration.alert_names)]


def _match_non_paging(subject: Subject, operator: str) -> list[str]:
    """Return a matcher of the environments that may not page, or none if all may."""
    environments = subject.environments
    slugs = sorted(environment.slug for environment in environments if not can_page_in(environment, environments))
    pattern = "|".join(map(re.escape, slugs)).replace("\\", "\\\\")
    return [f'environment{operator}"{pattern}"'] if slugs else []


def _list_stops(subject: Subject, *matchers: str) -> list[dict[str, Any]]:
    """Return a route that keeps the alerts of environments that may not page from later routes, and from its parent.

    It is a route of its own, because other matchers on the delivering routes would give each open incident a new key.
    """
    non_paging = _match_non_paging(subject, "=~")
    return [{"matchers": [*matchers, *non_paging], "receiver": UNROUTED}] if non_paging else []


def build_configuration(subjects: Iterable[Subject]) -> Configuration:
    receivers: dict[str, dict[str, Any]] = {UNROUTED: {"name": UNROUTED}}
    routes: list[dict[str, Any]] = []
    comments: list[str] = []
    alert_names: set[str] = set()
    shared_outages = SharedOutages()
    exceptions: list[dict[str, Any]] = []
    for subject in subjects:
        variants = list_variants(subject)
        for variant in variants:
            comments += (format_comment(f"{subject.slug}: {left_out}") for left_out in variant.plan.unrouted)
            for route in variant.plan.routes:
                receivers[route.receiver] = _build_receiver(route, uses_shared_slack=subject.uses_shared_slack)
        main = variants[0]
        own_names = {alert.name for variant in variants for alert in variant.alerts}
        alert_names |= own_names
        matchers = match_integration(subject, own_names)
        if child_routes := list(_list_routes(main)):
            routes.append({"matchers": matchers, "routes": child_routes})
            shared_outages.add(variants, child_routes)
        exceptions += _list_exceptions(matchers, variants)
    shared_routes = list(shared_outages.merge())
    routes = [*exceptions, *shared_routes, *(route for route in routes if route["routes"])]
    return Configuration(comments, routes, [receivers[name] for name in sorted(receivers)], alert_names)


def _list_exceptions(common_matchers: list[str], variants: list[Variant]) -> Iterator[dict[str, Any]]:
    """Yield the routes that take the alerts of a rollout, or of an environment, before production's routes get them."""
    for variant in reversed(variants[1:]):
        fallback = select_variants(variants, variant.environment)[0] if variant.is_rolled_out else variants[0]
        child_routes = list(_list_routes(variant))
        if child_routes != list(_list_routes(fallback)):
            matchers = [f'{label}="{text}"' for label, text in variant.labels.items()]
            yield {"matchers": [*common_matchers, *matchers], "receiver": UNROUTED, "routes": child_routes}


def render_alertmanager(subjects: Iterable[Subject]) -> Iterator[str]:
    """Yield the file in pieces."""
    remaining = iter(subjects)
    first = list(itertools.islice(remaining, 1))
    configuration = build_configuration(itertools.chain(first, remaining))
    yield from configuration.comments
    routes, receivers = configuration.routes, configuration.receivers
    if first:
        own_alerts = _match_all_integrations(configuration)
        to_registry = {"matchers": own_alerts, "receiver": BUILT_IN_REGISTRY}
        # An alert that the registry's route has matched no longer falls to the root's receiver by itself.
        to_root = {"matchers": own_alerts, "continue": True}
        for route in routes:
            if "receiver" not in route:  # It inherits that of the root, which people replace with their own.
                route["routes"] += _list_stops(first[0])
        stops = _list_stops(first[0], *own_alerts)
        routes = [to_registry | {"continue": True}, *routes, *stops, to_root]
        receivers = [*receivers, build_registry_receiver(first[0]) | {"name": BUILT_IN_REGISTRY}]
    head: dict[str, Any] = {"route": {"receiver": UNROUTED, "group_by": GROUP_BY, "routes": routes}}
    if any("email_configs" in receiver for receiver in receivers):
        head = {"global": {"smtp_smarthost": "localhost:25", "smtp_from": "alertmanager@localhost"}} | head
    head["inhibit_rules"] = []  # for programs that merge this file into their own
    yield dump_yaml(head | {"receivers": receivers})


def render_alertmanager_routes(subjects: Iterable[Subject], *, is_reversed: bool = False) -> Iterator[str]:
    """Yield the routes and their receivers, for the lists of an existing file."""
    remaining = iter(subjects)
    first = next(remaining, None)
    if first is None:
        yield dump_yaml({"route": {"routes": []}, "receivers": []})
        return
    configuration = build_configuration(itertools.chain([first], remaining))
    yield from configuration.comments
    route = {
        "matchers": _match_all_integrations(configuration),
        "receiver": UNROUTED,
        "group_by": GROUP_BY,
        "continue": True,
        "routes": [{"receiver": REGISTRY, "continue": True}, *configuration.routes],
    }
    receivers = [build_registry_receiver(first), *configuration.receivers]
    routes = [route, *_list_stops(first, *_match_all_integrations(configuration))]
    if is_reversed:
        routes.reverse()
    yield dump_yaml({"route": {"routes": routes}, "receivers": receivers})


def build_registry_receiver(subject: Subject) -> dict[str, Any]:
    webhook = {
        "url": f"{subject.url}/api/v1/alerts",
        "http_config": {"authorization": {"credentials_file": f"{SECRETS}/registry-token"}},
        "send_resolved": True,
    }
    return {"name": REGISTRY, "webhook_configs": [webhook]}


def _group_by_receiver(alert_plan: Plan) -> Iterator[tuple[Route, tuple[Alert, ...]]]:
    """Yield each receiver once, with all its alerts, so that nobody gets the same notification twice."""
    for name in dict.fromkeys(route.receiver for route in alert_plan.routes):
        routes = [route for route in alert_plan.routes if route.receiver == name]
        covered = tuple(alert for alert in alert_plan.alerts if any(alert in route.alerts for route in routes))
        if covered:
            yield routes[0], covered


def _list_routes(variant: Variant) -> Iterator[dict[str, Any]]:
    """Yield the routes of an integration. The alerts of an outage are one group, which is one incident in PagerDuty."""
    for route, alerts in _group_by_receiver(variant.plan):
        outage = [alert for alert in alerts if is_about_outage(alert)]
        if outage:
            yield _build_route(route, outage, variant) | {"group_by": ["integration", "environment"]}
        others = [alert for alert in alerts if not is_about_outage(alert)]
        # Alerts of the error budget share their metric, so one route for all the others could also match an urgent one.
        for severity in dict.fromkeys(alert.severity for alert in others):
            yield _build_route(route, [alert for alert in others if alert.severity == severity], variant)


def _build_route(route: Route, covered: Sequence[Alert], variant: Variant) -> dict[str, Any]:
    matchers = [
        _match_one_of("metric", (alert.metric for alert in covered)),
        _match_one_of("severity", (alert.severity for alert in covered)),
    ]
    if route.channel == "pagerduty":
        matchers += _match_non_paging(variant.subject, "!~")
    child_route = {"matchers": matchers, "receiver": route.receiver, "continue": True}
    plan = variant.plan
    if plan.has_list_for(route.receiver) and (exclusions := list(_list_exclusions(covered, covered, plan.alerts))):
        return child_route | {"routes": exclusions}
    return child_route


def _match_one_of(label: str, values: Iterable[str]) -> str:
    """Return a matcher. The values need no escaping."""
    return f'{label}=~"{"|".join(sorted(set(values)))}"'


def _build_receiver(route: Route, *, uses_shared_slack: bool) -> dict[str, Any]:
    configs: list[dict[str, Any]]
    if route.channel == "pagerduty":
        configs = [{"routing_key_file": get_secret_path(route), "severity": URGENCY, "description": SUMMARIES}]
        configs[0] |= {"client": "Integration registry", "client_url": PROBLEM_URL}
    elif route.channel == "slack":
        configs = [_build_slack_config(route, uses_shared_slack=uses_shared_slack)]
    elif route.channel == "email":
        configs = [{"to": escape_template(route.target), "headers": {"Subject": HEADLINE}, "text": TEXT, "html": ""}]
    else:
        configs = [{"url_file": get_secret_path(route)}]
    return {
        "name": route.receiver,
        f"{route.channel}_configs": [config | {"send_resolved": True} for config in configs],
    }


def _build_slack_config(route: Route, *, uses_shared_slack: bool) -> dict[str, Any]:
    """A receiver gets only one webhook, because Alertmanager would send to each."""
    channel = escape_template(route.target)
    config = {"api_url_file": get_secret_path(route), "channel": channel, "text": _escape_for_slack(TEXT)}
    headline = _escape_for_slack(HEADLINE)
    # Phones show the fallback.
    config |= {"title": headline, "fallback": headline, "title_link": PROBLEM_URL}
    if not uses_shared_slack:
        return config
    footer = f"For {channel}, sent with the shared webhook."
    return config | {"api_url_file": f"{SECRETS}/slack", "footer": footer}


def _escape_for_slack(template: str) -> str:
    """Keep people's text from becoming markup, such as `<!channel>`. Alertmanager passes it on unchanged."""
    filters = 'reReplaceAll "&" "&amp;" | reReplaceAll "<" "&lt;" | reReplaceAll ">" "&gt;"'
    return re.sub(r"\.Annotations\.(summary|description)", rf"\g<0> | {filters}", template)


def get_secret_path(route: Route) -> str:
    """Return the file for a receiver's secret. Different targets never share one."""
    target = route.target.removeprefix("#") if route.channel == "slack" else route.target
    safe_name = _UNSAFE.sub("-", target.lower()).strip("-")[:60]
    digest = "" if safe_name == target else f"-{hashlib.sha256(target.encode()).hexdigest()[:8]}"
    return f"{SECRETS}/{route.channel}-{safe_name}{digest}"
