"""Adds the masked content of dead letters to the rows of an export."""

from base64 import b64encode
from collections.abc import Iterable, Iterator
from typing import Any

from django.db import transaction
from django.db.models import Count, Max, QuerySet

from registry.access import permissions
from registry.audit import events, letter_reasons
from registry.dead_letters import actions, edits
from registry.dead_letters.content import payloads
from registry.dead_letters.content.masking import Mask, MaskedPayload, mask_payload
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.dead_letters.subjects import format_subject
from registry.models import DeadLetter, DeadLetterSource, Payload, PayloadEdit, Person
from registry.support import streaming
from registry.support.errors import Conflict, NotAllowed
from registry.support.sealing import SourceCipher

MAX_BATCH = 500
MAX_BATCH_BYTES = 16_000_000
Row = dict[str, Any]


@transaction.atomic
def export(
    source: DeadLetterSource, letters: QuerySet[DeadLetter], columns: Iterable[str], *, by: Person
) -> Iterator[Row]:
    """Log the export, and return its rows, which are read one batch at a time. `columns` must include id and size."""
    if not permissions.may_read_messages(by, source.pk):
        raise NotAllowed("Only this source's teams and people on call can read its messages.", "Ask one of them.")
    if problem := payloads.find_decryption_problem(source):
        raise Conflict(problem, "Export the messages without their content.")
    totals = letters.order_by().aggregate(count=Count("pk"), last_id=Max("pk"))
    logged_letters = letters.filter(pk__lte=totals["last_id"] or 0).order_by("-died_at", "-id")
    event_data = {
        "source": source.place,
        "count": totals["count"],
        "letters": list(logged_letters.values_list("pk", flat=True)[: actions.MAX_LOGGED_LETTERS]),
        "masked": source.masked,
    }
    subject = format_subject(source)
    events.record("letter.exported", by=by, integration=source.integration, subject=subject, data=event_data)
    return _add_contents(source, streaming.iterate(logged_letters.values(*columns)), by)


def _add_contents(source: DeadLetterSource, rows: Iterable[Row], by: Person) -> Iterator[Row]:
    cipher = SourceCipher(source.sealed_key)
    schemas = SourceSchemas(source)
    for batch in _split_by_size(rows):
        stored_payloads = Payload.objects.in_bulk([row["id"] for row in batch])
        edits_by_letter = {edit.letter_id: edit for edit in edits.select_newest(stored_payloads)}
        letter_reasons.hide_in_edits(source, edits_by_letter.values(), by)
        for row in batch:
            payload = payloads.try_decrypt(stored_payloads.get(row["id"]), cipher)
            if payload is None:
                yield row | _serialize(MaskedPayload("", "gone"), None) | {"edit": None}
                continue
            content = schemas.mask_as_stored(payload)
            edit = edits_by_letter.get(row["id"])
            edit_fields = _serialize_edit(edit, payload, schemas) if edit else None
            yield row | _serialize(content, None if content.mask else payload.body) | {"edit": edit_fields}


def _split_by_size(rows: Iterable[Row]) -> Iterator[list[Row]]:
    batch, size = list[Row](), 0
    for row in rows:
        batch.append(row)
        size += row["size"]
        if len(batch) == MAX_BATCH or size >= MAX_BATCH_BYTES:
            yield batch
            batch, size = [], 0
    yield batch


def _serialize(content: MaskedPayload, original_body: bytes | None) -> Row:
    return {
        "body": content.body,
        "body_form": content.form,
        "body_is_cut": content.is_cut,
        "body_problem": content.problem,
        "body_base64": None if original_body is None else b64encode(original_body).decode(),
        "decoded_key": content.key,
        "headers": _serialize_headers(content),
    }


def _serialize_edit(edit: PayloadEdit, original: PlainPayload, schemas: SourceSchemas) -> Row:
    """An edit may have moved a masked value to another field, so the original's values are hidden in it too."""
    before, after = schemas.decode(original), schemas.decode(payloads.decrypt_edit(edit, original=original))
    edited = mask_payload(after, Mask(schemas.source.masked).bind(before, after))
    return {
        "by": edit.by.username,
        "reason": edit.reason,
        "body": edited.body,
        "body_form": edited.form,
        "body_is_cut": edited.is_cut,
        "headers": _serialize_headers(edited),
    }


def _serialize_headers(content: MaskedPayload) -> list[Row]:
    return [{"name": header.name, "value": header.value} for header in content.headers]
