"""Topics and events, combined from all design records."""

from django.http import Http404
from rest_framework.request import Request
from rest_framework.response import Response

from api import query_params
from api.catalog import shapes
from api.endpoints import Endpoint, build_integration_url, build_json_response
from api.openapi_decorators import PAGING_HELP, describe, query_parameter
from api.query_params import PAGING, Choices
from registry.models import IndexedEvent, IndexedTopic, Revision, topics
from registry.models.topics import Declaration

TOPIC_FILTERS: Choices = {"q": (), "kind": ("topic", "queue"), "broker": (), "producer": (), **PAGING}
TOPIC_HELP = {
    "q": "Text that its name must contain.",
    "kind": "Type.",
    "broker": "The broker's name in design records.",
    "producer": "The system that writes it.",
    **PAGING_HELP,
}
EVENT_FILTERS: Choices = {"q": (), "publisher": (), "consumer": (), **PAGING}
EVENT_HELP = {
    "q": "Text that its type must contain.",
    "publisher": "The slug of the system that publishes it.",
    "consumer": "The slug of a system that reads it.",
    **PAGING_HELP,
}


class TopicList(Endpoint):
    """Topics and queues."""

    @describe(
        shapes.TopicPage,
        "invalid",
        parameters=tuple(query_parameter(name, TOPIC_HELP[name], TOPIC_FILTERS[name]) for name in TOPIC_FILTERS),
        operation_id="list_topics",
    )
    def get(self, request: Request) -> Response:
        """List the topics and queues of active integrations by name."""
        params = query_params.parse(request, TOPIC_FILTERS)
        cursor, size = query_params.pop_paging(params)
        page = topics.paginate_topics(params, cursor=cursor, size=size)
        fields = query_params.serialize_page(request, page, shapes.TopicInBrief.from_attributes)
        return build_json_response(shapes.TopicPage(**fields))


class TopicDetail(Endpoint):
    """One topic or queue."""

    @describe(shapes.DeclaredTopic, "not-found", operation_id="get_topic")
    def get(self, request: Request, topic: str) -> Response:
        """Get the description of a topic in each design record, and the differences."""
        declarations = topics.list_declarations(topic)
        if not declarations:
            raise Http404
        return build_json_response(
            shapes.DeclaredTopic(
                name=topic, declarations=[_serialize_topic(declaration) for declaration in declarations]
            )
        )


class EventList(Endpoint):
    """Event types."""

    @describe(
        shapes.EventPage,
        "invalid",
        parameters=tuple(query_parameter(name, EVENT_HELP[name], EVENT_FILTERS[name]) for name in EVENT_FILTERS),
        operation_id="list_events",
    )
    def get(self, request: Request) -> Response:
        """List the event types of active integrations."""
        params = query_params.parse(request, EVENT_FILTERS)
        cursor, size = query_params.pop_paging(params)
        page = topics.paginate_events(params, cursor=cursor, size=size)
        fields = query_params.serialize_page(request, page, shapes.EventInBrief.from_attributes)
        return build_json_response(shapes.EventPage(**fields))


class EventDetail(Endpoint):
    """An event type."""

    @describe(shapes.DeclaredEvent, "not-found", operation_id="get_event")
    def get(self, request: Request, event: str) -> Response:
        """Get the description of an event type in each design record. Different values of `schema_hash` mean different
        schemas."""
        declarations = topics.list_event_declarations(event)
        if not declarations:
            raise Http404
        return build_json_response(
            shapes.DeclaredEvent(
                type=event, declarations=[_serialize_event(declaration) for declaration in declarations]
            )
        )


def _serialize_topic(declaration: Declaration) -> shapes.TopicDeclaration:
    row: IndexedTopic = declaration.row
    return shapes.TopicDeclaration.from_attributes(
        row,
        **_describe_origin(declaration.revision),
        consumers=declaration.consumers,
        differs=[aspect for aspect in topics.COMPARED_FIELDS if aspect in declaration.differing],
    )


def _serialize_event(row: IndexedEvent) -> shapes.EventDeclaration:
    return shapes.EventDeclaration(
        **_describe_origin(row.revision),
        name=row.name,
        publisher=row.publisher_slug,
        consumers=row.consumer_slugs,
        topics=[topic.name for topic in row.revision.indexed_topics.all() if topic.name],
        schema_hash=row.schema_hash,
    )


def _describe_origin(revision: Revision) -> dict[str, str]:
    """Return the integration, and the version of its design record, that a declaration comes from."""
    slug = revision.integration.slug
    return {
        "integration": slug,
        "version": revision.version,
        "state": revision.state,
        "url": f"{build_integration_url(slug)}/revisions/{revision.version}",
    }
