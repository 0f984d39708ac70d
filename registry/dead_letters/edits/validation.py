"""Converts an edited message from its displayed form back to a payload, and validates the changes. Pure functions."""

import codecs
import json
import re
from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import zip_longest
from typing import Any

from registry.dead_letters import exact_json, failure_headers, masking
from registry.dead_letters.brokers import Headers, Value, first
from registry.dead_letters.edits.unmasking import Unmasking
from registry.dead_letters.masking import HIDDEN, Mask, Shown, ShownHeader
from registry.dead_letters.parsing import CONTENT_TYPE, ID, TYPE
from registry.dead_letters.payloads import Opened
from registry.record.findings import InvalidRecord
from registry.services.text import Validator, is_storable, normalize_like_browser

MAX_BODY_SIZE = 1_000_000
MAX_HEADERS = 200
MAX_NUMBER_LENGTH = 25
SOURCE = ("ce_source", "ce-source", "cloudevents:source", "cloudevents_source")
LOCKED = frozenset(
    {
        *ID,
        *TYPE,
        *SOURCE,
        "message-id",
        "nats-msg-id",
        "amqp:user_id",
        "amqp:message_id",
        "traceparent",
        "tracestate",
        "b3",
    }
)
LOCKED_BEGINNINGS = ("x-b3-", "x-stream-", "redis:name:")
ENVELOPE = ("id", "source", "type", "specversion")
_CHARSET = re.compile(r'charset="?([\w-]{1,40})', re.IGNORECASE)
_LINE_ENDS = re.compile("(\r\n|\r|\n)")


@dataclass(frozen=True, slots=True)
class ShownField:
    """A header as displayed in a form, with the reason why it can't be edited, or ""."""

    name: str
    value: str
    fixed_because: str = ""
    is_locked: bool = False


def is_locked(name: str) -> bool:
    """Whether a header can't be edited: those that identify the message, its event or its trace, and the broker's."""
    return name.lower() in LOCKED or name.lower().startswith(LOCKED_BEGINNINGS) or failure_headers.is_owned(name)


def field(value: Value, shown: ShownHeader) -> ShownField:
    locked = is_locked(shown.name)
    because = "is locked" if locked else _fixed_header(shown.name, value)
    return ShownField(normalize_like_browser(shown.name), normalize_like_browser(shown.value), because, locked)


def fixed_body(shown: Shown) -> str:
    """Return why the body can't be edited as text, or ""."""
    if shown.form == "hidden":
        return "is hidden as a whole"
    if shown.form == "bytes" or not is_storable(shown.body):
        return "is not text"
    return "is too long to be changed here" if shown.is_cut else ""


def _fixed_header(name: str, value: Value) -> str:
    """Return why a header can't be edited as text, or ""."""
    if isinstance(value, dict | list):
        return "is a table"
    is_text = not isinstance(value, bytes) or masking.is_text(value)
    return "" if is_text and is_storable(masking.text(value)) and is_storable(name) else "is not text"


def text(body: bytes | str) -> str:
    return normalize_like_browser(body.decode(errors="replace") if isinstance(body, bytes) else body)


def body(reading: Validator, before: bytes, given: str, mask: Mask, is_new_event: bool) -> bytes:
    if len(given.encode()) > MAX_BODY_SIZE:
        reading.add_error("body", f"is longer than {MAX_BODY_SIZE:,} bytes", "Shorten it.")
        return before
    mask = mask.bind(Opened(before))
    seen, plain = masking.shown(Opened(before), mask), before.decode(errors="replace")
    if given in (normalize_like_browser(seen.body), normalize_like_browser(plain)):
        return before
    if why := fixed_body(seen):
        reading.add_error("body", why, "Leave it as it is; headers may be changed.")
        return before
    try:
        old = masking.parsed(before)
    except InvalidRecord:
        return _with_line_ends_of(plain, given).encode()
    return _json(reading, before, old, given, mask, is_new_event)


def _json(reading: Validator, before: bytes, old: Any, given: str, mask: Mask, is_new_event: bool) -> bytes:
    try:
        new = masking.parsed(given.encode())
    except InvalidRecord as refused:
        reading.add_error("body", f"is not JSON: {refused.problems[0].message}", refused.problems[0].fix)
        return given.encode()
    made = Unmasking(new, old, mask) if mask else None
    for path in made.lost if made else ():
        reading.add_error(path, "refers to a value that doesn't exist", "Enter the value, or leave the list unchanged.")
    new = made.value if made else new
    now = new if isinstance(new, dict) else {}
    for name in ENVELOPE if _is_event(old) else ():
        if now.get(name) != old.get(name) and not (name == "id" and is_new_event):
            reading.add_error(f"body.{name}", "is locked: it identifies the event", "Leave it unchanged.")
    return exact_json.rewrite(before, new)


def check_encoding(reading: Validator, before: bytes, after: Opened) -> None:
    """Refuse characters that would be written as UTF-8 into a body that is labelled with another encoding."""
    if not before.isascii() or after.body.isascii():
        return
    charset = _CHARSET.search(first(after.headers, *CONTENT_TYPE))
    encoding = charset[1] if charset else first(after.headers, "amqp:content_encoding")
    with suppress(LookupError, ValueError):
        if codecs.lookup(encoding).name != "utf-8":
            reading.add_error("body", f"is labelled as {encoding}, but edits are UTF-8", "Use only ASCII characters.")


def _with_line_ends_of(before: str, given: str) -> str:
    """Restore the original line endings. New lines get the most common one."""
    pieces = _LINE_ENDS.split(before)
    old, ends = pieces[::2], pieces[1::2]
    new = given.split("\n")
    shorter = min(len(old), len(new))
    head = next((place for place in range(shorter) if old[place] != new[place]), shorter)
    rest = shorter - head
    tail = next((place for place in range(rest) if old[-1 - place] != new[-1 - place]), rest)
    usual = Counter(ends).most_common(1)[0][0] if ends else "\n"
    first = ends[: min(head, len(new) - 1)]
    last = ends[len(ends) - min(tail, len(ends), len(new) - 1 - len(first)) :]
    between = [usual] * (len(new) - 1 - len(first) - len(last))
    return "".join(line + end for line, end in zip_longest(new, [*first, *between, *last], fillvalue=""))


def headers(reading: Validator, before: Headers, given: Sequence[tuple[str, str]], mask: Mask) -> Headers:
    if len(given) > max(MAX_HEADERS, len(before)):
        reading.add_error("headers", f"are more than {MAX_HEADERS}", "Leave some out.")
        return before
    shown = masking.shown(Opened(b"", before), mask).headers
    left = [
        (each, normalize_like_browser(was.name), normalize_like_browser(was.value))
        for each, was in zip(before, shown, strict=True)
    ]
    kept: list[tuple[str, Value] | None] = []
    for name, value in given:
        same = next(
            (each for each in left if each[1:] == (normalize_like_browser(name), normalize_like_browser(value))), None
        )
        if same:
            left.remove(same)
        kept.append(same[0] if same else None)
    after = [
        same or _header(reading, name, value, [was for was, *_ in left])
        for (name, value), same in zip(given, kept, strict=True)
    ]
    for name in sorted({name for (name, _), *_ in left if is_locked(name)} - {each for each, _ in after}):
        reading.add_error(f"headers.{name}", "is locked", "Leave it unchanged.")
    return tuple(after)


def _header(reading: Validator, name: str, value: str, left: Sequence[tuple[str, Value]]) -> tuple[str, Value]:
    """Return a header that is new, or that replaces one of the headers in `left`."""
    name = reading.line("headers", name, max_length=300)
    was = next((old for each, old in left if each == name), "")
    if is_locked(name):
        reading.add_error(f"headers.{name}", "is locked", "Leave it unchanged.")
    elif HIDDEN in value:
        reading.add_error(f"headers.{name}", "refers to a value that doesn't exist", "Write the value.")
    elif why := _fixed_header(name, was):
        reading.add_error(f"headers.{name}", why, "Leave it unchanged, or remove it.")
    return name, _like(was, reading.clean_text(f"headers.{name}", value, max_length=20_000, required=False))


def _like(was: Value, text: str) -> Value:
    """Convert the text to the type of the original value: a number, a boolean or bytes."""
    if isinstance(was, bytes):
        return text.encode(errors="replace")
    if isinstance(was, int | float) and len(text) < MAX_NUMBER_LENGTH:
        try:
            now = json.loads(text)
        except ValueError:
            return text
        return now if type(now) is type(was) and abs(now) < 2**63 else text
    return text


def named(event: Opened, wire_id: str) -> Opened:
    """Set the new id in each place where the event contains its id."""
    id_headers = (*ID, "message-id", "amqp:message_id")
    headers = tuple((name, wire_id if name.lower() in id_headers else value) for name, value in event.headers)
    try:
        value = masking.parsed(event.body)
    except InvalidRecord:
        return replace(event, headers=headers)
    if not _is_event(value):
        return replace(event, headers=headers)
    return replace(event, headers=headers, body=exact_json.rewrite(event.body, {**value, "id": wire_id}))


def _is_event(value: Any) -> bool:
    return isinstance(value, dict) and isinstance(value.get("specversion"), str)
