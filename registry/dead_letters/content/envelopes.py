"""Recognizes dead letters that are envelopes around the message that failed, and takes that message out."""

import base64
import binascii
from typing import Any, NamedTuple

from registry.dead_letters import failure_headers
from registry.dead_letters.brokers import Headers
from registry.dead_letters.brokers.base import REDIS_FIELDS
from registry.dead_letters.content import conventions, flat_entries, masking, spellings
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.content.usual_names import ERROR_MEANINGS, ERROR_WORD, find_meaning
from registry.dead_letters.decoding import DecodedPayload
from registry.dead_letters.decoding.base import CONTENT_ENCODING
from registry.models import DeadLetter, DeadLetterSource
from registry.support import exact_json
from registry.support.errors import Conflict

RECORD_BODIES = ("value", "body", "content")
RECORD_PARTS = frozenset({"key", "headers", "properties", "offset"})
"""A client's whole record has one of these beside its body."""
MIN_BASE64_LENGTH = 8
Envelope = DeadLetter.Envelope


class UnsendableEnvelope(Conflict):
    pass


class Location(NamedTuple):
    """Where the original message is in an envelope."""

    path: str
    is_base64: bool


def classify(source: DeadLetterSource, payload: DecodedPayload) -> str:
    """Return a `DeadLetter.Envelope`, or "" for an ordinary message and for an envelope that the mapping opens.

    Ordinary events have fields such as `reason` too, so names only raise a suspicion. The proof is that the message's
    error is read from its body.
    """
    mapped_location = get_location(source)
    try:
        if take_out(source, payload, mapped_location):
            return ""
    except UnsendableEnvelope:
        return Envelope.UNREADABLE
    if not mapped_location and not guess_location(source, payload):
        return ""
    if is_as_consumed(payload.headers):
        return ""
    header_error = _list_error_texts(conventions.parse_failure(source, payload.headers))
    if _list_error_texts(conventions.read_failure(source, payload)) != header_error:
        return Envelope.CLOSED
    if header_error and not any(text.encode(errors="replace") in payload.body for text in header_error):
        return ""
    if mapped_location and conventions.parse_fields(payload.body) is None:
        # It is too large or broken, but has the field that the mapping names.
        field_name = mapped_location.path.removeprefix("$.").partition(".")[0]
        if f'"{field_name}"'.encode() in payload.body:
            return Envelope.CLOSED
    return Envelope.SUSPECTED


def _list_error_texts(failure: failure_headers.Failure) -> list[str]:
    return [text for text in (failure.error_class, failure.message, failure.stack) if text]


def guess_location(source: DeadLetterSource, payload: PlainPayload) -> Location | None:
    """Return None unless the body has an error, and beside it something that looks like a message."""
    if not any(source.error_headers) and not ERROR_WORD.search(payload.body):
        return None
    fields = conventions.parse_fields(payload.body)
    if not isinstance(fields, dict) or is_as_consumed(payload.headers):
        return None
    meanings = {name: find_meaning(name) for name, member in fields.items() if member}
    meanings |= _list_error_members(source, fields)
    if ERROR_MEANINGS.isdisjoint(meanings.values()):
        return None
    candidates = [name for name, meaning in meanings.items() if meaning == "original_message_field"]
    other_names = [name for name, meaning in meanings.items() if not meaning]
    if len(other_names) == 1 or "origin_header" in meanings.values():
        candidates += other_names
    if flat_entries.list_fields(source, payload):
        # Fields such as `data` and `payload` are the entry's own.
        candidates = [name for name in candidates if "orig" in name.lower()]
    for name in sorted(candidates, key=lambda name: "orig" not in name.lower()):
        is_surely_message = bool(meanings[name]) and ("orig" in name.lower() or "origin_header" in meanings.values())
        if location := _locate_body(name, fields[name], may_be_text=is_surely_message):
            return location
    return None


def get_location(source: DeadLetterSource) -> Location | None:
    if not source.original_message_field:
        return None
    return Location(source.original_message_field, source.is_original_base64)


def take_out(source: DeadLetterSource, payload: DecodedPayload, location: Location | None) -> PlainPayload | None:
    """Return the original message, or None if there is nothing at that place. Raises Conflict if it is unreadable."""
    if location is None:
        return None
    fields = conventions.parse_fields(payload.body)
    original = conventions.find_field(fields, location.path)
    if original is None:
        return None
    body = _to_bytes(original)
    if location.is_base64:
        body = _decode_base64(body)
    own_headers = _read_headers(conventions.find_field(fields, source.original_headers_field))
    # These describe the envelope, or are replaced.
    dropped_names = {REDIS_FIELDS, *CONTENT_ENCODING, *(name.lower() for name, _ in own_headers)}
    headers = tuple(header for header in payload.headers if header[0].lower() not in dropped_names)
    return PlainPayload(body, (*headers, *own_headers), read_key(source, payload))


def read_key(source: DeadLetterSource, payload: PlainPayload) -> bytes | None:
    """Return the key that the conventions name, or else the dead letter's own."""
    if not source.original_key_field:
        return payload.key
    key = failure_headers.HeaderFields(payload.headers).get_value(source.original_key_field)
    if key is None:
        key = conventions.find_field(conventions.parse_fields(payload.body), source.original_key_field)
    return payload.key if key is None else _to_bytes(key)


def is_as_consumed(headers: Headers) -> bool:
    """Whether the body is the one that the consumer received, and not an envelope.

    Brokers and known libraries describe a failure in headers, and leave the body unchanged.
    """
    failure = failure_headers.parse(headers)
    return bool(failure.origin) and failure_headers.UNKNOWN_LIBRARY not in failure.families


def _list_error_members(source: DeadLetterSource, fields: dict[str, Any]) -> dict[str, str]:
    """Find errors that the conventions name, and those in a member such as metadata."""
    names = {path.removeprefix("$.").partition(".")[0] for path in source.error_headers}
    for name, member in fields.items():
        if isinstance(member, dict) and any(find_meaning(f"{name}.{inner}") in ERROR_MEANINGS for inner in member):
            names.add(name)
    return dict.fromkeys(names & fields.keys(), "error_message_header")


def _locate_body(path: str, member: Any, *, may_be_text: bool) -> Location | None:
    if isinstance(member, dict) and not RECORD_PARTS.isdisjoint(member):
        for name in RECORD_BODIES:
            if isinstance(member.get(name), str | dict):
                return _locate_body(f"{path}.{name}", member[name], may_be_text=True)
    if isinstance(member, dict) or masking.parse_embedded(member):
        return Location(path, is_base64=False)
    if not isinstance(member, str):
        return None
    text = spellings.decode_base64_text(member) if len(member) >= MIN_BASE64_LENGTH else ""
    if masking.is_document(text) or path.endswith("64"):
        return Location(path, is_base64=True)
    if not may_be_text:
        return None
    return Location(path, is_base64=bool(text or (member.endswith("=") and spellings.decode_base64(member))))


def _read_headers(table: Any) -> Headers:
    table = masking.parse_embedded(table) or table
    if not isinstance(table, dict):
        return ()
    return tuple((name, value if isinstance(value, str | int) else _to_bytes(value)) for name, value in table.items())


def _to_bytes(member: Any) -> bytes:
    match member:
        case bytes():
            return member
        case str():
            return member.encode(errors="replace")
        case {"type": "Buffer", "data": list(numbers)} if all(
            type(byte) is int and 0 <= byte < 256 for byte in numbers
        ):
            # Node.js writes bytes like this.
            return bytes(numbers)
    return exact_json.dump(member).encode(errors="backslashreplace")


def _decode_base64(text: bytes) -> bytes:
    digits = b"".join(text.split()).rstrip(b"=")
    try:
        return base64.b64decode(digits + b"=" * (-len(digits) % 4), altchars=b"-_", validate=True)
    except binascii.Error:
        raise UnsendableEnvelope(
            "The original message in its envelope is not Base64.", "Check the source's header mapping."
        ) from None
