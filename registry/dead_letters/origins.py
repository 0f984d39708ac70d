"""Compares the origin of a message with the destination of its source. Pure functions.

Headers can stop a message, and choose its routing key or partition within the destination. They never choose the
destination.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass, replace

from registry.dead_letters.failure_headers.hops import Hop

_RETRY_PART = re.compile(
    r"(?:^|[._-])(?:retry|retries|wait|delay|backoff|dlt|dlq)(?:[._-]?\d{1,12}(?:ms|sec|min|s|m|h)?){0,3}(?=$|[._-])",
    re.IGNORECASE,
)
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

    @property
    def is_exchange(self) -> bool:
        return self.broker_kind == "rabbitmq" and self.topic_kind == "exchange"


@dataclass(frozen=True, slots=True)
class Origin:
    """What the origin of a message means for a redrive."""

    conflict: str | None = None
    """The origin if it contradicts the destination, "" if it agrees, None if the headers don't allow a comparison."""
    routing_key: str | None = None
    """The original routing key or NATS subject."""
    partition: int | None = None
    """The original partition in the destination."""


def compare_origin(hops: Sequence[Hop], destination: Destination) -> Origin:
    if destination.is_exchange:
        return _compare_with_exchange(hops, destination)
    if destination.broker_kind == "nats" and hops and _contains_subject(destination.topic, hops[0]):
        return Origin("", routing_key=hops[0].name)
    origin = Origin(_find_conflict(hops, destination))
    own_hops = [hop for hop in hops if hop.name == destination.topic]
    if destination.broker_kind == "rabbitmq":
        keys = (hop.routing_keys[0] for hop in (*own_hops, *hops) if hop.routing_keys)
        return replace(origin, routing_key=next(keys, None))
    partitions = (hop.partition for hop in own_hops if hop.partition is not None)
    return replace(origin, partition=next(partitions, None))


def _find_conflict(hops: Sequence[Hop], destination: Destination) -> str | None:
    """Follow the failures back through retry topics and delays, up to the first place that is neither."""
    conflict = None
    for hop in hops:
        if not hop.name or hop.name == destination.place:
            continue
        if _belongs_to(hop.name, destination.topic, destination.aliases):
            return ""
        if hop.is_expiry and not hops[0].is_expiry:
            continue
        if not hop.is_expiry and not _RETRY_PART.search(hop.name):
            return hop.name
        # A name such as retry-5m says nothing about the topic.
        if _strip_retry(hop.name):
            conflict = conflict or hop.name
    return conflict


def _compare_with_exchange(hops: Sequence[Hop], destination: Destination) -> Origin:
    exchange, _, default_key = destination.topic.partition(":")
    for hop in sorted(hops, key=lambda hop: hop.exchange != exchange):
        if _came_through(hop, destination):
            return Origin("", routing_key=_choose_key(hop, default_key))
    for hop in hops:
        if hop.exchange and _strip_retry(hop.exchange):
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
    stem = _strip_retry(name)
    return bool(stem) and stem in (_strip_retry(topic), *aliases)


def _strip_retry(name: str) -> str:
    """Return the topic that a retry topic is named after: orders for orders-retry-1000."""
    return _RETRY_PART.sub("", name).strip("._-")


def _contains_subject(topic: str, hop: Hop) -> bool:
    """Whether the topic is the message's NATS stream, or a subject with wildcards that match its subject."""
    if not _LITERAL_SUBJECT.fullmatch(hop.name):
        return False
    wildcards = {"*": r"[^.]+", ">": r".+"}
    pattern = r"\.".join(wildcards.get(token, re.escape(token)) for token in topic.split("."))
    return topic == hop.stream or re.fullmatch(pattern, hop.name) is not None
