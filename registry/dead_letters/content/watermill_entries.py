"""Watermill's entries in Redis Streams: an ID, a payload, and all headers in one field, as MessagePack.

An entry is stored as it was read: as a JSON object of its fields, or with the payload as its body.
"""

from dataclasses import replace

import msgpack

from registry.dead_letters.brokers import BROKERS, Headers, redis_entries, to_text
from registry.dead_letters.brokers.base import REDIS_FIELDS
from registry.dead_letters.content.payloads import PlainPayload
from registry.models import DeadLetterSource

ID, METADATA, PAYLOAD = "_watermill_message_uuid", "metadata", "payload"


def unpack(source: DeadLetterSource, stored: PlainPayload) -> PlainPayload | None:
    """Return the message as Watermill's handler gets it, or None if this is no such entry."""
    entry = _split(source, stored)
    if entry is None:
        return None
    metadata = _parse_metadata(entry)
    if metadata is None:
        return None
    fields = [field for field in entry.headers if field[0] not in (METADATA, REDIS_FIELDS)]
    return replace(entry, headers=(*fields, *metadata))


def pack(source: DeadLetterSource, stored: PlainPayload, message: PlainPayload) -> PlainPayload:
    """Write a changed result of `unpack` in the form of the stored entry. New headers become metadata."""
    entry = _split(source, stored)
    assert entry is not None
    field_names = dict(entry.headers).keys() - {METADATA}
    fields, metadata = [], {}
    for name, value in message.headers:
        if name in field_names:
            field_names.remove(name)
            fields.append((name, value))
        else:
            metadata[name] = value if isinstance(value, bytes) else to_text(value)
    fields.append((METADATA, msgpack.packb(metadata, use_bin_type=False)))
    if not is_flat(source, stored):
        return PlainPayload(message.body, tuple(fields), stored.key)
    members = [(PAYLOAD.encode(), message.body)]
    for name, value in fields:
        if name not in dict(stored.headers):
            members.append((name.encode(), redis_entries.encode(value)))
    return PlainPayload(redis_entries.write_members(members), stored.headers, stored.key)


def is_flat(source: DeadLetterSource, stored: PlainPayload) -> bool:
    return BROKERS[source.broker.kind].has_headers_in_body(source.place_kind, stored.headers)


def _split(source: DeadLetterSource, stored: PlainPayload) -> PlainPayload | None:
    """Return the payload as the body, and the other fields as headers."""
    if not is_flat(source, stored):
        return stored if source.place_kind == PAYLOAD and ID in dict(stored.headers) else None
    if ID.encode() not in stored.body:
        return None
    fields = {to_text(name): value for name, value in redis_entries.read_members(stored.body)}
    if not {ID, PAYLOAD} <= fields.keys():
        return None
    body = fields.pop(PAYLOAD)
    return PlainPayload(body, (*fields.items(), *stored.headers), stored.key)


def _parse_metadata(entry: PlainPayload) -> Headers | None:
    try:
        metadata = msgpack.unpackb(dict(entry.headers).get(METADATA), raw=True)
        if isinstance(metadata, dict) and all(isinstance(value, bytes) for value in metadata.values()):
            return tuple(sorted((name.decode(), value) for name, value in metadata.items()))
    except ValueError, TypeError:
        return None
    return None
