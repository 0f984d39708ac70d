"""The beginnings of masked bodies, which tell the rows of a list apart."""

from collections.abc import Iterable

from registry.dead_letters.content import masking, payloads
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.models import DeadLetter, DeadLetterSource, Payload
from registry.services.validation import truncate
from registry.support.sealing import SourceCipher

MAX_LENGTH = 200
MAX_PAGE_BYTES = 500_000
"""A body is masked as a whole before it is cut, so the largest bodies of a page get no excerpt."""


def load_excerpts(source: DeadLetterSource, letters: Iterable[DeadLetter]) -> dict[int, str]:
    """Return the excerpts by message ID. The caller must check that the user may read the source's messages."""
    letter_ids = []
    stored_size = 0
    for letter in sorted(letters, key=lambda letter: letter.size):
        stored_size += letter.size
        if stored_size <= MAX_PAGE_BYTES:
            letter_ids.append(letter.pk)
    if not letter_ids or payloads.find_decryption_problem(source):
        return {}
    cipher, schemas, mask = SourceCipher(source.sealed_key), SourceSchemas(source), masking.Mask(source.masked)
    excerpts = {}
    decoded_size = 0
    for stored_payload in Payload.objects.filter(pk__in=letter_ids):
        payload = payloads.try_decrypt(stored_payload, cipher)
        if payload is None:
            continue
        decoded = schemas.decode(payload)
        decoded_size += len(decoded.body)
        if decoded_size > 2 * MAX_PAGE_BYTES:
            break
        content = masking.mask_payload(decoded, mask)
        if content.form in ("json", "text"):
            excerpts[stored_payload.pk] = truncate(" ".join(content.body.split()), MAX_LENGTH)
    return excerpts
