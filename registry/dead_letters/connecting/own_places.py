"""Finds the queues and retry topics that only the consumer that failed reads."""

import re
from dataclasses import dataclass
from functools import cached_property

from registry.dead_letters.brokers import BROKERS, BrokerError, ListedQueue
from registry.dead_letters.connecting import connections, places
from registry.dead_letters.failure_headers.hops import Hop
from registry.dead_letters.failure_headers.retry_names import RETRY_PART, strip_retry
from registry.dead_letters.origins import is_same_consumer
from registry.models import DeadLetterSource

MAX_RETRY_TOPICS = 10
DRAMATIQ_DELAY_SUFFIX = ".DQ"


@dataclass
class QueueFinder:
    """Searches the broker's list of queues and topics, which is fetched once. If that fails, the list is empty."""

    source: DeadLetterSource

    @cached_property
    def listed_places(self) -> dict[str, ListedQueue]:
        try:
            return {place.name: place for place in places.list_places(self.source.broker)}
        except BrokerError:
            return {}

    def list_retry_places(self, name: str, consumer: str = "") -> list[str]:
        """Return the other places that are named like retry places of this one, the shortest delay first."""
        stem, group = simplify(strip_retry(name)), simplify(consumer)
        retry_places = []
        for other in self.listed_places.keys() - {name, self.source.place}:
            has_stem = simplify(strip_retry(other)) in (stem, stem + group, group + stem)
            is_retry_place = has_stem and RETRY_PART.search(other) and not places.looks_dead(other)
            if is_retry_place or other == name + DRAMATIQ_DELAY_SUFFIX:
                retry_places.append(other)
        return sorted(retry_places, key=lambda other: (len(other), other))[:MAX_RETRY_TOPICS]

    def find_busy_retry_queue(self, name: str, consumer: str = "") -> str:
        """Return a RabbitMQ retry queue of this queue that holds messages, or "". Raises BrokerError."""
        if BROKERS[self.source.broker.kind].has_management_api:
            for queue in self.list_retry_places(name, consumer):
                if connections.open_management(self.source.broker).count_messages(queue):
                    return queue
        return ""

    def find_retry_topic(self, origin: str, consumer: str) -> str:
        """Return a retry topic of the origin that only this consumer reads, or ""."""
        if not consumer or not BROKERS[self.source.broker.kind].has_plain_topics:
            return ""
        for topic in self.list_retry_places(origin, consumer):
            try:
                with connections.open(self.source.broker, topic) as client:
                    groups = client.list_readers()
            except BrokerError:
                continue
            if groups and all(is_same_consumer(group, consumer, topic) for group in groups):
                return topic
        return ""

    def list_queues_behind(self, origin: str) -> list[str]:
        """Return the queues behind an origin that is no queue itself.

        Some libraries call an exchange or a routing key their topic.
        """
        if not BROKERS[self.source.broker.kind].has_management_api or origin in self.listed_places:
            return []
        named_queues = [name for name in self.listed_places if name.startswith(f"{origin}_")]
        return [name for name in self.list_bound_queues(origin) or named_queues if not places.looks_dead(name)]

    def list_bound_queues(self, exchange: str, keys: tuple[str, ...] = ()) -> list[str]:
        try:
            receivers = connections.open_management(self.source.broker).list_receivers(exchange, keys or None)
        except BrokerError:
            return []
        return [name for name in receivers if name in self.listed_places]

    @cached_property
    def failure_origins(self) -> list[str]:
        """The queues whose failed messages the broker moves to the source."""
        try:
            with connections.open(self.source.broker, self.source.place, self.source.place_kind) as client:
                return client.list_failure_origins()
        except BrokerError:
            return []

    def list_next_queues(self, expiry: Hop) -> list[str]:
        """Return where the broker moves a message that expires there."""
        try:
            with connections.open(self.source.broker, self.source.place, self.source.place_kind) as client:
                return client.list_next_queues(expiry.name, expiry.routing_keys)
        except BrokerError:
            return []

    def explain_other_dead_place(self, origin: str, topic: str) -> str:
        """Many consumers name a dead-letter topic after the topic that they read. Warn if there is one for `topic`."""
        if not origin or origin == topic:
            return ""
        name = self.source.place.replace(origin, topic, 1)
        if name == self.source.place or name not in self.listed_places:
            return ""
        return f"A second failure may go to {name}, and not to {self.source.place}."


def simplify(name: str) -> str:
    return re.sub(r"[\W_]", "", name.lower())
