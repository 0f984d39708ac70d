"""Converts between RabbitMQ's messages and headers: properties become headers, and headers become properties again."""

from struct import pack
from typing import Any

import amqp
from amqp.serialization import dumps

from . import amqp_tables
from .base import AMQP_ID, AMQP_TYPES, AMQP_UNREAD, Headers, OutgoingMessage, Value

PROPERTY = "amqp:"
"""The prefix of headers that hold the message's own properties, such as its correlation ID."""
PROPERTIES = (
    *("correlation_id", "reply_to", "expiration", "type", "user_id", "app_id", "content_encoding", "priority"),
    *("timestamp", "cluster_id"),
)
CONTENT_TYPE = "content-type"
BROKER_HEADERS = frozenset({"x-death", "x-opt-deaths", "x-delivery-count", "x-acquired-count", "x-stream-offset"})
PERSISTENT = 2


class ExactMessage(amqp.Message):  # type: ignore[misc]
    """A message whose headers are written with their original types."""

    def __init__(self, body: bytes, table: Headers, types: dict[str, Value], **properties: Any) -> None:
        super().__init__(body, **properties)
        self.table = table
        self.types = types

    def _serialize_properties(self) -> bytes:
        flags = 0
        values = []
        for index, (name, code) in enumerate(self.PROPERTIES):
            if name == "application_headers":
                values.append(amqp_tables.write_table(self.table, self.types))
            elif name in self.properties:
                values.append(dumps(code, [self.properties[name]]))
            else:
                continue
            flags |= 1 << (15 - index)
        return pack(">H", flags) + b"".join(values)


def read_headers(message: Any) -> tuple[Headers, Headers]:
    """Return the message's headers with its content type, and the headers that hold its other properties."""
    properties = message.properties
    table, types = amqp_tables.read_table(message.header_table)
    headers = list(table.items())
    if "content_type" in properties:
        headers.append((CONTENT_TYPE, properties["content_type"]))
    extras = [(PROPERTY + name, properties[name]) for name in PROPERTIES if name in properties]
    if "\0" in properties.get("message_id", ""):
        extras.append((AMQP_ID, properties["message_id"]))
    # A header with a recorded type is never taken for the property of the same name.
    for name in filter(_is_property_name, table):
        types.setdefault(name, "")
    types = {name: header_type for name, header_type in types.items() if name not in BROKER_HEADERS}
    if types and AMQP_UNREAD not in table:
        extras.append((AMQP_TYPES, types))
    return tuple(headers), tuple(extras)


def build_message(message: OutgoingMessage) -> ExactMessage:
    recorded_types = dict(message.headers).get(AMQP_TYPES)
    types = recorded_types if isinstance(recorded_types, dict) else {}
    table: dict[str, Value] = {}
    properties: dict[str, Any] = {"delivery_mode": PERSISTENT}
    if message.message_id:
        properties["message_id"] = message.message_id
    for name, value in message.headers:
        is_in_table = name in types and name not in table
        if is_in_table or not _is_property_name(name):
            table[name] = value
        elif name == CONTENT_TYPE:
            properties["content_type"] = str(value)
        elif name == AMQP_ID or name.removeprefix(PROPERTY) in PROPERTIES:
            properties[name.removeprefix(PROPERTY)] = value
    if message.content_type:
        properties["content_type"] = message.content_type
    return ExactMessage(message.body, tuple(table.items()), types, **properties)


def _is_property_name(name: str) -> bool:
    return name == CONTENT_TYPE or name.startswith(PROPERTY)
