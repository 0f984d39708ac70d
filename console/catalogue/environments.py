"""Environments, with the current release of each integration and all earlier ones."""

from collections.abc import Sequence
from typing import Any

from django.db.models import Exists, OuterRef
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, render

from console.listings import MAX_CURSOR_LENGTH, plain
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.models import Environment, Integration, Page, Release, count_capped, paginate

COUNTED_UP_TO = 1_000
MAX_SIDE_BY_SIDE = 6


def environments(request: PageRequest) -> HttpResponse:
    served = Release.objects.filter(environment=OuterRef("pk")).order_by().values("integration").distinct()
    places = list(
        Environment.objects.select_related("counter", "promoted_from").annotate(
            served=count_capped(served, up_to=COUNTED_UP_TO)
        )
    )
    cursor = plain(request.GET.get("cursor", ""), max_length=MAX_CURSOR_LENGTH)
    context = {
        "environments": places,
        "counted_up_to": COUNTED_UP_TO,
        "may_manage": permissions.may_manage_catalog(signed_in(request)),
        **_everywhere(places[:MAX_SIDE_BY_SIDE], cursor),
    }
    return render(request, "console/catalogue/environments.html", context)


def environment(request: PageRequest, slug: str) -> HttpResponse:
    found = get_object_or_404(Environment.objects.select_related("counter", "promoted_from"), slug=slug)
    show = "releases" if request.GET.get("show") == "releases" else "served"
    cursor = plain(request.GET.get("cursor", ""), max_length=MAX_CURSOR_LENGTH)
    context = {
        "environment": found,
        "show": show,
        **(_history(found, cursor) if show == "releases" else _served(found, cursor)),
        "may_manage": permissions.may_manage_catalog(signed_in(request)),
    }
    return render(request, "console/catalogue/environment.html", context)


def _everywhere(places: Sequence[Environment], cursor: str) -> dict[str, Any]:
    """List the integrations in force by name, each with its release in every environment."""
    approved = Integration.objects.listing().filter(in_force__isnull=False)
    page: Page[Integration] = paginate(approved, order="name", cursor=cursor)
    newest = Release.objects.filter(environment__in=places, integration__in=page.rows).in_force()
    releases = newest.select_related("revision").defer("body", "revision__document")
    served = {(each.integration_id, each.environment_id): each for each in releases}
    rows = [(each, [(place, served.get((each.pk, place.pk))) for place in places]) for each in page.rows]
    return {"page": page, "places": places, "rows": rows}


def _history(environment: Environment, cursor: str) -> dict[str, Any]:
    releases = Release.objects.filter(environment=environment).defer("body")
    shown = (
        releases.with_actor()
        .select_related("integration", "revision", "released_by")
        .defer("body", "revision__document", "integration__search_text")
    )
    return {"page": paginate(shown, order="-id", cursor=cursor)}


def _served(environment: Environment, cursor: str) -> dict[str, Any]:
    """List integrations by name, each with its release in this environment."""
    released = Exists(Release.objects.filter(integration=OuterRef("pk"), environment=environment))
    page: Page[Integration] = paginate(Integration.objects.listing().filter(released), order="name", cursor=cursor)
    newest = Release.objects.filter(environment=environment, integration__in=page.rows).in_force()
    releases = newest.with_actor().select_related("revision", "released_by").defer("body", "revision__document")
    served = {each.integration_id: each for each in releases}
    return {"page": page, "rows": [(each, served[each.pk]) for each in page.rows if each.pk in served]}
