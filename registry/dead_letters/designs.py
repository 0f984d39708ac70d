"""Finds what a design says about a source: the version in force, its topics, and undefined dead letter queues."""

from dataclasses import dataclass

from registry.design.record import DesignRecord
from registry.design.record.topics import Topic
from registry.models import Broker, DeadLetterSource, Environment, Integration
from registry.services.live import releases


@dataclass(frozen=True, slots=True)
class SourceProposal:
    """A source that the design mentions and that isn't defined yet."""

    topic: str
    place: str
    broker_name: str
    """The broker's name in the design; "" if there is none."""
    broker: Broker | None
    """The broker of that name in the environment."""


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
    sources = DeadLetterSource.objects.filter(integration=integration, broker__environment=environment)
    places = set(sources.values_list("place", flat=True))
    brokers = {broker.slug: broker for broker in Broker.objects.filter(environment=environment, is_active=True)}
    return [
        SourceProposal(topic.name, topic.dead_letter, topic.broker or "", brokers.get(to_broker_slug(topic.broker)))
        for topic in integration.in_force.record.topics
        if topic.name and topic.dead_letter and topic.dead_letter not in places
    ]


def to_broker_slug(name: str | None) -> str:
    """Return the catalog's name for a broker of the design."""
    return "-".join((name or "").lower().split())


def find_designed_topic(integration: Integration, name: str) -> Topic | None:
    if integration.in_force is None:
        return None
    return next((topic for topic in integration.in_force.record.topics if topic.name == name), None)
