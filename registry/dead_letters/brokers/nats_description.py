"""Describes NATS JetStream."""

import re
from collections.abc import Iterator

from .base import Mode, get_header, to_text
from .description import AddressFormat, Description, Difference, FailureRecord, Option, Resend

COMMAND_PREFIXES = ("nats-", "nats:")
"""NATS interprets headers with these prefixes as commands: one of them empties a stream."""
NATS_ID = "Nats-Msg-Id"
MAX_ID_LENGTH = 500
NOT_TEXT = re.compile("[\x00\ud800-\udfff\ufffd]")


def _list_differences(resend: Resend) -> Iterator[Difference]:
    message_id = get_header(resend.stored_headers, NATS_ID)
    if NOT_TEXT.search(message_id) or len(message_id) > MAX_ID_LENGTH:
        yield Difference(
            f"The header Nats-Msg-Id is changed, because it is not text of up to {MAX_ID_LENGTH} characters."
        )
    for name, value in resend.sent_headers:
        if isinstance(value, bytes):
            yield Difference("{header} is not UTF-8, so the message will be refused.", name)
        elif to_text(value) != to_text(value).strip():
            yield Difference("{header} loses the white space around its value.", name)


NATS = Description(
    label="NATS JetStream",
    client="nats.JetStream",
    address=AddressFormat(
        "tls://nats.example.com:4222",
        {"nats": 4222, "tls": 4222},
        tls_scheme="tls",
        options={"domain": Option(re.compile("[A-Za-z0-9_-]{1,60}"), "Write JetStream's domain, as in domain=hub.")},
    ),
    greets_before_tls=True,
    reading_mode=Mode.CURSOR,
    has_subjects=True,
    failure_record=FailureRecord.ADVISORY,
    is_command_header=lambda name: name.lower().startswith(COMMAND_PREFIXES),
    list_common_differences=lambda _: ["Each message gets a new sequence number and time."],
    list_differences=_list_differences,
)
