"""The beginnings of masked bodies, which tell the rows of a list apart."""

from collections.abc import Iterable, Mapping, Sequence

from django.db.models.functions import Length

from registry.dead_letters.content import masking, payloads
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.models import DeadLetter, DeadLetterSource, Payload, PayloadEdit, RedriveItem
from registry.support.sealing import SourceCipher
from registry.support.validation import truncate

MAX_LENGTH = 200
MAX_PAGE_BYTES = 500_000
"""A body is masked as a whole before it is cut, so the largest bodies of a page get no excerpt."""
MAX_EDIT_BYTES = 100_000


def load_sent_excerpts(source: DeadLetterSource, items: Sequence[RedriveItem]) -> dict[int, str]:
    """Return the excerpts of what a redrive sends, which for an edited message is its edit."""
    edit_ids = {item.letter_id: item.edit_id for item in items if item.edit_id}
    return load_excerpts(source, [item.letter for item in items], edit_ids)


def load_excerpts(
    source: DeadLetterSource, letters: Iterable[DeadLetter], edit_ids: Mapping[int, int] | None = None
) -> dict[int, str]:
    """Return the excerpts by message ID. The caller must check that the user may read the source's messages."""
    edit_ids = edit_ids or {}
    letter_ids = []
    stored_size = 0
    for letter in sorted(letters, key=lambda letter: letter.size):
        stored_size += letter.size
        if stored_size <= MAX_PAGE_BYTES:
            letter_ids.append(letter.pk)
    if not letter_ids or payloads.find_decryption_problem(source):
        return {}
    cipher, schemas, mask = SourceCipher(source.sealed_key), SourceSchemas(source), masking.Mask(source.masked)
    small_edits = PayloadEdit.objects.alias(size=Length("body")).filter(size__lte=MAX_EDIT_BYTES)
    edits = small_edits.select_related("letter__source").in_bulk(edit_ids.values())
    excerpts = {}
    decoded_size = 0
    for stored_payload in Payload.objects.filter(pk__in=letter_ids):
        payload = payloads.try_decrypt(stored_payload, cipher)
        if payload is None:
            continue
        decoded, own_mask = schemas.decode(payload), mask
        if edit_id := edit_ids.get(stored_payload.pk):
            if edit_id not in edits:
                continue
            # An edit may have copied a masked value of the original.
            own_mask = mask.bind(decoded)
            decoded = schemas.decode(payloads.decrypt_edit(edits[edit_id], original=payload))
        decoded_size += len(decoded.body)
        if decoded_size > 2 * MAX_PAGE_BYTES:
            break
        content = masking.mask_payload(decoded, own_mask)
        if content.form in ("json", "text"):
            excerpts[stored_payload.pk] = truncate(" ".join(content.body.split()), MAX_LENGTH)
    return excerpts
