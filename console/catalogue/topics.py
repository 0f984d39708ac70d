"""Topics and events, with what all records that name them say."""

from typing import Any, get_args

from django.http import Http404, HttpResponse
from django.shortcuts import render

from console import list_pages
from console.listings import EVENTS, TOPICS, ListQuery
from console.requests import PageRequest
from registry.models import IndexedTopic, System
from registry.models import topics as read
from registry.models.topics import COMPARED_FIELDS, Declaration
from registry.record import labels
from registry.record.topics import TopicKind


def topics(request: PageRequest) -> HttpResponse:
    def found(asked: ListQuery) -> dict[str, Any]:
        return {"page": read.paginate_topics(asked.filters, cursor=asked.cursor, reverse=asked.is_falling)}

    kinds = [(each, labels.format_choice(each)) for each in get_args(TopicKind)]
    menus = (
        ("kind", "Kind", lambda: kinds),
        ("broker", "Broker", lambda: None),
        ("producer", "Written by", lambda: list_pages.named("systems")),
    )
    return list_pages.answer(request, TOPICS, found=found, menus=menus)


def topic(request: PageRequest, name: str) -> HttpResponse:
    """Show who writes and reads a topic, and how each record describes it, with the differences marked."""
    declared = read.list_declarations(name)
    feeds = IndexedTopic.objects.not_retired().filter(dead_letter=name).exclude(name__in=("", name))
    feeding = list(feeds.order_by("name").values_list("name", flat=True).distinct()[: read.MAX_DECLARATIONS])
    if not declared and not feeding:
        raise Http404(f"No design record names {name!r}.")
    differing = {aspect for each in declared for aspect in each.differing}
    context = {
        "name": name,
        "declared": declared,
        "newest": declared[0].row if declared else None,
        "differing": [labels.format_field(each).lower() for each in COMPARED_FIELDS if each in differing],
        "writers": list(dict.fromkeys(each.row.producer for each in declared if each.row.producer)),
        "readers": _readers(declared),
        "feeding": feeding,
        "events": _events(declared),
        "known": set(System.objects.filter(slug__in=_systems(declared)).values_list("slug", flat=True)),
        "is_cut": len(declared) == read.MAX_DECLARATIONS,
    }
    return render(request, "console/catalogue/topic.html", context)


def events(request: PageRequest) -> HttpResponse:
    def found(asked: ListQuery) -> dict[str, Any]:
        return {"page": read.paginate_events(asked.filters, cursor=asked.cursor, reverse=asked.is_falling)}

    def systems() -> Any:
        return list_pages.named("systems")

    return list_pages.answer(
        request, EVENTS, found=found, menus=(("publisher", "Published by", systems), ("consumer", "Read by", systems))
    )


def event(request: PageRequest, type: str) -> HttpResponse:  # noqa: A002 - the field's own name
    """Show who publishes and reads an event, and its schema in each record."""
    declared = read.list_event_declarations(type)
    if not declared:
        raise Http404(f"No design record names {type!r}.")
    hashes = list(dict.fromkeys(each.schema_hash for each in declared if each.schema_hash))
    shown = next((each for each in declared if each.schema_hash), declared[0])
    record = shown.revision.record
    context = {
        "type": type,
        "declared": declared,
        "schemas": {each: f"schema {number}" for number, each in enumerate(hashes, 1)} if len(hashes) > 1 else {},
        "shown": shown,
        "event": next((each for each in record.events if each.type == type), None),
    }
    return render(request, "console/catalogue/event.html", context)


def _readers(declared: list[Declaration]) -> list[dict[str, Any]]:
    """Return each consumer group with the systems it may belong to, and the integrations that name it."""
    found: dict[str, dict[str, Any]] = {}
    for each in declared:
        for group in each.row.consumer_groups or ([""] if each.consumers and not each.takes_failures else []):
            entry = found.setdefault(group, {"group": group, "systems": {}, "integrations": {}})
            own = [slug for slug in each.consumers if group.startswith(slug)]
            entry["systems"] |= dict.fromkeys(own or each.consumers)
            entry["integrations"][each.integration.slug] = each.integration.name
    return list(found.values())


def _events(declared: list[Declaration]) -> list[dict[str, Any]]:
    """Return each type of event on the topic, with its readers, its number of schemas, and the integrations that name
    it.
    """
    found: dict[str, dict[str, Any]] = {}
    for declaration in declared:
        for each in declaration.events:
            key = each.type or each.name
            entry = found.setdefault(
                key, {"event": each, "consumers": {}, "schemas": set(), "integrations": {}, "others": set()}
            )
            entry["consumers"] |= dict.fromkeys(each.consumer_slugs)
            entry["schemas"] |= {each.schema_hash} - {""}
            entry["integrations"][declaration.integration.slug] = declaration.integration.name
            entry["others"] |= declaration.siblings
    return list(found.values())


def _systems(declared: list[Declaration]) -> set[str]:
    return {slug for each in declared for slug in (each.row.producer, *each.consumers)}
