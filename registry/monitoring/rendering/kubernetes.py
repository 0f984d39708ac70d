"""The rules and routes as resources of the Prometheus Operator."""

import hashlib
import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Any

from .alertmanager import (
    GROUP_BY,
    REGISTRY,
    SECRETS,
    UNROUTED,
    build_configuration,
    build_registry_receiver,
    match_integration,
)
from .prometheus_rules import render_group
from .subject import Subject
from .writing import dump_yaml

SECRET = "integration-alerts"  # noqa: S105 - the name of a Kubernetes secret
_MATCHER = re.compile(r'(\w+)(=~|!~|=)"(.*)"')
_SECRET_FIELDS = {
    "api_url_file": "apiURL",
    "routing_key_file": "routingKey",
    "url_file": "urlSecret",
    "credentials_file": "credentials",
}
_FIELDS = {
    "client_url": "clientURL",
    "title_link": "titleLink",
    "http_config": "httpConfig",
    "group_by": "groupBy",
    "send_resolved": "sendResolved",
    "slack_configs": "slackConfigs",
    "pagerduty_configs": "pagerdutyConfigs",
    "email_configs": "emailConfigs",
    "webhook_configs": "webhookConfigs",
}


def render_prometheus_rule(subjects: Iterable[Subject]) -> Iterator[str]:
    """Yield one resource for each integration, because a resource has a size limit."""
    for subject in subjects:
        yield "---\n" + dump_yaml(_build_head("v1", "PrometheusRule", subject)) + "spec:\n  groups:\n"
        yield "".join(render_group(subject))


def render_alertmanager_config(subjects: Iterable[Subject]) -> Iterator[str]:
    """Yield two resources for each integration: its routes, and the route to the registry.

    One without routes replaces an older one that had some.
    """
    for subject in subjects:
        configuration = build_configuration([replace(subject, uses_shared_slack=False)])
        yield from configuration.comments
        route: dict[str, Any] = {"matchers": match_integration(subject, configuration.alert_names)}
        # A resource has one route, so those of single environments become its first children.
        for child in configuration.routes:
            children = child["routes"] if child["matchers"] == route["matchers"] else [child]
            route.setdefault("routes", []).extend(children)
        yield _render_routes("integration", subject, route | {"receiver": UNROUTED}, configuration.receivers)
        # The Operator ignores a whole resource if one of its secrets is missing.
        to_registry = {"matchers": route["matchers"], "receiver": REGISTRY}
        yield _render_routes("registry", subject, to_registry, [build_registry_receiver(subject)])


def _render_routes(prefix: str, subject: Subject, route: dict[str, Any], receivers: list[dict[str, Any]]) -> str:
    spec = _convert({"route": route | {"group_by": GROUP_BY}, "receivers": receivers})
    return "---\n" + dump_yaml(_build_head("v1alpha1", "AlertmanagerConfig", subject, prefix) | {"spec": spec})


def _build_head(version: str, kind: str, subject: Subject, prefix: str = "integration") -> dict[str, Any]:
    plain_slug = re.sub("[^a-z0-9]+", "-", subject.slug).strip("-")
    digest = "" if plain_slug == subject.slug else f"-{hashlib.sha256(subject.slug.encode()).hexdigest()[:8]}"
    metadata = {
        "name": f"{prefix}-{plain_slug}{digest}",
        "labels": {"app.kubernetes.io/managed-by": "integration-registry"},
    }
    return {"apiVersion": f"monitoring.coreos.com/{version}", "kind": kind, "metadata": metadata}


def _convert(node: Any) -> Any:
    """Convert a part of Alertmanager's own configuration."""
    if isinstance(node, list):
        return [_convert(child) for child in node]
    if not isinstance(node, dict):
        return node
    converted: dict[str, Any] = {}
    for name, child in node.items():
        if name in _SECRET_FIELDS:
            converted[_SECRET_FIELDS[name]] = {"name": SECRET, "key": child.removeprefix(f"{SECRETS}/")}
        elif name == "headers":
            converted[name] = [{"key": key, "value": text} for key, text in child.items()]
        elif name == "matchers":
            converted[name] = [_convert_matcher(matcher) for matcher in child]
        else:
            converted[_FIELDS.get(name) or name] = _convert(child)
    return converted


def _convert_matcher(text: str) -> dict[str, str]:
    match = _MATCHER.fullmatch(text)
    assert match is not None
    return {"name": match[1], "matchType": match[2], "value": match[3].replace("\\\\", "\\")}
