"""Reads why a message failed from the headers that a broker or library added. Each family of headers has its own names.

A message may have headers of several families, such as Kafka Connect's and Spring's. Each detail is taken from the most
informative family that has it. Anyone can write headers: they are displayed, group messages and can stop a redrive,
but never add a destination.
"""

from collections.abc import Mapping, Sequence
from dataclasses import fields, replace
from datetime import datetime
from functools import lru_cache

from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.brokers.base import AMQP_TYPES, REDIS_FIELDS, REGISTRY_PREFIX, SQS_TRACE, Headers, Value

from . import amqp, clouds, dotnet, kafka, others, sdks
from .base import (
    MAX_STACK_LENGTH,
    UNKNOWN_LIBRARY,
    Failure,
    Family,
    HeaderFields,
    build_name_set,
    parse_count,
    parse_time,
    unpack_integer,
)
from .fingerprints import compute_group_key, normalize
from .meanings import explain_reason
from .stacks import find_root_error

FAMILIES: list[Family] = [
    *sdks.FAMILIES,
    *kafka.FAMILIES,
    *dotnet.FAMILIES,
    *others.FAMILIES,
    *clouds.FAMILIES,
    *amqp.FAMILIES,
]
"""Libraries come before brokers, because the library that ran the consumer knows more about the failure."""
SYMFONY_FAILED = r"x-message-stamp-symfony\component\messenger\stamp\senttofailuretransportstamp"
"""Symfony Messenger drops a message that fails with this header, instead of sending it to its failure queue again."""
OWNED = build_name_set((REGISTRY_PREFIX, SYMFONY_FAILED, *(name for family in FAMILIES for name in family.owned_names)))
UNSENT_PROPERTIES = ("amqp:expiration", "amqp:user_id")
"""RabbitMQ refuses another user's ID, and a message that expires would be lost again."""
CARRIED_OTHERWISE = build_name_set((REGISTRY_PREFIX, SYMFONY_FAILED, "sqs:", "nats:", "nats-msg-id", "x-stream-offset"))
"""Headers that are replaced when a message is sent, or that only say where it was read."""
TIME_HEADERS = frozenset(
    {
        *(name for name in kafka.PACKED if name.endswith("timestamp")),
        *(f"sqs:{name}" for name in ("senttimestamp", "approximatefirstreceivetimestamp")),
        "approximatefirstreceivetimestamp",
    }
)
"""Headers that contain a time in milliseconds since 1970."""
NO_FAILURE = Failure()
_ERROR_FIELDS = ("error_class", "message", "stack")
"""These fields are taken together from one family, so that they describe the same error."""
_OTHER_FIELDS = [field.name for field in fields(Failure) if field.name not in ("families", *_ERROR_FIELDS)]


def parse(headers: Headers, own_names: Mapping[str, str] | None = None) -> Failure:
    """Parse the headers. Never fails, whatever they contain.

    `own_names` are a team's own headers by the name of their convention. They come first.
    """
    header_fields = HeaderFields(headers)
    failure = _parse_own(header_fields, own_names) if own_names and any(own_names.values()) else NO_FAILURE
    for family in _find_families(header_fields.names):
        failure = _merge(failure, family.read(header_fields), family.name_writer(header_fields))
    return failure


@lru_cache(maxsize=64)
def _find_families(names: frozenset[str]) -> tuple[Family, ...]:
    """The messages of a queue mostly have the same names of headers."""
    return tuple(family for family in FAMILIES if family.matches(names))


def _parse_own(header_fields: HeaderFields, names: Mapping[str, str]) -> Failure:
    stack = header_fields.get_text(names["stack_header"], max_length=MAX_STACK_LENGTH)
    root = find_root_error(stack)
    error_class = header_fields.get_text(names["error_class_header"]) or root.error_class
    message = header_fields.get_text(names["error_message_header"]) or root.message
    if not message and not error_class:
        message = stack.partition("\n")[0]
    failure = Failure(
        error_class=error_class,
        message=message,
        stack=stack,
        origin=header_fields.get_text(names["origin_header"]),
        consumer=header_fields.get_text(names["consumer_header"]),
        attempts=parse_count(header_fields.get_value(names["attempts_header"])),
        died_at=parse_time(_drop_fraction(header_fields.get_text(names["failed_at_header"]))),
        event_type=header_fields.get_text(names["event_type_header"]),
    )
    return failure if failure == NO_FAILURE else replace(failure, families=("the source's header mapping",))


def _drop_fraction(time_text: str) -> str:
    """Python writes seconds since 1970 with a fraction."""
    seconds = time_text.partition(".")[0]
    return seconds if len(seconds) > 8 and seconds.isdecimal() else time_text


def strip(headers: Headers, broker_kind: str, own_names: Sequence[str] = ()) -> Headers:
    """Return the headers that are sent again: without those of a family or the registry, and commands to the broker."""
    return tuple(header for header in headers if not _is_removed(header[0], broker_kind, own_names))


def list_lost_headers(headers: Headers, broker_kind: str, own_names: Sequence[str] = ()) -> list[str]:
    """Return the names of the headers that aren't sent again, although they don't describe the failure."""
    failure_names = [build_name_set(family.owned_names) for family in _find_families(HeaderFields(headers).names)]
    lost = []
    for name, _ in headers:
        if not _is_removed(name, broker_kind, own_names) or name.lower() in CARRIED_OTHERWISE:
            continue
        if name in UNSENT_PROPERTIES or not any(name.lower() in family for family in failure_names):
            lost.append(name)
    return lost


def _is_removed(name: str, broker_kind: str, own_names: Sequence[str]) -> bool:
    if BROKERS[broker_kind].is_command_header(name) or name.lower() in map(str.lower, filter(None, own_names)):
        return True
    return name != SQS_TRACE and name.lower() in OWNED


def is_owned(name: str) -> bool:
    """Whether a header belongs to a family, a broker or the registry, and not to the message's producer."""
    return (
        name in (AMQP_TYPES, REDIS_FIELDS)
        or any(description.is_command_header(name) for description in BROKERS.values())
        or name.lower() in OWNED
    )


def interpret_number(name: str, value: Value) -> int | datetime | None:
    """Return the meaning of a numeric header if its value doesn't show it: a size in bytes, or a time."""
    name = name.lower()
    if name in TIME_HEADERS:
        return None if isinstance(value, datetime) else parse_time(unpack_integer(value, kafka.PACKED.get(name, ())))
    return unpack_integer(value, kafka.PACKED[name]) if name in kafka.PACKED and isinstance(value, bytes) else None


def _merge(failure: Failure, other: Failure, family: str) -> Failure:
    if failure is NO_FAILURE:
        return replace(other, families=(family,))
    parts = _OTHER_FIELDS if failure.error_class or failure.message else [*_OTHER_FIELDS, *_ERROR_FIELDS]
    missing = {
        name: getattr(other, name)
        for name in parts
        if getattr(failure, name) == getattr(NO_FAILURE, name) and getattr(other, name) != getattr(NO_FAILURE, name)
    }
    return replace(failure, families=(*failure.families, family), **missing)
