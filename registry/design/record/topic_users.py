"""Who writes a topic, and who reads it."""

from collections.abc import Sequence
from dataclasses import dataclass

from . import DesignRecord
from .contracts import Contract
from .events import Event
from .system_names import SystemNames
from .topics import Topic


@dataclass(frozen=True, slots=True)
class TopicUsers:
    writer: str
    readers: tuple[str, ...]
    are_readers_stated: bool
    """False if the record names no reader, so that `readers` is a guess."""
    events: tuple[Event, ...]
    systems_by_group: dict[str, str]
    """The system is "" for a group that isn't named like a reader."""


def list_live_topics(record: DesignRecord) -> list[Topic]:
    """Return the topics that are not only used for failed messages."""
    dead_letter_names = {topic.dead_letter for topic in record.topics}
    return [topic for topic in record.topics if topic.name and topic.name not in dead_letter_names]


def find_amqp_topic(contract: Contract, topics: Sequence[Topic]) -> Topic | None:
    """Return an AMQP contract's topic: the one that its routing key or exchange names, or the provider's first."""
    if contract.protocol != "amqp":
        return None
    definition = contract.definition
    for word in (definition.routing_key, definition.exchange):
        for topic in topics:
            if word and word.rstrip(".*#") in (topic.name or ""):
                return topic
    return next((candidate for candidate in topics if candidate.producer == contract.provider), None)


class TopicTracer:
    """Finds the users of the topics of one record."""

    def __init__(self, record: DesignRecord, names: SystemNames) -> None:
        self.record, self.names = record, names
        self.topics = list_live_topics(record)
        self._amqp_topics = [(contract, find_amqp_topic(contract, self.topics)) for contract in record.contracts]
        self._producers = [(topic, names.to_slug_or_text(topic.producer)) for topic in self.topics]
        self._event_topics = [(event, event.topic or self._find_only_topic(event)) for event in record.events]

    def trace(self, topic: Topic) -> TopicUsers:
        events = tuple(event for event, name in self._event_topics if name and name == topic.name)
        contracts = [contract for contract, own in self._amqp_topics if own and own.name == topic.name]
        writer = self._find_writer(topic, events, contracts)
        systems_by_group = {group: self.names.find_for_group(group) for group in topic.consumer_groups}
        stated: list[str] = []
        for event in events:
            stated += event.consumed_by
        stated += [contract.consumer or "" for contract in contracts]
        stated += systems_by_group.values()
        readers = tuple(system for system in dict.fromkeys(stated) if system not in ("", writer))
        systems_by_group = {group: system if system in readers else "" for group, system in systems_by_group.items()}
        if readers:
            return TopicUsers(writer, readers, True, events, systems_by_group)
        readers = self._list_likely_readers(topic, writer) or self._list_other_parties(writer)
        return TopicUsers(writer, readers, False, events, systems_by_group)

    def _find_only_topic(self, event: Event) -> str | None:
        """For an event that names no topic, return the only one that it can travel on, or None."""
        if event.webhook:
            return None
        if not self.topics:
            return self.record.topology.queue
        names = [topic.name for topic, producer in self._producers if producer in (event.published_by, "")]
        return names[0] if len(names) == 1 else None

    def _find_writer(self, topic: Topic, events: Sequence[Event], contracts: Sequence[Contract]) -> str:
        names = [topic.producer, *(event.published_by for event in events)]
        names += [contract.provider for contract in contracts]
        providers = [party.system for party in self.record.parties if party.role == "provider"]
        if len(providers) == 1:
            names += providers
        return self.names.to_slug_or_text(next(filter(None, names), None))

    def _list_likely_readers(self, topic: Topic, writer: str) -> tuple[str, ...]:
        """An event that names no topic may travel on one with its name: order.PLACED on orders.events."""
        readers: list[str] = []
        for event, topic_name in self._event_topics:
            entity = (event.name or "").split(".")[0].lower()
            if entity and not topic_name and event.published_by == writer and entity in (topic.name or "").lower():
                readers += event.consumed_by
        return tuple(reader for reader in dict.fromkeys(readers) if reader != writer)

    def _list_other_parties(self, writer: str) -> tuple[str, ...]:
        """Return the parties that may read what the writer sends.

        A writer that is no party is taken to belong to the providers.
        """
        roles = {party.system: party.role for party in self.record.parties if party.system}
        if writer in roles:
            return tuple(system for system in roles if system != writer)
        return tuple(system for system, role in roles.items() if role != "provider")
