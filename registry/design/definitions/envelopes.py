"""The CloudEvents envelope of an event. An example is either a whole envelope, or only the data in it."""

from typing import Any

from ..record.events import Event
from . import schemas


def has_whole_envelope(event: Event) -> bool:
    """Whether the example is meant as an envelope, even if it is a faulty one."""
    if event.example is None:
        return False
    example = schemas.read(event.example).value
    if not isinstance(example, dict):
        return False
    if "specversion" in example:
        return True
    return event.envelope != "none" and {"type", "source", "data"} <= example.keys()


def build_message(event: Event, example: Any) -> Any:
    """Return the event's parsed example as it is sent: in an envelope, unless the event has none."""
    is_wrapped = has_whole_envelope(event)
    if event.envelope == "none":
        return example.get("data") if is_wrapped else example
    return example if is_wrapped else build_envelope(event, example)


def build_envelope(event: Event, payload: Any) -> dict[str, Any]:
    return {
        "specversion": "1.0",
        "id": "7f4d2a10-5c1b-4e0f-9a53-0d6c1c5b7e21",
        "source": event.source or "https://example.com/",
        "type": event.type or "com.example.something.happened",
        "time": "2026-01-31T12:00:00Z",
        "datacontenttype": "application/json",
        "data": payload,
    }
