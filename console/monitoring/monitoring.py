"""The details of an integration's overview: checks, current values and badges."""

from typing import Any

from django.conf import settings
from django.utils import timezone

from console.current_user import get_user
from console.requests import PageRequest
from registry.access import permissions
from registry.design.alerts.listing import compute_allowed_share
from registry.design.record.monitoring import Metric
from registry.models import Environment, Integration
from registry.models.monitoring import history
from registry.monitoring import badges, designs, prometheus, synthetic_checks, timeline
from registry.monitoring.promises.promise import State
from registry.monitoring.promises.testing import judge_check
from registry.monitoring.promql import ServerError
from registry.monitoring.rendering import Subject
from registry.releases import pact_status

COLUMNS = {
    "count": ("Calls in the last hour", ""),
    "failed": ("Of these, failed", ""),
    "p50_ms": ("Latency p50", None),
    "p99_ms": ("Latency p99", None),
    "budget_percent": ("Error budget left, 30 days", "%"),
    "open_breakers": ("Open breakers", ""),
    "consumer_lag": ("Consumer lag", ""),
    "dead_letters": ("Dead letters", ""),
}
"""Each heading and unit. None is for a value in words."""


def build_context(request: PageRequest, integration: Integration) -> dict[str, Any]:
    """Return the context for console/monitoring/monitoring.html. It is empty without a version in force."""
    slug = integration.slug
    design = next(designs.iter_subjects(slug), None)
    if design is None or integration.in_force is None:
        return {}
    # The share of calls that may fail, by environment.
    shares = {
        place.slug: compute_allowed_share(design.as_served_in(place.slug).record.sla) for place in design.environments
    }
    values_by_environment = history.load_last_hour(integration, shares)
    environments = list(values_by_environment)
    targets = synthetic_checks.list_targets(integration)
    return {
        "integration": integration,
        "pact_problem": pact_status.find_problem(integration),
        "moments": timeline.list_latest(integration),
        "checks": [(target, *_describe_check(target)) for target in targets if target.check],
        "unchecked": [target for target in targets if not target.check],
        "outages": synthetic_checks.list_outages(integration),
        "may_keep_checks": permissions.may_manage_checks(get_user(request), integration),
        "badges": [
            (environment, badges.build_path(slug, environment.slug), badges.build_url(slug, environment.slug))
            for environment in environments
        ],
        "page_url": request.build_absolute_uri(request.path),
        **_build_table(values_by_environment),
        "has_prometheus": bool(settings.PROMETHEUS_URL and design.record.monitoring.metrics),
        # This waits for Prometheus, so it is only done on request.
        **(_build_metrics_context(design, environments) if "values" in request.GET else {}),
    }


def _describe_check(target: synthetic_checks.CheckTarget) -> tuple[str, str]:
    """Return the mark and the last result."""
    assert target.check is not None
    if not target.is_running:
        return "unset", "Stopped"
    if target.is_paused:
        return "unknown", f"Paused. {target.why_not}"
    state, evidence = judge_check(target.check, timezone.now())
    if state == State.HOLDS:
        return "met", f"Passed in {target.check.duration_ms or 0:,} ms"
    return "broken" if state == State.FAILS else "unknown", evidence


def _build_table(values_by_environment: dict[Environment, history.Figures]) -> dict[str, Any]:
    """Leave out the environments and columns without any value."""
    measured = {
        environment: values
        for environment, values in values_by_environment.items()
        if any(value is not None for value in values.values())
    }
    used = [name for name in COLUMNS if any(values.get(name) is not None for values in measured.values())]
    return {
        "headings": [COLUMNS[name][0] for name in used],
        "lines": [
            (environment, [(*COLUMNS[name], values.get(name)) for name in used])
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
