"""Finds masks that name nothing in a source's latest messages. A misspelt one would leave its value visible."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import chain
from typing import Any

from registry.dead_letters.content import conventions, masking, payloads
from registry.dead_letters.content.masking import Mask
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.dead_letters.decoding import DecodedPayload
from registry.models import DeadLetterSource, Payload
from registry.support.sealing import SourceCipher

SAMPLE_SIZE = 50
MAX_BYTES = 1_000_000
Path = tuple[str, ...]


def check_latest(source: DeadLetterSource) -> list[str] | None:
    """Return the unmatched masks, or None without a message to read. Only for people who may read the messages."""
    if not source.masked:
        return []
    latest = _decode_latest(source)
    first = next(latest, None)
    return list_unmatched(source.masked, chain([first], latest)) if first else None


def _decode_latest(source: DeadLetterSource) -> Iterator[DecodedPayload]:
    """Decode the latest messages lazily, up to a size limit, because a page is waiting."""
    keys, stored_size = [], 0
    for key, size in source.letters.filter(payload__isnull=False).values_list("pk", "size")[:SAMPLE_SIZE]:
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


def list_unmatched(names: Sequence[str], samples: Iterable[DecodedPayload]) -> list[str]:
    """Return the names that are neither a field nor a header of any of these messages."""
    field_names = Mask(names).field_names
    unmatched = list(names)
    for sample in samples:
        headers = {name for name, _ in sample.headers}
        paths = {path for path in _iter_message_paths(sample) if path[-1].lower() in field_names}
        unmatched = [name for name in unmatched if not _matches(Mask([name]), headers, paths)]
        if not unmatched:
            break
    return unmatched


def _matches(mask: Mask, headers: set[str], paths: set[Path]) -> bool:
    return any(map(mask.hides_header, headers)) or any(map(mask.hides, paths))


def _iter_message_paths(sample: DecodedPayload) -> Iterator[Path]:
    yield from _iter_paths(conventions.parse_fields(sample.body))
    if sample.packed:
        yield from _iter_paths({"payload": conventions.parse_fields(sample.body), "metadata": dict(sample.headers)})
    if sample.key_json:
        yield from _iter_paths(conventions.parse_fields(sample.key_json))
    for _, value in sample.headers:
        yield from _iter_paths(value)


def _iter_paths(value: Any, path: Path = (), depth: int = 0) -> Iterator[Path]:
    """Yield the path of each field, also of JSON in a string."""
    if depth < masking.MAX_EMBEDDED_DEPTH:
        value = masking.parse_embedded(value) or value
    if isinstance(value, dict):
        for name, member in value.items():
            yield (*path, str(name))
            yield from _iter_paths(member, (*path, str(name)), depth + 1)
    elif isinstance(value, list):
        for element in value:
            yield from _iter_paths(element, path, depth + 1)
