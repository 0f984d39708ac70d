"""Recorded and documented headers, with the types that brokers use."""

import base64
import json
from datetime import datetime
from pathlib import Path
from typing import Any

from registry.dead_letters.brokers.base import Headers, Value

FOLDER = Path(__file__).parent / "samples"


def list_names() -> list[str]:
    return sorted(path.stem for path in FOLDER.glob("*.json"))


def load(name: str) -> dict[str, Any]:
    """Return a sample with the keys "made_by", "headers" and "death"."""
    content: dict[str, Any] = json.loads((FOLDER / f"{name}.json").read_text())
    return content


def decode_headers(encoded: list[list[Any]]) -> Headers:
    return tuple((name, decode_value(encoded_value)) for name, encoded_value in encoded)


def decode_value(encoded: Any) -> Value:
    """Decode a value. {"bytes": base64} and {"at": ISO 8601} represent types that JSON lacks."""
    if isinstance(encoded, list):
        return [decode_value(element) for element in encoded]
    if isinstance(encoded, dict):
        if set(encoded) == {"bytes"}:
            return base64.b64decode(encoded["bytes"])
        if set(encoded) == {"at"}:
            return datetime.fromisoformat(encoded["at"])
        return {name: decode_value(member) for name, member in encoded.items()}
    scalar: Value = encoded
    return scalar


def encode_value(header_value: Value) -> Any:
    """Encode a value for JSON."""
    if isinstance(header_value, bytes):
        return {"bytes": base64.b64encode(header_value).decode()}
    if isinstance(header_value, datetime):
        return {"at": header_value.isoformat()}
    if isinstance(header_value, list):
        return [encode_value(element) for element in header_value]
    if isinstance(header_value, dict):
        return {name: encode_value(member) for name, member in header_value.items()}
    return header_value
