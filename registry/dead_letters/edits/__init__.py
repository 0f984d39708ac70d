"""Edits of messages before a redrive: validated, and stored next to the original."""

import uuid
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from django.db import transaction
from django.db.models import QuerySet
from django.utils import timezone

from registry import permissions
from registry.dead_letters import actions, designs, masking, parsing, payloads
from registry.dead_letters.brokers import Found, Headers
from registry.dead_letters.edits import edit_diff, validation
from registry.dead_letters.edits.edit_diff import EditDiff
from registry.dead_letters.edits.validation import ShownField
from registry.dead_letters.masking import Mask, Shown, ShownHeader
from registry.dead_letters.parsing import Terms
from registry.dead_letters.payloads import Opened
from registry.errors import Conflict
from registry.models import DeadLetter, PayloadEdit, Person
from registry.services import locks
from registry.services.audit import events
from registry.services.text import MAX_REMARK_LENGTH, Validator, normalize_like_browser, truncate

ORIGINAL = 0
"""The base of an edit that starts from the original message."""
State = DeadLetter.State


class EditedMeanwhile(Conflict):
    """Another user edited the message since this edit was started."""

    def __init__(self, newest: PayloadEdit) -> None:
        super().__init__(
            f"{newest.by.name} edited it in the meantime.", "Compare both edits. Then save yours, or start from theirs."
        )
        self.newest = newest


@dataclass(frozen=True, slots=True)
class Start:
    """The content an edit starts from: the newest edit, which would be sent, or the original message."""

    base: int
    newest: PayloadEdit | None
    shown: Shown
    fixed_because: str
    """Why the body can't be edited; "" if it can."""
    headers: tuple[ShownField, ...]


def start(letter: DeadLetter, *, base: int | None = None, by: Person) -> Start:
    """Start an edit from edit `base`, from ORIGINAL, or by default from what would be sent. Raises Conflict if the
    content was deleted.
    """
    permissions.require_letter_editor(by)
    newest = _newest(letter)
    key = base if base is not None else newest.pk if newest else ORIGINAL
    begun = _begun(letter, key)
    shown = masking.shown(begun.opened, Mask(letter.source.masked).bind(begun.original))
    fields = zip(begun.opened.headers, shown.headers, strict=True)
    headers = tuple(validation.field(value, each) for (_, value), each in fields)
    return Start(key, newest, shown, validation.fixed_body(shown), headers)


def against(theirs: Start, body: str | None, headers: Sequence[tuple[str, str]]) -> EditDiff:
    """Compare unsaved input with another edit."""
    named = tuple(ShownHeader(each.name, each.value) for each in theirs.headers)
    shown = replace(theirs.shown, body=normalize_like_browser(theirs.shown.body), headers=named)
    return edit_diff.typed(
        shown,
        body and normalize_like_browser(body),
        [(normalize_like_browser(name), normalize_like_browser(value)) for name, value in headers],
    )


def require_editable(letter: DeadLetter) -> None:
    if letter.state not in (State.OPEN, State.PARKED):
        raise Conflict(f"It is {letter.get_state_display().lower()}.", "Only open and parked messages can be edited.")


@transaction.atomic
def edit(
    letter: DeadLetter,
    *,
    body: bytes | str | None,
    headers: Sequence[tuple[str, str]],
    reason: str,
    is_new_event: bool = False,
    base: int = ORIGINAL,
    seen: int = ORIGINAL,
    by: Person,
) -> PayloadEdit:
    """Save what a redrive sends instead of the original. The message keeps its id, unless the edit makes it a new
    event.

    Body and headers are given as displayed: a mask stands for the hidden value in its place, and None keeps the body.
    `base` is the edit the user started from, and `seen` the newest edit the user has seen.
    """
    permissions.require_letter_editor(by)
    reading = Validator()
    reason = reading.line("reason", reason, max_length=MAX_REMARK_LENGTH)
    locks.lock_integration(letter.source.integration_id)
    held = DeadLetter.objects.select_for_update(no_key=True).get(pk=letter.pk)
    held.source = letter.source
    require_editable(held)
    newest = _newest(held)
    if newest and newest.pk != seen:
        raise EditedMeanwhile(newest)
    begun = _begun(held, base)
    before, mask = begun.opened, Mask(held.source.masked).bind(begun.original, begun.opened)
    after = replace(
        before,
        body=before.body
        if body is None
        else validation.body(reading, before.body, validation.text(body), mask, is_new_event),
        headers=validation.headers(reading, before.headers, headers, mask),
    )
    validation.check_encoding(reading, before.body, after)
    reading.done()
    wire_id = f"reg:{uuid.uuid4()}" if is_new_event else begun.wire_id
    sent = _begun(held, newest.pk) if newest else begun
    if (after, wire_id) == (sent.opened, sent.wire_id):
        raise Conflict("No changes.", "Make a change, or redrive the message as it is.")
    after = validation.named(after, wire_id) if is_new_event else after
    made = PayloadEdit.objects.create(
        letter=held,
        by=by,
        at=timezone.now(),
        reason=reason,
        wire_id=wire_id,
        schema_problem=_schema_problem(held, after),
        summary=truncate(edit_diff.between(begun.original, after, mask.names).summary, 300),
        **payloads.closed(held, after.body, after.headers),
    )
    told = {
        "letter": held.pk,
        "edit": made.pk,
        "base": base or None,
        "reason": reason,
        "is_new_event": is_new_event,
        "sha256": {"before": payloads.sha256(before.body), "after": made.sha256},
        "headers": _changed(before.headers, after.headers),
    }
    subject = f"{actions.subject(held.source)}/letter/{held.pk}"
    events.record("letter.edited", by=by, integration=held.source.integration, subject=subject, data=told)
    return made


@dataclass(frozen=True, slots=True)
class Begun:
    """A payload, the id it is sent with, and the unedited payload."""

    opened: Opened
    wire_id: str
    original: Opened


def newest(letters: Iterable[Any]) -> QuerySet[PayloadEdit]:
    """Return the newest edit of each message, which would be sent, without content. Accepts messages or their keys."""
    found = PayloadEdit.objects.filter(letter__in=letters).order_by("letter_id", "-pk").distinct("letter_id")
    return found.select_related("by").defer("body", "headers")


def _newest(letter: DeadLetter) -> PayloadEdit | None:
    return letter.edits.select_related("by").order_by("-pk").first()


def _begun(letter: DeadLetter, base: int) -> Begun:
    original = payloads.opened(letter)
    if base == ORIGINAL:
        return Begun(original, payloads.open_wire_id(letter), original)
    found = letter.edits.filter(pk=base).first() if base < 2**63 else None
    if found is None:
        raise Conflict("The edit this form started from no longer exists.", "Start from the original message.")
    found.letter = letter
    return Begun(payloads.opened_edit(found, original=original), found.wire_id, original)


def edit_diffs_of(letter: DeadLetter, made: Iterable[PayloadEdit], *, by: Person) -> dict[int, EditDiff]:
    """Return what each of these edits changes in the original message, by the edit's key. Empty if the payload can't be
    decrypted.
    """
    permissions.require_message_reader(by, letter.source_id)
    try:
        original = payloads.opened(letter)
        return {each.pk: _edit_diff(letter, each, original) for each in made}
    except Conflict:
        return {}


def _edit_diff(letter: DeadLetter, edit: PayloadEdit, original: Opened) -> EditDiff:
    edit.letter = letter
    return edit_diff.between(original, payloads.opened_edit(edit, original=original), letter.source.masked)


def _schema_problem(letter: DeadLetter, after: Opened) -> str | None:
    source = letter.source
    terms = Terms.of(designs.served_design(source), source.topic, masked=source.masked)
    return parsing.schema_problem(Found("", after.body, after.headers), terms)


def _changed(before: Headers, after: Headers) -> list[str]:
    was, now = ({name: masking.text(value) for name, value in each} for each in (before, after))
    return sorted(truncate(name, 300) for name in was.keys() | now.keys() if was.get(name) != now.get(name))
