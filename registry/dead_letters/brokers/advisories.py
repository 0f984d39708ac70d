"""Parses NATS advisories about messages that a consumer gave up on. NATS has no dead letter queue: the messages stay in
their stream.
"""

import json
import re
from dataclasses import dataclass

from .base import Headers, get_header

SUBJECT = re.compile(r"\$JS\.EVENT\.ADVISORY\.CONSUMER\.(MAX_DELIVERIES|MSG_TERMINATED)\.([^.]+)\.([^.]+)")
REASONS = {"MAX_DELIVERIES": "max_deliver", "MSG_TERMINATED": "terminated"}
REMOVED_NOTE = "NATS reports that a consumer gave up on this message. Its stream no longer has it."
MAX_BYTES = 10_000
"""Far larger than any advisory."""


@dataclass(frozen=True, slots=True)
class Advisory:
    """The position of the failed message, and the failure as headers."""

    stream: str
    sequence: int
    headers: Headers


def parse(body: bytes, subject: str) -> Advisory | None:
    """Parse an advisory. Return None if the message isn't one. Anyone who may publish on these subjects can choose the
    stream that is read.
    """
    match = SUBJECT.fullmatch(subject)
    if match is None or len(body) > MAX_BYTES:
        return None
    try:
        content = json.loads(body)
        sequence = int(content["stream_seq"])
    except ValueError, KeyError, TypeError:
        return None
    event, stream, consumer = match.groups()
    headers = (
        ("nats:reason", str(content.get("reason") or REASONS[event])),
        ("nats:stream", stream),
        ("nats:sequence", str(sequence)),
        ("nats:consumer", consumer),
        ("nats:deliveries", str(content.get("deliveries", ""))),
        ("nats:died-at", str(content.get("timestamp", ""))),
    )
    return Advisory(stream, sequence, headers)


def get_position(headers: Headers) -> str:
    """Return the stream and sequence number of a message that an advisory led to, or ""."""
    stream = get_header(headers, "nats:stream")
    return f"{stream}/{get_header(headers, 'nats:sequence')}" if stream else ""
