"""Converts a message from a broker to a dead letter. Never fails, whatever the message contains."""

import hashlib
import uuid
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from functools import partial
from typing import Any, Self

from registry.dead_letters import brokers, decoding, failure_headers
from registry.dead_letters.brokers import BROKERS, BrokerMessage, Headers, Mode, advisories, get_header
from registry.dead_letters.collection import message_ids
from registry.dead_letters.content import conventions, envelopes, expiries, flat_entries, masking, payloads
from registry.dead_letters.content.conventions import NO_MASK
from registry.dead_letters.content.masking import HIDDEN, Mask, hash_key
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.dead_letters.decoding import MAX_PARSED_SIZE, DecodedPayload, SchemaFinder, celery_tasks, xml_fields
from registry.dead_letters.decoding.base import CONTENT_TYPE, NoSchemas
from registry.dead_letters.designs import get_served_design
from registry.dead_letters.failure_headers import Failure
from registry.dead_letters.failure_headers.base import HeaderFields
from registry.dead_letters.redrives import differences, messages
from registry.design.definitions import schema_traversal, schemas
from registry.design.record import DesignRecord
from registry.design.record.derived_values import list_effective_topics
from registry.design.record.events import Event
from registry.design.record.findings import InvalidRecord
from registry.design.record.topic_users import list_live_topics
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource, RedriveAttempt
from registry.models.dead_letters.letters import GENERATED_ID
from registry.support.sealing import SourceCipher
from registry.support.validation import truncate

MAX_STEPS = 300_000
"""The maximum number of schema validation steps per batch. Later messages aren't validated."""
MAX_ID_LENGTH = 500
MAX_KEY_LENGTH = 300
MAX_FACT_LENGTH = 300
MAX_ATTEMPTS = 2**31 - 1
TYPE = ("ce_type", "ce-type", "cloudevents:type", "cloudevents_type")
TIME_COPYING_FAMILIES = frozenset({"Kafka Connect", "Kafka Streams"})
"""Libraries whose dead letters keep the original record's timestamp, which is not the time of the failure."""
FAILURE_COLUMNS = ("reason", "error_class", "message", "origin", "consumer")
"""The details of a failure that are stored with the message."""
REDACTED_SCHEMA_PROBLEM = "The details were removed, because they may quote a hidden value."
"""Replaces a schema problem, which quotes the body."""


@dataclass(slots=True)
class TopicDesign:
    """What the design says about the messages of one topic."""

    key: str = ""
    """The field with the ordering key; "" if there is none, or if the broker's own key is used."""
    is_ordered: bool = True
    schemas: dict[str, str] = field(default_factory=dict)
    """The JSON Schemas that can be used for validation, by CloudEvents type."""
    mask: Mask = NO_MASK
    """The hidden fields and headers. They are never stored in clear text, and no part of the body is quoted."""
    steps: int = MAX_STEPS
    writer_schemas: SchemaFinder = field(default_factory=NoSchemas)
    only_schemas: dict[str, str] = field(default_factory=dict)
    """The JSON Schema of each topic that has only one event, for messages that name no type."""

    @classmethod
    def load(cls, source: DeadLetterSource) -> Self:
        design = cls.from_record(get_served_design(source), source.topic, masked=source.masked)
        design.writer_schemas = SourceSchemas(source)
        return design

    def decode(self, message: BrokerMessage | PlainPayload) -> DecodedPayload:
        payload = PlainPayload(message.body, message.headers, message.key)
        if isinstance(self.writer_schemas, SourceSchemas):
            return self.writer_schemas.decode(payload)
        return decoding.decode(payload, self.writer_schemas)

    @classmethod
    def from_record(cls, record: DesignRecord | None, topic: str, *, masked: Iterable[str] = ()) -> Self:
        mask = Mask(masked)
        if record is None:
            return cls(mask=mask)
        key = next((row.key for row in list_effective_topics(record) if row.name == topic), None)
        guarantee = next((ordering.guarantee for ordering in record.ordering if ordering.topic == topic), None)
        all_schemas = {event.type: event.data_schema for event in record.events if event.type and event.data_schema}
        valid_schemas = {name: text for name, text in all_schemas.items() if _is_valid_schema(text)}
        return cls(key or "", guarantee != "none", valid_schemas, mask, only_schemas=_list_only_schemas(record))

    @property
    def hides_key(self) -> bool:
        """Whether the ordering key is hidden: the field named by the design, or the broker's key, which has no field
        name.
        """
        return bool(self.mask) and (not self.key or self.mask.covers(self.key))


@dataclass(frozen=True, slots=True)
class ParsedBody:
    """A decoded body, parsed as JSON or XML if possible."""

    value: Any = None
    problem: str = ""
    is_read: bool = False
    is_xml: bool = False

    @property
    def has_fields(self) -> bool:
        return self.is_read and not self.problem

    @property
    def event(self) -> dict[str, Any] | None:
        """The CloudEvents envelope, if the body is a complete one."""
        value = self.value
        return value if isinstance(value, dict) and isinstance(value.get("specversion"), str) else None

    @property
    def data(self) -> Any:
        return self.value if self.event is None else self.event.get("data")

    def get_text_at(self, path: str) -> str:
        """Return the value at a path such as customer.email as text, or "" if it isn't a scalar."""
        for start in (self.value, self.data):
            node = conventions.find_field(start, path)
            if isinstance(node, str | int | float | bool):
                return str(node).lower() if isinstance(node, bool) else str(node)
        return ""


@dataclass(frozen=True, slots=True)
class Cause:
    """Why a message failed, with and without its masked values."""

    unmasked: Failure
    masked: Failure


def read_cause(source: DeadLetterSource, payload: PlainPayload, mask: Mask) -> Cause:
    failure = conventions.read_cause(source, payload)
    return Cause(failure, conventions.read_cause(source, payload, mask) if mask else failure)


def build_dead_letter(
    source: DeadLetterSource,
    message: BrokerMessage,
    design: TopicDesign,
    *,
    at: datetime,
    attempt: RedriveAttempt | None,
) -> DeadLetter:
    """Return the dead letter, unsaved and without a group. `attempt` is the redrive attempt that sent the message, if
    known.
    """
    payload = design.decode(message)
    body = parse_decoded_body(payload)
    mask = design.mask.bind(payload, fields=body.value)
    cause = read_cause(source, payload, mask)
    failure = conventions.read_failure(source, payload, design.mask) if design.mask else cause.unmasked
    id_kind, identity = identify(source, message, attempt)
    columns = describe_payload(source, message, payload, body, mask, cause.masked)
    topic = get_topic(source, columns["destination"], columns["origin_conflict"])
    letter = DeadLetter(
        source=source,
        id_kind=id_kind,
        identity=identity,
        ordering_key=hide_key(source, build_ordering_key(source, message, payload, body, design), mask),
        moved_at=at,
        attempts=failure.attempts if failure.attempts is not None and 0 <= failure.attempts <= MAX_ATTEMPTS else None,
        schema_problem=describe_schema_problem(source, topic, payload, body, design, mask),
        position=truncate(message.position, 200),
        partition=truncate(message.partition, 100),
        size=len(message.body),
        died_at=_get_failure_time(source, message, failure, at),
        placed_at=_to_utc(message.placed_at),
        harvested_at=at,
        settings_version=source.settings_version,
        unsettled_count=message.delivered if id_kind == DeadLetter.IdKind.WEAK else None,
        mark=message.mark if id_kind == DeadLetter.IdKind.WEAK else "",
        **hide_id(source, find_id(source, message, payload, body) or f"{GENERATED_ID}{uuid.uuid4()}", mask),
        **columns,
    )
    letter.group = build_group(letter, payload, mask, cause)
    return letter


def get_topic(source: DeadLetterSource, destination: str, origin_conflict: str | None) -> str:
    """Return the topic that a message with these columns belongs to, or "" if it came from an unknown one."""
    return "" if origin_conflict else destination or source.topic


def describe_schema_problem(
    source: DeadLetterSource, topic: str, payload: DecodedPayload, body: ParsedBody, design: TopicDesign, mask: Mask
) -> str | None:
    """Return what the design's schema rejects in the body that a redrive sends.

    That is "" if the body is valid, and None if it can't be validated.
    """
    if not design.schemas and not design.only_schemas:
        return None
    with suppress(envelopes.UnsendableEnvelope):
        if original := envelopes.take_out(source, payload, envelopes.get_location(source)):
            payload = design.decode(original)
            body = parse_decoded_body(payload)
    problem = _check_schema(body, _choose_schema(source, topic, payload, body, design), design, mask)
    return problem and truncate(mask.redact(problem), 500)


def describe_payload(
    source: DeadLetterSource,
    original: BrokerMessage | PlainPayload,
    payload: DecodedPayload,
    body: ParsedBody,
    mask: Mask,
    failure: Failure,
) -> dict[str, Any]:
    """Return the columns that follow from a payload and the source's settings.

    `mask` is bound to the payload, and `failure` is masked.
    """
    stored_names = {name.lower() for name in (*TYPE, *CONTENT_TYPE, *source.searchable)}
    headers = tuple(header for header in payload.headers if header[0].lower() in stored_names)
    if mask:
        headers = mask.apply_to_headers(headers)
    raw_payload = PlainPayload(original.body, original.headers, original.key)
    origin = messages.find_origin(source, raw_payload)
    destination = origin.destination
    sender = messages.replace_topic(source, destination.topic, destination.topic_kind) if destination else source
    event_type = _get_masked_event_type(headers, body, failure, mask) or payload.type_name
    facts = {name: _read_fact(headers, body, name, mask) for name in source.searchable}
    return {
        "reason": truncate(failure.reason, 100),
        "error_class": truncate(failure.error_class, 300),
        "message": truncate(failure.message, 2_000),
        "origin": truncate(failure.origin, 300),
        "is_reason_guessed": expiries.is_reason_guessed(source, failure),
        "is_origin_guessed": expiries.is_origin_guessed(source, failure),
        "consumer": truncate(failure.consumer, 300),
        "stream_position": truncate(advisories.get_position(original.headers), 300),
        "destination": messages.get_destination_name(source, origin),
        "origin_conflict": origin.conflict and _hide_conflict(origin.conflict, failure, mask),
        "differences": [
            mask.redact_copies(text) for text in differences.describe_differences(sender, raw_payload, origin)
        ],
        "envelope": envelopes.classify(source, payload),
        "event_type": truncate(mask.redact_copies(event_type), 300),
        "content_type": truncate(get_header(headers, *CONTENT_TYPE), 200),
        "facts": {name: text for name, text in facts.items() if text},
        "has_unread_fields": bool(payload.body) and not body.has_fields,
    }


def _hide_conflict(conflict: str, failure: Failure, mask: Mask) -> str:
    is_hidden = failure.origin == HIDDEN or (failure.consumer == HIDDEN and " (consumer " in conflict)
    return HIDDEN if is_hidden else truncate(mask.redact_name(conflict), 300)


def hide_id(source: DeadLetterSource, wire_id: str, mask: Mask) -> dict[str, Any]:
    """Return the columns for the ID. One that contains a masked value is encrypted, and displayed as a digest."""
    if not mask.occurs_in_id(wire_id):
        return {"wire_id": wire_id, "sealed_wire_id": None}
    seal = SourceCipher(source.sealed_key)
    return {"wire_id": hash_key(seal, wire_id), "sealed_wire_id": payloads.encrypt_wire_id(seal, wire_id)}


def hide_key(source: DeadLetterSource, key: str, mask: Mask) -> str:
    """Return the ordering key, or its digest if it contains a masked value."""
    if key.startswith(HIDDEN) or mask.redact_copies(key) == key:
        return key
    return hash_key(SourceCipher(source.sealed_key), key)


def list_affected_columns(mask: Mask) -> set[str]:
    """Return the columns of a message that may contain values this mask hides, whatever its headers were."""
    text = "probe.Error: probe"
    table: Any = [{"reason": text, "queue": text}]
    probes: Headers = (*((name, text) for name in mask.headers), ("x-death", table), ("x-opt-deaths", table))
    columns = set()
    for family in failure_headers.FAMILIES:
        for probe in probes:
            unmasked, masked = (
                family.read(HeaderFields(headers)) for headers in ((probe,), mask.apply_to_headers((probe,)))
            )
            columns |= {
                name for name in (*FAILURE_COLUMNS, "event_type") if getattr(unmasked, name) != getattr(masked, name)
            }
    hidden_types = mask.hides(("type",)) or any(map(mask.hides_header, TYPE))
    columns |= {"event_type"} if hidden_types else set()
    return columns | ({"content_type"} if any(map(mask.hides_header, CONTENT_TYPE)) else set())


def build_group(letter: DeadLetter, payload: DecodedPayload, mask: Mask, cause: Cause) -> DeadLetterGroup:
    """Return the unsaved group of a message. Its key is computed from all details of the failure, but it only displays
    those that aren't hidden. Errors that only differ in masked values have the same cause.
    """
    source = letter.source
    failure, masked_failure = cause.unmasked, cause.masked
    root = failure_headers.find_root_error(masked_failure.stack)
    is_task = payload.encodings.endswith(celery_tasks.LABEL) or "Dramatiq" in failure.families
    type_name = payload.type_name or failure.event_type
    task = type_name if is_task else ""
    # A word that a host or consumer shares with a masked value by chance must not make it another cause.
    redact_whole = partial(mask.redact, with_parts=False)
    if mask:
        key = failure_headers.compute_group_key(failure, task=task, redact=redact_whole, redact_parts=mask.redact)
    else:
        key = failure_headers.compute_group_key(failure, task=task)
    return DeadLetterGroup(
        source=source,
        key=key,
        error_class=letter.error_class,
        reason=letter.reason,
        message=truncate(failure_headers.normalize(letter.message), 300),
        root_class=truncate(root.error_class, 300),
        example=truncate(root.message or letter.message, 300),
        location=truncate(next(iter(root.frames), letter.event_type if is_task else ""), 300),
        consumer=truncate(masked_failure.failed_in, 300),
        is_reason_guessed=letter.is_reason_guessed,
        is_origin_guessed=letter.is_origin_guessed and not masked_failure.consumer,
        first_at=letter.died_at,
        last_at=letter.died_at,
    )


def find_schema_problem(letter: DeadLetter, edited: PlainPayload) -> str | None:
    """Check an edit of this message: see `describe_schema_problem`."""
    design = TopicDesign.load(letter.source)
    payload = design.decode(edited)
    body = parse_decoded_body(payload)
    topic = get_topic(letter.source, letter.destination, letter.origin_conflict)
    mask = design.mask.bind(payload, fields=body.value)
    return describe_schema_problem(letter.source, topic, payload, body, design, mask)


def parse_decoded_body(payload: DecodedPayload) -> ParsedBody:
    return ParsedBody() if payload.problem else parse_body(payload.body)


def parse_body(body: bytes) -> ParsedBody:
    """Parse the body as JSON or XML, within the size limit."""
    if not body or len(body) > MAX_PARSED_SIZE:
        return ParsedBody()
    try:
        return ParsedBody(masking.parse_fields(body), is_read=True, is_xml=xml_fields.starts_like_xml(body))
    except InvalidRecord as error:
        return ParsedBody(problem=error.problems[0].message, is_read=True)


def identify(source: DeadLetterSource, message: BrokerMessage, attempt: RedriveAttempt | None) -> tuple[str, str]:
    """Return the kind and the value by which the message is recognized when it is read again."""
    kind, identity = message.identify(Mode(source.mode))
    if kind == brokers.IdKind.OFFSET:
        return str(kind), _shorten_identity(_add_generation(identity, source.generation))
    if (
        attempt is not None
        and kind == brokers.IdKind.MESSAGE_ID
        and not BROKERS[source.broker.kind].assigns_message_ids
    ):
        # The message has the same ID as the one that was redriven, and must not be taken for it.
        mark = f"/{message.mark}" if message.mark else ""
        return DeadLetter.IdKind.ATTEMPT, f"attempt:{attempt.pk}{mark}"
    return str(kind), _shorten_identity(identity)


def _get_failure_time(source: DeadLetterSource, message: BrokerMessage, failure: Failure, at: datetime) -> datetime:
    """Return the time according to the headers, or else the broker, or else `at`, the time of collection."""
    if died_at := _to_utc(failure.died_at):
        return min(at, died_at)
    placed_at = _to_utc(message.placed_at)
    if not placed_at or BROKERS[source.broker.kind].keeps_sent_time or TIME_COPYING_FAMILIES & set(failure.families):
        return at
    # Other code may copy the timestamp too, but the message wasn't there when the source was last read to its end.
    absent_at = source.read_through_at
    return absent_at if absent_at and placed_at < absent_at < at else min(at, placed_at)


def list_earlier_identities(source: DeadLetterSource, message: BrokerMessage) -> list[str]:
    """Return the identities that a message at this position had in each earlier log of the source."""
    _, identity = message.identify(Mode.CURSOR)
    return [_shorten_identity(_add_generation(identity, generation)) for generation in range(source.generation)]


def _add_generation(identity: str, generation: int) -> str:
    """Return an identity for a position in a log that replaced others of the same name."""
    return f"{generation}:{identity}" if generation else identity


def _shorten_identity(identity: str) -> str:
    """Shorten an identity to the column's length without causing collisions."""
    short_identity = truncate(identity, MAX_ID_LENGTH)
    if short_identity == identity:
        return short_identity
    return f"{short_identity[:400]}#{hashlib.sha256(identity.encode(errors='surrogatepass')).hexdigest()}"


def find_id(source: DeadLetterSource, message: BrokerMessage, payload: PlainPayload, body: ParsedBody) -> str:
    """Return the ID by which consumers know the message, or else the one that SQS has assigned, or ""."""
    own_ids = message_ids.list_ids(source, message, payload, body.value)
    return truncate(own_ids[0] if own_ids else message.message_id, MAX_ID_LENGTH)


def _get_event_type(headers: Headers, body: ParsedBody, failure: Failure) -> str:
    """Return the type according to CloudEvents, or else the library that wrote the headers."""
    event_type = get_header(headers, *TYPE) or _get_envelope_field(body, "type") or failure.event_type
    return truncate(event_type or _get_nestjs_pattern(body), 300)


def _get_nestjs_pattern(body: ParsedBody) -> str:
    match body.value:
        case {"pattern": str(pattern), "data": _, **others} if others.keys() <= {"id"}:
            return pattern
    return ""


def _get_masked_event_type(headers: Headers, body: ParsedBody, failure: Failure, mask: Mask) -> str:
    kind = _get_event_type(headers, body, failure)
    field_name = "pattern" if kind == _get_nestjs_pattern(body) else "type"
    return HIDDEN if kind and mask.hides((field_name,)) else kind


def _get_envelope_field(body: ParsedBody, name: str) -> str:
    attribute = (body.event or {}).get(name)
    return attribute if isinstance(attribute, str) else ""


def build_key_from_body(source: DeadLetterSource, payload: PlainPayload, body: ParsedBody, design: TopicDesign) -> str:
    """Return the ordering key of a message that had none, because its body couldn't be read when it was collected."""
    return _protect_key(source, _read_designed_key(payload.headers, body, design), design)


def build_ordering_key(
    source: DeadLetterSource, message: BrokerMessage, payload: PlainPayload, body: ParsedBody, design: TopicDesign
) -> str:
    if source.original_key_field and not BROKERS[source.broker.kind].has_routing_keys:
        message = replace(message, key=envelopes.read_key(source, payload))
    return _protect_key(source, _read_key(message, body, design), design)


def _protect_key(source: DeadLetterSource, clear_key: str, design: TopicDesign) -> str:
    key = truncate(clear_key, MAX_KEY_LENGTH)
    is_hidden = design.hides_key or design.mask.is_opaque(key)
    return hash_key(SourceCipher(source.sealed_key), key) if key and is_hidden else key


def _read_key(message: BrokerMessage, body: ParsedBody, design: TopicDesign) -> str:
    if not design.is_ordered:
        return ""
    if message.key and message.is_ordered:
        try:
            return message.key.decode()
        except UnicodeDecodeError:
            return f"0x{message.key.hex()}"
    return _read_designed_key(message.headers, body, design)


def _read_designed_key(headers: Headers, body: ParsedBody, design: TopicDesign) -> str:
    if not design.key or not design.is_ordered:
        return ""
    return get_header(headers, design.key) or body.get_text_at(design.key)


def _read_fact(headers: Headers, body: ParsedBody, name: str, mask: Mask) -> str:
    text = get_header(headers, name) or body.get_text_at(name)
    if text and (mask.covers(name) or mask.is_opaque(text) or mask.credentials.hides(text, tuple(name.split(".")))):
        return HIDDEN
    return truncate(mask.redact_copies(mask.apply(text) if mask.credentials else text), MAX_FACT_LENGTH)


def _choose_schema(
    source: DeadLetterSource, topic: str, payload: DecodedPayload, body: ParsedBody, design: TopicDesign
) -> str | None:
    if event_type := _get_event_type(payload.headers, body, failure_headers.parse(payload.headers)):
        return design.schemas.get(event_type)
    # A task has its library's fields around the data, and a flat entry of Redis has only texts.
    if payload.type_name or flat_entries.list_fields(source, payload):
        return None
    return design.only_schemas.get(topic)


def _check_schema(body: ParsedBody, schema: str | None, design: TopicDesign, mask: Mask) -> str | None:
    """Return what the schema rejects, or None if there is no schema or the validation would take too long."""
    if schema is None or not body.is_read:
        return None
    if body.is_xml:
        return "The body is XML, not JSON."
    if body.problem:
        return truncate(f"The body is not JSON: {body.problem}", 500) if not mask else "The body is not JSON."
    describe = partial(schemas.describe_without_value, hides=mask.hides) if mask else None
    comparison, steps = schemas.validate_value(
        schema, body.data, min(schemas.MAX_STEPS, design.steps), format_error=describe
    )
    design.steps -= steps
    return truncate(str(comparison), 500) if comparison.wrong or comparison.fits else None


def _list_only_schemas(record: DesignRecord) -> dict[str, str]:
    """An event that names no topic may be on any of them, and is only known to be if there is no other."""
    live_names = [topic.name or "" for topic in list_live_topics(record)]
    unplaced_events = [event for event in record.events if not event.topic and not event.webhook]
    only_schemas = {}
    for name in live_names:
        events = [event for event in record.events if event.topic == name] + unplaced_events
        is_only_event = len(events) == 1 and (events[0].topic or len(live_names) == 1)
        if is_only_event and (schema := _get_json_schema(events[0])):
            only_schemas[name] = schema
    return only_schemas


def _get_json_schema(event: Event) -> str:
    """Return "" unless the event is sent as JSON, and has a schema that can be used."""
    is_json = "json" in (event.media_type or "json") and not event.avro_schema and not event.proto_schema
    if is_json and event.data_schema and _is_valid_schema(event.data_schema):
        return event.data_schema
    return ""


def _is_valid_schema(schema: str) -> bool:
    parsed_schema = schemas.read(schema)
    return (
        not parsed_schema.problem
        and not schemas.find_problem(schema)
        and not schema_traversal.list_remote_references(parsed_schema.value)
    )


def _to_utc(at: datetime | None) -> datetime | None:
    """Return the time in UTC, or None if it is out of range."""
    if at is None:
        return None
    try:
        return (at if at.tzinfo else at.replace(tzinfo=UTC)).astimezone(UTC)
    except OverflowError, ValueError:
        return None
