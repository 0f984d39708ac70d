"""The overview of all integrations: the release in each environment, and what the instances report."""

from dataclasses import dataclass

from django.http import HttpResponse
from django.shortcuts import render

from console.listings import MAX_CURSOR_LENGTH, clean_param, load_only
from console.requests import PageRequest
from registry.models import Environment, Integration, Override, Release, ScheduledRelease, paginate
from registry.models.monitoring.health import select_health
from registry.services.live import board

MAX_ROWS = 25
MAX_SIDE_BY_SIDE = 6
MAX_LISTED = 10
ROW_FIELDS = ("name", "slug", "state", "in_force__major", "in_force__minor")


@dataclass(frozen=True, slots=True)
class Cell:
    """One integration in one environment."""

    environment: Environment
    release: Release | None
    uptake: board.Uptake
    is_overridden: bool


def live_board(request: PageRequest) -> HttpResponse:
    """Show the page, or for htmx only the table, which refreshes every few seconds. What needs attention is first."""
    show = "look" if request.GET.get("show") == "look" else "all"
    search = clean_param(request.GET.get("q", ""))
    integrations = Integration.objects.listing(search=search).filter(in_force__isnull=False)
    integrations = load_only(integrations, *ROW_FIELDS).annotate(health=select_health())
    troubled = integrations.filter(board.filter_needing_attention())
    cursor = clean_param(request.GET.get("cursor", ""), max_length=MAX_CURSOR_LENGTH)
    first_rows = [] if show == "look" else list(troubled.order_by("name", "id")[:MAX_ROWS])
    others = troubled if show == "look" else integrations.exclude(pk__in=[row.pk for row in first_rows])
    page = paginate(others, order="name", cursor=cursor, size=MAX_ROWS)
    rows = [*first_rows, *page.rows] if not page.previous else page.rows
    environments = list(Environment.objects.all()[:MAX_SIDE_BY_SIDE])
    context = {"page": page, "places": environments, "rows": _build_rows(rows, environments), "show": show, "q": search}
    if request.htmx.target == "board":
        return render(request, "console/live/everything.html", context)
    overrides = Override.objects.select_related("integration", "environment", "begun_by")
    scheduled = ScheduledRelease.objects.waiting().select_related("integration", "environment", "revision")
    context |= {
        "running": overrides.running().order_by("expires_at")[:MAX_LISTED],
        "to_review": overrides.to_review().order_by("ended_at")[:MAX_LISTED],
        "scheduled": scheduled.defer("revision__document")[:MAX_LISTED],
    }
    return render(request, "console/live/every_integration.html", context)


def _build_rows(rows: list[Integration], environments: list[Environment]) -> list[tuple[Integration, list[Cell]]]:
    newest = Release.objects.filter(environment__in=environments, integration__in=rows).in_force()
    releases = list(newest.select_related("revision").defer("body", "revision__document"))
    served = {(release.integration_id, release.environment_id): release for release in releases}
    uptakes = board.count_uptake(releases)

    def build_cell(integration: Integration, environment: Environment) -> Cell:
        release = served.get((integration.pk, environment.pk))
        uptake = uptakes.get((integration.pk, environment.pk), board.Uptake())
        return Cell(environment, release, uptake, release is not None and release.override_id is not None)

    return [
        (integration, [build_cell(integration, environment) for environment in environments]) for integration in rows
    ]
