"""Teams and their responsibilities: systems, members, integrations they sign for, and pending reviews."""

from typing import Any

from django.db.models import Count, Prefetch, Q, QuerySet
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, render

from console.catalog import neighborhoods
from console.current_user import get_user
from console.lists import list_pages, progress
from console.lists.listings import TEAMS, ListQuery
from console.monitoring.problems.board import Board
from console.requests import PageRequest
from registry.access import permissions
from registry.catalog.map_rows import MapFilters
from registry.models import (
    Environment,
    Integration,
    Membership,
    Page,
    Review,
    System,
    Team,
    paginate,
)
from registry.set_up import organisation
from registry.support.shortening import shorten

MAX_PROBLEMS = 5
MAX_REVIEWS = 100


def teams(request: PageRequest) -> HttpResponse:
    may_manage = permissions.may_manage_catalog(get_user(request))

    def build_results(list_query: ListQuery) -> dict[str, Any]:
        page = paginate(_filter_teams(list_query), order=list_query.field, cursor=list_query.cursor)
        return {"page": page, "systems_of": _count_systems(page), **progress.build_context(page.rows)}

    def build_page_context() -> dict[str, Any]:
        if not may_manage:
            return {}
        return {
            "new": {"url": "team-new", "label": "New team"},
            "needs_platform_team": organisation.needs_platform_team(),
        }

    return list_pages.render_list(request, TEAMS, results=build_results, page_context=build_page_context)


def team(request: PageRequest, slug: str) -> HttpResponse:
    """Show what the records say about a team, even if the team is not in the catalog."""
    members = Prefetch("memberships", Membership.objects.select_related("person"))
    catalog_team = Team.objects.prefetch_related(members, "systems").filter(slug=slug).first()
    system_slugs = {system.slug for system in catalog_team.systems.all()} if catalog_team else set()
    if catalog_team is None and not Integration.objects.listing(team=slug).exists():
        get_object_or_404(Team, slug=slug)
    board = Board(list(Environment.objects.all()), [slug], only_own=True)
    memberships = catalog_team.memberships.all() if catalog_team else []
    active_memberships = [membership for membership in memberships if membership.person.is_active]
    context = {
        "has_member": bool(active_memberships),
        "has_lead": any(membership.is_lead for membership in active_memberships),
        # The key True has the rows of production.
        "problem_rows": shorten(board.rows[True], MAX_PROBLEMS, "problems"),
        "slug": slug,
        "team": catalog_team,
        "around": neighborhoods.load_for_team(slug, system_slugs, MapFilters()),
        "reviews": shorten(Review.objects.waiting_for_team(slug), MAX_REVIEWS, "reviews"),
        "may_manage": permissions.may_manage_catalog(get_user(request)),
    }
    return render(request, "console/catalog/team.html", context)


def _filter_teams(list_query: ListQuery) -> QuerySet[Team]:
    queryset = Team.objects.prefetch_related("memberships__person")
    if search := list_query.filters["q"]:
        queryset = queryset.filter(Q(name__icontains=search) | Q(slug__icontains=search))
    return queryset


def _count_systems(page: Page[Team]) -> dict[int, int]:
    rows = System.objects.filter(team__in=page.rows).order_by()
    return dict(rows.values("team").annotate(count=Count("pk")).values_list("team", "count"))
