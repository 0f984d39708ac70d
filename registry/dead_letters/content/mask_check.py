"""Finds masks that name nothing in a source's latest messages. A misspelt one would leave its value visible."""

from collections.abc import Iterator, Sequence
from typing import Any

from registry.dead_letters.content import conventions, masking
from registry.dead_letters.content.masking import Mask
from registry.dead_letters.decoding import DecodedPayload

Path = tuple[str, ...]


def list_unmatched(names: Sequence[str], samples: Sequence[DecodedPayload]) -> list[str]:
    """Return the names that are neither a field nor a header of any of these messages."""
    field_names = Mask(names).field_names
    headers: set[str] = set()
    paths: set[Path] = set()
    for sample in samples:
        headers.update(name for name, _ in sample.headers)
        paths.update(path for path in _iter_message_paths(sample) if path[-1].lower() in field_names)
    return [name for name in names if not _matches(Mask([name]), headers, paths)]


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
