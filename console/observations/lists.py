"""What runs without a design, what is designed but silent, and what differs from its design."""

from typing import Any

import redis
from django.conf import settings
from django.http import HttpResponse
from django.shortcuts import render

from console import subject
from console.current_user import get_user
from console.requests import PageRequest
from registry.access import permissions
from registry.demo import switchboard
from registry.demo.dead_letters import build_url
from registry.models import Environment, Observation, paginate
from registry.services.observations import estimates

State = Observation.State
MAX_COUNT = 999
MAX_OF_INTEGRATION = 200


def observations(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    state = request.GET.get("state", "")
    environments = list(Environment.objects.select_related("telemetry_server"))
    chosen = next((place for place in environments if place.slug == request.GET.get("environment")), None)
    entries = Observation.objects.current().filter(environment=chosen) if chosen else Observation.objects.current()
    counts = {name: entries.filter(state=name)[: MAX_COUNT + 1].count() for name in State.values}
    if state not in State.values:
        state = next((name for name in State.values if counts[name] and name != State.NOT_OBSERVED), State.UNDESIGNED)
    listed = entries.filter(state=state).with_related().with_other_traffic()
    context = {
        "state": state,
        "lists": [(name, label, _format_count(counts[name])) for name, label in State.choices],
        "page": paginate(listed, order="-calls_per_minute", cursor=request.GET.get("cursor", "").replace("\x00", "")),
        "environments": environments,
        "chosen": chosen,
        "may_decide": permissions.may_edit_observations(by),
        "may_edit": permissions.may_edit(by),
        "may_connect": permissions.may_manage_catalog(by),
        **({} if by.is_restricted else _describe_telemetry([chosen] if chosen else environments)),
    }
    return render(request, "console/observations/lists.html", context)


def _format_count(count: int) -> str:
    return f"{MAX_COUNT}+" if count > MAX_COUNT else str(count)


def _describe_telemetry(environments: list[Environment]) -> dict[str, Any]:
    servers = [place.telemetry_server for place in environments if hasattr(place, "telemetry_server")]
    return {
        "shows_telemetry": True,
        "servers": servers,
        "unobserved": [place for place in environments if not hasattr(place, "telemetry_server")],
        "demo_note": _load_demo_note() if settings.IS_DEMO else "",
    }


def _load_demo_note() -> str:
    try:
        with redis.Redis.from_url(build_url(), socket_connect_timeout=2, socket_timeout=2) as client:
            return str((switchboard.load_status(client) or {}).get("prometheus", ""))
    except redis.RedisError:
        return ""


def of_integration(request: PageRequest, slug: str) -> HttpResponse:
    integration = subject.find(slug)
    entries = Observation.objects.current().filter(integration=integration).with_related().with_other_traffic()
    rows = list(entries.order_by("-calls_per_minute", "id")[:MAX_OF_INTEGRATION])
    revision = integration.in_force or integration.current
    context = subject.build_head_context(integration, by=get_user(request), tab="observations") | {
        "differences": [entry for entry in rows if entry.state != State.NOT_OBSERVED],
        "gaps": [entry for entry in rows if entry.state == State.NOT_OBSERVED],
        "is_cut": len(rows) == MAX_OF_INTEGRATION,
        "measured_contracts": estimates.load_estimates(revision.record) if revision else [],
    }
    return render(request, "console/observations/integration.html", context)
