"""Topics and events, with what all records that name them say.

A declaration is what one version of a record says about a topic or an event.
"""

from functools import partial
from typing import Any, get_args

from django.http import Http404, HttpResponse
from django.shortcuts import render

from console.catalog import neighborhoods
from console.document.signed_words import list_signed_words
from console.lists import list_pages
from console.lists.listings import EVENTS, TOPICS, ListQuery
from console.requests import PageRequest
from registry.design.record import labels
from registry.design.record.pointers import format_key_step
from registry.design.record.topics import TopicKind
from registry.models import IndexedTopic, Integration
from registry.models import topics as read
from registry.models.topics import COMPARED_FIELDS, Declaration
from registry.support.shortening import shorten


def topics(request: PageRequest) -> HttpResponse:
    def build_results(list_query: ListQuery) -> dict[str, Any]:
        return {
            "page": read.paginate_topics(
                list_query.filters, cursor=list_query.cursor, reverse=list_query.is_descending, prefers_live=True
            )
        }

    kinds = [(kind, labels.format_choice(kind)) for kind in get_args(TopicKind)]
    menus = (
        ("kind", "Kind", lambda: kinds),
        ("broker", "Broker", lambda: None),
        ("producer", "Written by", lambda: list_pages.load_choices("systems")),
    )
    return list_pages.render_list(request, TOPICS, results=build_results, menus=menus)


def topic(request: PageRequest, name: str) -> HttpResponse:
    """Show who writes and reads a topic, and how each record describes it, with the differences marked."""
    declarations = read.list_declarations(name)
    # These topics have this one as their dead-letter queue.
    feeds = IndexedTopic.objects.not_retired().filter(dead_letter=name).exclude(name__in=("", name))
    feeding = shorten(feeds.order_by("name").values_list("name", flat=True).distinct(), read.MAX_DECLARATIONS, "topics")
    if not declarations and not feeding:
        raise Http404(f"No design record names {name!r}.")
    live = [declaration for declaration in declarations if declaration.live_in or declaration.is_unsigned]
    planned = [row for row in declarations if not row.live_in and row.integration.state != Integration.State.RETIRED]
    differing = {aspect for declaration in declarations for aspect in declaration.differing}
    context = {
        "name": name,
        "declared": declarations,
        "newest": (live or planned or declarations)[0].row if declarations else None,
        "differing": [labels.format_field(aspect).lower() for aspect in COMPARED_FIELDS if aspect in differing],
        "around": neighborhoods.load_for_topic(name),
        "is_live": bool(live),
        "feeding": feeding,
        "events": _list_events(live or planned),
    }
    return render(request, "console/catalog/topic.html", context)


def events(request: PageRequest) -> HttpResponse:
    def build_results(list_query: ListQuery) -> dict[str, Any]:
        return {
            "page": read.paginate_events(
                list_query.filters, cursor=list_query.cursor, reverse=list_query.is_descending, prefers_live=True
            )
        }

    list_systems = partial(list_pages.load_choices, "systems")
    menus = (("publisher", "Published by", list_systems), ("consumer", "Read by", list_systems))
    return list_pages.render_list(request, EVENTS, results=build_results, menus=menus)


def event(request: PageRequest, type: str) -> HttpResponse:  # noqa: A002 - the field's own name
    """Show who publishes and reads an event, and its schema in each record."""
    declarations = read.list_event_declarations(type)
    if not declarations:
        raise Http404(f"No design record names {type!r}.")
    hashes = list(dict.fromkeys(declaration.schema_hash for declaration in declarations if declaration.schema_hash))
    primary = min(declarations, key=lambda declaration: (not vars(declaration)["live_in"], not declaration.schema_hash))
    record = primary.revision.record
    context = {
        "type": type,
        "declared": declarations,
        "schemas": {schema_hash: f"schema {number}" for number, schema_hash in enumerate(hashes, 1)}
        if len(hashes) > 1
        else {},
        "primary": primary,
        "signed_words": list_signed_words(record, f"events{format_key_step(primary.name)}."),
        "event": next((candidate for candidate in record.events if candidate.type == type), None),
    }
    return render(request, "console/catalog/event.html", context)


def _list_events(declarations: list[Declaration]) -> list[dict[str, Any]]:
    """Return each type of event on the topic, with its readers, its number of schemas, and the integrations that name
    it.
    """
    entries: dict[str, dict[str, Any]] = {}
    for declaration in declarations:
        for indexed_event in declaration.events:
            key = indexed_event.type or indexed_event.name
            entry = entries.setdefault(
                key, {"event": indexed_event, "consumers": {}, "schemas": set(), "integrations": {}, "others": set()}
            )
            entry["consumers"] |= dict.fromkeys(indexed_event.consumer_slugs)
            entry["schemas"] |= {indexed_event.schema_hash} - {""}
            entry["integrations"][declaration.integration.slug] = declaration.integration.name
            if not indexed_event.topic:
                entry["others"] |= declaration.siblings
    return list(entries.values())
