"""Exports events in the formats of CloudEvents 1.0."""

from typing import Any

from registry.design.definitions.envelopes import build_message
from registry.design.record import DesignRecord
from registry.design.record.events import Event

from .markdown import Cover
from .schemas import parse_json
from .yaml_json import as_json, drop_empty


def write_batch(record: DesignRecord, cover: Cover) -> str:
    """Return the examples of all CloudEvents in the JSON batch format."""
    examples = [
        build_message(event, parse_json(event.example, event.name or "an event"))
        for event in record.events
        if event.example and event.envelope != "none"
    ]
    return as_json(examples) if examples else ""


def build_envelope_schema(event: Event, data: dict[str, str] | None) -> dict[str, Any]:
    return {
        "type": "object",
        "required": ["specversion", "id", "source", "type"],
        "properties": drop_empty(
            specversion={"const": "1.0"},
            id={"type": "string"},
            source=drop_empty(type="string", examples=event.source and [event.source]),
            type=drop_empty(type="string", const=event.type),
            subject=event.subject and {"type": "string", "description": event.subject},
            data=data,
        ),
    }
