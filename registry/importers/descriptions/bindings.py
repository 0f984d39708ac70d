"""Reads the settings of topics and queues from the protocol bindings of AsyncAPI and common extensions."""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from registry.design.quantities import format_iso

from ..coercion import as_dict, pick_value, to_duration, to_line

QUEUES = ("amqp", "amqp1", "sqs", "jms", "ibmmq", "anypointmq")


@dataclass(frozen=True, slots=True)
class Fact:
    """A field of a topic with its value. If there is no such field, the reason why `value` is not imported."""

    place: tuple[str, ...]
    field: str
    value: Any


def read_channel_facts(bindings: dict[str, Any], channel: dict[str, Any]) -> Iterator[Fact]:
    """Yield all facts about the topic. The protocol's bindings come before extensions."""
    for protocol, settings in bindings.items():
        if protocol == "bindingVersion" or settings is None:
            continue
        if protocol in (*READERS, *WITHOUT_SETTINGS) and isinstance(settings, dict):
            place = ("bindings", protocol)
            for fact in READERS[protocol](settings) if protocol in READERS else ():
                yield Fact((*place, *fact.place), fact.field, fact.value)
            if protocol in QUEUES and settings.get("destinationType") != "topic":
                yield Fact(place, "kind", "queue")
            yield from _read_extensions(settings, place)
        elif protocol not in ("ws", "http"):
            yield Fact(("bindings", protocol), "", f"Bindings for {protocol[:40]} are not part of a design record.")
    yield from _read_extensions(channel, ())


def get_consumer_group(bindings: dict[str, Any]) -> str | None:
    kafka, nats, pulsar = (as_dict(bindings.get(protocol)) for protocol in ("kafka", "nats", "pulsar"))
    return pick_value(kafka.get("groupId")) or to_line(nats.get("queue")) or to_line(pulsar.get("subscription"))


def _read_kafka(settings: dict[str, Any]) -> Iterator[Fact]:
    yield Fact((), "name", to_line(settings.get("topic")))
    yield Fact(("partitions",), "partitions", _to_count(settings.get("partitions")))
    yield Fact(("replicas",), "replication_factor", _to_count(settings.get("replicas")))
    configuration = as_dict(settings.get("topicConfiguration"))
    for name, value in configuration.items():
        place = ("topicConfiguration", name)
        if name == "retention.ms":
            milliseconds = _to_integer(value)
            retention = format_iso(milliseconds // 1_000) if milliseconds is not None and milliseconds >= 0 else None
            endless = "Messages are kept forever, but a design record needs a duration." if milliseconds == -1 else ""
            yield Fact(place, "" if endless else "retention", endless or retention)
        else:
            yield Fact(place, "", f"{name[:60]} is not part of a design record.")


def _read_amqp(settings: dict[str, Any]) -> Iterator[Fact]:
    queue = as_dict(settings.get("queue"))
    yield Fact((), "name", to_line(queue.get("name")))
    for holder in ("arguments", "x-arguments", "properties"):
        arguments = as_dict(queue.get(holder))
        ttl_ms = _to_integer(arguments.get("x-message-ttl"))
        yield Fact(("queue", holder), "retention", None if ttl_ms is None else format_iso(ttl_ms // 1_000))
        dead_letter = to_line(arguments.get("x-dead-letter-routing-key")) or to_line(
            arguments.get("x-dead-letter-exchange")
        )
        yield Fact(("queue", holder), "dead_letter", dead_letter)


def _read_sqs(settings: dict[str, Any]) -> Iterator[Fact]:
    queue = as_dict(settings.get("queue"))
    yield Fact(("queue",), "name", to_line(queue.get("name")))
    retention_seconds = _to_integer(queue.get("messageRetentionPeriod"))
    yield Fact(("queue",), "retention", None if retention_seconds is None else format_iso(retention_seconds))
    target = as_dict(as_dict(queue.get("redrivePolicy")).get("deadLetterQueue"))
    dead_letter_queue = as_dict(settings.get("deadLetterQueue"))
    dead_letter = (
        to_line(target.get("name"))
        or (to_line(target.get("arn")) or "").rpartition(":")[2]
        or to_line(dead_letter_queue.get("name"))
    )
    yield Fact(("queue", "redrivePolicy"), "dead_letter", dead_letter or None)


def _read_pubsub(settings: dict[str, Any]) -> Iterator[Fact]:
    yield Fact((), "name", (to_line(settings.get("topic")) or "").rpartition("/")[2] or None)
    yield Fact((), "retention", to_duration(to_line(settings.get("messageRetentionDuration")) or ""))


def _read_pulsar(settings: dict[str, Any]) -> Iterator[Fact]:
    minutes = _to_integer(as_dict(settings.get("retention")).get("time"))
    yield Fact(("retention",), "retention", format_iso(minutes * 60) if minutes and minutes > 0 else None)


def _read_jms(settings: dict[str, Any]) -> Iterator[Fact]:
    yield Fact((), "name", to_line(settings.get("destination")))


def _read_ibmmq(settings: dict[str, Any]) -> Iterator[Fact]:
    queue, topic = as_dict(settings.get("queue")), as_dict(settings.get("topic"))
    yield Fact((), "name", to_line(queue.get("objectName")) or to_line(topic.get("string")))


READERS: dict[str, Callable[[dict[str, Any]], Iterator[Fact]]] = {
    "kafka": _read_kafka,
    "amqp": _read_amqp,
    "sqs": _read_sqs,
    "googlepubsub": _read_pubsub,
    "pulsar": _read_pulsar,
    "jms": _read_jms,
    "ibmmq": _read_ibmmq,
}
WITHOUT_SETTINGS = ("mqtt", "nats")
"""The channel bindings of these protocols are not settings of a topic."""
_EXTENSION_FIELDS = {
    **dict.fromkeys(("deadletter", "deadletterqueue", "deadlettertopic", "dlq", "dlt"), "dead_letter"),
    **dict.fromkeys(("replicas", "replicationfactor"), "replication_factor"),
    **dict.fromkeys(("key", "partitionkey", "messagekey"), "key"),
    **{name: name for name in ("retention", "partitions", "broker", "producer")},
}


def _read_extensions(holder: dict[str, Any], place: tuple[str, ...]) -> Iterator[Fact]:
    """Read extensions such as `x-dead-letter-queue: orders.dlq`."""
    for name, value in holder.items():
        field = _EXTENSION_FIELDS.get(re.sub("[^a-z]", "", name[2:].lower())) if name.startswith("x-") else None
        if field == "retention":
            yield Fact((*place, name), field, to_duration(to_line(value) or ""))
        elif field in ("partitions", "replication_factor"):
            yield Fact((*place, name), field, _to_count(value))
        elif field:
            yield Fact((*place, name), field, pick_value(value) or to_line(as_dict(value).get("name")))


def _to_integer(value: Any) -> int | None:
    """Return an integer that is written as a number or as text."""
    if isinstance(value, str) and re.fullmatch(r"-?\d{1,15}", value):
        return int(value)
    if isinstance(value, float) and value.is_integer():
        # Some programs write all numbers with a decimal point, such as 12.0 partitions.
        value = int(value)
    return value if isinstance(value, int) and not isinstance(value, bool) and abs(value) < 10**15 else None


def _to_count(value: Any) -> int | None:
    number = _to_integer(value)
    return number if number is not None and number > 0 else None
