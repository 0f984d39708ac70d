"""Encrypts and decrypts the payloads of messages (body, headers and key) with the key of their source.

`cipher.close` encrypts, and `cipher.open` decrypts. Their second argument binds the bytes to their place.
"""

import base64
import json
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from registry.dead_letters.brokers import BrokerMessage, Headers, Value
from registry.design.attached_files import compute_digest
from registry.models import DeadLetter, DeadLetterSource, Payload, PayloadEdit, RedriveItem
from registry.support.errors import Conflict
from registry.support.sealing import DecryptionError, SourceCipher

BYTES, TIME, TABLE = "b64", "at", "table"
MAX_DEPTH = 32
"""The maximum depth of nested tables. Deeper ones are dropped."""
MAX_STATEMENT_SIZE = 16_000_000
"""The maximum number of bytes per INSERT. PostgreSQL accepts statements of up to 1 GB, in which each byte takes two
digits.
"""


@dataclass(frozen=True, slots=True)
class PlainPayload:
    """A decrypted payload."""

    body: bytes
    headers: Headers = ()
    key: bytes | None = None


def store(source: DeadLetterSource, letters: Iterable[tuple[DeadLetter, BrokerMessage]]) -> None:
    """Encrypt and store the payloads of these messages, in one statement unless they are large."""
    cipher = SourceCipher(source.sealed_key)
    rows: list[Payload] = []
    size = 0
    for letter, message in letters:
        key = None if message.key is None else cipher.close(message.key, f"key of {letter.pk}")
        fields = _encrypt(cipher, letter.pk, message.body, message.headers)
        rows.append(Payload(letter=letter, source=source, kept_since=letter.harvested_at, key=key, **fields))
        size += len(fields["body"]) + len(fields["headers"])
        if size >= MAX_STATEMENT_SIZE:
            Payload.objects.bulk_create(rows)
            rows, size = [], 0
    Payload.objects.bulk_create(rows)


def delete(letters: Iterable[int]) -> None:
    """Delete the payloads of these messages, with their edits and search values. The rows of the messages stay.

    Call `reasons.compare_before_deletion` first.
    """
    keys = list(letters)
    Payload.objects.filter(letter__in=keys).delete()
    DeadLetter.objects.filter(pk__in=keys).exclude(facts={}, sealed_wire_id=None).update(facts={}, sealed_wire_id=None)
    RedriveItem.objects.filter(letter__in=keys, edit__isnull=False).update(edit=None)
    PayloadEdit.objects.filter(letter__in=keys).delete()


def encrypt_edit(letter: DeadLetter, body: bytes, headers: Headers) -> dict[str, Any]:
    """Return the fields of an edit of this message: the encrypted body and headers, and the body's hash."""
    return _encrypt(SourceCipher(letter.source.sealed_key), letter.pk, body, headers)


def decrypt(letter: DeadLetter, *, cipher: SourceCipher | None = None) -> PlainPayload:
    """Decrypt the payload. Raises Conflict if it was deleted, or encrypted with another SECRET_KEY.

    Pass the source's `cipher` when decrypting many messages that were loaded with their payloads.
    """
    payload = getattr(letter, "payload", None) if cipher else Payload.objects.filter(letter=letter).first()
    if payload is None:
        raise Conflict("The message body was deleted.", "Its retention period ended, or it was discarded.")
    with _use_cipher(letter, cipher) as source_cipher:
        return _decrypt_row(payload, source_cipher)


def try_decrypt(payload: Payload | None, cipher: SourceCipher) -> PlainPayload | None:
    """Return None if the payload was deleted or can't be decrypted."""
    try:
        return _decrypt_row(payload, cipher) if payload else None
    except DecryptionError:
        return None


def _decrypt_row(payload: Payload, cipher: SourceCipher) -> PlainPayload:
    key = None if payload.key is None else cipher.open(payload.key, f"key of {payload.letter_id}")
    return _decrypt(cipher, payload.letter_id, payload, key)


def decrypt_edit(edit: PayloadEdit, *, original: PlainPayload | None = None) -> PlainPayload:
    """Decrypt an edit. The key is always that of the original message. Raises Conflict like `decrypt`."""
    letter = edit.letter
    with _use_cipher(letter) as cipher:
        return _decrypt(cipher, letter.pk, edit, (original or decrypt(letter)).key)


def find_decryption_problem(source: DeadLetterSource) -> str:
    """Return why the payloads of the source can't be decrypted, or "" if they can."""
    try:
        SourceCipher(source.sealed_key)
    except DecryptionError as error:
        return f"Its message bodies can't be decrypted. {error}"
    return ""


def encrypt_wire_id(cipher: SourceCipher, wire_id: str) -> bytes:
    return cipher.close(wire_id.encode(), "message id")


def decrypt_wire_id(letter: DeadLetter, *, cipher: SourceCipher | None = None) -> str:
    """Return the ID that the message is sent with, also if it is hidden. Raises Conflict like `decrypt`."""
    if letter.sealed_wire_id is None:
        return letter.wire_id
    with _use_cipher(letter, cipher) as source_cipher:
        return source_cipher.open(letter.sealed_wire_id, "message id").decode()


@contextmanager
def _use_cipher(letter: DeadLetter, cipher: SourceCipher | None = None) -> Iterator[SourceCipher]:
    try:
        yield cipher or SourceCipher(letter.source.sealed_key)
    except DecryptionError as error:
        raise Conflict(
            "The message body can't be decrypted.", f"{error} Set the SECRET_KEY that was used when it was collected."
        ) from None


def _encrypt(cipher: SourceCipher, letter_id: int, body: bytes, headers: Headers) -> dict[str, Any]:
    headers_json = json.dumps([[name, _to_json(value)] for name, value in headers])
    return {
        "body": cipher.close(body, f"body of {letter_id}"),
        "headers": cipher.close(headers_json.encode(), f"headers of {letter_id}"),
        "sha256": compute_digest(body),
    }


def _decrypt(cipher: SourceCipher, letter_id: int, row: Payload | PayloadEdit, key: bytes | None) -> PlainPayload:
    raw_headers = json.loads(cipher.open(row.headers, f"headers of {letter_id}"))
    headers = tuple((name, _from_json(value)) for name, value in raw_headers)
    return PlainPayload(cipher.open(row.body, f"body of {letter_id}"), headers, key)


def _to_json(value: Value, depth: int = 0) -> Any:
    """Convert a header's value to JSON."""
    if depth > MAX_DEPTH:
        return None
    match value:
        case bytes():
            return {BYTES: base64.b64encode(value).decode()}
        case datetime():
            return {TIME: (value if value.tzinfo else value.replace(tzinfo=UTC)).isoformat()}
        case dict():
            table = {name: _to_json(member, depth + 1) for name, member in value.items()}
            return {TABLE: table} if len(table) == 1 and table.keys() <= {BYTES, TIME, TABLE} else table
        case list():
            return [_to_json(element, depth + 1) for element in value]
        case _:
            return value


def _from_json(json_value: Any) -> Value:
    match json_value:
        case {"b64": str(text), **rest} if not rest:
            return base64.b64decode(text)
        case {"at": str(text), **rest} if not rest:
            return datetime.fromisoformat(text)
        case {"table": dict(table), **rest} if not rest:
            return {name: _from_json(member) for name, member in table.items()}
        case dict():
            return {name: _from_json(member) for name, member in json_value.items()}
        case list():
            return [_from_json(element) for element in json_value]
        case _:
            value: Value = json_value
            return value
