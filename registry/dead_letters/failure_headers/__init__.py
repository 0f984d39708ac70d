"""Reads why a message failed from the headers that a broker or library added. Each family of headers has its own names.

A message may have headers of several families, such as Kafka Connect's and Spring's. Each detail is taken from the most
informative family that has it. Anyone can write headers: they are displayed, group messages and can stop a redrive,
but never choose its destination.
"""

from dataclasses import fields, replace
from datetime import datetime

from registry.dead_letters.brokers.base import AMQP_TYPES, REDIS_FIELDS, REGISTRY_PREFIX, SQS_TRACE, Headers, Value

from . import amqp, clouds, dotnet, kafka, others
from .base import Death, Detail, Family, Fields, moment, names, packed
from .fingerprints import group_key, normalised
from .meanings import meaning
from .places import belongs_to

__all__ = [
    "FAMILIES",
    "Death",
    "Detail",
    "Family",
    "belongs_to",
    "group_key",
    "is_owned",
    "list_lost_headers",
    "meaning",
    "normalised",
    "read",
    "stands_for",
    "stripped",
]

FAMILIES: list[Family] = [
    *kafka.FAMILIES,
    *dotnet.FAMILIES,
    *others.FAMILIES,
    *clouds.FAMILIES,
    *amqp.FAMILIES,
]
"""Libraries come before brokers, because the library that ran the consumer knows more about the failure."""
NATS = ("nats-", "nats:")
"""NATS interprets headers with these prefixes as commands: one of them empties a stream."""
ROUTES = ("CC", "BCC")
"""RabbitMQ sends copies to all queues named in these headers (in upper case). No header may choose where a message is
sent.
"""
OWNED = names((REGISTRY_PREFIX, *(each for family in FAMILIES for each in family.owns)))
UNSENT_PROPERTIES = ("amqp:expiration", "amqp:user_id")
"""RabbitMQ refuses another user's id, and a message that expires would be lost again."""
CARRIED_OTHERWISE = names((REGISTRY_PREFIX, "sqs:", "nats:", "nats-msg-id", "x-stream-offset"))
"""Headers that are replaced when a message is sent, or that only say where it was read."""
MOMENTS = frozenset(
    {
        *(each for each in kafka.PACKED if each.endswith("timestamp")),
        *(f"sqs:{each}" for each in ("senttimestamp", "approximatefirstreceivetimestamp")),
        "approximatefirstreceivetimestamp",
    }
)
"""Headers that contain a time in milliseconds since 1970."""
NOTHING = Death()
_ERROR = ("error_class", "message", "stack")
"""These fields are taken together from one family, so that they describe the same error."""
_PARTS = [each.name for each in fields(Death) if each.name not in ("families", "details", *_ERROR)]


def read(headers: Headers) -> Death:
    """Parse the headers. Never fails, whatever they contain."""
    told = Fields(headers)
    death = NOTHING
    for family in FAMILIES:
        if family.wrote(told):
            death = _joined(death, family.read(told), family.name)
    return death


def stripped(headers: Headers, broker_kind: str) -> Headers:
    """Return the headers that are sent again: without those of a family or the registry, and commands to the broker."""
    return tuple(header for header in headers if not _is_removed(header[0], broker_kind))


def list_lost_headers(headers: Headers, broker_kind: str) -> list[str]:
    """Return the names of the headers that aren't sent again, although they don't describe the failure."""
    fields = Fields(headers)
    of_failure = [names(family.owns) for family in FAMILIES if family.wrote(fields)]
    lost = []
    for name, _ in headers:
        if not _is_removed(name, broker_kind) or name.lower() in CARRIED_OTHERWISE:
            continue
        if name in UNSENT_PROPERTIES or not any(name.lower() in family for family in of_failure):
            lost.append(name)
    return lost


def _is_removed(name: str, broker_kind: str) -> bool:
    if broker_kind == "rabbitmq" and name in ROUTES:
        return True
    if broker_kind == "nats" and name.lower().startswith(NATS):
        return True
    return name != SQS_TRACE and name.lower() in OWNED


def is_owned(name: str) -> bool:
    """Whether a header belongs to a family, a broker or the registry, and not to the message's producer."""
    return name in (*ROUTES, AMQP_TYPES, REDIS_FIELDS) or name.lower().startswith(NATS) or name.lower() in OWNED


def stands_for(name: str, value: Value) -> int | datetime | None:
    """Return the meaning of a numeric header if its value doesn't show it: a size in bytes, or a time."""
    name = name.lower()
    if name in MOMENTS:
        return None if isinstance(value, datetime) else moment(packed(value, kafka.PACKED.get(name, ())))
    return packed(value, kafka.PACKED[name]) if name in kafka.PACKED and isinstance(value, bytes) else None


def _joined(death: Death, more: Death, family: str) -> Death:
    parts = _PARTS if death.error_class or death.message else [*_PARTS, *_ERROR]
    missing = {
        name: getattr(more, name)
        for name in parts
        if getattr(death, name) == getattr(NOTHING, name) and getattr(more, name) != getattr(NOTHING, name)
    }
    details = death.details | {name: told for name, told in more.details.items() if name not in death.details}
    return replace(death, families=(*death.families, family), details=details, **missing)
