"""Systems and how they are used: integrations on either side, contracts, topics, events and neighboring systems."""

from typing import Any

from django.db.models import Count, OuterRef, Q, QuerySet
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, render
from django.utils import timezone

from console import list_pages
from console.listings import SYSTEMS, ListQuery
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.models import (
    IndexedContract,
    IndexedEvent,
    IndexedParty,
    IndexedTopic,
    Integration,
    Page,
    System,
    Token,
    count_capped,
    paginate,
    paginate_values,
)

COUNTED_UP_TO = 1_000
MAX_USES = 100
MAX_UNKNOWN = 20


def systems(request: PageRequest) -> HttpResponse:
    by = signed_in(request)
    may_manage = permissions.may_manage_catalog(by)
    may_add = may_manage or permissions.may_add_system(by)

    def found(asked: ListQuery) -> dict[str, Any]:
        page = paginate(_matching(asked), order=asked.field, cursor=asked.cursor)
        return {"page": page, "counted_up_to": COUNTED_UP_TO, "tokens": _tokens(page), "may_manage": may_manage}

    def whole() -> dict[str, Any]:
        unknown = IndexedParty.objects.not_retired().filter(system__isnull=True).exclude(system_slug="")
        return {
            "new": {"url": "system-new", "label": "New system"} if may_add else None,
            "may_import": may_add and not by.is_restricted,
            "unknown": paginate_values(unknown, field="system_slug", size=MAX_UNKNOWN),
        }

    menus = (("team", "Team", lambda: list_pages.named("teams")),)
    return list_pages.answer(request, SYSTEMS, found=found, menus=menus, whole=whole)


def system(request: PageRequest, slug: str) -> HttpResponse:
    """Show what the records say about a system, even if the system is not in the catalog."""
    by = signed_in(request)
    may_manage = permissions.may_manage_catalog(by)
    found = System.objects.select_related("team").filter(slug=slug).first()
    provides, consumes = (_integrations(slug, role) for role in ("provider", "consumer"))
    if found is None and not provides and not consumes:
        get_object_or_404(System, slug=slug)
    named = IndexedParty.objects.filter(system_slug=slug).current()
    context = {
        "slug": slug,
        "system": found,
        "sides": (("provider", "Provides", provides), ("consumer", "Uses", consumes)),
        "most": MAX_USES,
        "contracts": _of_revision(
            IndexedContract.objects.filter(Q(consumer_slug=slug) | Q(provider_slug=slug)), order="name"
        ),
        "writes": _of_revision(IndexedTopic.objects.filter(producer=slug), order="name"),
        "reads": _of_revision(_read_by(slug), order="name"),
        "publishes": _of_revision(IndexedEvent.objects.filter(publisher_slug=slug), order="type"),
        "receives": _of_revision(IndexedEvent.objects.filter(consumer_slugs__contains=[slug]), order="type"),
        "neighbours": _neighbours(slug),
        "contacts": list(
            named.exclude(contact="").order_by("contact").values_list("contact", flat=True).distinct()[:10]
        ),
        "tokens": _valid_tokens().filter(system__slug=slug).count(),
        "may_manage": may_manage,
        "may_add": may_manage or permissions.may_add_system(by),
    }
    return render(request, "console/catalogue/system.html", context)


def _matching(asked: ListQuery) -> QuerySet[System]:
    found = System.objects.select_related("team").annotate(
        provides=count_capped(_named_as("provider"), up_to=COUNTED_UP_TO),
        consumes=count_capped(_named_as("consumer"), up_to=COUNTED_UP_TO),
    )
    if words := asked.filters["q"]:
        found = found.filter(Q(name__icontains=words) | Q(slug__icontains=words))
    if team := asked.filters["team"]:
        found = found.filter(team__slug=team)
    return found


def _named_as(role: str) -> Any:
    """Return the newest revisions in which the system of the outer query has this role."""
    rows = IndexedParty.objects.current().filter(system_slug=OuterRef("slug"), role=role)
    return rows.order_by().values("revision").distinct()


def _tokens(page: Page[System]) -> dict[int, int]:
    rows = _valid_tokens().filter(system__in=page.rows).order_by()
    return dict(rows.values("system").annotate(count=Count("pk")).values_list("system", "count"))


def _valid_tokens() -> QuerySet[Token]:
    now = timezone.now()
    return Token.objects.filter(Q(expires_at__isnull=True) | Q(expires_at__gt=now), revoked_at__isnull=True)


def _integrations(slug: str, role: str) -> list[Integration]:
    found = Integration.objects.listing(system=slug, role=role).prefetch_related("current__indexed_parties")
    return list(found.order_by("name", "id")[:MAX_USES])


def _of_revision(rows: Any, *, order: str) -> list[Any]:
    """Return rows of the newest revisions, each with its integration but without large columns."""
    found = rows.current().select_related("revision__integration")
    found = found.defer("revision__document", "revision__integration__search_text")
    return list(found.order_by(order, "id")[:MAX_USES])


def _read_by(slug: str) -> Any:
    """Return the topics that the system reads but does not write. Topics for failures are excluded."""
    parties = IndexedParty.objects.filter(system_slug=slug, role="consumer").values("revision")
    return IndexedTopic.objects.filter(revision__in=parties).exclude(producer=slug).exclude(consumer_groups=[])


def _neighbours(slug: str) -> list[dict[str, Any]]:
    """Return the systems it has integrations with, and in how many it is their consumer or their provider."""
    own = IndexedParty.objects.filter(system_slug=slug).not_retired().values("revision")
    rows = IndexedParty.objects.filter(revision__in=own).exclude(system_slug__in=("", slug))
    shared = rows.values("system_slug", "role").annotate(count=Count("revision__integration", distinct=True))
    found: dict[str, dict[str, Any]] = {}
    for row in shared.order_by("system_slug")[: 2 * MAX_USES]:
        entry = found.setdefault(row["system_slug"], {"slug": row["system_slug"], "provider": 0, "consumer": 0})
        if row["role"]:
            entry[row["role"]] = row["count"]
    return list(found.values())
