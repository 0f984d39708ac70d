"""Topics and events, combined from all design records."""

from django.http import Http404
from rest_framework.request import Request

from api import query_params
from api.catalog import shapes
from api.endpoints import Endpoint, build_integration_url
from api.openapi_decorators import PAGING_PARAMETERS, describe, query_parameter
from registry.models import IndexedEvent, IndexedTopic, Revision, topics
from registry.models.topics import Declaration

TOPIC_PARAMETERS = (
    query_parameter("q", "Text that its name must contain."),
    query_parameter("kind", "Type.", ("topic", "queue")),
    query_parameter("broker", "The broker's name in design records."),
    query_parameter("producer", "The system that writes it."),
    *PAGING_PARAMETERS,
)
EVENT_PARAMETERS = (
    query_parameter("q", "Text that its type must contain."),
    query_parameter("publisher", "The slug of the system that publishes it."),
    query_parameter("consumer", "The slug of a system that reads it."),
    *PAGING_PARAMETERS,
)


class TopicList(Endpoint):
    @describe(shapes.TopicPage, "invalid", parameters=TOPIC_PARAMETERS, operation_id="list_topics")
    def get(self, request: Request) -> shapes.TopicPage:
        """List the topics and queues of active integrations by name."""
        params = query_params.parse(request, query_params.to_choices(TOPIC_PARAMETERS))
        cursor, size = query_params.pop_paging(params)
        page = topics.paginate_topics(params, cursor=cursor, size=size)
        fields = query_params.serialize_page(request, page, shapes.TopicInBrief.from_attributes)
        return shapes.TopicPage(**fields)


class TopicDetail(Endpoint):
    @describe(shapes.DeclaredTopic, "not-found", operation_id="get_topic")
    def get(self, request: Request, topic: str) -> shapes.DeclaredTopic:
        """Get the description of a topic in each design record, and the differences."""
        declarations = topics.list_declarations(topic)
        if not declarations:
            raise Http404
        return shapes.DeclaredTopic(
            name=topic, declarations=[_serialize_topic(declaration) for declaration in declarations]
        )


class EventList(Endpoint):
    @describe(shapes.EventPage, "invalid", parameters=EVENT_PARAMETERS, operation_id="list_events")
    def get(self, request: Request) -> shapes.EventPage:
        """List the event types of active integrations."""
        params = query_params.parse(request, query_params.to_choices(EVENT_PARAMETERS))
        cursor, size = query_params.pop_paging(params)
        page = topics.paginate_events(params, cursor=cursor, size=size)
        fields = query_params.serialize_page(request, page, shapes.EventInBrief.from_attributes)
        return shapes.EventPage(**fields)


class EventDetail(Endpoint):
    @describe(shapes.DeclaredEvent, "not-found", operation_id="get_event")
    def get(self, request: Request, event: str) -> shapes.DeclaredEvent:
        """Get the description of an event type in each design record. Different values of `schema_hash` mean different
        schemas."""
        declarations = topics.list_event_declarations(event)
        if not declarations:
            raise Http404
        return shapes.DeclaredEvent(
            type=event, declarations=[_serialize_event(declaration) for declaration in declarations]
        )


def _serialize_topic(declaration: Declaration) -> shapes.TopicDeclaration:
    row: IndexedTopic = declaration.row
    return shapes.TopicDeclaration.from_attributes(
        row,
        **_describe_origin(declaration.revision),
        is_live=bool(declaration.live_in),
        consumers=declaration.consumers,
        differs=[aspect for aspect in topics.COMPARED_FIELDS if aspect in declaration.differing],
    )


def _serialize_event(row: IndexedEvent) -> shapes.EventDeclaration:
    return shapes.EventDeclaration.from_attributes(
        row,
        **_describe_origin(row.revision),
        publisher=row.publisher_slug,
        consumers=row.consumer_slugs,
        topics=row.topic_names,
        # `live_in` is an annotation of the query.
        is_live=bool(vars(row)["live_in"]),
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
