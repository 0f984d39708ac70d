"""Reads a failure where the source's conventions say, or where Dramatiq writes it: in headers and fields of the body.

A field is treated like a header that is named by its path, so that both are masked and parsed in one way.
"""

from dataclasses import replace
from typing import Any

from registry.brokers import BROKERS, Headers
from registry.dead_letters import failure_headers
from registry.dead_letters.content import masking
from registry.dead_letters.content.masking import HIDDEN, Mask, MaskedPayload
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.content.usual_names import ERROR_MEANINGS, ERROR_WORD, find_meaning
from registry.dead_letters.failure_headers.base import HeaderFields
from registry.dead_letters.failure_headers.others import DRAMATIQ_FIELDS
from registry.design.record.findings import InvalidRecord
from registry.models import DeadLetterSource
from registry.models.dead_letters.sources import FAILURE_CONVENTIONS
from registry.support import exact_json

NO_MASK = Mask(())
LIBRARY_IDS = ("_watermill_message_uuid", "$.message_id")


def read_failure(source: DeadLetterSource, payload: PlainPayload, mask: Mask = NO_MASK) -> failure_headers.Failure:
    return parse_failure(source, add_fields(source, payload, mask))


def read_cause(source: DeadLetterSource, payload: PlainPayload, mask: Mask = NO_MASK) -> failure_headers.Failure:
    """Return the failure for display. If it has no error, take that from plain headers such as `error`.

    Such a name is only a guess, so it never changes what a redrive sends, or where to.
    """
    failure = read_failure(source, payload, mask)
    if failure.error_class or failure.message:
        return failure
    headers = _list_plain_errors(source, payload)
    if not headers:
        return failure
    if mask:
        headers = mask.apply_to_headers(headers)
    names = dict.fromkeys(FAILURE_CONVENTIONS, "")
    for name, _ in headers:
        meaning = find_meaning(name)
        if not names[meaning] or names[meaning].lower().endswith("reason"):
            names[meaning] = name
    error = failure_headers.parse(headers, names)
    families = tuple(dict.fromkeys((*failure.families, failure_headers.UNKNOWN_LIBRARY)))
    stack = failure.stack or error.stack
    return replace(failure, error_class=error.error_class, message=error.message, stack=stack, families=families)


def _list_plain_errors(source: DeadLetterSource, payload: PlainPayload) -> Headers:
    candidates = list(payload.headers)
    fields = None
    if ERROR_WORD.search(payload.body) and BROKERS[source.broker.kind].has_headers_in_body(
        source.place_kind, payload.headers
    ):
        fields = parse_fields(payload.body)
    if isinstance(fields, dict):
        # A Redis entry has its error among its own fields, where a reason may be that of a refund.
        candidates += [(name, text) for name, text in fields.items() if name not in ("reason", "cause")]
    errors = []
    for name, text in candidates:
        is_error = find_meaning(name) in ERROR_MEANINGS and not failure_headers.is_owned(name)
        if is_error and text and isinstance(text, str | bytes):
            errors.append((name, text))
    return tuple(errors)


def parse_failure(source: DeadLetterSource, headers: Headers) -> failure_headers.Failure:
    return failure_headers.parse(headers, {name: getattr(source, name) for name in FAILURE_CONVENTIONS})


def read_id(source: DeadLetterSource, payload: PlainPayload) -> str:
    header_fields = HeaderFields(add_fields(source, payload))
    return header_fields.get_text(*filter(None, (source.id_header, *LIBRARY_IDS)))


def mask_with_failure(source: DeadLetterSource, payload: PlainPayload) -> MaskedPayload:
    mask = Mask(source.masked).bind(payload)
    return replace(masking.mask_payload(payload, mask), failure=read_cause(source, payload, mask))


def add_fields(source: DeadLetterSource, payload: PlainPayload, mask: Mask = NO_MASK) -> Headers:
    """Return the body's failure fields as headers, followed by the real headers, all masked.

    The last value of a name counts, so a header takes precedence over a field of the same name.
    """
    paths = [path for name in (*FAILURE_CONVENTIONS, "id_header") if (path := getattr(source, name))]
    fields = parse_fields(payload.body) if paths else None
    if task := parse_dramatiq_task(payload.body):
        fields, paths = task, [*paths, *DRAMATIQ_FIELDS]
    texts = {path: _format(find_field(fields, path)) for path in paths}
    field_headers = [(path, HIDDEN if mask.covers(path) else text) for path, text in texts.items() if text]
    headers = (*field_headers, *payload.headers)
    return mask.apply_to_headers(headers) if mask else headers


def find_field(fields: Any, path: str) -> Any:
    """Return the value at a path such as errors.0.text, which may lead into JSON in a string, or None."""
    for step in path.removeprefix("$.").split("."):
        fields = masking.parse_embedded(fields) or fields
        if isinstance(fields, list):
            fields = {str(index): element for index, element in enumerate(fields)}
        fields = fields.get(step) if isinstance(fields, dict) else None
    return fields


def parse_dramatiq_task(body: bytes) -> Any:
    """Return the fields of the body, or None if it isn't such a task."""
    match parse_fields(body) if b'"actor_name"' in body else None:
        case {"queue_name": str(), "actor_name": str(), "message_id": str(), "options": dict()} as task:
            return task
    return None


def parse_fields(body: bytes) -> Any:
    try:
        return masking.parse_fields(body)
    except InvalidRecord:
        return None


def _format(value: Any) -> str:
    """Some libraries write a stack as a list of lines."""
    lines = value if isinstance(value, list) else [value]
    return "\n".join(line if isinstance(line, str) else exact_json.dump(line) for line in lines if line is not None)
