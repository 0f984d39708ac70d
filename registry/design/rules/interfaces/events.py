"""Events and bodies: readable JSON, valid schemas, examples that fit them, whole CloudEvents envelopes."""

import re
from collections.abc import Iterator
from datetime import datetime
from typing import Any

from ...definitions import schema_traversal, schemas
from ...definitions.bodies import WITH_JSON, get_body, read_remote_references, validate_example
from ...definitions.envelopes import has_whole_envelope
from ...record.base import Part
from ...record.events import Event
from ...record.findings import Severity
from ..base import MergedResults, RuleResults, Scope, merged_rule, rule

_EVENT_FORMS = {
    "source": (r"[A-Za-z0-9._~:/?#\[\]@!$&'()*+,;=%-]+", "is not a URI", "https://orders.example.com/orders"),
    "type": (
        r"[a-z]{2,20}(?:\.[A-Za-z0-9_-]+){2,}",
        "does not begin with a reversed domain name",
        "com.example.orders.order.placed",
    ),
    "name": (r"(?:[A-Za-z][\w-]*\.)+[A-Za-z][\w-]*", "is not of the form entity.action", "order.placed"),
}


@merged_rule("Unreadable JSON or schema", on=WITH_JSON, errors="json-unreadable schema-invalid schema-remote")
def check_json(scope: Scope[Part]) -> MergedResults:
    """Validators, documentation tools and tests need valid JSON, and schemas that follow JSON Schema 2020-12. A schema
    can't refer to another document, because that could change after signing.

    Bad: {"id": "1",}. Good: {"id": "1"}. Bad: {"type": "strnig"}. Good: {"type": "string"}. Bad: {"$ref":
    "https://schemas.example.com/money.json"}. Good: {"$ref": "#/$defs/Money"} with Money under $defs.

    Correct it at the place shown. Write definitions under $defs and refer to them as #/$defs/Name.
    """
    body = get_body(scope.part)
    for name, text in ((body.schema_field, body.schema), (body.example_field, body.example)):
        if text is not None and schemas.read(text).problem:
            yield "json-unreadable", name, f"Is not JSON: {schemas.read(text).problem}.", schemas.read(text).fix
    if body.schema is None or schemas.read(body.schema).problem:
        return
    if problem := schemas.find_problem(body.schema):
        yield "schema-invalid", body.schema_field, f"Is not a JSON Schema (2020-12): {problem}", "Fix the schema there."
    for reference in read_remote_references(body.schema):
        fix = "Copy that definition under $defs and refer to it there."
        yield "schema-remote", body.schema_field, f"Refers to {reference[:200]}.", fix


@rule("schema-pattern-risky", Severity.WARNING, "Slow pattern", on=WITH_JSON)
def check_schema_pattern_risky(scope: Scope[Part]) -> RuleResults:
    """If a repeated group contains another repetition, a validator may need minutes for a text of 30 characters that
    almost matches. Anyone who can send a message could block your service this way.

    Bad: (a+)+$. Good: a+$.

    Write the pattern without nested repetition. Examples are not checked against such patterns here.
    """
    body = get_body(scope.part)
    for pattern in dict.fromkeys(schema_traversal.iter_patterns(_read_json(body.schema))):
        if schemas.is_risky(pattern):
            yield (
                body.schema_field,
                f"The pattern {pattern[:100]} has nested repetition.",
                "Write the pattern without nested repetition.",
            )


@rule("example-mismatch", Severity.ERROR, "Example does not match its schema", on=WITH_JSON)
def check_example_mismatch(scope: Scope[Part]) -> RuleResults:
    """Developers copy the example, and validators enforce the schema. If the two differ, requests based on the example
    fail.

    Bad: schema requires orderId, example {"order": "1"}. Good: example {"orderId": "1"}.

    Correct the example or the schema. For events, the schema describes the data inside the envelope.
    """
    body = get_body(scope.part)
    comparison = validate_example(body)
    if comparison is not None and comparison.wrong:
        yield body.example_field, f"Does not match its schema: {comparison}.", "Correct the example or the schema."


@rule("example-unchecked", Severity.HINT, "Too large to be checked", on=WITH_JSON)
def check_example_unchecked(scope: Scope[Part]) -> RuleResults:
    """Examples are checked up to 50,000 characters and 20,000 steps, and patterns on texts of up to 256 characters, to
    protect the registry from overload.

    Example: a schema whose definitions refer to each other twice at every level.

    Shorten the example, or simplify the schema. The record can also be submitted as it is.
    """
    body = get_body(scope.part)
    comparison = validate_example(body)
    if comparison is not None and comparison.is_unchecked:
        yield body.example_field, "Is too large or too deep to be checked against its schema.", "Shorten it."
    elif comparison is not None and comparison.skipped_pattern and not schemas.is_risky(comparison.skipped_pattern):
        yield (
            body.example_field,
            f"Was not checked against the pattern {comparison.skipped_pattern[:100]}, which could take too long.",
            "Check it yourself, or shorten the pattern or the text.",
        )


@rule("event-envelope", Severity.ERROR, "A faulty CloudEvents envelope", on=Event)
def check_event_envelope(scope: Scope[Event]) -> RuleResults:
    """Events are sent in a CloudEvents 1.0 envelope. Libraries refuse an envelope without specversion, id, source or
    type.

    Bad: {"specversion": "1.0", "orderId": "1"}. Good: {"orderId": "1"}, or {"specversion": "1.0", "id": "e-1",
    "source": "https://orders.example.com/orders", "type": "com.example.order.placed", "data": {"orderId": "1"}}.

    Write only the data, and the envelope follows from the event. Or write the complete envelope.
    """
    if not has_whole_envelope(scope.part):
        return
    for message, fix in _find_envelope_problems(_read_json(scope.part.example)):
        yield "example", message, fix


def _read_json(text: str | None) -> Any:
    """Return None unless the text is readable JSON."""
    return schemas.read(text).value if text is not None else None


def _find_envelope_problems(example: dict[str, Any]) -> Iterator[tuple[str, str]]:
    if example.get("specversion") != "1.0":
        yield "specversion is not “1.0”.", 'Write "specversion": "1.0".'
    for name in ("id", "source", "type"):
        if not isinstance(example.get(name), str) or not example[name]:
            yield f"{name} is missing or not text.", f"Add {name}."
    if "time" in example and not _is_timestamp(example["time"]):
        yield "time is not an RFC 3339 timestamp.", "Write it as 2026-01-31T12:00:00Z."
    if "data" in example and "data_base64" in example:
        yield "data and data_base64 exclude each other.", "Keep one of them."
    for name in example:
        if not re.fullmatch(r"[a-z0-9]+|data_base64", name):
            yield (
                f"The attribute {name[:60]} has characters other than lower-case letters and digits.",
                "Rename it, or move it under data.",
            )


def _is_timestamp(value: Any) -> bool:
    pattern = r"\d{4}-\d\d-\d\d[Tt]\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:[Zz]|[+-]\d\d:\d\d)"
    if not isinstance(value, str) or not re.fullmatch(pattern, value, re.ASCII):
        return False
    try:
        datetime.fromisoformat(re.sub(r"\.\d+", "", value).upper())
    except ValueError:
        return False
    return True


@merged_rule("Example and event differ", on=Event, errors="event-example-differs", warnings="event-without-data")
def check_event_example(scope: Scope[Event]) -> MergedResults:
    """Consumers copy the type, the source and the data from the example, so it must show what the event states.

    Bad: type com.example.order.placed, example with "type": "com.example.order.created". Good: both the same.

    Correct the example or the event. If the event has a schema, add data to the example.
    """
    if not has_whole_envelope(scope.part):
        return
    example = _read_json(scope.part.example)
    for name, declared in (("type", scope.part.type), ("source", scope.part.source)):
        example_text = example.get(name)
        if declared is not None and isinstance(example_text, str) and example_text and example_text != declared:
            message = f"Its {name} is {example_text[:200]}, but the event's is {declared}."
            yield "event-example-differs", "example", message, f"Make both {name}s the same."
    if scope.part.data_schema is not None and not {"data", "data_base64"} & set(example):
        message = "Has no data, although the event has a schema."
        yield "event-without-data", "example", message, "Add data that fits the schema."


@merged_rule(
    "The form of an event's source, type and name",
    on=Event,
    errors="event-source-form",
    warnings="event-type-form",
    hints="event-name-form",
)
def check_event_form(scope: Scope[Event]) -> MergedResults:
    """CloudEvents requires the source to be a URI reference. A type that starts with the publisher's reversed domain
    name is unique among all publishers. Names of one form are easier to sort and find.

    Bad: source order service. Good: https://orders.example.com/orders, or /orders. Bad: type OrderPlaced. Good:
    com.example.orders.order.placed. Bad: name new order event. Good: order.PLACED.

    Write it as shown. If the event is already published, keep its type: a new one breaks consumers.
    """
    for field, (pattern, problem, example) in _EVENT_FORMS.items():
        if field == "name" and scope.part.webhook:
            # Its sender has named it.
            continue
        text = getattr(scope.part, field)
        if text is not None and not re.fullmatch(pattern, text):
            yield f"event-{field}-form", field, f"{text[:100]} {problem}.", f"Write it like {example}."
