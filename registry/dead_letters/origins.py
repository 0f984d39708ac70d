"""Compares the origin of a message with the destinations of its source. Pure functions.

Headers can stop a message, choose among the allowed destinations, and choose its routing key or partition there. They
never add a destination.

A *hop* is a place in which the message failed, according to its headers. The most reliable hop comes first.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass, replace

from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.failure_headers.hops import Hop
from registry.dead_letters.failure_headers.retry_names import RETRY_PART, strip_retry

_LITERAL_SUBJECT = re.compile(r"[^\s*>$][^\s*>]*")


@dataclass(frozen=True, slots=True)
class Destination:
    """Where the messages of a source are sent."""

    broker_kind: str
    topic: str
    topic_kind: str = ""
    place: str = ""
    """The dead letter queue itself."""
    aliases: Sequence[str] = ()
    """Other topics, queues and exchanges whose failures belong to the topic."""
    origin: str = ""
    """The topic or queue whose failures are sent here. "" for the topic of the source's design."""
    consumer: str = ""
    """The only consumer group whose failures are sent here; "" for all."""

    @property
    def is_exchange(self) -> bool:
        return self.topic_kind == BROKERS[self.broker_kind].exchange_kind


@dataclass(frozen=True, slots=True)
class Origin:
    """What the origin of a message means for a redrive."""

    conflict: str | None = None
    """The origin if it contradicts the destination, "" if it agrees, None if the headers don't allow a comparison."""
    routing_key: str | None = None
    """The original routing key or NATS subject."""
    partition: int | None = None
    """The original partition in the destination."""
    destination: Destination | None = None
    """The destination that was chosen instead of the source's topic."""
    exchange: str = ""
    is_key_a_queue: bool = False
    rejected_in: str = ""
    """See `brokers.OutgoingMessage`."""


def choose_destination(
    hops: Sequence[Hop], consumer: str, default: Destination, others: Sequence[Destination]
) -> Origin:
    """Choose the destination that fits best. `default` is the source's topic, whose name is "" without a design."""
    ranks = [_rank(hops, consumer, destination) for destination in others]
    best_rank = max(filter(None, ranks), default=None)
    best = {other.topic: other for other, rank in zip(others, ranks, strict=True) if rank and rank == best_rank}
    default_origin = compare_origin(hops, default) if default.topic else None
    # A destination for one consumer, or for exactly this place, is more specific than the design's topic.
    if default_origin and default_origin.conflict == "" and not any(best_rank or ()):
        return default_origin
    if len(best) == 1:
        return send_to(hops, *best.values(), conflict="")
    if default_origin and not best:
        return default_origin
    place = next((hop.name for hop in hops if hop.name and hop.name != default.place), "")
    if not place:
        return Origin()
    # No destination fits, or several fit equally well.
    return Origin(f"{place} (consumer {consumer})" if consumer else place)


def is_same_consumer(group: str, consumer: str, topic: str) -> bool:
    """Whether a group that reads `topic` is this consumer. Kafka Connect puts a prefix before a connector's name, and
    Spring adds a retry topic's suffix.
    """
    if consumer and group == f"connect-{consumer}":
        return True
    if not consumer or not group.startswith(consumer):
        return False
    suffix = group.removeprefix(consumer)
    return not suffix or (bool(RETRY_PART.search(suffix)) and topic.endswith(suffix))


def _rank(hops: Sequence[Hop], consumer: str, destination: Destination) -> tuple[bool, bool, bool] | None:
    """Return None if the destination doesn't fit. Otherwise, whether it names the consumer, the exact place, and
    the topic of a queue that an SDK recorded.
    """
    places = [hop.name for hop in hops if hop.name and hop.name != destination.place]
    topics = (destination.topic, *places)
    if destination.consumer and not any(is_same_consumer(consumer, destination.consumer, topic) for topic in topics):
        return None
    is_own_topic = destination.origin == destination.topic
    failed_in = destination if is_own_topic else replace(destination, topic=destination.origin, topic_kind="")
    # Only a destination for one consumer knows that the failures in its topic are that consumer's.
    has_failed_again = bool(destination.consumer) and places[:1] == [destination.topic]
    has_route = any(destination.origin in _list_route_names(hop) for hop in hops)
    has_topic = not is_own_topic and any(hop.topic == destination.origin for hop in hops if hop.topic)
    if compare_origin(hops, failed_in).conflict != "" and not (has_failed_again or has_route or has_topic):
        return None
    is_exact = places[:1] == [destination.origin] or (has_route and ":" in destination.origin)
    return bool(destination.consumer), is_exact, has_topic


def _list_route_names(hop: Hop) -> list[str]:
    """Return the names of an origin of which only the exchange is known."""
    if hop.name or not hop.exchange:
        return []
    return [hop.exchange, *(f"{hop.exchange}:{key}" for key in hop.routing_keys[:1])]


def send_to(hops: Sequence[Hop], destination: Destination, *, conflict: str | None) -> Origin:
    """Return the origin for a destination that is already chosen, with its routing key or partition there."""
    origin = compare_origin(hops, destination)
    if origin.partition is None:
        # Retry topics keep the partition of the topic that they serve.
        origin = replace(
            origin, partition=compare_origin(hops, replace(destination, topic=destination.origin)).partition
        )
    return replace(origin, conflict=conflict, destination=destination)


def compare_origin(hops: Sequence[Hop], destination: Destination) -> Origin:
    """Return whether the message failed in this destination, with its routing key or partition there."""
    if destination.is_exchange:
        return replace(_compare_with_exchange(hops, destination), rejected_in=_find_rejecting_queue(hops))
    if BROKERS[destination.broker_kind].has_subjects and hops and _contains_subject(destination.topic, hops[0]):
        return Origin("", routing_key=hops[0].name)
    origin = Origin(_find_conflict(hops, destination))
    own_hops = [hop for hop in hops if hop.name == destination.topic]
    if BROKERS[destination.broker_kind].has_routing_keys:
        origin = replace(origin, rejected_in=_find_rejecting_queue(hops))
        for hop in (*own_hops, *hops):
            if hop.routing_keys:
                key = hop.routing_keys[0]
                is_key_a_queue = any(other.is_queue and other.name == key for other in hops)
                return replace(origin, routing_key=key, exchange=hop.exchange or "", is_key_a_queue=is_key_a_queue)
        return origin
    partitions = (hop.partition for hop in own_hops if hop.partition is not None)
    return replace(origin, partition=next(partitions, None))


def _find_rejecting_queue(hops: Sequence[Hop]) -> str:
    return next((hop.name for hop in hops if hop.is_rejection), "")


def _find_conflict(hops: Sequence[Hop], destination: Destination) -> str | None:
    """Follow the failures back through retry topics and delays, up to the first place that is neither."""
    conflict = None
    for hop in hops:
        if not hop.name or hop.name == destination.place:
            continue
        if _belongs_to(hop.name, destination.topic, destination.aliases) or hop.topic in destination.aliases:
            return ""
        if hop.is_expiry and not hops[0].is_expiry:
            continue
        if not hop.is_expiry and not RETRY_PART.search(hop.name):
            return hop.name
        # A name such as retry-5m says nothing about the topic.
        if strip_retry(hop.name):
            conflict = conflict or hop.name
    return conflict


def _compare_with_exchange(hops: Sequence[Hop], destination: Destination) -> Origin:
    exchange, _, default_key = destination.topic.partition(":")
    for hop in sorted(hops, key=lambda hop: hop.exchange != exchange):
        if _came_through(hop, destination):
            return Origin("", routing_key=_choose_key(hop, default_key))
    for hop in hops:
        if hop.exchange and strip_retry(hop.exchange):
            return Origin(f"exchange {hop.exchange}")
    return Origin(_find_conflict(hops, destination))


def _came_through(hop: Hop, destination: Destination) -> bool:
    exchange, _, default_key = destination.topic.partition(":")
    # NServiceBus and MassTransit give each queue an exchange of the same name.
    if any(_belongs_to(name, exchange, destination.aliases) for name in (hop.exchange, hop.name) if name):
        return True
    return not hop.exchange and bool(hop.name) and hop.name == default_key


def _choose_key(hop: Hop, default_key: str) -> str | None:
    if not hop.exchange or not hop.routing_keys:
        return None
    # The keys after the first are those of the CC header.
    return default_key if default_key in hop.routing_keys else hop.routing_keys[0]


def _belongs_to(name: str, topic: str, aliases: Sequence[str]) -> bool:
    if name == topic or name in aliases:
        return True
    stem = strip_retry(name)
    return bool(stem) and stem in (strip_retry(topic), *aliases)


def _contains_subject(topic: str, hop: Hop) -> bool:
    """Whether the topic is the message's NATS stream, or a subject with wildcards that match its subject."""
    if not _LITERAL_SUBJECT.fullmatch(hop.name):
        return False
    wildcards = {"*": r"[^.]+", ">": r".+"}
    pattern = r"\.".join(wildcards.get(token, re.escape(token)) for token in topic.split("."))
    return topic == hop.stream or re.fullmatch(pattern, hop.name) is not None
