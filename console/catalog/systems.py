"""The list of systems, and the page of one."""

from functools import cache
from typing import Any

from django.db.models import Count, OuterRef, Q, QuerySet
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, render

from console.catalog import appearances, neighborhoods, unmatched_calls
from console.change_sets import provider_apis
from console.current_user import get_user
from console.lists import list_pages
from console.lists.listings import SYSTEMS, ListQuery
from console.requests import PageRequest
from registry.access import permissions
from registry.catalog import mentions
from registry.catalog.map_rows import MapFilters
from registry.exporting.maps import Agreement
from registry.models import (
    IndexedParty,
    IndexedSystem,
    Page,
    System,
    Team,
    Token,
    count_capped,
    paginate,
    paginate_values,
)
from registry.reorganising import handovers
from registry.support.shortening import shorten

MAX_COUNT = 1_000
MAX_CONTACTS = 10
MAX_UNKNOWN = 20


def systems(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    may_manage = permissions.may_manage_catalog(by)
    may_add = may_manage or permissions.may_add_system(by)

    def build_results(list_query: ListQuery) -> dict[str, Any]:
        page = paginate(_filter_systems(list_query), order=list_query.field, cursor=list_query.cursor)
        return {"page": page, "counted_up_to": MAX_COUNT, "tokens": _count_tokens(page), "may_manage": may_manage}

    def build_page_context() -> dict[str, Any]:
        unknown = IndexedParty.objects.not_retired().filter(system__isnull=True).exclude(system_slug="")
        return {
            "new": {"url": "system-new", "label": "New system"} if may_add else None,
            "own_teams": Team.objects.filter(memberships__person=by),
            "may_import": may_add and not by.is_restricted,
            "unknown": paginate_values(unknown, field="system_slug", size=MAX_UNKNOWN),
        }

    menus = (("team", "Team", lambda: list_pages.load_choices("teams")),)
    return list_pages.render_list(request, SYSTEMS, results=build_results, menus=menus, page_context=build_page_context)


def system(request: PageRequest, slug: str) -> HttpResponse:
    """Show what the records say about a system, even if the system is not in the catalog."""
    by = get_user(request)
    may_manage = permissions.may_manage_catalog(by)
    catalog_system = System.objects.select_related("team").filter(slug=slug).first()
    involvements = IndexedSystem.objects.filter(system=slug).standing()
    if by.is_restricted:
        # The catalog hides the other systems from an external user, so the page would call them unknown.
        involvements = involvements.filter(role="party")
    if catalog_system is None and not involvements.exists():
        get_object_or_404(System, slug=slug)
    parties = IndexedParty.objects.filter(system_slug=slug).live()
    contacts = parties.exclude(contact="").order_by("contact").values_list("contact", flat=True).distinct()
    if catalog_system and catalog_system.team:
        contacts = contacts.exclude(contact=catalog_system.team.contact)
    around = neighborhoods.load_for_system(slug, MapFilters())
    differing = handovers.select_differing_parties().filter(system_slug=slug)
    context: dict[str, Any] = {
        "slug": slug,
        "provided": provider_apis.build_context(slug, by),
        "system": catalog_system,
        "around": around,
        "is_needed": any(_runs(dependency.agreement) for dependency in around.provided),
        "is_involved": any(map(_runs, around.agreements)),
        "still_called": appearances.list_still_called(slug),
        "last_fetch": cache(lambda: appearances.find_last_fetch(slug)),
        "inherited_urls": appearances.list_inherited_urls(slug),
        "mentions": mentions.list_mentions(catalog_system, MapFilters()) if catalog_system else [],
        "unmatched_names": cache(lambda: mentions.list_unmatched_names(MapFilters())),
        "other_teams": list(differing.values_list("team_slug", flat=True).distinct()),
        "contacts": shorten(contacts, MAX_CONTACTS, "contacts"),
        "tokens": _select_valid_tokens().filter(system__slug=slug).count(),
        "may_manage": may_manage,
        "may_add": may_manage or permissions.may_add_system(by),
    }
    if catalog_system:
        context |= unmatched_calls.build_context(catalog_system)
        context["may_start"] = context.get("unmatched_calls") and permissions.may_edit(by)
    return render(request, "console/catalog/system.html", context)


def _runs(agreement: Agreement) -> bool:
    return bool(agreement.environments) or agreement.is_unsigned


def _filter_systems(list_query: ListQuery) -> QuerySet[System]:
    queryset = System.objects.select_related("team").annotate(
        provides=count_capped(_select_running_integrations("provider"), up_to=MAX_COUNT),
        consumes=count_capped(_select_running_integrations("consumer"), up_to=MAX_COUNT),
    )
    if search := list_query.filters["q"]:
        queryset = queryset.filter(Q(name__icontains=search) | Q(slug__icontains=search))
    if team := list_query.filters["team"]:
        queryset = queryset.filter(team__slug=team)
    if list_query.custom_values:
        queryset = queryset.filter(custom_fields__contains=list_query.custom_values)
    return queryset


def _select_running_integrations(role: str) -> Any:
    """Return the integrations in which the system of the outer query runs in this role."""
    rows = IndexedParty.objects.running().filter(system_slug=OuterRef("slug"), role=role)
    return rows.order_by().values("revision__integration").distinct()


def _count_tokens(page: Page[System]) -> dict[int, int]:
    rows = _select_valid_tokens().filter(system__in=page.rows).order_by()
    return dict(rows.values("system").annotate(count=Count("pk")).values_list("system", "count"))


def _select_valid_tokens() -> QuerySet[Token]:
    return Token.objects.filter(Token.is_valid_now())
