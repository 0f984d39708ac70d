"""Removes the values that an importer has invented for an API description.

Existing programs rely on those values, so they are only removed for people.
"""

import copy
import json
from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace
from typing import Any

from registry.design.definitions import schemas

from .base import ImportResult, Note
from .coercion import as_dict

Values = dict[str, Any]
_DROPPED_FIELDS = (".type", ".source", ".example", ".consumer_groups")


def keep_stated_values(parsed: ImportResult, known_events: Collection[str | None] = ()) -> ImportResult:
    """`known_events` are the names of the draft's events, which keep their envelope."""
    if parsed.format == "event" and "events" in parsed.document:
        # The subject of one CloudEvent is a sample, which its example keeps.
        events = [event | {"subject": None} for event in parsed.document["events"]]
        parsed = replace(parsed, document=parsed.document | {"events": events})
    if not parsed.descriptions:
        return parsed
    document = copy.deepcopy(parsed.document)
    guessed = {note.target_pointer for note in parsed.understood if note.kind == "guessed"}
    for contract in document.get("contracts", []):
        for row in contract.get("errors", []):
            # A description lists the provider's errors, but not what a consumer does after them.
            row.pop("action", None)
    for event in document.get("events", []):
        _keep_stated_event(event, guessed)
        if "type" not in event and event.get("name") not in known_events:
            event.setdefault("envelope", "none")
    for topic in document.get("topics", []):
        if f"topics[{topic.get('name')}].consumer_groups" in guessed:
            # The empty list still says that the described system reads this topic.
            topic["consumer_groups"] = []
    return replace(parsed, document=document, understood=tuple(_iter_remaining_notes(parsed.understood)))


def _iter_remaining_notes(notes: Iterable[Note]) -> Iterator[Note]:
    for note in notes:
        pointer = note.target_pointer
        is_dropped = pointer.startswith(("events[", "topics[")) and pointer.endswith(_DROPPED_FIELDS)
        if note.kind == "guessed" and ".errors[" in pointer:
            yield replace(note, kind="taken", text="A row of the error table. You choose its action in the draft.")
        elif note.kind != "guessed" or not is_dropped:
            yield note


def _keep_stated_event(event: Values, guessed: Collection[str]) -> None:
    dropped = [name for name in ("type", "source", "example") if f"events[{event.get('name')}].{name}" in guessed]
    for name in dropped:
        event.pop(name, None)
    example = as_dict(schemas.read(event.get("example", "{}")).value)
    if dropped and "specversion" in example:
        event["example"] = json.dumps(example.get("data"), indent=2, ensure_ascii=False)
