"""Counts the values that messages share. They are decrypted and masked for each page, and nothing is stored."""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from registry.dead_letters.content import payloads
from registry.dead_letters.content.masking import Mask
from registry.dead_letters.content.search_terms import ROOT, Term
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.dead_letters.content.visible_fields import VisibleFields
from registry.models import DeadLetter, DeadLetterSource, Payload
from registry.support.sealing import SourceCipher

SAMPLE_SIZE = 500
MAX_BYTES = 1_500_000
MAX_VALUES = 8
MAX_LENGTH = 100
MIN_SHARE = 0.1
"""Of a field with many values, only those are listed that this share of the messages have."""


@dataclass(frozen=True, slots=True)
class SharedField:
    path: str
    name: str
    """The shortest name that means only this field."""
    counts: list[tuple[Term, int]]
    """The searches for its values, with the number of messages that each finds."""
    has_other_values: bool


def read_fields(source: DeadLetterSource, letters: Sequence[DeadLetter]) -> dict[int, VisibleFields]:
    """Read these messages in order, as far as they fit into MAX_BYTES. Only for people who may read them."""
    keys, stored_size = [], 0
    for letter in letters:
        if stored_size + letter.size <= MAX_BYTES:
            keys.append(letter.pk)
            stored_size += letter.size
    if not keys or payloads.find_decryption_problem(source):
        return {}
    cipher, schemas, mask = SourceCipher(source.sealed_key), SourceSchemas(source), Mask(source.masked)
    stored_payloads = Payload.objects.in_bulk(keys)
    fields, decoded_size = {}, 0
    for key in keys:
        if payload := payloads.try_decrypt(stored_payloads.get(key), cipher):
            decoded = schemas.decode(payload)
            fields[key] = VisibleFields(decoded, mask)
            decoded_size += len(decoded.body) + len(stored_payloads[key].headers)
        if decoded_size > 2 * MAX_BYTES:
            break
    return fields


def count(messages: Collection[VisibleFields]) -> list[SharedField]:
    """Return the fields with few values. Those that most messages have come first."""
    holders: dict[str, list[VisibleFields]] = {}
    all_paths: set[str] = set()
    for message in messages:
        all_paths.update(message.values)
        for path in message.own_paths:
            holders.setdefault(path, []).append(message)
    name_uses = Counter(name for path in all_paths for name in _list_names(path))
    read_count = sum(message.is_body_read for message in messages)
    fields = []
    for path in sorted(holders, key=lambda path: -len(holders[path])):
        full_name = holders[path][0].names[path]
        if len(holders[path]) < 2 or not _is_displayable(full_name):
            continue
        name = next((name for name in _list_names(full_name) if name_uses[name.casefold()] == 1), ROOT + full_name)
        field = _count_field(path, name, holders[path], read_count)
        if field.counts:
            fields.append(field)
    return fields


def _count_field(path: str, name: str, holders: list[VisibleFields], read_count: int) -> SharedField:
    texts: dict[str, str] = {}
    uses = Counter[str]()
    for message in holders:
        texts |= {text.casefold(): text for text in message.values[path]}
        uses.update(message.list_spellings(path))
    has_few = len(texts) <= MAX_VALUES and max(uses.values(), default=0) > 1
    least = 1 if has_few else max(2, MIN_SHARE * len(holders))
    listed = [key for key in texts if uses[key] >= least and _is_displayable(texts[key])]
    listed.sort(key=lambda key: (-uses[key], key))
    counts = [(Term(texts[key], name), uses[key]) for key in listed[:MAX_VALUES]]
    has_other_values = 0 < len(counts) < len(texts)
    missing_count = read_count - sum(message.is_body_read for message in holders)
    if missing_count and texts:
        counts = counts or [(Term(None, name), len(holders))]
        counts.append((Term(None, name, is_negated=True), missing_count))
    return SharedField(path, name, counts, has_other_values)


def _list_names(path: str) -> Iterator[str]:
    """Yield the names that find this path, the shortest first."""
    steps = path[-2 * MAX_LENGTH :].split(".")
    for start in reversed(range(len(steps))):
        if steps[start]:
            yield ".".join(steps[start:])


def _is_displayable(text: str) -> bool:
    return len(text) <= MAX_LENGTH and text.isprintable() and "\ufffd" not in text
