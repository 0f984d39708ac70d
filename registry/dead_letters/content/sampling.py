"""Reads the latest messages of a selection, for checks that can't read them all."""

from collections.abc import Iterator
from itertools import chain

from django.db.models import QuerySet

from registry.dead_letters.content import payloads
from registry.dead_letters.content.masking import Mask
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.dead_letters.decoding import DecodedPayload
from registry.models import DeadLetter, DeadLetterSource, Payload
from registry.services.validation import MAX_REMARK_LENGTH, truncate
from registry.support.sealing import SourceCipher

SAMPLE_SIZE = 50
MAX_BYTES = 1_000_000


def decode_latest(source: DeadLetterSource, letters: QuerySet[DeadLetter]) -> Iterator[DecodedPayload]:
    """Decode the latest of these messages lazily, up to a size limit, because a page is waiting."""
    keys, stored_size = [], 0
    for key, size in letters.filter(payload__isnull=False).values_list("pk", "size")[:SAMPLE_SIZE]:
        if stored_size <= MAX_BYTES:
            keys.append(key)
            stored_size += size
    if not keys or payloads.find_decryption_problem(source):
        return
    cipher, schemas = SourceCipher(source.sealed_key), SourceSchemas(source)
    decoded_size = 0
    # The second query only runs if the latest message isn't enough.
    for stored_payload in chain(Payload.objects.filter(pk=keys[0]), Payload.objects.filter(pk__in=keys[1:])):
        if payload := payloads.try_decrypt(stored_payload, cipher):
            sample = schemas.decode(payload)
            decoded_size += len(sample.body)
            yield sample
        if decoded_size > MAX_BYTES:
            return


def redact_reason(reason: str, source: DeadLetterSource, letters: QuerySet[DeadLetter]) -> str:
    """Hide the masked values of these messages, because every employee can read a reason in the audit log."""
    if not reason or not source.masked:
        return reason
    mask = Mask(source.masked).bind(*decode_latest(source, letters))
    return truncate(mask.redact(reason), MAX_REMARK_LENGTH)
