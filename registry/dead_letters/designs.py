"""Finds what designs say about a source: which of them name it, their masks, and the queues that have no source."""

from dataclasses import dataclass

from registry.dead_letters.content.personal_fields import list_personal_fields
from registry.design.record import DesignRecord
from registry.design.record.topics import Topic
from registry.models import Broker, DeadLetterSource, Environment, IndexedTopic, Integration, Revision
from registry.releases import releases


@dataclass(frozen=True, slots=True)
class SourceProposal:
    """A source that the design mentions and that isn't defined yet."""

    topic: str
    place: str
    broker_name: str
    """The broker's name in the design; "" if there is none."""
    broker: Broker | None
    """The broker of that name in the environment."""
    source: DeadLetterSource | None = None
    """The source that reads the place for another owner."""


@dataclass(frozen=True, slots=True)
class DesignedTopic:
    """A topic of an approved design, as the owner of a source."""

    integration: Integration
    name: str

    def __str__(self) -> str:
        return f"{self.integration.name} ({self.name})"


def list_naming_topics(broker: Broker, place: str) -> list[DesignedTopic]:
    """Return the topics of approved designs that name this broker, and this place as their dead-letter queue."""
    if not place:
        return []
    rows = IndexedTopic.objects.in_force().filter(dead_letter=place).exclude(name__in=("", place))
    rows = rows.select_related("revision__integration").defer("revision__document")
    topics = []
    for row in rows.order_by("revision__integration__slug", "name"):
        if to_broker_slug(row.broker) == broker.slug:
            topics.append(DesignedTopic(row.revision.integration, row.name))
    return topics


def list_designed_masks(source: DeadLetterSource) -> list[str]:
    """Return the personal fields of the source's design, and of each other design that names its queue.

    A field is personal whoever owns the source, so masks don't wait for a link.
    """
    names = set(list_personal_fields(get_served_design(source)))
    other_ids = {topic.integration.in_force_id for topic in list_naming_topics(source.broker, source.place)}
    if source.integration:
        other_ids.discard(source.integration.in_force_id)
    for revision in Revision.objects.filter(pk__in=list(filter(None, other_ids))):
        names.update(list_personal_fields(revision.record))
    return sorted(names)


def get_served_design(source: DeadLetterSource) -> DesignRecord | None:
    """Return the design served in the source's environment, or the approved one if none is served there."""
    if source.integration is None:
        return None
    served = releases.get_in_force(source.integration, source.broker.environment)
    revision = served.revision if served else source.integration.in_force
    return revision.record if revision else None


def propose_sources(integration: Integration, environment: Environment) -> list[SourceProposal]:
    """Suggest a source for each dead letter queue that the approved design names."""
    if integration.in_force is None:
        return []
    topics = [topic for topic in integration.in_force.record.topics if topic.name and topic.dead_letter]
    places = [topic.dead_letter for topic in topics]
    sources = DeadLetterSource.objects.filter(broker__environment=environment, place__in=places).with_related()
    own_places = {source.place for source in sources if source.integration_id == integration.pk}
    sources_by_place = {(source.broker.slug, source.place): source for source in sources}
    brokers = {broker.slug: broker for broker in Broker.objects.filter(environment=environment, is_active=True)}
    proposals = []
    for topic in topics:
        name, place, slug = topic.name or "", topic.dead_letter or "", to_broker_slug(topic.broker)
        if place not in own_places:
            source = sources_by_place.get((slug, place))
            proposals.append(SourceProposal(name, place, topic.broker or "", brokers.get(slug), source))
    return proposals


def to_broker_slug(name: str | None) -> str:
    """Return the catalog's name for a broker of the design."""
    return "-".join((name or "").lower().split())


def find_designed_topic(integration: Integration, name: str) -> Topic | None:
    if integration.in_force is None:
        return None
    return next((topic for topic in integration.in_force.record.topics if topic.name == name), None)
