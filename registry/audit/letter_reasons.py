"""Decides who reads a reason about dead letters, which may quote a masked value (ADR 83).

People who may reveal masked values read it as it was written. Auditors read it without the masked values of its
source's messages, once it has been compared with them. So do the other readers of a source that has no masks.

A span is the start and end of a masked value in a reason. The comparison stores them, and they are shown as dots.
"""

import hashlib
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import batched
from typing import Any

from django.db.models import Q, QuerySet

from registry.access import permissions, withholding
from registry.access.permissions.rights import ReasonAccess
from registry.design import card_numbers
from registry.design.record.documents import to_canonical_bytes
from registry.models import (
    DeadLetter,
    DeadLetterSource,
    Event,
    LetterMove,
    LetterReason,
    PayloadEdit,
    Person,
    RedriveJob,
)

DOTS = "•••••"
HIDDEN = "The reason is hidden, because it may quote a masked value."
DAMAGED = "The reason is missing, or doesn't match its hash."
NO_REASON = "Redriven without a reason"
"""What a redrive has as its reason if a person gave none."""
HASH_KEYS = {"reason_sha256": "reason", "override_reason_sha256": "override_reason"}
"""The keys of hashes in an event, and the names under which their texts are shown."""
TEXT_KEYS = {"reason": "reason", "why": "reason", "note": "reason", "override_reason": "override_reason"}
"""The same for the texts themselves, which events had before 0.13.0."""
BATCH_SIZE = 2_000
_SOURCE = re.compile(r"/source/(\d+)(?:/(?:letter|redrive)/\d+)?$")
Key = tuple[int, int | None, str]
"""A source, a redrive if the reason is about one, and the text."""


def compute_hash(salt: str, text: str) -> str:
    return hashlib.sha256(f"{salt}{text}".encode()).hexdigest()


def hide_card_numbers(text: str) -> str:
    return _hide_spans(text, ())


def hide_in_redrives(jobs: Collection[RedriveJob], reader: Person) -> None:
    """Replace the reasons of these redrives by what the user may read of them. Don't save them afterwards."""
    keys = []
    for job in jobs:
        keys += [(job.source_id, job.pk, getattr(job, name)) for name in _list_typed_fields(job)]
    texts = _load_readable(keys, Q(redrive_id__in=[job.pk for job in jobs]), reader)
    for job in jobs:
        for name in _list_typed_fields(job):
            setattr(job, name, texts[job.source_id, job.pk, getattr(job, name)])


def _list_typed_fields(job: RedriveJob) -> list[str]:
    names = ["reason", "override_reason"]
    if job.question != RedriveJob.Question.PAUSED:
        names.append("paused_because")
    return [name for name in names if getattr(job, name) not in ("", NO_REASON)]


def hide_in_moves(source: DeadLetterSource, moves: Iterable[LetterMove], reader: Person) -> None:
    """Like `hide_in_redrives`. The registry itself words why a message joins or leaves a redrive."""
    typed_moves = [
        move for move in moves if move.by_id and move.why and DeadLetter.State.QUEUED not in (move.was, move.became)
    ]
    _hide_in_rows(source, typed_moves, "why", reader)


def hide_in_edits(source: DeadLetterSource, edits: Iterable[PayloadEdit], reader: Person) -> None:
    """Like `hide_in_redrives`."""
    _hide_in_rows(source, list(edits), "reason", reader)


def _hide_in_rows(
    source: DeadLetterSource, rows: Sequence[LetterMove | PayloadEdit], name: str, reader: Person
) -> None:
    keys: list[Key] = [(source.pk, None, getattr(row, name)) for row in rows]
    texts = _load_readable(keys, Q(letter_ids__overlap=[row.letter_id for row in rows]), reader)
    for row, key in zip(rows, keys, strict=True):
        setattr(row, name, texts[key])


def _load_readable(keys: Collection[Key], is_about_rows: Q, reader: Person) -> dict[Key, str]:
    if not keys:
        return {}
    access = permissions.get_reason_access(reader)
    if access == ReasonAccess.AS_WRITTEN:
        return {key: hide_card_numbers(key[2]) for key in keys}
    reasons = LetterReason.objects.filter(
        is_about_rows, source__in={key[0] for key in keys}, text__in={key[2] for key in keys}
    )
    if access == ReasonAccess.IN_UNMASKED_SOURCES:
        reasons = reasons.filter(source__in=permissions.select_readable_sources(reader).filter(masked=[]))
    spans_by_key = _load_spans(reasons)
    texts = {}
    for key in keys:
        spans = spans_by_key.get(key)
        texts[key] = HIDDEN if spans is None else _hide_spans(key[2], spans)
    return texts


def _load_spans(reasons: QuerySet[LetterReason]) -> dict[Key, list[list[int]] | None]:
    """Return None for a text of which not every use has been compared.

    The stored texts are read, so a text with a withheld part isn't found, and stays hidden.
    """
    rows = reasons.values_list("source", "redrive_id", "text", "state", "masked_spans").distinct()
    with withholding.read_originals(are_shown=False):
        uses = list(rows)
    spans_by_key: dict[Key, list[list[int]] | None] = {}
    for source_id, redrive_id, text, state, spans in uses:
        key = (source_id, redrive_id, text)
        earlier_spans = spans_by_key.get(key, [])
        is_compared = earlier_spans is not None and state == LetterReason.State.COMPARED
        spans_by_key[key] = [*(earlier_spans or ()), *spans] if is_compared else None
    return spans_by_key


def add_to_events(log: Iterable[Event], reader: Person) -> Iterator[Event]:
    """Yield the events with their `reasons`. An old event loses a text that the user may not read as it is logged."""
    for batch in batched(log, BATCH_SIZE, strict=False):
        events = [event for event in batch if event.actor_id and event.kind.startswith(("letter.", "redrive."))]
        access = permissions.get_reason_access(reader) if events else None
        if access in (ReasonAccess.AS_WRITTEN, ReasonAccess.COMPARED):
            _add_hashed_texts(events, access)
            _hide_logged_texts(events, reader)
        else:
            _hide_logged_texts(events, None)
        yield from batch


def _add_hashed_texts(events: list[Event], access: ReasonAccess) -> None:
    hashes = []
    for event in events:
        details = event.details
        hashes += [(event, name, details[key]) for key, name in HASH_KEYS.items() if key in details]
    with withholding.read_originals(are_shown=False):
        reasons = LetterReason.objects.defer("letter_ids").in_bulk({digest for *_, digest in hashes})
    for event, name, digest in hashes:
        event.reasons = {**event.reasons, name: _read(reasons.get(digest), access)}


def _read(reason: LetterReason | None, access: ReasonAccess) -> str:
    if reason is None or compute_hash(reason.salt, reason.text) != reason.sha256:
        return DAMAGED
    if access == ReasonAccess.AS_WRITTEN:
        text = hide_card_numbers(reason.text)
    elif reason.state == LetterReason.State.COMPARED:
        text = _hide_spans(reason.text, reason.masked_spans)
    else:
        return HIDDEN
    for withheld in withholding.get_hidden_texts():
        text = withheld.replace(text, withheld.marker)
    return text


def _hide_logged_texts(events: list[Event], reader: Person | None) -> None:
    """Without a reader, hide them all."""
    keys_by_event = {event: _list_logged_texts(event) for event in events}
    all_keys = [key for keys in keys_by_event.values() for key in keys.values()]
    texts = _load_readable(all_keys, Q(), reader) if reader else {}
    for event, keys in keys_by_event.items():
        replacements: dict[str, Any] = {}
        for name, key in keys.items():
            if key in texts:
                event.reasons = {**event.reasons, TEXT_KEYS[name]: texts[key]}
            if texts.get(key) != key[2]:
                replacements[name] = HIDDEN
        if replacements:
            event.data = to_canonical_bytes(event.details | replacements).decode()


def _list_logged_texts(event: Event) -> dict[str, Key]:
    details = event.details
    match = _SOURCE.search(event.subject)
    source_id = int(match[1]) if match else 0
    keys = {}
    for name in TEXT_KEYS:
        # The `note` of `letter.noted` is a number.
        if isinstance(text := details.get(name), str) and text not in ("", NO_REASON):
            keys[name] = (source_id, details.get("redrive"), text)
    return keys


def _hide_spans(text: str, spans: Iterable[Sequence[int]]) -> str:
    """Hide card numbers too, because the reasons of earlier releases may have some."""
    parts = []
    position = 0
    for start, end in sorted([*map(tuple, spans), *card_numbers.find_possible_spans(text)]):
        if start >= position:
            parts += [text[position:start], DOTS]
        position = max(position, end)
    return "".join(parts) + text[position:]
