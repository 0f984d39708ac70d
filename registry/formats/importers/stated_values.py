"""Removes the values that an importer has invented for an API description.

Existing programs rely on those values, so they are only removed for people.
"""

import copy
import json
import re
from collections.abc import Collection, Iterator
from dataclasses import replace
from typing import Any

from registry.design.definitions import schemas

from .base import ImportResult, Note
from .coercion import as_dict
from .descriptions.cloudevents import has_known_envelope
from .system_guesses import ONE_SIDED_FORMATS

Values = dict[str, Any]
_DROPPED_FIELDS = (".type", ".source", ".example", ".consumer_groups")
_ASKED_FIELD = re.compile(r"overview\.purpose|parties\[[^]]*]")
"""The preview asks for these, so they aren't listed again as guesses."""
UNUSED_SCHEME = "No operation requires this scheme, so the contract states no authentication."


def keep_stated_values(parsed: ImportResult) -> ImportResult:
    """An event only keeps an envelope that the file states."""
    if parsed.format not in ONE_SIDED_FORMATS:
        return parsed
    document = copy.deepcopy(parsed.document)
    guessed = {note.target_pointer for note in parsed.understood if note.kind == "guessed"}
    taken = {note.target_pointer for note in parsed.understood if note.kind == "taken"}
    for contract in document.get("contracts", []):
        for row in contract.get("errors", []):
            # A description lists the provider's errors, but not what a consumer does after them.
            row.pop("action", None)
            if error_notes := parsed.error_notes.get(f"contracts[{contract.get('name')}].errors[{row.get('status')}]"):
                row["notes"] = error_notes
        if f"contracts[{contract.get('name')}].authentication" in guessed:
            contract.pop("authentication", None)
        has_socket = any(row.get("url", "").startswith("ws") for row in contract.get("base_urls", []))
        if f"contracts[{contract.get('name')}].protocol" in guessed and not has_socket:
            contract.pop("protocol", None)
    message_names = _list_message_names(parsed)
    for event in document.get("events", []):
        _keep_stated_event(event, guessed, taken, is_message=event.get("name") in message_names)
    for topic in document.get("topics", []):
        if f"topics[{topic.get('name')}].consumer_groups" in guessed:
            # The empty list still says that the described system reads this topic.
            topic["consumer_groups"] = []
    notes = [*_iter_remaining_notes(parsed.understood), *_drop_own_readers(document, parsed.understood)]
    return replace(
        parsed,
        document=document,
        understood=tuple(note for note in notes if note.kind != "left"),
        left_out=(*parsed.left_out, *(note for note in notes if note.kind == "left")),
    )


def _drop_own_readers(document: Values, notes: Collection[Note]) -> list[Note]:
    """AsyncAPI 2 files list a message under both verbs to say that it is published and can be subscribed to.

    That doesn't make the publisher its reader, unless the file names its consumer group.
    """
    unnamed_groups = {}
    for note in notes:
        if note.kind == "guessed" and note.path_in_source.endswith("/publish"):
            unnamed_groups[note.target_pointer] = note
    left_out = []
    for event in document.get("events", []):
        group_note = unnamed_groups.get(f"topics[{event.get('topic')}].consumer_groups")
        if group_note and event.get("consumed_by") == [event.get("published_by")]:
            del event["consumed_by"]
            text = f"{event.get('name')} is listed under both publish and subscribe. It is only imported as sent."
            left_out.append(replace(group_note, kind="left", target_pointer="", text=text))
    return left_out


def _list_message_names(parsed: ImportResult) -> set[str]:
    """Return the events that an AsyncAPI file describes. The others come from a schema or a sample."""
    names: set[str] = set()
    for description in parsed.descriptions:
        if description.format == "asyncapi":
            names.update(event.get("name") for event in description.document.get("events", []))
    return names


def _iter_remaining_notes(notes: Collection[Note]) -> Iterator[Note]:
    for note in notes:
        pointer = note.target_pointer
        is_dropped = pointer.startswith(("events[", "topics[")) and pointer.endswith(_DROPPED_FIELDS)
        if note.kind != "guessed":
            yield replace(note, text="The file's example.") if is_dropped and pointer.endswith(".example") else note
        elif ".errors[" in pointer:
            yield replace(note, kind="taken", text="A row of the error table. You choose its action in the draft.")
        elif pointer.endswith("].authentication"):
            yield replace(note, kind="left", text=UNUSED_SCHEME)
        elif pointer.endswith("].protocol"):
            yield replace(note, kind="left", text="Messages over HTTP: check the contract's protocol in the draft.")
        elif not is_dropped and not _ASKED_FIELD.fullmatch(pointer):
            yield note


def _keep_stated_event(event: Values, guessed: Collection[str], taken: Collection[str], *, is_message: bool) -> None:
    pointer = f"events[{event.get('name')}]"
    example = as_dict(schemas.read(event.get("example", "{}")).value)
    if f"{pointer}.example" in taken and has_known_envelope(event) and "data" in example:
        # The importer has wrapped the file's example in an envelope, with an ID and a time of its own.
        event["example"] = json.dumps(example["data"], indent=2, ensure_ascii=False)
    for name in ("type", "source", "example"):
        if f"{pointer}.{name}" in guessed:
            event.pop(name, None)
    is_sample = not is_message and "data_schema" not in event
    if is_sample:
        # The subject of one CloudEvent is a sample, which its example keeps.
        event.pop("subject", None)
    # The importers write "none" wherever a message shows no sign of CloudEvents.
    if event.pop("envelope", None) is None and (is_message or is_sample):
        event["envelope"] = "cloudevents"
