"""The monitoring of one integration: current values, checks, alerts, and the files for monitoring tools."""

from dataclasses import dataclass, replace
from typing import Any

from django.http import HttpResponse
from django.shortcuts import render

from console import history_charts, subject
from console.current_user import get_user
from console.requests import PageRequest
from registry.access import permissions
from registry.design.record.monitoring import Metric
from registry.formats.monitoring import RENDERINGS, Subject
from registry.formats.monitoring.alerts import compute_budget
from registry.formats.monitoring.observed_rules import describe_sources
from registry.formats.monitoring.routes import build_plan
from registry.models import Environment, Integration
from registry.services.monitoring import (
    badges,
    current,
    designs,
    pact_broker,
    periods,
    prometheus,
    service_levels,
    synthetic_checks,
    timeline,
)
from registry.services.monitoring.current import EnvironmentHealth
from registry.services.monitoring.service_levels import Performance
from registry.services.promql import ServerError

CHANNELS = {"pagerduty": "PagerDuty", "slack": "Slack", "email": "E-mail", "webhook": "Webhook"}


@dataclass(frozen=True, slots=True)
class EnvironmentRow:
    """An environment with its current values."""

    current: EnvironmentHealth
    performance: Performance | None
    budget_left: int | None
    """The percentage of the error budget that is left."""
    source: str = ""
    """The telemetry that the calls come from. Empty for the reports of SDKs."""


def monitoring(request: PageRequest, slug: str) -> HttpResponse:
    """Show what is known about the version in force in each environment."""
    by, integration = get_user(request), subject.find(slug)
    context = subject.build_head_context(integration, by=by, tab="monitoring")
    design = next(designs.iter_subjects(slug), None)
    if design is not None and integration.in_force is not None:
        alert_plan = build_plan(design)
        lines = _build_rows(integration, design)
        environments = [line.current.environment for line in lines]
        context |= {
            "alerts": [
                (alert, [(CHANNELS[route.channel], route) for route in alert_plan.find_routes(alert)])
                for alert in alert_plan.alerts
            ],
            "left_out": alert_plan.left_out + alert_plan.unrouted,
            "environments": environments,
            "environment": history_charts.choose_environment(request, environments),
            **history_charts.build_context(request),
            "rule_sources": describe_sources(design),
            "sla": design.record.sla,
            "lines": lines,
            "pact_problem": pact_broker.find_problem(integration),
            "moments": timeline.list_latest(integration),
            "checks": synthetic_checks.list_targets(integration, integration.in_force.record),
            "outages": synthetic_checks.list_outages(integration),
            "may_keep_checks": permissions.may_manage_checks(by, integration),
            "badges": [
                (environment, badges.build_path(slug, environment.slug), badges.build_url(slug, environment.slug))
                for environment in environments
            ],
            "files": [
                (rendering, f"/api/v1/integrations/{slug}/monitoring/{rendering.name}") for rendering in RENDERINGS
            ],
            "page_url": request.build_absolute_uri(request.path),
            **_build_metrics_context(design, environments),
        }
    return render(request, "console/monitoring/monitoring.html", context)


def _build_rows(integration: Integration, design: Subject) -> list[EnvironmentRow]:
    performances, allowed = service_levels.load_by_environment(integration), compute_budget(design)
    observed = periods.load_observed(integration, current.WINDOW)
    rows = []
    for health in current.load_by_environment(integration):
        performance, period = performances.get(health.environment.pk), observed.get(health.environment.pk)
        if period:
            health, performance = (
                replace(health, calls=period.calls, failed=period.failed_calls, rejected=0),
                period.performance,
            )
        budget_left = performance.compute_budget_left(allowed) if performance else None
        rows.append(EnvironmentRow(health, performance, budget_left, period.source if period else ""))
    return rows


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
