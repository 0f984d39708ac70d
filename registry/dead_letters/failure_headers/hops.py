"""Reads the topics, queues and exchanges in which a message failed, from the headers of all families."""

import re
from collections.abc import Callable
from dataclasses import dataclass
from itertools import zip_longest
from urllib.parse import unquote

from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.brokers.base import ATTEMPT, Headers, Value, to_text
from registry.dead_letters.brokers.description import FailureRecord

from . import sdks
from .base import INT_SIZE, HeaderFields, clean_text, list_tables, parse_count, unpack_integer


@dataclass(frozen=True, slots=True)
class Hop:
    """A place in which a message failed."""

    name: str = ""
    """The topic, queue or subject; "" if only the exchange is known."""
    partition: int | None = None
    exchange: str | None = None
    """The exchange that delivered the message; "" for the default exchange, None if it isn't known."""
    routing_keys: tuple[str, ...] = ()
    stream: str = ""
    """The NATS stream that contains the subject."""
    is_expiry: bool = False
    """Whether the message expired there, which is often only the delay before a retry."""
    is_rejection: bool = False
    """Whether RabbitMQ itself moved the message out of this queue, for another reason."""
    topic: str = ""
    """The record's name for what the queue receives, if an SDK recorded its queue."""

    @property
    def is_queue(self) -> bool:
        """Whether the name is certainly that of a RabbitMQ queue. A library's header may name a topic instead."""
        return bool(self.name) and (self.exchange is not None or self.is_expiry or self.is_rejection)


def _strip_host(address: str) -> str:
    return address.partition("@")[0]


def _parse_masstransit_address(address: str) -> str:
    path = address.partition("?")[0].removeprefix("queue:").removeprefix("exchange:")
    if rider := re.search(r"://[^/]*/(?:[^/]+/)?kafka/([^/]+)", path):
        return unquote(rider[1])
    return unquote(path.rstrip("/").rpartition("/")[2])


def _parse_arn(arn: str) -> str:
    return arn.rpartition(":")[2]


@dataclass(frozen=True, slots=True)
class OriginHeader:
    """A header that names a topic or queue. Libraries repeat it for each failure."""

    name: str
    partition: str = ""
    parse: Callable[[str], str] = str
    is_newest_first: bool = False


SQS_HEADERS = (
    OriginHeader("sqs:deadletterqueuesourcearn", parse=_parse_arn),
    OriginHeader("deadletterqueuesourcearn", parse=_parse_arn),
)
LIBRARY_HEADERS = (
    OriginHeader(sdks.TOPIC, sdks.PARTITION),
    OriginHeader("kafka_dlt-original-topic", "kafka_dlt-original-partition"),
    OriginHeader("kafka_original-topic", "kafka_original-partition"),
    OriginHeader("__connect.errors.topic", "__connect.errors.partition"),
    OriginHeader("__streams.errors.topic", "__streams.errors.partition"),
    OriginHeader("__dlq.errors.topic", "__dlq.errors.partition"),
    OriginHeader("delayed-retry-topic", "delayed-retry-partition", is_newest_first=True),
    OriginHeader("dead-letter-topic", "dead-letter-partition", is_newest_first=True),
    OriginHeader("x-original-topic", "x-original-partition"),
    OriginHeader("nservicebus.failedq", parse=_strip_host),
    OriginHeader("mt-fault-inputaddress", parse=_parse_masstransit_address),
    OriginHeader("rbs2-source-queue", parse=_strip_host),
    OriginHeader("topic_poisoned"),
    OriginHeader("dlq-original-topic"),
)
"""Knative is missing: it names a URL, which says nothing about the topic."""


def read_hops(headers: Headers, broker_kind: str, own_header: str = "") -> list[Hop]:
    """Return the places in which the message failed, the most reliable first: what the source's own header says, the
    queue that an SDK recorded, what this broker recorded, what libraries and other brokers did, then expiries. Within
    each, the latest failure is first.
    """
    fields = HeaderFields(headers)
    values: dict[str, list[Value]] = {}
    for name, value in headers:
        values.setdefault(name.lower(), []).append(value)
    by_broker: dict[FailureRecord | None, list[Hop]] = {
        FailureRecord.DEATH_HEADERS: _read_rabbitmq(fields),
        FailureRecord.ADVISORY: _read_advisory(fields),
        FailureRecord.SOURCE_ARN: _read_origin_headers(values, SQS_HEADERS),
    }
    hops = _read_origin_headers(values, (OriginHeader(own_header.lower()),)) if own_header else []
    hops += _read_sdk_queue(fields)
    hops += by_broker.pop(BROKERS[broker_kind].failure_record, [])
    hops += _read_origin_headers(values, LIBRARY_HEADERS)
    hops += _read_spring_amqp(fields)
    for other_hops in by_broker.values():
        hops += other_hops
    return sorted(hops, key=lambda hop: hop.is_expiry)


def find_last_expiry(headers: Headers) -> Hop | None:
    """Return the RabbitMQ queue in which the message last expired."""
    return next((hop for hop in _read_rabbitmq(HeaderFields(headers)) if hop.is_expiry), None)


def count_expiries(headers: Headers) -> tuple[tuple[str, int], ...]:
    """Return how often the message expired in each RabbitMQ queue."""
    expiries = []
    for entry in list_tables(HeaderFields(headers).get_value("x-death", "x-opt-deaths")):
        if clean_text(entry.get("reason")) == "expired":
            expiries.append((clean_text(entry.get("queue")), parse_count(entry.get("count")) or 1))
    return tuple(expiries)


def _read_origin_headers(values: dict[str, list[Value]], origin_headers: tuple[OriginHeader, ...]) -> list[Hop]:
    hops = []
    for header in origin_headers:
        names = values.get(header.name, [])
        partitions = values.get(header.partition, [])
        if len(partitions) != len(names):
            partitions = []
        pairs = list(zip_longest(names, partitions))
        if not header.is_newest_first:
            pairs.reverse()
        hops += [
            Hop(header.parse(clean_text(name)), parse_count(unpack_integer(partition, INT_SIZE)))
            for name, partition in pairs
        ]
    return [hop for hop in hops if hop.name]


def _read_sdk_queue(fields: HeaderFields) -> list[Hop]:
    queue, topic = fields.get_text(sdks.QUEUE), fields.get_text(sdks.TOPIC)
    if not queue or not topic:
        return []
    key = fields.get_value(sdks.ROUTING_KEY)
    keys = () if key is None else (to_text(key),)
    return [Hop(queue, exchange=topic.partition(":")[0], routing_keys=keys, topic=topic)]


def _read_rabbitmq(fields: HeaderFields) -> list[Hop]:
    entries = list_tables(fields.get_value("x-death", "x-opt-deaths"))
    if not entries:
        entries = [_read_summary(fields, prefix) for prefix in ("x-last-death-", "x-first-death-")]
    return [_read_failure_entry(entry) for entry in entries if clean_text(entry.get("queue"))]


def _read_summary(fields: HeaderFields, prefix: str) -> dict[str, Value]:
    return {name: fields.get_value(prefix + name) for name in ("queue", "exchange", "reason")}


def _read_failure_entry(entry: dict[str, Value]) -> Hop:
    exchange, keys = entry.get("exchange"), entry.get("routing-keys")
    return Hop(
        name=clean_text(entry.get("queue")),
        exchange=None if exchange is None else clean_text(exchange),
        routing_keys=tuple(map(to_text, keys)) if isinstance(keys, list) else (),
        is_expiry=clean_text(entry.get("reason")) == "expired",
        is_rejection=clean_text(entry.get("reason")) != "expired",
    )


def _read_spring_amqp(fields: HeaderFields) -> list[Hop]:
    exchange, key = fields.get_value("x-original-exchange"), fields.get_value("x-original-routingkey")
    if exchange is None and key is None:
        return []
    keys = () if key is None else (to_text(key),)
    # In the default exchange the routing key is the queue's name, except after a redrive, which keeps the original key.
    names_queue = not clean_text(exchange) and ATTEMPT not in fields.names
    return [Hop(name=clean_text(key) if names_queue else "", exchange=clean_text(exchange), routing_keys=keys)]


def _read_advisory(fields: HeaderFields) -> list[Hop]:
    stream, subject = fields.get_text("nats:stream"), fields.get_text("nats:subject")
    if not stream or not subject or subject.startswith("$JS."):
        return []
    return [Hop(name=subject, stream=stream)]
