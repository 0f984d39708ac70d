"""Writes the fields of a Redis entry as a JSON object, and reads them back."""

import json

from registry.support import exact_json

from .base import Value, to_text

Fields = list[tuple[bytes, bytes]]


def encode(value: Value) -> bytes:
    return value if isinstance(value, bytes) else to_text(value).encode()


def write_members(fields: Fields) -> bytes:
    """Return the fields as a JSON object. A byte that isn't UTF-8 becomes an escape from \\udc80 to \\udcff."""
    members = (": ".join(json.dumps(word.decode(errors="surrogateescape")) for word in field) for field in fields)
    return ("{" + ", ".join(members) + "}").encode()


def read_members(body: bytes) -> Fields:
    """Return the members of a JSON object as fields, or [] if the body isn't one. Only strings are unquoted."""
    try:
        members = exact_json.split_object(body.decode())
        return [(_encode_escapes(name), _encode_escapes(_unquote(value))) for name, value in members]
    except ValueError, RecursionError:
        return []


def _unquote(value: str) -> str:
    return json.loads(value) if value.startswith('"') else value


def _encode_escapes(text: str) -> bytes:
    return text.encode(errors="surrogateescape")
