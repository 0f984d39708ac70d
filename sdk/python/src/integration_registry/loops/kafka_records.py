"""Turns a record of Kafka into a message, and into a dead letter."""

from typing import Any

from ..consumers.answers import Answer
from ..consumers.messages import Message
from ..consumers.subscriptions import Subscription

ID_HEADER = "message_id"
_OWN_PREFIX = "x-registry-"


def build_message(record: Any, subscription: Subscription) -> Message:
    id_from, is_ordered = subscription.id_from, subscription.is_ordered
    message = Message(subscription.topic, record.value(), record.headers(), id_from=id_from, is_ordered=is_ordered)
    if id_from == "message_id":
        message.message_id = message.headers.get(ID_HEADER) or describe_position(record)
    return message


def list_dead_letter_headers(record: Any, message: Message, answer: Answer) -> list[tuple[str, Any]]:
    """The record's own headers come from the record, because the answer has a repeated name only once."""
    new_headers = {name: content for name, content in answer.headers.items() if name.startswith(_OWN_PREFIX)}
    new_headers["x-registry-partition"] = str(record.partition())
    new_headers["x-registry-offset"] = str(record.offset())
    if message.message_id and not message.headers.get(ID_HEADER):
        new_headers[ID_HEADER] = message.message_id  # so that the other groups know a redriven event
    kept_headers = [(name, content) for name, content in record.headers() or () if name not in new_headers]
    return kept_headers + list(new_headers.items())


def describe_position(record: Any) -> str:
    """Kafka has no ID, and the offsets of a topic that is created anew begin again. All SDKs must agree on this."""
    _, timestamp_ms = record.timestamp()
    return f"{record.partition()}-{record.offset()}-{timestamp_ms}"
