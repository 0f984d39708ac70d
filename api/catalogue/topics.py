"""Topics and events, combined from all design records."""

from django.http import Http404
from rest_framework.request import Request
from rest_framework.response import Response

from api import query_params
from api.catalogue import shapes
from api.endpoints import Endpoint, said, url
from api.openapi_decorators import PLACE_HELP, described, query
from api.query_params import Choices
from registry.models import IndexedEvent, IndexedTopic, Revision
from registry.models import topics as read
from registry.models.topics import Declaration

PLACE: Choices = {"cursor": (), "size": ()}
TOPIC_FILTERS: Choices = {"q": (), "kind": ("topic", "queue"), "broker": (), "producer": (), **PLACE}
TOPIC_HELP = {
    "q": "Text that its name must contain.",
    "kind": "Type.",
    "broker": "The broker's name in design records.",
    "producer": "The system that writes it.",
    **PLACE_HELP,
}
EVENT_FILTERS: Choices = {"q": (), "publisher": (), "consumer": (), **PLACE}
EVENT_HELP = {
    "q": "Text that its type must contain.",
    "publisher": "The slug of the system that publishes it.",
    "consumer": "The slug of a system that reads it.",
    **PLACE_HELP,
}


class TopicList(Endpoint):
    """Topics and queues."""

    @described(
        shapes.TopicPage,
        "invalid",
        parameters=tuple(query(name, TOPIC_HELP[name], TOPIC_FILTERS[name]) for name in TOPIC_FILTERS),
        operation_id="list_topics",
    )
    def get(self, request: Request) -> Response:
        """List the topics and queues of active integrations by name."""
        wanted = query_params.of(request, TOPIC_FILTERS)
        cursor, size = wanted.pop("cursor"), query_params.size(wanted.pop("size"), default=50, limit=200)
        page = read.paginate_topics(wanted, cursor=cursor, size=size)
        return said(
            shapes.TopicPage(
                items=[shapes.TopicInBrief.model_validate(each, from_attributes=True) for each in page.rows],
                next=query_params.turned(request, page.next),
                previous=query_params.turned(request, page.previous),
            )
        )


class OneTopic(Endpoint):
    """One topic or queue."""

    @described(shapes.DeclaredTopic, "not-found", operation_id="get_topic")
    def get(self, request: Request, topic: str) -> Response:
        """Get the description of a topic in each design record, and the differences."""
        declared = read.list_declarations(topic)
        if not declared:
            raise Http404
        return said(shapes.DeclaredTopic(name=topic, declarations=[_declaration(each) for each in declared]))


class EventList(Endpoint):
    """Event types."""

    @described(
        shapes.EventPage,
        "invalid",
        parameters=tuple(query(name, EVENT_HELP[name], EVENT_FILTERS[name]) for name in EVENT_FILTERS),
        operation_id="list_events",
    )
    def get(self, request: Request) -> Response:
        """List the event types of active integrations."""
        wanted = query_params.of(request, EVENT_FILTERS)
        cursor, size = wanted.pop("cursor"), query_params.size(wanted.pop("size"), default=50, limit=200)
        page = read.paginate_events(wanted, cursor=cursor, size=size)
        return said(
            shapes.EventPage(
                items=[shapes.EventInBrief.model_validate(each, from_attributes=True) for each in page.rows],
                next=query_params.turned(request, page.next),
                previous=query_params.turned(request, page.previous),
            )
        )


class OneEvent(Endpoint):
    """An event type."""

    @described(shapes.DeclaredEvent, "not-found", operation_id="get_event")
    def get(self, request: Request, event: str) -> Response:
        """Get the description of an event type in each design record. Different values of `schema_hash` mean different
        schemas."""
        declared = read.list_event_declarations(event)
        if not declared:
            raise Http404
        return said(shapes.DeclaredEvent(type=event, declarations=[_event(each) for each in declared]))


def _declaration(declared: Declaration) -> shapes.TopicDeclaration:
    row: IndexedTopic = declared.row
    return shapes.TopicDeclaration(
        **_owner(declared.revision),
        kind=row.kind,
        broker=row.broker,
        partitions=row.partitions,
        replication_factor=row.replication_factor,
        retention=row.retention,
        key=row.key,
        producer=row.producer,
        consumers=declared.consumers,
        consumer_groups=row.consumer_groups,
        dead_letter=row.dead_letter,
        ordering=row.ordering,
        ordering_scope=row.ordering_scope,
        deduplication=row.deduplication,
        deduplication_window=row.deduplication_window,
        differs=[each for each in read.COMPARED_FIELDS if each in declared.differing],
    )


def _event(row: IndexedEvent) -> shapes.EventDeclaration:
    return shapes.EventDeclaration(
        **_owner(row.revision),
        name=row.name,
        publisher=row.publisher_slug,
        consumers=row.consumer_slugs,
        topics=[each.name for each in row.revision.indexed_topics.all() if each.name],
        schema_hash=row.schema_hash,
    )


def _owner(revision: Revision) -> dict[str, str]:
    """Return the integration, and the version of its design record, that a declaration comes from."""
    slug = revision.integration.slug
    return {
        "integration": slug,
        "version": revision.version,
        "state": revision.state,
        "url": f"{url(slug)}/revisions/{revision.version}",
    }
