"""Converts an edited message from its displayed form back to a payload, and validates the changes. Pure functions."""

import json
import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import zip_longest
from typing import Any

from registry.dead_letters import failure_headers
from registry.dead_letters.brokers import Headers, Value
from registry.dead_letters.collection.message_ids import EVENT_ID_HEADERS
from registry.dead_letters.collection.parsing import TYPE
from registry.dead_letters.content import masking
from registry.dead_letters.content.masking import HIDDEN, Mask, MaskedHeader, MaskedPayload
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.decoding import DecodedPayload
from registry.dead_letters.edits.unmasking import Unmasker, has_stray_dots, restore_credentials
from registry.design.record.findings import InvalidRecord
from registry.support import exact_json
from registry.support.validation import Validator, is_storable, normalize_like_browser

MAX_BODY_SIZE = 1_000_000
MAX_HEADERS = 200
MAX_NUMBER_LENGTH = 25
SOURCE = ("ce_source", "ce-source", "cloudevents:source", "cloudevents_source")
LOCKED = frozenset(
    {
        *EVENT_ID_HEADERS,
        *TYPE,
        *SOURCE,
        "message-id",
        "message_id",
        "nats-msg-id",
        "amqp:user_id",
        "amqp:message_id",
        "traceparent",
        "tracestate",
        "b3",
    }
)
LOCKED_PREFIXES = ("x-b3-", "x-stream-", "redis:name:")
ENVELOPE = ("id", "source", "type", "specversion")
UNCLEAR_DOTS = "has dots, but it is unclear which hidden value they stand for"
ALTERED_DOTS = (
    "has the dots of a hidden value, but they were changed or moved",
    "Leave the dots as they were, or write the whole value.",
)
_LINE_ENDS = re.compile("(\r\n|\r|\n)")


@dataclass(frozen=True, slots=True)
class HeaderField:
    """A header as displayed in a form, with the reason why it can't be edited, or ""."""

    name: str
    value: str
    fixed_because: str = ""
    is_locked: bool = False


def is_locked(name: str) -> bool:
    """Whether a header can't be edited: those that identify the message, its event or its trace, and the broker's."""
    return name.lower() in LOCKED or name.lower().startswith(LOCKED_PREFIXES) or failure_headers.is_owned(name)


def build_field(value: Value, header: MaskedHeader) -> HeaderField:
    locked = is_locked(header.name)
    reason = "is locked" if locked else _explain_read_only_header(header.name, value)
    return HeaderField(normalize_like_browser(header.name), normalize_like_browser(header.value), reason, locked)


def explain_read_only_body(content: MaskedPayload) -> str:
    """Return why the body can't be edited as text, or ""."""
    if content.form == "hidden":
        return "is hidden as a whole"
    if content.problem:
        return "can't be decoded"
    if content.is_xml:
        return "is XML with hidden values"
    if content.form == "bytes" or not is_storable(content.body):
        return "is not text"
    return "is too long to be changed here" if content.is_cut else ""


def _explain_read_only_header(name: str, value: Value) -> str:
    """Return why a header can't be edited as text, or ""."""
    if isinstance(value, dict | list):
        return "is a table"
    is_text = not isinstance(value, bytes) or masking.is_text(value)
    return "" if is_text and is_storable(masking.format_header_value(value)) and is_storable(name) else "is not text"


def normalize_text(body: bytes | str) -> str:
    return normalize_like_browser(body.decode(errors="replace") if isinstance(body, bytes) else body)


def clean_body(validator: Validator, before: bytes, text: str, mask: Mask, is_new_event: bool) -> bytes:
    if len(text.encode()) > MAX_BODY_SIZE:
        validator.add_error("body", f"is longer than {MAX_BODY_SIZE:,} bytes", "Shorten it.")
        return before
    mask = mask.bind(PlainPayload(before))
    content = masking.mask_payload(PlainPayload(before), mask)
    old_text = before.decode(errors="replace")
    if text in (normalize_like_browser(content.body), normalize_like_browser(old_text)):
        return before
    if reason := explain_read_only_body(content):
        validator.add_error("body", reason, "Leave it as it is; headers may be changed.")
        return before
    try:
        old = masking.parse_body(before)
    except InvalidRecord:
        restored = restore_credentials(_restore_line_ends(content.body, text), old_text, mask)
        if restored is None:
            validator.add_error("body", *ALTERED_DOTS)
            return before
        return restored.encode()
    return _clean_json(validator, before, old, text, mask, is_new_event)


def _clean_json(validator: Validator, before: bytes, old: Any, text: str, mask: Mask, is_new_event: bool) -> bytes:
    try:
        new = masking.parse_body(text.encode())
    except InvalidRecord as error:
        validator.add_error("body", f"is not JSON: {error.problems[0].message}", error.problems[0].fix)
        return text.encode()
    if mask:
        new = _unmask(validator, new, old, mask)
    new_members = new if isinstance(new, dict) else {}
    for name in ENVELOPE if _is_event(old) else ():
        if new_members.get(name) != old.get(name) and not (name == "id" and is_new_event):
            validator.add_error(f"body.{name}", "is locked: it identifies the event", "Leave it unchanged.")
    return exact_json.rewrite(before, new)


def _unmask(validator: Validator, new: Any, old: Any, mask: Mask) -> Any:
    unmasker = Unmasker(new, old, mask)
    for path in unmasker.lost_paths:
        fix = "Write the value itself. In a list, move or remove items in one edit, and change them in the next."
        validator.add_error(path, UNCLEAR_DOTS, fix)
    for path in unmasker.altered_paths:
        validator.add_error(path, *ALTERED_DOTS)
    return unmasker.value


def _restore_line_ends(before: str, text: str) -> str:
    """Restore the original line endings. New lines get the most common one."""
    pieces = _LINE_ENDS.split(before)
    old, ends = pieces[::2], pieces[1::2]
    new = text.split("\n")
    shorter = min(len(old), len(new))
    head = next((index for index in range(shorter) if old[index] != new[index]), shorter)
    rest = shorter - head
    tail = next((index for index in range(rest) if old[-1 - index] != new[-1 - index]), rest)
    default_end = Counter(ends).most_common(1)[0][0] if ends else "\n"
    first = ends[: min(head, len(new) - 1)]
    last = ends[len(ends) - min(tail, len(ends), len(new) - 1 - len(first)) :]
    between = [default_end] * (len(new) - 1 - len(first) - len(last))
    return "".join(line + end for line, end in zip_longest(new, [*first, *between, *last], fillvalue=""))


def clean_headers(validator: Validator, before: Headers, submitted: Sequence[tuple[str, str]], mask: Mask) -> Headers:
    if len(submitted) > max(MAX_HEADERS, len(before)):
        validator.add_error("headers", f"are more than {MAX_HEADERS}", "Leave some out.")
        return before
    masked_headers = masking.mask_payload(PlainPayload(b"", before), mask).headers
    unmatched = [
        (header, normalize_like_browser(masked_header.name), normalize_like_browser(masked_header.value))
        for header, masked_header in zip(before, masked_headers, strict=True)
    ]
    matches: list[tuple[str, Value] | None] = []
    for name, value in submitted:
        same = next(
            (
                candidate
                for candidate in unmatched
                if candidate[1:] == (normalize_like_browser(name), normalize_like_browser(value))
            ),
            None,
        )
        if same:
            unmatched.remove(same)
        matches.append(same[0] if same else None)
    after = [
        same or _clean_header(validator, name, value, [old_header for old_header, *_ in unmatched], mask)
        for (name, value), same in zip(submitted, matches, strict=True)
    ]
    for name in sorted({name for (name, _), *_ in unmatched if is_locked(name)} - {new_name for new_name, _ in after}):
        validator.add_error(f"headers.{name}", "is locked", "Leave it unchanged.")
    return tuple(after)


def _clean_header(
    validator: Validator, name: str, value: str, unmatched: Sequence[tuple[str, Value]], mask: Mask
) -> tuple[str, Value]:
    """Return a header that is new, or that replaces one of the headers in `unmatched`."""
    name = validator.clean_line("headers", name, max_length=300)
    old_value = next((old for old_name, old in unmatched if old_name == name), "")
    old_text = masking.format_header_value(old_value)
    if is_locked(name):
        validator.add_error(f"headers.{name}", "is locked", "Leave it unchanged.")
    elif HIDDEN in value or (
        mask
        and has_stray_dots(
            value, old_text, is_hidden=mask.hides_header(name) or mask.credentials.hides_header(name, old_value)
        )
    ):
        validator.add_error(f"headers.{name}", UNCLEAR_DOTS, "Write the value itself.")
    elif reason := _explain_read_only_header(name, old_value):
        validator.add_error(f"headers.{name}", reason, "Leave it unchanged, or remove it.")
    return name, _convert_like(
        old_value, validator.clean_text(f"headers.{name}", value, max_length=20_000, required=False, verbatim=True)
    )


def _convert_like(old_value: Value, text: str) -> Value:
    """Convert the text to the type of the original value: a number, a boolean or bytes."""
    if isinstance(old_value, bytes):
        return text.encode(errors="replace")
    if isinstance(old_value, int | float) and len(text) < MAX_NUMBER_LENGTH:
        try:
            number = json.loads(text)
        except ValueError:
            return text
        return number if type(number) is type(old_value) and abs(number) < 2**63 else text
    return text


def set_event_id(event: DecodedPayload, wire_id: str) -> DecodedPayload:
    """Set the new ID in each place where the event contains its ID."""
    id_headers = (*EVENT_ID_HEADERS, "message-id", "message_id", "amqp:message_id")
    headers = tuple((name, wire_id if name.lower() in id_headers else value) for name, value in event.headers)
    try:
        value = masking.parse_body(event.body)
    except InvalidRecord:
        return replace(event, headers=headers)
    if not _is_event(value):
        return replace(event, headers=headers)
    return replace(event, headers=headers, body=exact_json.rewrite(event.body, {**value, "id": wire_id}))


def _is_event(value: Any) -> bool:
    return isinstance(value, dict) and isinstance(value.get("specversion"), str)
