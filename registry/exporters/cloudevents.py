"""Exports events in the formats of CloudEvents 1.0."""

from typing import Any

from ..record import DesignRecord
from ..record.events import Event
from .markdown import Cover
from .plain import as_json, stated
from .schemas import parsed


def batch(record: DesignRecord, cover: Cover) -> str:
    """Return the examples of all events in the JSON batch format."""
    examples = [parsed(each.example, each.name or "an event") for each in record.events if each.example]
    return as_json(examples) if examples else ""


def envelope_schema(event: Event, data: dict[str, str] | None) -> dict[str, Any]:
    """Return the JSON Schema of the whole event."""
    return {
        "type": "object",
        "required": ["specversion", "id", "source", "type"],
        "properties": stated(
            specversion={"const": "1.0"},
            id={"type": "string"},
            source=stated(type="string", examples=event.source and [event.source]),
            type=stated(type="string", const=event.type),
            subject=event.subject and {"type": "string", "description": event.subject},
            data=data,
        ),
    }
