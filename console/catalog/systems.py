"""Systems and how they are used: integrations on either side, contracts, topics, events and neighboring systems."""

from typing import Any

from django.contrib.postgres.expressions import ArraySubquery
from django.db.models import Count, OuterRef, Q, QuerySet
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, render
from django.utils import timezone

from console.catalog import appearances
from console.change_sets import provider_apis
from console.current_user import get_user
from console.lists import list_pages
from console.lists.listings import SYSTEMS, ListQuery
from console.requests import PageRequest
from registry.access import permissions
from registry.models import (
    IndexedContract,
    IndexedEvent,
    IndexedParty,
    IndexedTopic,
    Page,
    System,
    Token,
    count_capped,
    paginate,
    paginate_values,
)
from registry.models.live_periods import is_live
from registry.models.sql import build_condition
from registry.services.reorganising import handovers

MAX_COUNT = 1_000
MAX_USES = 100
MAX_UNKNOWN = 20
LISTED_FIELDS = ("name", "type", "protocol", "consumer_slug", "provider_slug", "broker", "consumer_groups")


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
    provides, will_provide = appearances.list_appearances(system_slug=slug, role="provider")
    consumes, will_consume = appearances.list_appearances(system_slug=slug, role="consumer")
    if catalog_system is None and not IndexedParty.objects.filter(system_slug=slug).standing().exists():
        get_object_or_404(System, slug=slug)
    parties = IndexedParty.objects.filter(system_slug=slug).live()
    differing = handovers.select_differing_parties().filter(system_slug=slug)
    context: dict[str, Any] = {
        "slug": slug,
        "provided": provider_apis.build_context(slug, by),
        "system": catalog_system,
        "sides": (("provider", "Provides", provides), ("consumer", "Uses", consumes)),
        "planned": [*will_provide, *will_consume],
        "still_called": appearances.list_still_called(slug),
        "inherited_urls": appearances.list_inherited_urls(slug),
        "other_teams": differing.values_list("team_slug", flat=True).distinct(),
        "most": MAX_USES,
        "contracts": _list_live_and_planned(
            IndexedContract.objects.filter(Q(consumer_slug=slug) | Q(provider_slug=slug)), order="name"
        ),
        "writes": _list_live_and_planned(IndexedTopic.objects.filter(producer=slug), order="name"),
        "reads": _list_live_and_planned(_select_topics_read_by(slug), order="name"),
        "publishes": _list_live_and_planned(IndexedEvent.objects.filter(publisher_slug=slug), order="type"),
        "receives": _list_live_and_planned(IndexedEvent.objects.filter(consumer_slugs__contains=[slug]), order="type"),
        "neighbours": _list_neighbors(slug),
        "contacts": list(
            parties.exclude(contact="").order_by("contact").values_list("contact", flat=True).distinct()[:10]
        ),
        "tokens": _select_valid_tokens().filter(system__slug=slug).count(),
        "may_manage": may_manage,
        "may_add": may_manage or permissions.may_add_system(by),
    }
    offers = [contract for contract in context["contracts"] if contract.provider_slug == slug]
    offers += [*context["writes"], *context["publishes"]]
    uses = [*context["contracts"], *context["receives"]]
    context |= {
        "is_needed": bool(provides) or any(row.live_in for row in offers),
        "is_consuming": bool(consumes) or any(row.live_in for row in uses),
        "is_planned": bool(context["planned"] or offers or uses),
    }
    return render(request, "console/catalog/system.html", context)


def _filter_systems(list_query: ListQuery) -> QuerySet[System]:
    queryset = System.objects.select_related("team").annotate(
        provides=count_capped(_select_live_integrations("provider"), up_to=MAX_COUNT),
        consumes=count_capped(_select_live_integrations("consumer"), up_to=MAX_COUNT),
    )
    if search := list_query.filters["q"]:
        queryset = queryset.filter(Q(name__icontains=search) | Q(slug__icontains=search))
    if team := list_query.filters["team"]:
        queryset = queryset.filter(team__slug=team)
    if list_query.custom_values:
        queryset = queryset.filter(custom_fields__contains=list_query.custom_values)
    return queryset


def _select_live_integrations(role: str) -> Any:
    """Return the integrations in which the system of the outer query is live in this role."""
    rows = IndexedParty.objects.live().filter(system_slug=OuterRef("slug"), role=role)
    return rows.order_by().values("revision__integration").distinct()


def _count_tokens(page: Page[System]) -> dict[int, int]:
    rows = _select_valid_tokens().filter(system__in=page.rows).order_by()
    return dict(rows.values("system").annotate(count=Count("pk")).values_list("system", "count"))


def _select_valid_tokens() -> QuerySet[Token]:
    now = timezone.now()
    return Token.objects.filter(Q(expires_at__isnull=True) | Q(expires_at__gt=now), revoked_at__isnull=True)


def _list_live_and_planned(rows: Any, *, order: str) -> list[Any]:
    """Return the live rows, and then the planned ones that add something, each with its integration."""
    rows = rows.not_retired().with_live_in().select_related("revision__integration")
    rows = rows.defer("revision__document", "revision__integration__search_text")
    distinct_rows: dict[tuple[str, ...], Any] = {}
    for row in rows.order_by(is_live().desc(), order, "revision_id", "id")[: 4 * MAX_USES]:
        key = (row.revision.integration.slug, *(str(getattr(row, name, "")) for name in LISTED_FIELDS))
        first = distinct_rows.setdefault(key, row)
        first.live_in = list(dict.fromkeys(first.live_in + row.live_in))
    return list(distinct_rows.values())[:MAX_USES]


def _select_topics_read_by(slug: str) -> Any:
    """Return the topics that the system reads but does not write. Topics for failures are excluded."""
    parties = IndexedParty.objects.filter(system_slug=slug, role="consumer").values("revision")
    return IndexedTopic.objects.filter(revision__in=parties).exclude(producer=slug).exclude(consumer_groups=[])


def _list_neighbors(slug: str) -> list[dict[str, Any]]:
    """Return the systems it has live integrations with, and in how many it is their consumer or their provider."""
    own_revisions = ArraySubquery(IndexedParty.objects.filter(system_slug=slug).live().values("revision"))
    rows = IndexedParty.objects.filter(build_condition("{} = ANY({})", "revision", own_revisions)).exclude(
        system_slug__in=("", slug)
    )
    shared = rows.values("system_slug", "role").annotate(count=Count("revision__integration", distinct=True))
    neighbors: dict[str, dict[str, Any]] = {}
    for row in shared.order_by("system_slug")[: 2 * MAX_USES]:
        entry = neighbors.setdefault(row["system_slug"], {"slug": row["system_slug"], "provider": 0, "consumer": 0})
        if row["role"]:
            entry[row["role"]] = row["count"]
    return list(neighbors.values())
