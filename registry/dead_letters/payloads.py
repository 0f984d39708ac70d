"""Encrypts and decrypts the payloads of messages (body, headers and key) with the key of their source."""

import base64
import hashlib
import json
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from registry.dead_letters.brokers import Found, Headers, Value
from registry.errors import Conflict
from registry.models import DeadLetter, DeadLetterSource, Payload, PayloadEdit, RedriveItem
from registry.sealing import Seal, Unsealed

BYTES, MOMENT, TABLE = "b64", "at", "table"
MAX_DEPTH = 32
"""The maximum depth of nested tables. Deeper ones are dropped."""
MAX_STATEMENT_SIZE = 16_000_000
"""The maximum number of bytes per INSERT. PostgreSQL accepts statements of up to 1 GB, in which each byte takes two
digits.
"""


@dataclass(frozen=True, slots=True)
class Opened:
    """A decrypted payload."""

    body: bytes
    headers: Headers = ()
    key: bytes | None = None


def keep(source: DeadLetterSource, letters: Iterable[tuple[DeadLetter, Found]]) -> None:
    """Encrypt and store the payloads of these messages, in one statement unless they are large."""
    seal = Seal(source.sealed_key)
    rows: list[Payload] = []
    size = 0
    for letter, found in letters:
        key = None if found.key is None else seal.close(found.key, f"key of {letter.pk}")
        held = _closed(seal, letter.pk, found.body, found.headers)
        rows.append(Payload(letter=letter, source=source, kept_since=letter.harvested_at, key=key, **held))
        size += len(held["body"]) + len(held["headers"])
        if size >= MAX_STATEMENT_SIZE:
            Payload.objects.bulk_create(rows)
            rows, size = [], 0
    Payload.objects.bulk_create(rows)


def sha256(body: bytes) -> str:
    """Return the hash that identifies a decrypted body."""
    return hashlib.sha256(body).hexdigest()


def forget(letters: Iterable[int]) -> None:
    """Delete the payloads of these messages, with their edits and search values. The rows of the messages stay."""
    keys = list(letters)
    Payload.objects.filter(letter__in=keys).delete()
    DeadLetter.objects.filter(pk__in=keys).exclude(facts={}, sealed_wire_id=None).update(facts={}, sealed_wire_id=None)
    RedriveItem.objects.filter(letter__in=keys, edit__isnull=False).update(edit=None)
    PayloadEdit.objects.filter(letter__in=keys).delete()


def closed(letter: DeadLetter, body: bytes, headers: Headers) -> dict[str, Any]:
    """Return the fields of an edit of this message: the encrypted body and headers, and the body's hash."""
    return _closed(Seal(letter.source.sealed_key), letter.pk, body, headers)


def opened(letter: DeadLetter, *, seal: Seal | None = None) -> Opened:
    """Decrypt the payload. Raises Conflict if it was deleted, or encrypted with another SECRET_KEY.

    Pass the source's `seal` when decrypting many messages that were loaded with their payloads.
    """
    payload = getattr(letter, "payload", None) if seal else Payload.objects.filter(letter=letter).first()
    if payload is None:
        raise Conflict("The message body was deleted.", "Its retention period ended, or it was discarded.")
    with _openable(letter, seal) as held:
        key = None if payload.key is None else held.open(payload.key, f"key of {letter.pk}")
        return _opened(held, letter.pk, payload, key)


def opened_edit(edit: PayloadEdit, *, original: Opened | None = None) -> Opened:
    """Decrypt an edit. The key is always that of the original message. Raises Conflict like `opened`."""
    letter = edit.letter
    with _openable(letter) as seal:
        return _opened(seal, letter.pk, edit, (original or opened(letter)).key)


def why_sealed(source: DeadLetterSource) -> str:
    """Return why the payloads of the source can't be decrypted, or "" if they can."""
    try:
        Seal(source.sealed_key)
    except Unsealed as why:
        return f"Its message bodies can't be decrypted. {why}"
    return ""


def seal_wire_id(seal: Seal, wire_id: str) -> bytes:
    return seal.close(wire_id.encode(), "message id")


def open_wire_id(letter: DeadLetter, *, seal: Seal | None = None) -> str:
    """Return the id that the message is sent with, also if it is hidden. Raises Conflict like `opened`."""
    if letter.sealed_wire_id is None:
        return letter.wire_id
    with _openable(letter, seal) as source_seal:
        return source_seal.open(letter.sealed_wire_id, "message id").decode()


@contextmanager
def _openable(letter: DeadLetter, seal: Seal | None = None) -> Iterator[Seal]:
    try:
        yield seal or Seal(letter.source.sealed_key)
    except Unsealed as why:
        raise Conflict(
            "The message body can't be decrypted.", f"{why} Set the SECRET_KEY that was used when it was collected."
        ) from None


def _closed(seal: Seal, number: int, body: bytes, headers: Headers) -> dict[str, Any]:
    named = json.dumps([[name, _plain(value)] for name, value in headers])
    return {
        "body": seal.close(body, f"body of {number}"),
        "headers": seal.close(named.encode(), f"headers of {number}"),
        "sha256": sha256(body),
    }


def _opened(seal: Seal, number: int, sealed: Payload | PayloadEdit, key: bytes | None) -> Opened:
    named = json.loads(seal.open(sealed.headers, f"headers of {number}"))
    headers = tuple((name, _value(value)) for name, value in named)
    return Opened(seal.open(sealed.body, f"body of {number}"), headers, key)


def _plain(value: Value, depth: int = 0) -> Any:
    """Convert a header's value to JSON."""
    if depth > MAX_DEPTH:
        return None
    match value:
        case bytes():
            return {BYTES: base64.b64encode(value).decode()}
        case datetime():
            return {MOMENT: (value if value.tzinfo else value.replace(tzinfo=UTC)).isoformat()}
        case dict():
            table = {name: _plain(each, depth + 1) for name, each in value.items()}
            return {TABLE: table} if len(table) == 1 and table.keys() <= {BYTES, MOMENT, TABLE} else table
        case list():
            return [_plain(each, depth + 1) for each in value]
        case _:
            return value


def _value(plain: Any) -> Value:
    match plain:
        case {"b64": str(text), **rest} if not rest:
            return base64.b64decode(text)
        case {"at": str(text), **rest} if not rest:
            return datetime.fromisoformat(text)
        case {"table": dict(table), **rest} if not rest:
            return {name: _value(each) for name, each in table.items()}
        case dict():
            return {name: _value(each) for name, each in plain.items()}
        case list():
            return [_value(each) for each in plain]
        case _:
            value: Value = plain
            return value
