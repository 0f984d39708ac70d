"""The lower part of an integration's overview: current values, checks, alerts, and the files for monitoring tools."""

from dataclasses import replace
from typing import Any

from django.utils import timezone

from console.current_user import get_user
from console.requests import PageRequest
from registry.access import permissions
from registry.design.record.monitoring import Metric
from registry.formats.monitoring import RENDERINGS, Subject
from registry.formats.monitoring.alerts import compute_budget
from registry.formats.monitoring.observed_rules import describe_sources
from registry.formats.monitoring.routes import build_plan
from registry.models import Environment, Integration
from registry.services.live import pact_status
from registry.services.monitoring import badges, current, designs, history, prometheus, synthetic_checks, timeline
from registry.services.promql import ServerError
from registry.telemetry.current import SDK

CHANNELS = {"pagerduty": "PagerDuty", "slack": "Slack", "email": "E-mail", "webhook": "Webhook"}
COLUMNS = (
    ("Calls in the last hour", ""),
    ("Of these, failed", ""),
    ("Latency p50", "ms"),
    ("Latency p99", "ms"),
    ("Error budget left", "%"),
    ("Open breakers", ""),
    ("Consumer lag", ""),
    ("Dead letters", ""),
)


def build_context(request: PageRequest, integration: Integration) -> dict[str, Any]:
    """Return the context for console/monitoring/monitoring.html. It is empty without a version in force."""
    slug = integration.slug
    design = next(designs.iter_subjects(slug), None)
    if design is None or integration.in_force is None:
        return {}
    alert_plan = build_plan(design)
    values_by_environment = _load_current_values(integration, design)
    environments = list(values_by_environment)
    targets = synthetic_checks.list_targets(integration, integration.in_force.record)
    return {
        "integration": integration,
        "alerts": [
            (alert, [(CHANNELS[route.channel], route) for route in alert_plan.find_routes(alert)])
            for alert in alert_plan.alerts
        ],
        "left_out": alert_plan.left_out + alert_plan.unrouted,
        "rule_sources": describe_sources(design),
        "pact_problem": pact_status.find_problem(integration),
        "moments": timeline.list_latest(integration),
        "checks": [target for target in targets if target.check],
        "unchecked": [target for target in targets if not target.check],
        "outages": synthetic_checks.list_outages(integration),
        "may_keep_checks": permissions.may_manage_checks(get_user(request), integration),
        "badges": [
            (environment, badges.build_path(slug, environment.slug), badges.build_url(slug, environment.slug))
            for environment in environments
        ],
        "files": [(rendering, f"/api/v1/integrations/{slug}/monitoring/{rendering.name}") for rendering in RENDERINGS],
        "page_url": request.build_absolute_uri(request.path),
        **_build_table(values_by_environment),
        **_build_metrics_context(design, environments),
    }


def _load_current_values(integration: Integration, design: Subject) -> dict[Environment, list[float | None]]:
    """Return the values of COLUMNS."""
    now = timezone.now()
    budgets = history.load_budgets(integration, compute_budget(design))
    last_hour = history.load_calls(integration.pk, now - current.WINDOW, now)
    values_by_environment: dict[Environment, list[float | None]] = {}
    for health in current.load_by_environment(integration):
        calls = last_hour.get(health.environment.pk)
        if calls and calls.source != SDK:
            health = replace(health, calls=calls.count, failed=calls.failed)
        values_by_environment[health.environment] = [
            health.calls,
            health.failed,
            calls.traffic["p50_ms"] if calls else None,
            calls.traffic["p99_ms"] if calls else None,
            budgets.get(health.environment.pk),
            health.open_breakers,
            health.consumer_lag,
            health.dead_letters,
        ]
    return values_by_environment


def _build_table(values_by_environment: dict[Environment, list[float | None]]) -> dict[str, Any]:
    """Leave out the environments and columns without any value."""
    measured = {
        environment: values
        for environment, values in values_by_environment.items()
        if any(value is not None for value in values)
    }
    used = [index for index in range(len(COLUMNS)) if any(values[index] is not None for values in measured.values())]
    return {
        "headings": [COLUMNS[index][0] for index in used],
        "lines": [
            (environment, [(*COLUMNS[index], values[index]) for index in used])
            for environment, values in measured.items()
        ],
        "silent_names": [environment.name for environment in values_by_environment if environment not in measured],
    }


def _build_metrics_context(design: Subject, environments: list[Environment]) -> dict[str, Any]:
    """Return the record's metrics with their current values in Prometheus, if one is configured."""
    metrics: list[Metric] = [metric for metric in design.record.monitoring.metrics if metric.name]
    try:
        current_values = prometheus.fetch_current_values(design.slug, [metric.name or "" for metric in metrics])
    except ServerError as error:
        return {"prometheus_problem": str(error)}
    if current_values is None:
        return {}
    values = [
        (metric, [current_values.get((metric.name or "", environment.slug)) for environment in environments])
        for metric in metrics
    ]
    return {"metrics": values, "places": environments}
