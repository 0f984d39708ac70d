"""Reads a failure where the source's conventions say, or where Dramatiq writes it: in headers and fields of the body.

A field is treated like a header that is named by its path, so that both are masked and parsed in one way.
"""

from dataclasses import replace
from datetime import datetime
from typing import Any

from registry.dead_letters import failure_headers
from registry.dead_letters.brokers import BROKERS, Headers
from registry.dead_letters.content import expiries, field_paths, masking
from registry.dead_letters.content.masking import HIDDEN, Mask, MaskedPayload
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.content.usual_names import ERROR_MEANINGS, ERROR_WORD, find_meaning
from registry.dead_letters.failure_headers.base import MAX_STACK_LENGTH, HeaderFields, clean_text
from registry.dead_letters.failure_headers.others import DRAMATIQ_FIELDS
from registry.design.record.findings import InvalidRecord
from registry.models import DeadLetterSource
from registry.models.dead_letters.sources import FAILURE_CONVENTIONS
from registry.support import exact_json

NO_MASK = Mask(())
LIBRARY_IDS = ("_watermill_message_uuid", "$.message_id")


def read_failure(source: DeadLetterSource, payload: PlainPayload, mask: Mask = NO_MASK) -> failure_headers.Failure:
    failure = parse_failure(source, add_fields(source, payload, mask))
    if not mask or HIDDEN not in failure.origin + failure.expired_in:
        return failure
    unmasked = parse_failure(source, add_fields(source, payload))
    return replace(
        failure,
        origin=_mask_place(unmasked.origin, failure.origin, mask),
        expired_in=_mask_place(unmasked.expired_in, failure.expired_in, mask),
    )


def _mask_place(name: str, masked_name: str, mask: Mask) -> str:
    """A name that was only redacted like a sentence gets back what a name may keep."""
    if masked_name != HIDDEN and masked_name == mask.redact(name):
        return mask.redact_name(name)
    return masked_name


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
    failure = expiries.drop_guesses(source, read_cause(source, payload, mask))
    return replace(masking.apply_bound_mask(payload, mask), failure=failure)


def add_fields(source: DeadLetterSource, payload: PlainPayload, mask: Mask = NO_MASK) -> Headers:
    """Return the mapped fields of the body and of JSON in headers as headers, followed by the real headers, all masked.

    The last value of a name counts, so a header takes precedence over a field of the same name.
    """
    paths = [path for name in (*FAILURE_CONVENTIONS, "id_header") if (path := getattr(source, name))]
    fields = parse_fields(payload.body) if paths else None
    texts = {}
    if task := parse_dramatiq_task(payload.body):
        fields, texts = task, {path: _format(find_field(task, path)) for path in DRAMATIQ_FIELDS}
    for path in paths:
        texts[path] = _format(find_field(fields, path)) or _read_inside_header(payload.headers, path, mask)
    field_headers = [(path, HIDDEN if mask.covers(path) else text) for path, text in texts.items() if text]
    headers = (*field_headers, *payload.headers)
    return mask.apply_to_headers(headers) if mask else headers


def _read_inside_header(headers: Headers, path: str, mask: Mask) -> str:
    """Return a field of JSON in a header, as the masked header shows it."""
    if "." not in path.removeprefix("$.") or HeaderFields(headers).get_value(path) is not None:
        return ""
    text = _format(field_paths.find_in_headers(headers, path))
    if not text or not mask:
        return text
    return _format(field_paths.find_in_headers(mask.apply_to_headers(headers), path)) or HIDDEN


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
    return "\n".join(_format_line(line) for line in lines if line is not None)


def _format_line(line: Any) -> str:
    if isinstance(line, str):
        return line
    if isinstance(line, bytes | datetime):
        return clean_text(line, max_length=MAX_STACK_LENGTH)
    try:
        return exact_json.dump(line)
    except TypeError:
        # A table of RabbitMQ may hold times and bytes.
        return masking.format_header_value(line)
