"""Redis entries that a consumer copied field by field, adding fields about the failure."""

import json
import re

from registry.brokers import BROKERS
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.content.usual_names import ERROR_MEANINGS, FAILURE_MEANINGS, find_meaning
from registry.models import DeadLetterSource
from registry.support import exact_json

_MARKER = re.compile("orig|source|dlq|dlt|dead", re.IGNORECASE)
_FAILURE_WORD = re.compile(f"{_MARKER.pattern}|err|exception|fail", re.IGNORECASE)
_ADDED_MEANINGS = FAILURE_MEANINGS | {"id_header"}
_ORDINARY_NAMES = ("origin", "source_id", "sourceId")


def list_fields(source: DeadLetterSource, payload: PlainPayload) -> list[tuple[str, str]]:
    """Return the names with their values as JSON, or [] if the payload is no such entry."""
    if not BROKERS[source.broker.kind].has_headers_in_body(source.place_kind, payload.headers):
        return []
    try:
        return exact_json.split_object(payload.body.decode())
    except (ValueError, RecursionError):
        return []


def list_failure_names(source: DeadLetterSource, fields: list[tuple[str, str]]) -> list[str]:
    names = [name for name, _ in fields]
    mapped_names = {path.removeprefix("$.") for path in source.unsent_headers if path}
    added_names = mapped_names.union(_list_appended(names))
    if added_names.issuperset(names):
        return []
    return [name for name in names if name in added_names]


def remove_failure(source: DeadLetterSource, payload: PlainPayload) -> bytes:
    """Return the body without the fields about the failure."""
    fields = list_fields(source, payload)
    failure_names = set(list_failure_names(source, fields))
    if not failure_names:
        return payload.body
    members = []
    for name, json_text in fields:
        if name not in failure_names:
            members.append(f"{json.dumps(name)}: {json_text}")
    return ("{" + ", ".join(members) + "}").encode()


def _list_appended(names: list[str]) -> list[str]:
    """Return the last fields, if they name an error and where the entry came from.

    A producer may write `reason` or `timestamp` too, so such names only count after one that is clearly added.
    """
    start = len(names)
    for index, name in reversed(list(enumerate(names))):
        if find_meaning(name) not in _ADDED_MEANINGS:
            break
        if _FAILURE_WORD.search(name) and name not in _ORDINARY_NAMES:
            start = index
    appended = names[start:]
    if ERROR_MEANINGS.isdisjoint(map(find_meaning, appended)) or not any(map(_MARKER.search, appended)):
        return []
    return appended
