"""Edits of messages before a redrive: validated, and stored next to the original."""

import uuid
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from django.db import transaction
from django.db.models import Count, F, Q, QuerySet
from django.utils import timezone

from registry.access import permissions
from registry.audit import letter_reasons
from registry.dead_letters import actions, reasons
from registry.dead_letters.brokers import BrokerMessage, Headers
from registry.dead_letters.collection import parsing
from registry.dead_letters.collection.parsing import TopicDesign
from registry.dead_letters.content import masking, payloads, watermill_entries
from registry.dead_letters.content.masking import Mask, MaskedHeader, MaskedPayload
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.dead_letters.decoding import DecodedPayload, EncodeError
from registry.dead_letters.edits import edit_diff, validation
from registry.dead_letters.edits.edit_diff import EditDiff
from registry.dead_letters.edits.validation import HeaderField
from registry.design.attached_files import compute_digest
from registry.design.record.findings import Problem
from registry.models import DeadLetter, DeadLetterSource, PayloadEdit, Person, locks
from registry.models.dead_letters.letters import GENERATED_ID
from registry.support.errors import Conflict, Invalid
from registry.support.validation import MAX_REMARK_LENGTH, Validator, normalize_like_browser, truncate

ORIGINAL = 0
"""The base of an edit that starts from the original message."""
State = DeadLetter.State
# A hidden ID is stored as a digest, so a difference alone doesn't show that an edit's ID is new.
HAS_NEW_ID = Q(wire_id__startswith=GENERATED_ID) & ~Q(wire_id=F("letter__wire_id"))


class EditedMeanwhile(Conflict):
    """Another user edited the message since this edit was started."""

    def __init__(self, newest: PayloadEdit) -> None:
        super().__init__(
            f"{newest.by.name} edited it in the meantime.", "Compare both edits. Then save yours, or start from theirs."
        )
        self.newest = newest


@dataclass(frozen=True, slots=True)
class EditStart:
    """The content an edit starts from: the newest edit, which would be sent, or the original message."""

    base: int
    newest: PayloadEdit | None
    payload: MaskedPayload
    fixed_because: str
    """Why the body can't be edited; "" if it can."""
    headers: tuple[HeaderField, ...]


def start(letter: DeadLetter, *, base: int | None = None, by: Person) -> EditStart:
    """Start an edit from edit `base`, from ORIGINAL, or by default from what would be sent. Raises Conflict if the
    content was deleted.
    """
    permissions.require_letter_editor(by)
    newest = _get_newest(letter)
    newest_key = newest.pk if newest else ORIGINAL
    key = newest_key if base is None else base
    base_payload = _load_base(letter, key)
    content = masking.mask_payload(base_payload.opened, Mask(letter.source.masked).bind(base_payload.original))
    fields = zip(base_payload.opened.headers, content.headers, strict=True)
    headers = tuple(validation.build_field(value, header) for (_, value), header in fields)
    return EditStart(key, newest, content, validation.explain_read_only_body(content), headers)


def compare_input(theirs: EditStart, body: str | None, headers: Sequence[tuple[str, str]]) -> EditDiff:
    """Compare unsaved input with another edit."""
    their_headers = tuple(MaskedHeader(header.name, header.value) for header in theirs.headers)
    their_content = replace(theirs.payload, body=normalize_like_browser(theirs.payload.body), headers=their_headers)
    return edit_diff.compare_input(
        their_content,
        body and normalize_like_browser(body),
        [(normalize_like_browser(name), normalize_like_browser(value)) for name, value in headers],
    )


def require_editable(letter: DeadLetter) -> None:
    if letter.state not in (State.OPEN, State.PARKED):
        raise Conflict(letter.describe_state(), "Only open and parked messages can be edited.")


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
    """Save what a redrive sends instead of the original. The message keeps its ID, unless the edit makes it a new
    event.

    Body and headers are given as displayed: a mask stands for the hidden value in its place, and None keeps the body.
    `base` is the edit the user started from, and `seen` the newest edit the user has seen.
    """
    permissions.require_letter_editor(by)
    validator = Validator()
    reason = validator.clean_line("reason", reason, max_length=MAX_REMARK_LENGTH)
    locks.lock_owner(letter.source)
    locked_letter = DeadLetter.objects.select_for_update(no_key=True).get(pk=letter.pk)
    locked_letter.source = letter.source
    require_editable(locked_letter)
    newest = _get_newest(locked_letter)
    if newest and newest.pk != seen:
        raise EditedMeanwhile(newest)
    base_payload = _load_base(locked_letter, base)
    before = base_payload.opened
    mask = Mask(locked_letter.source.masked).bind(base_payload.original, base_payload.opened)
    after = replace(
        before,
        body=before.body
        if body is None
        else validation.clean_body(validator, before.body, validation.normalize_text(body), mask, is_new_event),
        headers=validation.clean_headers(validator, before.headers, headers, mask),
    )
    validator.raise_if_invalid()
    wire_id = f"reg:{uuid.uuid4()}" if is_new_event else base_payload.wire_id
    current_payload = _load_base(locked_letter, newest.pk) if newest else base_payload
    if (after, wire_id) == (current_payload.opened, current_payload.wire_id):
        raise Conflict("No changes.", "Make a change, or redrive the message as it is.")
    after = validation.set_event_id(after, wire_id) if is_new_event else after
    encoded = _encode(letter.source, base_payload, after)
    payload_edit = PayloadEdit.objects.create(
        letter=locked_letter,
        by=by,
        at=timezone.now(),
        # The reason may quote a new masked value, which the stored message doesn't have.
        reason=truncate(letter_reasons.hide_card_numbers(mask.bind(after).redact(reason)), MAX_REMARK_LENGTH),
        wire_id=wire_id,
        schema_problem=parsing.find_schema_problem(locked_letter, encoded),
        summary=truncate(edit_diff.compare(base_payload.original, after, mask.names).summary, 300),
        **payloads.encrypt_edit(locked_letter, encoded.body, encoded.headers),
    )
    _record_edit(payload_edit, base_payload, after, base=base, is_new_event=is_new_event)
    return payload_edit


@transaction.atomic
def restore_first(letter: DeadLetter, *, by: Person) -> PayloadEdit:
    """Have a redrive send the message as it was when it first failed. That is an edit, with the same approvals."""
    permissions.require_letter_editor(by)
    locks.lock_owner(letter.source)
    letter = DeadLetter.objects.select_for_update(no_key=True).get(pk=letter.pk)
    require_editable(letter)
    first_letter = letter.root or letter
    first = payloads.decrypt(first_letter)
    current = _load_base(letter, ORIGINAL)
    restored = SourceSchemas(letter.source).decode(first)
    payload_edit = PayloadEdit.objects.create(
        letter=letter,
        by=by,
        at=timezone.now(),
        reason="Restored as it was when it first failed.",
        wire_id=payloads.decrypt_wire_id(first_letter),
        schema_problem=first_letter.schema_problem,
        summary=truncate(edit_diff.compare(current.original, restored, letter.source.masked).summary, 300),
        **payloads.encrypt_edit(letter, first.body, first.headers),
    )
    _record_edit(payload_edit, current, restored, base=ORIGINAL, is_new_event=False)
    return payload_edit


def _record_edit(
    payload_edit: PayloadEdit, before: BasePayload, after: PlainPayload, *, base: int, is_new_event: bool
) -> None:
    event_data = {
        "letter": payload_edit.letter_id,
        "edit": payload_edit.pk,
        "base": base or None,
        "reason_sha256": reasons.store(payload_edit.letter.source, payload_edit.reason, [payload_edit.letter_id]),
        "is_new_event": is_new_event,
        "sha256": {"before": compute_digest(before.encoded_body), "after": payload_edit.sha256},
        "headers": _list_changed_headers(before.opened.headers, after.headers),
    }
    actions.record_letter_event(payload_edit.letter, "letter.edited", event_data, by=payload_edit.by)


@dataclass(frozen=True, slots=True)
class BasePayload:
    """A payload, the ID it is sent with, and the unedited payload."""

    opened: DecodedPayload
    wire_id: str
    original: DecodedPayload
    encoded_body: bytes
    """The body of `opened` as it is sent."""


def select_newest(letters: Iterable[Any]) -> QuerySet[PayloadEdit]:
    """Return the newest edit of each message, which would be sent, without content. Accepts messages or their keys."""
    edits = PayloadEdit.objects.filter(letter__in=letters).order_by("letter_id", "-pk").distinct("letter_id")
    return edits.select_related("by").defer("body", "headers")


def count_ids(edit_keys: QuerySet[Any, Any]) -> dict[str, int]:
    """Count the edits that are sent with an `old` ID, and those with a `new` one."""
    payload_edits = PayloadEdit.objects.filter(pk__in=edit_keys)
    return payload_edits.aggregate(old=Count("pk", filter=~HAS_NEW_ID), new=Count("pk", filter=HAS_NEW_ID))


def _get_newest(letter: DeadLetter) -> PayloadEdit | None:
    return letter.edits.select_related("by").order_by("-pk").first()


def _load_base(letter: DeadLetter, base: int) -> BasePayload:
    schemas = SourceSchemas(letter.source)
    original = payloads.decrypt(letter)
    decoded_original = schemas.decode(original)
    if base == ORIGINAL:
        return BasePayload(decoded_original, payloads.decrypt_wire_id(letter), decoded_original, original.body)
    base_edit = letter.edits.filter(pk=base).first() if base < 2**63 else None
    if base_edit is None:
        raise Conflict("The edit this form started from no longer exists.", "Start from the original message.")
    base_edit.letter = letter
    edited = payloads.decrypt_edit(base_edit, original=original)
    return BasePayload(schemas.decode(edited), base_edit.wire_id, decoded_original, edited.body)


def _encode(source: DeadLetterSource, base: BasePayload, edited: DecodedPayload) -> PlainPayload:
    """Return the edit in the form in which its base is stored. An unchanged body keeps its bytes."""
    packed = base.opened.packed
    unpacked = watermill_entries.unpack(source, packed) if packed else None
    body = unpacked.body if unpacked else base.encoded_body
    if edited.body != base.opened.body:
        body = _encode_body(edited)
    message = PlainPayload(body, edited.headers)
    return watermill_entries.pack(source, packed, message) if packed else message


def _encode_body(payload: DecodedPayload) -> bytes:
    try:
        return payload.encode_body()
    except EncodeError as error:
        raise Invalid([Problem("body", str(error), "Correct it, or leave the body as it is.")]) from None


def diff_edits(letter: DeadLetter, edits: Iterable[PayloadEdit], *, by: Person) -> dict[int, EditDiff]:
    """Return what each of these edits changes in the original message, by the edit's key. Empty if the payload can't be
    decrypted.
    """
    permissions.require_message_reader(by, letter)
    try:
        schemas = SourceSchemas(letter.source)
        original = schemas.decode(payloads.decrypt(letter))
        return {payload_edit.pk: _diff_edit(letter, payload_edit, original, schemas) for payload_edit in edits}
    except Conflict:
        return {}


def _diff_edit(letter: DeadLetter, edit: PayloadEdit, original: PlainPayload, schemas: SourceSchemas) -> EditDiff:
    edit.letter = letter
    return edit_diff.compare(
        original, schemas.decode(payloads.decrypt_edit(edit, original=original)), letter.source.masked
    )


def _list_changed_headers(before: Headers, after: Headers) -> list[str]:
    old, new = ({name: masking.format_header_value(value) for name, value in headers} for headers in (before, after))
    return sorted(truncate(name, 300) for name in old.keys() | new.keys() if old.get(name) != new.get(name))
