"""Events and bodies: readable JSON, valid schemas, examples that fit them, whole CloudEvents envelopes."""

import re
from collections.abc import Iterator
from datetime import datetime
from typing import Any

from ..definitions import schema_traversal, schemas
from ..definitions.bodies import WITH_JSON, Body, get_body, validate_example
from ..record.base import Part
from ..record.events import Event
from ..record.findings import Severity
from .base import Place, RuleResults, rule


@rule("json-unreadable", Severity.ERROR, "Not JSON", on=WITH_JSON)
def check_json_unreadable(place: Place[Part]) -> RuleResults:
    """Schemas and examples are read by validators, documentation tools and tests. None of them can read invalid JSON.

    Bad: {"id": "1",}. Good: {"id": "1"}.

    Correct the JSON at the line and column shown.
    """
    body = get_body(place.part)
    for name, text in ((body.schema_field, body.schema), (body.example_field, body.example)):
        if text is not None and schemas.read(text).problem:
            yield name, f"Is not JSON: {schemas.read(text).problem}.", schemas.read(text).fix


def _read_schema(body: Body) -> Any:
    """The schema where it is readable JSON; None else."""
    return (
        schemas.read(body.schema).value if body.schema is not None and not schemas.read(body.schema).problem else None
    )


@rule("schema-invalid", Severity.ERROR, "Not a JSON Schema", on=WITH_JSON)
def check_schema_invalid(place: Place[Part]) -> RuleResults:
    """Schemas must follow JSON Schema 2020-12. With an unknown type or a reference that can't be resolved, validators
    fail or accept everything.

    Bad: {"type": "strnig"}. Good: {"type": "string"}.

    Correct the schema at the place shown. Write definitions under $defs and refer to them as #/$defs/Name.
    """
    body = get_body(place.part)
    if body.schema is None or schemas.read(body.schema).problem:
        return
    problem = schemas.find_problem(body.schema)
    if problem:
        yield body.schema_field, f"Is not a JSON Schema (2020-12): {problem}", "Fix the schema there."


@rule("schema-remote", Severity.ERROR, "The schema refers to another document", on=WITH_JSON)
def check_schema_remote(place: Place[Part]) -> RuleResults:
    """The design record is signed with everything in it. An external document could change after signing or become
    unavailable, and the registry doesn't fetch it.

    Bad: {"$ref": "https://schemas.example.com/money.json"}. Good: {"$ref": "#/$defs/Money"} with Money under $defs.

    Copy the definition under $defs.
    """
    body = get_body(place.part)
    for reference in schema_traversal.list_remote_references(_read_schema(body)):
        yield (
            body.schema_field,
            f"Refers to {reference[:200]}.",
            "Copy that definition under $defs and refer to it there.",
        )


@rule("schema-pattern-risky", Severity.WARNING, "Slow pattern", on=WITH_JSON)
def check_schema_pattern_risky(place: Place[Part]) -> RuleResults:
    """If a repeated group contains another repetition, a validator may need minutes for a text of 30 characters that
    almost matches. Anyone who can send a message could block your service this way.

    Bad: (a+)+$. Good: a+$.

    Write the pattern without nested repetition. Examples are not checked against such patterns here.
    """
    body = get_body(place.part)
    for pattern in dict.fromkeys(schema_traversal.iter_patterns(_read_schema(body))):
        if schemas.is_risky(pattern):
            yield (
                body.schema_field,
                f"The pattern {pattern[:100]} has nested repetition.",
                "Write the pattern without nested repetition.",
            )


@rule("example-mismatch", Severity.ERROR, "Example does not match its schema", on=WITH_JSON)
def check_example_mismatch(place: Place[Part]) -> RuleResults:
    """Developers copy the example, and validators enforce the schema. If the two differ, requests based on the example
    fail.

    Bad: schema requires orderId, example {"order": "1"}. Good: example {"orderId": "1"}.

    Correct the example or the schema. For events, the schema describes the data inside the envelope.
    """
    body = get_body(place.part)
    comparison = validate_example(body)
    if comparison is not None and comparison.wrong:
        yield body.example_field, f"Does not match its schema: {comparison}.", "Correct the example or the schema."


@rule("example-unchecked", Severity.HINT, "Too large to be checked", on=WITH_JSON)
def check_example_unchecked(place: Place[Part]) -> RuleResults:
    """Examples are checked up to 50,000 characters and 20,000 steps, and patterns on texts of up to 256 characters, to
    protect the registry from overload.

    Example: a schema whose definitions refer to each other twice at every level.

    Shorten the example, or simplify the schema. The record can also be submitted as it is.
    """
    body = get_body(place.part)
    comparison = validate_example(body)
    if comparison is not None and comparison.is_unchecked:
        yield body.example_field, "Is too large or too deep to be checked against its schema.", "Shorten it."
    elif comparison is not None and comparison.skipped_pattern and not schemas.is_risky(comparison.skipped_pattern):
        yield (
            body.example_field,
            f"Was not checked against the pattern {comparison.skipped_pattern[:100]}, which could take too long.",
            "Check it yourself, or shorten the pattern or the text.",
        )


@rule("event-envelope", Severity.ERROR, "The example is not a CloudEvents envelope", on=Event)
def check_event_envelope(place: Place[Event]) -> RuleResults:
    """Events are sent in a CloudEvents 1.0 envelope. Libraries refuse an envelope without specversion, id, source or
    type.

    Bad: {"orderId": "1"}. Good: {"specversion": "1.0", "id": "e-1", "source": "https://orders.example.com/orders",
    "type": "com.example.order.placed", "data": {"orderId": "1"}}.

    Write the complete envelope. The data that your schema describes belongs under “data”.
    """
    example = _read_example(place.part)
    if place.part.example is None or schemas.read(place.part.example).problem:
        return
    if not isinstance(example, dict):
        yield "example", "Is not an object.", "Write a whole CloudEvents envelope."
        return
    for message, fix in _find_envelope_problems(example):
        yield "example", message, fix


def _read_example(event: Event) -> Any:
    return schemas.read(event.example).value if event.example is not None else None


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


@rule("event-example-differs", Severity.ERROR, "Example and event differ", on=Event)
def check_event_example_differs(place: Place[Event]) -> RuleResults:
    """Consumers filter events by type and source and copy them from the example, so the example must contain the values
    stated for the event.

    Bad: type com.example.order.placed, example with "type": "com.example.order.created". Good: both the same.

    Correct the example or the event.
    """
    example = _read_example(place.part)
    if not isinstance(example, dict):
        return
    for name, declared in (("type", place.part.type), ("source", place.part.source)):
        example_value = example.get(name)
        if declared is not None and isinstance(example_value, str) and example_value and example_value != declared:
            yield (
                "example",
                f"Its {name} is {example_value[:200]}, but the event's is {declared}.",
                f"Make both {name}s the same.",
            )


@rule("event-without-data", Severity.WARNING, "The example has no data", on=Event)
def check_event_without_data(place: Place[Event]) -> RuleResults:
    """The schema describes the data in the envelope. An example without data doesn't show what consumers receive.

    Bad: schema with orderId, envelope without data. Good: "data": {"orderId": "1"}.

    Add data to the example.
    """
    example = _read_example(place.part)
    if place.part.data_schema is not None and isinstance(example, dict) and not {"data", "data_base64"} & set(example):
        yield "example", "Has no data, although the event has a schema.", "Add data that fits the schema."


@rule("event-type-form", Severity.WARNING, "The event type is not a reverse DNS name", on=Event)
def check_event_type_form(place: Place[Event]) -> RuleResults:
    """A consumer receives events of many publishers. A type that starts with the publisher's reversed domain name is
    unique.

    Bad: OrderPlaced. Good: com.example.orders.order.placed.

    Start with your domain name, last part first. If the event is already published, keep its type: a new one breaks
    consumers.
    """
    event_type = place.part.type
    if event_type is not None and not re.fullmatch(r"[a-z]{2,20}(?:\.[A-Za-z0-9_-]+){2,}", event_type):
        yield (
            "type",
            f"{event_type} does not begin with a reversed domain name.",
            "Write it like com.example.orders.order.placed.",
        )


@rule("event-source-form", Severity.ERROR, "The event source is not a URI", on=Event)
def check_event_source_form(place: Place[Event]) -> RuleResults:
    """CloudEvents requires the source to be a URI reference. Deduplication also uses it: source and id together
    identify an event.

    Bad: order service. Good: https://orders.example.com/orders, or /orders.

    Write an address without spaces.
    """
    source = place.part.source
    if source is not None and not re.fullmatch(r"[A-Za-z0-9._~:/?#\[\]@!$&'()*+,;=%-]+", source):
        yield "source", f"{source[:100]} is not a URI.", "Write an address such as https://orders.example.com/orders."


@rule("event-name-form", Severity.HINT, "The event name is not entity.ACTION", on=Event)
def check_event_name_form(place: Place[Event]) -> RuleResults:
    """Names of the same form are easier to sort and find: the entity, a dot, and what happened to it in capitals.

    Bad: new order event. Good: order.PLACED.

    Rename the event. The name is only used in this record and its diagrams; messages contain the type.
    """
    name = place.part.name
    if name is not None and not re.fullmatch(r"[a-z][A-Za-z0-9_-]*(?:\.[a-z][A-Za-z0-9_-]*)*\.[A-Z][A-Z0-9_]*", name):
        yield "name", f"{name} is not of the form entity.ACTION.", "Write it like order.PLACED."


@rule("event-topic-unknown", Severity.ERROR, "An event on an unknown topic", on=Event)
def check_event_topic_unknown(place: Place[Event]) -> RuleResults:
    """The topic of an event must be listed in the record, with its retention and its consumers.

    Bad: the topic order.events, while the record lists orders.events. Good: orders.events in both places.

    Correct the name, or add the topic.
    """
    topic = place.part.topic
    if topic is not None and all(listed.name != topic for listed in place.record.topics):
        yield "topic", f"{topic} is not among the topics.", "Correct the name, or add the topic."
