"""Redis entries that a consumer copied field by field, adding fields about the failure."""

import json
import re

from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.content.payloads import PlainPayload
from registry.models import DeadLetterSource
from registry.support import exact_json

_ADDED_NAME = re.compile("orig(?!in$)|source.|dlq|dlt|dead|fail", re.IGNORECASE)


def list_fields(source: DeadLetterSource, payload: PlainPayload) -> list[tuple[str, str]]:
    """Return the names with their values as JSON, or [] if the payload is no such entry."""
    if not BROKERS[source.broker.kind].has_headers_in_body(source.place_kind, payload.headers):
        return []
    try:
        return exact_json.split_object(payload.body.decode())
    except ValueError, RecursionError:
        return []


def list_failure_names(source: DeadLetterSource, fields: list[tuple[str, str]]) -> list[str]:
    """Return the fields that the source's mapping reads as facts about the failure."""
    paths = [*source.error_headers, source.attempts_header, source.failed_at_header]
    # The producer may have written `topic`, but hardly `original_topic`.
    paths += filter(_ADDED_NAME.search, (source.origin_header, source.consumer_header))
    mapped_names = {path.removeprefix("$.") for path in paths if path}
    return [name for name, _ in fields if name in mapped_names]


def list_removed_names(source: DeadLetterSource, fields: list[tuple[str, str]]) -> list[str]:
    """Return the fields that a redrive leaves out, unless that leaves none: Redis needs one."""
    unwanted_names = {name.removeprefix("$.") for name in source.removed_headers}
    removed_names = [name for name, _ in fields if name in unwanted_names]
    if len(removed_names) == len(fields):
        return []
    return removed_names


def remove_fields(source: DeadLetterSource, payload: PlainPayload) -> bytes:
    fields = list_fields(source, payload)
    removed_names = list_removed_names(source, fields)
    if not removed_names:
        return payload.body
    members = []
    for name, json_text in fields:
        if name not in removed_names:
            members.append(f"{json.dumps(name)}: {json_text}")
    return ("{" + ", ".join(members) + "}").encode()
