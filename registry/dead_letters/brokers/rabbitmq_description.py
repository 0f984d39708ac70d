"""Describes RabbitMQ."""

import re
from collections.abc import Iterator

from .amqp_tables import INEXACT
from .base import AMQP_TYPES, AMQP_UNREAD, Mode, get_header
from .description import AddressFormat, Description, Difference, FailureRecord, Option, Resend

QUORUM, CLASSIC, STREAM, EXCHANGE = "quorum", "classic", "stream", "exchange"
ROUTING_HEADERS = ("CC", "BCC")
"""RabbitMQ sends copies to all queues named in these headers (in upper case). No header may choose where a message is
sent.
"""


def _list_common_differences(topic_kind: str) -> Iterator[str]:
    yield "Each message is sent as persistent."
    if topic_kind != EXCHANGE:
        yield "The default exchange is used if a message's original exchange might also route it to other queues."


def _list_differences(resend: Resend) -> Iterator[Difference]:
    if unread := get_header(resend.sent_headers, AMQP_UNREAD):
        yield Difference("The client can't read {name}, so the message will be refused.", unread)
    types = dict(resend.sent_headers).get(AMQP_TYPES)
    for name, header_type in types.items() if isinstance(types, dict) else ():
        if header_type == INEXACT:
            yield Difference("{header} loses repeated names or deeply nested tables.", name)
    if resend.topic_kind != EXCHANGE:
        return
    if resend.routing_key is None:
        yield Difference("The original routing key is unknown, so the destination's is used.")
    elif resend.routing_key != resend.topic.partition(":")[2]:
        yield Difference("The original routing key is used instead of the destination's.")


RABBITMQ = Description(
    label="RabbitMQ",
    client="rabbitmq.RabbitMQ",
    address=AddressFormat(
        "amqps://rabbit.example.com:5671/orders",
        {"amqp": 5672, "amqps": 5671},
        tls_scheme="amqps",
        path=re.compile("(/.*)?"),
        options={"management": Option(re.compile("[1-5]?[0-9]{1,4}"), "Write its port, as in management=15671.")},
    ),
    place_kinds=(QUORUM, CLASSIC, STREAM),
    topic_kinds=(QUORUM, CLASSIC, STREAM, EXCHANGE),
    exchange_kind=EXCHANGE,
    reading_mode=Mode.CONSUME,
    log_kinds=(STREAM,),
    counting_notes={
        STREAM: "RabbitMQ reports the length of a stream some seconds late, and reports zero for streams it has not"
        " counted. Zero is shown as unknown."
    },
    consume_risk="Messages are removed from the queue once they are stored here. The registry needs to be the"
    " queue's only consumer, and waits while there is another one.",
    consume_notes={
        QUORUM: "Since RabbitMQ 4.0, a quorum queue drops messages that were returned too often:"
        " set delivery-limit to -1."
    },
    look_risk="The messages are delivered to the registry and put back. They are marked as redelivered, and may"
    " change their place in the queue."
    " If the queue could drop a message that is put back, the registry reads none.",
    delivery_counting_kinds=(QUORUM,),
    blind_spot="RabbitMQ only counts a queue's messages, so one hung consumer among several may not be detected.",
    has_id_property=True,
    has_management_api=True,
    has_routing_keys=True,
    keeps_sent_time=True,
    failure_record=FailureRecord.DEATH_HEADERS,
    is_command_header=lambda name: name in ROUTING_HEADERS,
    list_common_differences=_list_common_differences,
    list_differences=_list_differences,
)
