"""Teams and their responsibilities: systems, members, integrations they sign for, and pending reviews."""

from typing import Any

from django.db.models import Count, OuterRef, Q, QuerySet
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, render

from console import list_pages
from console.listings import TEAMS, ListQuery
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.models import IndexedParty, Integration, Page, Review, System, Team, count_capped, paginate

COUNTED_UP_TO = 1_000
MAX_USES = 100


def teams(request: PageRequest) -> HttpResponse:
    may_manage = permissions.may_manage_catalog(signed_in(request))

    def found(asked: ListQuery) -> dict[str, Any]:
        page = paginate(_matching(asked), order=asked.field, cursor=asked.cursor)
        return {"page": page, "counted_up_to": COUNTED_UP_TO, "systems_of": _systems(page), "may_manage": may_manage}

    def whole() -> dict[str, Any]:
        return {"new": {"url": "team-new", "label": "New team"} if may_manage else None}

    return list_pages.answer(request, TEAMS, found=found, whole=whole)


def team(request: PageRequest, slug: str) -> HttpResponse:
    """Show what the records say about a team, even if the team is not in the catalog."""
    found = Team.objects.prefetch_related("memberships__person", "systems").filter(slug=slug).first()
    listing = Integration.objects.listing(team=slug).prefetch_related("current__indexed_parties")
    integrations = list(listing.order_by("name", "id")[:MAX_USES])
    if found is None and not integrations:
        get_object_or_404(Team, slug=slug)
    context = {
        "slug": slug,
        "team": found,
        "integrations": integrations,
        "most": MAX_USES,
        "reviews": list(Review.objects.waiting_for_team(slug)[:MAX_USES]),
        "may_manage": permissions.may_manage_catalog(signed_in(request)),
    }
    return render(request, "console/catalogue/team.html", context)


def _matching(asked: ListQuery) -> QuerySet[Team]:
    named_in = IndexedParty.objects.current().filter(team_slug=OuterRef("slug")).order_by()
    count = count_capped(named_in.values("revision").distinct(), up_to=COUNTED_UP_TO)
    found = Team.objects.prefetch_related("memberships__person").annotate(integrations=count)
    if words := asked.filters["q"]:
        found = found.filter(Q(name__icontains=words) | Q(slug__icontains=words))
    return found


def _systems(page: Page[Team]) -> dict[int, int]:
    rows = System.objects.filter(team__in=page.rows).order_by()
    return dict(rows.values("team").annotate(count=Count("pk")).values_list("team", "count"))
