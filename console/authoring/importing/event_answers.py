"""Adds what the schema of an event doesn't state, and a draft needs: its topic and its envelope."""

from typing import Any

from registry.formats.importers import Sides
from registry.formats.importers.coercion import to_kebab_case, to_line

Values = dict[str, Any]


def lacks_topic(document: Values) -> bool:
    return bool(document.get("events")) and not document.get("topics")


def apply(document: Values, topic: str, envelope: str, sides: Sides) -> Values:
    if not lacks_topic(document):
        return document
    return _set_envelope(_add_topic(document, topic, sides), envelope)


def _add_topic(document: Values, answer: str, sides: Sides) -> Values:
    name = to_line(answer)
    if not name:
        return document
    topic = {"name": name, "kind": "topic", "producer": sides.provider or None}
    consumer_groups = [sides.consumer] if sides.consumer else []
    events = [event | {"topic": name} for event in document["events"]]
    return document | {"events": events, "topics": [topic | {"consumer_groups": consumer_groups}]}


def _set_envelope(document: Values, envelope: str) -> Values:
    if not envelope:
        return document
    events = [event | {"envelope": envelope} for event in document["events"]]
    for event in events:
        if envelope == "cloudevents" and (publisher := event.get("published_by")):
            event.setdefault("type", f"{publisher}.{to_kebab_case(event.get('name')) or 'event'}")
            event.setdefault("source", f"/{publisher}")
    return document | {"events": events}
