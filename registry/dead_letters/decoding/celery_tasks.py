"""Reads Celery's task messages: the arguments by name, and the envelope in which they travel through SQS."""

import base64
import binascii
from functools import partial
from typing import Any

from registry.dead_letters.brokers import Headers, get_header
from registry.design.record.findings import InvalidRecord
from registry.support import exact_json

from .base import CONTENT_TYPE, MAX_PARSED_SIZE, Decoded, DecodeError, EncodeError, Layer

LABEL = "Celery task"
PARTS = ("args", "kwargs", "embed")
UNSUPPORTED_TYPES = {
    "application/x-python-serialize": "It is a Python pickle. Reading one would run the code in it.",
    "application/x-msgpack": "It is MessagePack. Of Celery's serializers, only JSON is read.",
}


def refuse_other_serializers(headers: Headers) -> None:
    if reason := UNSUPPORTED_TYPES.get(get_header(headers, *CONTENT_TYPE)):
        raise DecodeError(reason)


def name_arguments(body: bytes, headers: Headers) -> Decoded | None:
    """Return None if the body isn't a task of protocol 2, which is a list of three parts."""
    task = get_header(headers, "task") if body.startswith(b"[") else ""
    parts = _parse(body) if task else None
    if not isinstance(parts, list) or len(parts) != len(PARTS):
        return None
    named_parts = exact_json.dump(dict(zip(PARTS, parts, strict=True)), ensure_ascii=True)
    return named_parts.encode(), Layer(LABEL, partial(_encode_arguments, body), task)


def _encode_arguments(original: bytes, edited: bytes) -> bytes:
    parts = _parse(edited)
    is_task = isinstance(parts, dict) and parts.keys() == set(PARTS)
    if not is_task or not isinstance(parts["args"], list) or not isinstance(parts["kwargs"], dict):
        raise EncodeError("must have exactly the list args, the object kwargs, and embed")
    return exact_json.rewrite(original, [parts[name] for name in PARTS])


def open_envelope(body: bytes) -> tuple[bytes, Headers, Layer] | None:
    """Return the body and the headers inside of Kombu's envelope, or None if this isn't one."""
    is_base64 = body.startswith(b"eyJ")
    envelope_json = _decode_base64(body) if is_base64 else body
    envelope: Any = _parse(envelope_json) if b'"body_encoding"' in envelope_json else None
    match envelope:
        case {"body": str(encoded), "headers": {"task": str()} as headers, "properties": {"body_encoding": "base64"}}:
            named_headers = {**headers, "content-type": envelope.get("content-type")}
            text_headers = tuple((name, value) for name, value in named_headers.items() if isinstance(value, str))
            layer = Layer("Kombu envelope", partial(_close_envelope, envelope_json, is_base64))
            return _decode_base64(encoded.encode()), text_headers, layer
        case _:
            return None


def _close_envelope(original: bytes, is_base64: bool, edited: bytes) -> bytes:
    envelope = exact_json.rewrite(original, _parse(original) | {"body": base64.b64encode(edited).decode()})
    return base64.b64encode(envelope) if is_base64 else envelope


def _decode_base64(text: bytes) -> bytes:
    try:
        return base64.b64decode(text, validate=True)
    except binascii.Error:
        return b""


def _parse(body: bytes) -> Any:
    try:
        return exact_json.parse(body, max_bytes=MAX_PARSED_SIZE)
    except InvalidRecord:
        return None
