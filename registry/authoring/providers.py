"""Reads what the live records say about a provider. An external user gets only what their own records say."""

from collections import defaultdict
from collections.abc import Collection
from dataclasses import dataclass, field
from typing import Any

from django.db.models import QuerySet

from registry.design.change_sets.known_parts import KnownParts
from registry.design.change_sets.provided import Api, Use, group_uses
from registry.design.record.documents import end_answers
from registry.design.record.events import Event
from registry.design.record.findings import Problem
from registry.design.record.topics import Topic
from registry.models import IndexedContract, IndexedEvent, LivePeriod, Revision
from registry.support.errors import Invalid
from registry.support.shortening import shorten

MAX_ON_PAGE = 100
"""The most versions that a page reads."""


@dataclass(slots=True)
class ProvidedApis:
    apis: list[Api]
    production_slugs: list[str]
    is_complete: bool


@dataclass(slots=True)
class PublishedEvent:
    copies: list[Event] = field(default_factory=list)
    topics: list[Topic] = field(default_factory=list)


def load_apis(provider: str, *, limit: int = MAX_ON_PAGE) -> ProvidedApis:
    rows = IndexedContract.objects.live().filter(provider_slug=provider)
    revisions = list(_select_versions(rows)[: limit + 1])
    periods = LivePeriod.objects.now().filter(revision__in=revisions).select_related("environment")
    environments: defaultdict[int, dict[str, str]] = defaultdict(dict)
    production_slugs = set()
    for period in periods.order_by("environment__position"):
        environments[period.revision_id][period.environment.slug] = period.environment.name
        if period.environment.is_production:
            production_slugs.add(period.environment.slug)
    uses = []
    for revision in revisions[:limit]:
        integration = revision.integration
        for contract in revision.record.contracts:
            if contract.provider != provider:
                continue
            use = Use(
                integration_id=integration.pk,
                slug=integration.slug,
                name=integration.name,
                version=revision.version,
                contract=contract,
                environments=environments[revision.pk],
                answers=end_answers(revision.record).answers,
            )
            uses.append(use)
    return ProvidedApis(group_uses(uses), sorted(production_slugs), len(revisions) <= limit)


def load_events(provider: str) -> dict[str, PublishedEvent]:
    """Return the events that the system publishes, by type."""
    rows = IndexedEvent.objects.live().filter(publisher_slug=provider)
    events: dict[str, PublishedEvent] = {}
    for revision in shorten(_select_versions(rows), MAX_ON_PAGE, "of the provider's events"):
        own_topics = [topic for topic in revision.record.topics if topic.name and topic.producer in (None, provider)]
        for event in revision.record.events:
            if event.published_by != provider or not event.type:
                continue
            published = events.setdefault(event.type, PublishedEvent())
            published.copies.append(event)
            if event.topic:
                published.topics += [topic for topic in revision.record.topics if topic.name == event.topic]
            elif len(own_topics) == 1:
                published.topics += own_topics
    return events


def _select_versions(rows: QuerySet[Any]) -> QuerySet[Revision]:
    revisions = Revision.objects.filter(pk__in=rows.values("revision")).select_related("integration")
    return revisions.defer("integration__search_text").order_by("integration_id", "number")


def collect_known_parts(provider: str, operations: Collection[str], event_types: Collection[str]) -> KnownParts:
    """`operations` has the key of an API, a space, and a route. The route is empty for an API without operations."""
    parts = KnownParts()
    unknown = {*operations, *event_types}
    for api in load_apis(provider).apis:
        routes = [operation.route for operation in api.operations] or [""]
        if ticked := [route for route in routes if f"{api.key} {route}" in operations]:
            parts.add_api(api, ticked)
            unknown -= {f"{api.key} {route}" for route in ticked}
    for event_type, published in load_events(provider).items():
        if event_type in event_types:
            parts.add_event(published.copies, published.topics)
            unknown.discard(event_type)
    if unknown:
        raise Invalid([Problem("provider", "doesn't offer everything you ticked", "Tick its operations again.")])
    return parts
