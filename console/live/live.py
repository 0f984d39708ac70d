"""The live settings of one integration: what is approved, served and reported in each environment, and the actions."""

import json
from typing import Any

from django.http import HttpResponse
from django.shortcuts import render

from console import history_charts, policy_picture, subject
from console.current_user import get_user
from console.live import settings_table
from console.live.release_comparison import build_served_record
from console.requests import PageRequest
from registry.access import permissions
from registry.models import Alert, Integration, Override, Person, Release
from registry.services.live import board, safeguard
from registry.services.live.board import EnvironmentStatus

MAX_PAST_RELEASES = 5
MAX_INSTANCES = 50
MAX_ALERTS = 10


def live(request: PageRequest, slug: str) -> HttpResponse:
    """Show the page, or for htmx only the table, which refreshes every few seconds."""
    integration = subject.find(slug)
    served = board.list_environment_statuses(integration)
    requested_slug = request.GET.get("environment", "")
    nearest = min(served, key=lambda status: status.environment.distance, default=None)
    selected = next((status for status in served if status.environment.slug == requested_slug), nearest)
    context: dict[str, Any] = {
        "integration": integration,
        "served": served,
        "selected": selected,
        "most_instances": MAX_INSTANCES,
        **(_build_instance_context(integration, selected) if selected else {}),
    }
    if request.htmx.target == "board":
        return render(request, "console/live/board.html", context)
    by = get_user(request)
    past = (
        Release.objects.filter(integration=integration)
        .with_actor()
        .select_related("revision", "released_by", "environment")
    )
    context |= subject.build_head_context(integration, by=by, tab="live") | {
        "past": past.defer("body", "revision__document").order_by("-id")[:MAX_PAST_RELEASES],
        **history_charts.build_context(request, ("calls", "errors", "latency", "breakers")),
        "may_release": _may_release(integration, by),
        "may_override": permissions.may_override(by) and integration.state != Integration.State.RETIRED,
        **_build_alert_context(integration, selected),
        "to_review": Override.objects.to_review().filter(integration=integration).select_related("environment"),
        "url": request.build_absolute_uri(f"/api/v1/settings/{integration.slug}"),
    }
    if selected and selected.release:
        body = json.loads(bytes(selected.release.body))
        record, _ = build_served_record(selected.release)
        context |= {
            "groups": settings_table.build_groups(body),
            "body": json.dumps(body),
            "pictures": [policy_picture.draw(contract) for contract in record.contracts[: policy_picture.MAX_PICTURES]],
        }
    return render(request, "console/live/live.html", context)


def _build_instance_context(integration: Integration, selected: EnvironmentStatus) -> dict[str, Any]:
    """Return what the instances in one environment report, including the results of their calls."""
    environment = selected.environment
    breakers = board.load_breakers(integration, environment)
    traffic = {row.contract: row for row in board.load_traffic(integration, environment)}
    return {
        "lines": board.list_instance_statuses(integration, environment, selected.release, limit=MAX_INSTANCES),
        "ignored_settings": board.count_ignoring_instances(integration, selected.release) if selected.release else [],
        "contracts": [(name, breakers.get(name, []), traffic.get(name)) for name in sorted({*breakers, *traffic})],
    }


def _build_alert_context(integration: Integration, selected: EnvironmentStatus | None) -> dict[str, Any]:
    """Return the firing alerts, and the release that one in the shown environment followed."""
    firing = Alert.objects.firing().filter(integration=integration).select_related("environment", "integration")
    alerts = list(firing[:MAX_ALERTS])
    alert = next(
        (
            candidate
            for candidate in reversed(alerts)
            if selected and candidate.environment_id == selected.environment.pk
        ),
        None,
    )
    suspicion = safeguard.find_suspicion(alert) if alert else None
    return {
        "alerts": alerts,
        "suspicion": suspicion,
        "suspicion_minutes": suspicion.count_minutes_until(alert) if suspicion and alert else 0,
    }


def _may_release(integration: Integration, by: Person) -> bool:
    """Whether this user may release the version in force. Only approved versions can be released."""
    may_be_served = integration.in_force is not None and integration.state != Integration.State.RETIRED
    return may_be_served and permissions.may_release(by)
