"""Suggests a source's conventions from the names in its stored messages."""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any

from registry.dead_letters import failure_headers
from registry.dead_letters.content import conventions, envelopes, field_paths, flat_entries
from registry.dead_letters.content.masking import Mask
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.content.usual_names import ERROR_MEANINGS, find_meaning
from registry.models import DeadLetterSource
from registry.models.dead_letters.sources import CONVENTIONS

MAX_DEPTH = 3


def suggest(source: DeadLetterSource, payloads: Sequence[PlainPayload]) -> dict[str, Any]:
    """Return the most frequent name for each convention that the source doesn't have yet, and fields to remove."""
    counts = Counter(pair for payload in payloads for pair in _list_candidates(source, payload))
    suggestions: dict[str, Any] = {}
    for (convention, name), _ in counts.most_common():
        if not getattr(source, convention):
            suggestions.setdefault(convention, name)
    if not suggestions.get("is_original_base64"):
        suggestions.pop("is_original_base64", None)
    if sent_names := _list_sent_failure_names(source, payloads):
        suggestions["removed_headers"] = ", ".join([*source.removed_headers, *sent_names])
    return suggestions


def _list_sent_failure_names(source: DeadLetterSource, payloads: Sequence[PlainPayload]) -> list[str]:
    """Return the mapped failure fields of Redis entries that a redrive would send."""
    if source.original_message_field:
        return []
    names = set()
    for payload in payloads:
        names.update(flat_entries.list_failure_names(source, flat_entries.list_fields(source, payload)))
    return sorted(names - {name.removeprefix("$.") for name in source.removed_headers})


def _list_candidates(source: DeadLetterSource, payload: PlainPayload) -> Iterator[tuple[str, str | bool]]:
    names = [name for name, _ in payload.headers if not failure_headers.is_owned(name)]
    if not conventions.read_failure(source, payload).message:
        names += [name for name, _ in payload.headers if name.lower().startswith("x-exception-")]
    paths = list(_list_paths(conventions.parse_fields(payload.body)))
    if location := envelopes.guess_location(source, payload):
        yield "original_message_field", location.path
        yield "is_original_base64", location.is_base64
        names += [path for path in paths if not path.startswith(f"{location.path}.")]
    elif not ERROR_MEANINGS.isdisjoint(map(find_meaning, paths)):
        # Among the message's own fields, a key or a time is the message's own too.
        names += [path for path in paths if find_meaning(path) in (*ERROR_MEANINGS, "origin_header")]
    mask = Mask(source.masked)
    for header_name, header in payload.headers:
        fields = field_paths.open_node(header, 0)
        if fields is header or failure_headers.is_owned(header_name):
            continue
        meanings = dict(_list_error_fields(header_name, fields))
        if meanings and header_name in names:
            names.remove(header_name)
        yield from ((meaning, path) for meaning, path in meanings.items() if not mask.covers(path))
    for name in names:
        meaning = find_meaning(name)
        if name.lower() in ("message-id", "timestamp") and not location:
            continue
        if meaning in CONVENTIONS and meaning != "original_message_field" and not mask.covers(name):
            yield meaning, name


def _list_error_fields(header_name: str, fields: Any) -> Iterator[tuple[str, str]]:
    """Yield the meanings and paths in a header's JSON, such as x-failure.message or x-stamp.exceptionMessage."""
    for inner_path in _list_paths(fields):
        # Without the number of an element, a path means the latest one.
        path = f"{header_name}.{inner_path.removeprefix('0.')}"
        meaning = find_meaning(path) or find_meaning(inner_path.removeprefix("0."))
        if inner_path and meaning in ERROR_MEANINGS:
            yield meaning, path


def _list_paths(node: Any, steps: tuple[str, ...] = ()) -> Iterator[str]:
    path = ".".join(steps)
    if isinstance(node, list) and node and isinstance(node[0], dict):
        node = {"0": node[0]}
    if not isinstance(node, dict) or find_meaning(path) in ("original_headers_field", "original_key_field"):
        yield path
    elif len(steps) < MAX_DEPTH:
        for name, member in node.items():
            yield from _list_paths(member, (*steps, name))
