"""Finds a message's ID where the SDKs look if a consumer doesn't name a place with `id_from`.

This module and the SDKs are tested against sdk/contract/ids.json.
"""

import re
from dataclasses import replace
from typing import Any

from registry.dead_letters.brokers import BROKERS, MESSAGE_ID, BrokerMessage, get_header
from registry.dead_letters.brokers.base import AMQP_ID, SDK_ID
from registry.dead_letters.content import conventions, payloads
from registry.dead_letters.content.payloads import PlainPayload
from registry.models import DeadLetter, DeadLetterSource

EVENT_ID_HEADERS = ("ce_id", "ce-id", "cloudevents_id", "cloudevents:id")
POSITION = re.compile(r"[0-9]{13}-[0-9]+|[0-9]+-[0-9]+-[0-9]{13}")
"""What an SDK writes into `message_id` if that is missing: the position in Redis or in Kafka."""


def list_ids(source: DeadLetterSource, message: BrokerMessage, payload: PlainPayload, document: Any) -> list[str]:
    """Return the IDs that the message carries, first the one by which consumers know it.

    `payload` is the decoded message, and `document` its parsed body. SQS's own ID isn't listed: each send changes it.
    """
    description = BROKERS[source.broker.kind]
    broker_id = "" if description.assigns_message_ids else message.message_id
    if event_id := get_header(message.headers, *EVENT_ID_HEADERS) or _read_event_id(document):
        return list(filter(None, (event_id, broker_id)))
    sdk_id = header_id = position = ""
    if not description.has_id_property:
        sdk_id, header_id = get_header(message.headers, SDK_ID), get_header(message.headers, MESSAGE_ID)
    if broker_id == header_id:
        broker_id = ""
    if POSITION.fullmatch(sdk_id):
        # The SDKs add it on Redis even if `id_from` names another place.
        sdk_id, position = "", sdk_id
    task_id = get_header(message.headers, "task") and get_header(message.headers, "id")
    return list(filter(None, (broker_id, sdk_id, header_id, task_id, conventions.read_id(source, payload), position)))


def _read_event_id(document: Any) -> str:
    match document:
        case {"specversion": _, "id": str() | int() as event_id} if not isinstance(event_id, bool):
            return str(event_id)
    return ""


def keep_id_property(letter: DeadLetter, message: BrokerMessage) -> BrokerMessage:
    """Return the message to store. A property that isn't its ID goes into a header, so that a redrive restores it."""
    if not BROKERS[letter.source.broker.kind].has_id_property or get_header(message.headers, AMQP_ID):
        return message
    if message.message_id in ("", payloads.decrypt_wire_id(letter)):
        return message
    return replace(message, headers=(*message.headers, (AMQP_ID, message.message_id)))
