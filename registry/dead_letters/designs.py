"""Finds what a design says about a source: the version in force, its topics, and undefined dead letter queues."""

from collections.abc import Sequence
from dataclasses import dataclass

from registry.dead_letters import failure_headers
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
    is_guess: bool = False
    """Whether the topic was guessed from the name of the place."""


def get_served_design(source: DeadLetterSource) -> DesignRecord | None:
    """Return the design served in the source's environment, or the approved one if none is served there."""
    if source.integration is None:
        return None
    served = releases.get_in_force(source.integration, source.broker.environment)
    revision = served.revision if served else source.integration.in_force
    return revision.record if revision else None


def propose_sources(integration: Integration, environment: Environment) -> list[SourceProposal]:
    """Suggest a source for each dead letter queue that the approved design names, or that is named like one."""
    if integration.in_force is None:
        return []
    defined = set(
        DeadLetterSource.objects.filter(integration=integration, broker__environment=environment).values_list(
            "topic", flat=True
        )
    )
    brokers = {broker.slug: broker for broker in Broker.objects.filter(environment=environment, is_active=True)}
    topics = integration.in_force.record.topics
    guessed_places = _guess_places([topic.name for topic in topics if topic.name])
    proposals = []
    for topic in topics:
        if not topic.name or topic.name in defined:
            continue
        if place := topic.dead_letter or guessed_places.get(topic.name):
            broker = brokers.get(to_broker_slug(topic.broker))
            proposals.append(
                SourceProposal(topic.name, place, topic.broker or "", broker, is_guess=not topic.dead_letter)
            )
    return proposals


def _guess_places(names: Sequence[str]) -> dict[str, str]:
    """Map each topic to the first place whose name says that it holds the topic's dead letters."""
    return {topic: place for place in reversed(names) if (topic := failure_headers.guess_topic(place, names))}


def to_broker_slug(name: str | None) -> str:
    """Return the catalog's name for a broker of the design."""
    return "-".join((name or "").lower().split())


def find_designed_topic(integration: Integration, name: str) -> Topic | None:
    if integration.in_force is None:
        return None
    return next((topic for topic in integration.in_force.record.topics if topic.name == name), None)
