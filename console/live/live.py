"""The live settings of one integration: what is approved, served and reported in each environment, and the actions."""

import json
from typing import Any

from django.http import HttpResponse
from django.shortcuts import render

from console import subject
from console.live import settings_table
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.models import Alert, Integration, Override, Person, Release
from registry.services.live import board, safeguard
from registry.services.live.board import EnvironmentStatus

MAX_PAST = 5
MAX_INSTANCES = 50
MAX_ALERTS = 10


def live(request: PageRequest, slug: str) -> HttpResponse:
    """Show the page, or for htmx only the table, which refreshes every few seconds."""
    integration = subject.find(slug)
    served = board.list_environment_statuses(integration)
    chosen = request.GET.get("environment", "")
    nearest = min(served, key=lambda each: each.environment.distance, default=None)
    shown = next((each for each in served if each.environment.slug == chosen), nearest)
    context: dict[str, Any] = {
        "integration": integration,
        "served": served,
        "shown": shown,
        "most_instances": MAX_INSTANCES,
        **(_reported(integration, shown) if shown else {}),
    }
    if request.htmx.target == "board":
        return render(request, "console/live/board.html", context)
    by = signed_in(request)
    past = (
        Release.objects.filter(integration=integration)
        .with_actor()
        .select_related("revision", "released_by", "environment")
    )
    context |= subject.head(integration, by=by, tab="live") | {
        "past": past.defer("body", "revision__document").order_by("-id")[:MAX_PAST],
        "may_release": _may_release(integration, by),
        "may_override": permissions.may_override(by) and integration.state != Integration.State.RETIRED,
        **_alerts(integration, shown),
        "to_review": Override.objects.to_review().filter(integration=integration).select_related("environment"),
        "url": request.build_absolute_uri(f"/api/v1/settings/{integration.slug}"),
    }
    if shown and shown.release:
        body = json.loads(bytes(shown.release.body))
        context |= {"groups": settings_table.groups(body), "body": json.dumps(body)}
    return render(request, "console/live/live.html", context)


def _reported(integration: Integration, shown: EnvironmentStatus) -> dict[str, Any]:
    """Return what the instances in one environment report, including the results of their calls."""
    place = shown.environment
    breakers = board.load_breakers(integration, place)
    traffic = {each.contract: each for each in board.load_traffic(integration, place)}
    return {
        "lines": board.list_instance_statuses(integration, place, shown.release, limit=MAX_INSTANCES),
        "contracts": [(name, breakers.get(name, []), traffic.get(name)) for name in sorted({*breakers, *traffic})],
    }


def _alerts(integration: Integration, shown: EnvironmentStatus | None) -> dict[str, Any]:
    """Return the firing alerts, and the release that one in the shown environment followed."""
    firing = Alert.objects.firing().filter(integration=integration).select_related("environment", "integration")
    alerts = list(firing[:MAX_ALERTS])
    here = next((each for each in reversed(alerts) if shown and each.environment_id == shown.environment.pk), None)
    found = safeguard.find_suspicion(here) if here else None
    return {
        "alerts": alerts,
        "suspicion": found,
        "suspicion_minutes": found.count_minutes_until(here) if found and here else 0,
    }


def _may_release(integration: Integration, by: Person) -> bool:
    """Whether this user may release the version in force. Only approved versions can be released."""
    may_be_served = integration.in_force is not None and integration.state != Integration.State.RETIRED
    return may_be_served and permissions.may_release(by)
