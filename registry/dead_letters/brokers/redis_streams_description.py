"""Describes Redis Streams. The kind of a stream names the field that holds the body."""

import re
from collections.abc import Iterator

from .base import REDIS_FIELDS, Headers, Mode
from .description import SOCKET, AddressFormat, Description, Difference, Option, Resend

BODY = "body"
ALL_FIELDS = "*"
"""The kind of a place whose body is made of all fields of an entry, as JSON."""


def moves_body(place_kind: str, topic_kind: str, headers: Headers) -> bool:
    """Whether the body is sent in another field than it was read from. An entry without that field keeps its own."""
    return REDIS_FIELDS not in dict(headers) and (topic_kind or BODY) != (place_kind or BODY)


def _list_differences(resend: Resend) -> Iterator[Difference]:
    body_field = resend.topic_kind or BODY
    if body_field in dict(resend.sent_headers):
        yield Difference("{header} has the name of the body's field, so the message will be refused.", body_field)
    if resend.topic_kind == ALL_FIELDS and resend.place_kind != ALL_FIELDS:
        names = [name for name, _ in resend.sent_headers if not name.startswith("redis:")]
        yield from (Difference("{header} is removed.", name) for name in names)
    if resend.topic and moves_body(resend.place_kind, resend.topic_kind, resend.stored_headers):
        yield Difference("The source's settings write the body to other fields than it was read from.")


REDIS_STREAMS = Description(
    label="Redis Streams",
    client="redis_streams.RedisStreams",
    address=AddressFormat(
        "rediss://valkey.example.com:6379/0",
        {"redis": 6379, "rediss": 6379},
        tls_scheme="rediss",
        path=re.compile("/?|/[0-9]{1,5}"),
    ),
    socket_address=AddressFormat(
        "unix:///run/valkey/valkey.sock?db=0",
        {SOCKET: 0},
        path=re.compile("/.+"),
        options={"db": Option(re.compile("[0-9]{1,5}"), "Write its number, as in db=0.")},
    ),
    has_free_kinds=True,
    has_default_user=True,
    reading_mode=Mode.CURSOR,
    counting_notes={"": "Redis also returns the first and last entry of the stream. They are not read."},
    detects_replaced_log=False,
    has_plain_topics=True,
    has_headers_in_body=lambda place_kind, headers: place_kind == ALL_FIELDS or REDIS_FIELDS in dict(headers),
    list_common_differences=lambda _: ["Each entry gets a new entry ID."],
    list_differences=_list_differences,
)
