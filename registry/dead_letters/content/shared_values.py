"""Counts the values that messages share. They are decrypted and masked for each page, and nothing is stored."""

import time
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from registry.dead_letters.content import payloads
from registry.dead_letters.content.masking import Mask
from registry.dead_letters.content.search_terms import ROOT, Term
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.dead_letters.content.visible_fields import VisibleFields, is_named
from registry.models import DeadLetter, DeadLetterSource, Payload
from registry.support.sealing import SourceCipher
from registry.support.shortening import shorten

SAMPLE_SIZE = 500
MAX_BYTES = 1_500_000
MAX_READING_S = 2
"""The processor time, in seconds, after which no further message is read."""
MAX_FIELDS = 300
MAX_VALUES = 8
MAX_LENGTH = 100
MIN_SHARE = 0.1
"""Of a field with many values, only those are listed that this share of the messages have."""


@dataclass(frozen=True, slots=True)
class SharedField:
    path: str
    title: str
    """The shortest name that tells it from the other fields."""
    counts: list[tuple[Term, int]]
    """The searches for its values, with the number of messages that each finds."""
    has_other_values: bool
    is_common: bool
    """Whether it has the same value wherever it can be read."""


def read_fields(source: DeadLetterSource, letters: Sequence[DeadLetter]) -> dict[int, VisibleFields]:
    """Read these messages in order, as far as they fit into the limits. Only for people who may read them."""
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
    deadline = time.thread_time() + MAX_READING_S
    for key in keys:
        if payload := payloads.try_decrypt(stored_payloads.get(key), cipher):
            decoded = schemas.decode(payload)
            fields[key] = VisibleFields(decoded, mask)
            decoded_size += len(decoded.body) + len(stored_payloads[key].headers)
        if decoded_size > 2 * MAX_BYTES or time.thread_time() > deadline:
            break
    return fields


def count(messages: Collection[VisibleFields]) -> list[SharedField]:
    """Return the fields with few values. Those that most messages have come first, and equal ones only once."""
    holder_counts = Counter[str]()
    all_paths: set[str] = set()
    for message in messages:
        all_paths.update(message.values)
        holder_counts.update(path for path in message.own_paths if message.values[path])
    namesakes: dict[str, list[str]] = {}
    for path in all_paths:
        namesakes.setdefault(path.rpartition(".")[2], []).append(path)
    fields: dict[object, SharedField] = {}
    for path, holder_count in shorten(holder_counts.most_common(), MAX_FIELDS, "fields"):
        holder = next(message for message in messages if path in message.values)
        full_name = holder.names[path]
        if holder_count < 2 or not _is_displayable(full_name):
            continue
        name = _find_short_name(full_name, namesakes[path.rpartition(".")[2]])
        title = name or (full_name if path in holder.body_paths else f"{full_name} (header)")
        if not name or any(message.may_hide(name) for message in messages):
            name = ROOT + full_name
        field = _count_field(path, name, title, messages)
        if field.counts:
            column = tuple(tuple(message.values.get(path, ())) for message in messages)
            fields.setdefault(path if field.is_common else column, field)
    return list(fields.values())


def _find_short_name(full_name: str, paths: list[str]) -> str:
    """Return the shortest name that means only this one of the paths, or ""."""
    if len(paths) > MAX_FIELDS:
        return ""
    return next((name for name in _list_names(full_name) if sum(is_named(path, name) for path in paths) == 1), "")


def _count_field(path: str, name: str, title: str, messages: Collection[VisibleFields]) -> SharedField:
    holders = [message for message in messages if path in message.values]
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
    others = [message for message in messages if path not in message.values]
    missing_count = sum(message.is_body_read and not message.may_hide(name) for message in others)
    if missing_count and texts:
        counts = counts or [(Term(None, name), len(holders))]
        counts.append((Term(None, name, is_negated=True), missing_count))
    visible_count = sum(bool(message.values[path]) for message in holders)
    is_common = not missing_count and all(uses[key] == visible_count for key in texts)
    return SharedField(path, title, counts, has_other_values, is_common)


def _list_names(path: str) -> Iterator[str]:
    """Yield the names that find this path, the shortest first."""
    steps = path.split(".")
    for start in reversed(range(len(steps))):
        if steps[start]:
            yield ".".join(steps[start:])


def _is_displayable(text: str) -> bool:
    return len(text) <= MAX_LENGTH and text.isprintable() and "\ufffd" not in text
