"""Asks a broker which queues, streams and topics it has. Nothing is changed there."""

import re

from registry.dead_letters.brokers import BROKERS, BrokerError, ListedQueue
from registry.dead_letters.connecting import connections
from registry.models import Broker

_DEAD_WORD = re.compile(
    r"(?:^|[^a-z])(?:dlq|dlt|dlx|xq|dead|deadletters?|errors?|failed|failures?|poison(?:ed)?|parking(?:lot)?|skipped)(?![a-z])"
)


def looks_dead(name: str) -> bool:
    """Whether the name is like that of a dead-letter queue."""
    return bool(_DEAD_WORD.search(re.sub("(?<=[a-z])(?=[A-Z])", "-", name).lower()))


def is_queue(broker: Broker, kind: str) -> bool:
    """Whether a place of this kind delivers each message to one consumer only."""
    return BROKERS[broker.kind].is_queue(kind)


def list_places(broker: Broker) -> list[ListedQueue]:
    """Return the broker's places, likely dead-letter queues first. Raises BrokerError."""
    if BROKERS[broker.kind].has_management_api:
        queues = connections.open_management(broker).list_queues()
        places = [
            ListedQueue(name, str(queue.get("type", "")), queue.get("messages")) for name, queue in queues.items()
        ]
    else:
        with connections.open(broker, "") as client:
            places = client.list_places()
    return sorted(places, key=lambda place: (not looks_dead(place.name), place.name))


def fetch_topic_kind(broker: Broker, topic: str, place_kind: str) -> str:
    """Return the kind of the topic that a dead-letter queue of this kind belongs to, or "" if it isn't known."""
    if BROKERS[broker.kind].has_free_kinds:
        # The kind is the field with the body, which a dead letter keeps.
        return place_kind
    return fetch_queue_kinds(broker).get(topic, "")


def fetch_queue_kinds(broker: Broker) -> dict[str, str]:
    """Return the kind of each queue, if the broker has several kinds and lists them."""
    try:
        return {place.name: place.kind for place in list_places(broker)} if BROKERS[broker.kind].place_kinds else {}
    except BrokerError:
        return {}
