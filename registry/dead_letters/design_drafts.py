"""Starts a design from what a team's source has seen: its topics, consumer groups and event types."""

from collections.abc import Iterable
from itertools import count
from typing import Any

from registry.access import permissions
from registry.authoring import integrations
from registry.dead_letters.connecting import places
from registry.dead_letters.content.masking import HIDDEN
from registry.design.record.characters import describe_hidden
from registry.models import DeadLetter, DeadLetterSource, Integration, Person
from registry.support import names
from registry.support.errors import Conflict
from registry.support.validation import MAX_LINE_LENGTH

MAX_EXAMINED = 10_000
MAX_NAMES = 50


def start_design(source: DeadLetterSource, *, origins: Iterable[str] = (), by: Person) -> Integration:
    """Create an integration with a draft. `origins` are those of messages that were seen, but not stored."""
    permissions.require_creator(by)
    if source.integration:
        raise Conflict(f"{source.place} belongs to {source.integration.name} already.", "Change that design instead.")
    document = _build_document(source, origins)
    name = document["topics"][0]["name"]
    return integrations.create(name=name, slug=_choose_slug(name), document=document, by=by)


def _build_document(source: DeadLetterSource, origins: Iterable[str]) -> dict[str, Any]:
    latest = source.letters.order_by("-died_at", "-pk").values("pk")[:MAX_EXAMINED]
    rows = list(
        DeadLetter.objects.filter(pk__in=latest).order_by().values_list("origin", "consumer", "event_type").distinct()
    )
    groups_by_topic: dict[str, set[str]] = {origin: set() for origin in origins}
    for origin, consumer, _ in rows:
        groups_by_topic.setdefault(origin, set()).add(consumer)
    for destination in source.allowed_destinations:
        groups_by_topic.setdefault(destination.topic, set())
    groups_by_topic.pop(source.place, None)
    common = {
        "broker": source.broker.slug,
        "kind": "queue" if places.is_queue(source.broker, source.place_kind) else "topic",
    }
    topics = [
        {
            "name": topic,
            **common,
            "consumer_groups": _list_names(groups_by_topic[topic]),
            "dead_letter": source.place,
        }
        for topic in _list_names(groups_by_topic)
    ]
    events = [{"name": event_type, "type": event_type} for event_type in _list_names(row[2] for row in rows)]
    return {"topics": [*topics, {"name": source.place, **common}], "events": events}


def _list_names(texts: Iterable[str]) -> list[str]:
    """Anyone can write headers, so only what a record accepts as a name is used."""
    plain_texts = {text for text in texts if text.isprintable() and HIDDEN not in text and not describe_hidden(text)}
    return sorted(text for text in plain_texts if 0 < len(text) <= MAX_LINE_LENGTH and text == text.strip())[:MAX_NAMES]


def _choose_slug(name: str) -> str:
    stem = names.slugify(name, max_length=90) or "dead-letters"
    taken = {*Integration.objects.filter(slug__startswith=stem).values_list("slug", flat=True), *integrations.RESERVED}
    slugs = (stem if number == 1 else f"{stem}-{number}" for number in count(1))
    return next(slug for slug in slugs if slug not in taken)
