"""The example of an event, as a document shows it."""

from registry.design.definitions.envelopes import has_whole_envelope
from registry.design.record.events import Event
from registry.design.untrusted.json_comments import blank_comments
from registry.support import exact_json


def format_example(event: Event) -> str | None:
    """Return the example as it was typed, but without an envelope that the event isn't sent in."""
    if event.example is None or event.envelope != "none" or not has_whole_envelope(event):
        return event.example
    example = blank_comments(event.example)
    envelope = exact_json.parse_at(example, example.index("{"))
    if "data" not in envelope:
        return None
    return exact_json.dump(envelope["data"], indent=2)
