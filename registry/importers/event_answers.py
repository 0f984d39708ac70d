"""Adds what a file doesn't state about its events, and a person has answered: their topic and their envelope."""

from typing import Any

from registry.design.record import DesignRecord

from .base import Sides
from .coercion import to_line

Values = dict[str, Any]


def lacks_topic(document: Values) -> bool:
    return bool(document.get("events")) and not document.get("topics")


def list_open_envelopes(document: Values, draft: DesignRecord | None) -> list[str]:
    """Return the names of the events whose envelope is asked for. In the draft, a type also says CloudEvents."""
    known_names = {event.name for event in draft.events if event.envelope or event.type} if draft else set()
    open_events = [event for event in document.get("events", []) if "envelope" not in event]
    return [event.get("name", "") for event in open_events if event.get("name") not in known_names]


def add_envelope(document: Values, envelope: str, draft: DesignRecord | None) -> Values:
    open_names = list_open_envelopes(document, draft)
    if not envelope or not open_names:
        return document
    events = []
    for event in document["events"]:
        events.append(event | {"envelope": envelope} if event.get("name", "") in open_names else event)
    return document | {"events": events}


def add_topic(document: Values, topic: str, sides: Sides) -> Values:
    name = to_line(topic)
    if not name or not lacks_topic(document):
        return document
    return document | {
        "topics": [{"name": name, "producer": sides.provider or None}],
        "events": [event | {"topic": name} for event in document["events"]],
    }
