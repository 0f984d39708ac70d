"""The monitoring of one integration: current values, checks, alerts, and the files for monitoring tools."""

from dataclasses import dataclass
from typing import Any

from django.http import HttpResponse
from django.shortcuts import render

from console import subject
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.models import Environment, Integration
from registry.monitoring import RENDERINGS, Subject
from registry.monitoring.alerts import compute_budget
from registry.monitoring.routes import build_plan
from registry.record.monitoring import Metric
from registry.services.monitoring import (
    badges,
    current,
    designs,
    pact_broker,
    prometheus,
    service_levels,
    synthetic_checks,
    timeline,
)
from registry.services.monitoring.current import EnvironmentHealth
from registry.services.monitoring.service_levels import Performance

CHANNELS = {"pagerduty": "PagerDuty", "slack": "Slack", "email": "E-mail", "webhook": "Webhook"}


@dataclass(frozen=True, slots=True)
class Line:
    """An environment with its current values."""

    current: EnvironmentHealth
    performance: Performance | None
    budget_left: int | None
    """The percentage of the error budget that is left."""


def monitoring(request: PageRequest, slug: str) -> HttpResponse:
    """Show what is known about the version in force in each environment."""
    by, integration = signed_in(request), subject.find(slug)
    context = subject.head(integration, by=by, tab="monitoring")
    design = next(designs.iter_subjects(slug), None)
    if design is not None and integration.in_force is not None:
        made = build_plan(design)
        lines = _lines(integration, design)
        places = [each.current.environment for each in lines]
        context |= {
            "alerts": [
                (each, [(CHANNELS[route.channel], route) for route in made.find_routes(each)]) for each in made.alerts
            ],
            "left_out": made.left_out + made.unrouted,
            "sla": design.record.sla,
            "lines": lines,
            "pact_problem": pact_broker.find_problem(integration),
            "moments": timeline.list_latest(integration),
            "checks": synthetic_checks.list_targets(integration, integration.in_force.record),
            "outages": synthetic_checks.list_outages(integration),
            "may_keep_checks": permissions.may_manage_checks(by, integration),
            "badges": [
                (place, badges.build_path(slug, place.slug), badges.build_url(slug, place.slug)) for place in places
            ],
            "files": [(each, f"/api/v1/integrations/{slug}/monitoring/{each.name}") for each in RENDERINGS],
            "page_url": request.build_absolute_uri(request.path),
            **_metrics(design, places),
        }
    return render(request, "console/monitoring/monitoring.html", context)


def _lines(integration: Integration, design: Subject) -> list[Line]:
    performances, allowed = service_levels.load_by_environment(integration), compute_budget(design)
    return [
        Line(each, found, found.budget_left(allowed) if found else None)
        for each in current.load_by_environment(integration)
        for found in [performances.get(each.environment.pk)]
    ]


def _metrics(design: Subject, environments: list[Environment]) -> dict[str, Any]:
    """Return the record's metrics with their current values in Prometheus, if one is configured."""
    listed: list[Metric] = [each for each in design.record.monitoring.metrics if each.name]
    try:
        found = prometheus.fetch_current_values(design.slug, [each.name or "" for each in listed])
    except prometheus.PrometheusError as problem:
        return {"prometheus_problem": str(problem)}
    if found is None:
        return {}
    values = [(each, [found.get((each.name or "", place.slug)) for place in environments]) for each in listed]
    return {"metrics": values, "places": environments}
