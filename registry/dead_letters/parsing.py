"""Converts a message from a broker to a dead letter. Never fails, whatever the message contains."""

import hashlib
import uuid
from collections.abc import Iterable
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import partial
from typing import Any, Self

from registry.dead_letters import brokers, exact_json, failure_headers, payloads
from registry.dead_letters.brokers import Found, Headers, Mode, first
from registry.dead_letters.failure_headers import Death
from registry.dead_letters.failure_headers.base import Fields
from registry.dead_letters.masking import HIDDEN, Mask, hidden_key
from registry.dead_letters.payloads import Opened
from registry.dead_letters.redrives import differences, messages
from registry.definitions import schemas
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource, RedriveAttempt
from registry.record import DesignRecord
from registry.record.findings import InvalidRecord
from registry.sealing import Seal
from registry.services.text import truncate

MAX_READ_SIZE = 200_000
"""The maximum size of a body that is parsed, in bytes. Larger ones are only stored."""
MAX_STEPS = 300_000
"""The maximum number of schema validation steps per batch. Later messages aren't validated."""
MAX_ID_LENGTH, MAX_KEY_LENGTH, MAX_FACT_LENGTH = 500, 300, 300
MAX_ATTEMPTS = 2**31 - 1
ID = ("ce_id", "ce-id", "cloudevents:id", "cloudevents_id")
TYPE = ("ce_type", "ce-type", "cloudevents:type", "cloudevents_type")
CONTENT_TYPE = ("content-type", "content_type", "contenttype")
SAID = ("reason", "error_class", "message", "origin")
"""The details of a failure that are stored with the message."""
NOTHING = Mask(())


@dataclass(slots=True)
class Terms:
    """What the design says about the messages of one topic."""

    key: str = ""
    """The field with the ordering key; "" if there is none, or if the broker's own key is used."""
    is_ordered: bool = True
    schemas: dict[str, str] = field(default_factory=dict)
    """The JSON Schemas that can be used for validation, by CloudEvents type."""
    mask: Mask = NOTHING
    """The hidden fields and headers. They are never stored in clear text, and no part of the body is quoted."""
    steps: int = MAX_STEPS

    @classmethod
    def of(cls, record: DesignRecord | None, topic: str, *, masked: Iterable[str] = ()) -> Self:
        mask = Mask(masked)
        if record is None:
            return cls(mask=mask)
        key = next((each.key for each in record.topics if each.name == topic), None)
        guarantee = next((each.guarantee for each in record.ordering if each.topic == topic), None)
        checked = {each.type: each.data_schema for each in record.events if each.type and each.data_schema}
        sound = {name: text for name, text in checked.items() if _is_sound(text)}
        return cls(key or "", guarantee != "none", sound, mask)

    @property
    def hides_key(self) -> bool:
        """Whether the ordering key is hidden: the field named by the design, or the broker's key, which has no field
        name.
        """
        return bool(self.mask) and (not self.key or self.mask.covers(self.key))


@dataclass(frozen=True, slots=True)
class Body:
    """A body, parsed as JSON if possible."""

    value: Any = None
    problem: str = ""
    is_read: bool = False

    @property
    def event(self) -> dict[str, Any] | None:
        """The CloudEvents envelope, if the body is a complete one."""
        value = self.value
        return value if isinstance(value, dict) and isinstance(value.get("specversion"), str) else None

    @property
    def data(self) -> Any:
        return self.value if self.event is None else self.event.get("data")

    def at(self, path: str) -> str:
        """Return the value at a path such as customer.email as text, or "" if it isn't a scalar."""
        for start in (self.value, self.data):
            here = start
            for step in path.removeprefix("$.").split("."):
                here = here.get(step) if isinstance(here, dict) else None
            if isinstance(here, str | int | float | bool):
                return str(here).lower() if isinstance(here, bool) else str(here)
        return ""


def letter(
    source: DeadLetterSource, found: Found, terms: Terms, *, at: datetime, attempt: RedriveAttempt | None
) -> DeadLetter:
    """Return the dead letter, unsaved and without a group. `attempt` is the redrive attempt that sent the message, if
    known.
    """
    payload, body = Opened(found.body, found.headers, found.key), read(found.body)
    mask = terms.mask.bind(payload)
    death = failure_headers.read(shown(found, terms))
    told = failure_headers.read(found.headers) if mask else death
    problem = _schema_problem(body, _event_type(found.headers, body, told), terms)
    id_kind, known_by = identity(source, found, attempt)
    made = DeadLetter(
        source=source,
        id_kind=id_kind,
        identity=known_by,
        ordering_key=hide_key(source, _ordering_key(source, found, body, terms), mask),
        moved_at=at,
        attempts=death.attempts if death.attempts is not None and 0 <= death.attempts <= MAX_ATTEMPTS else None,
        schema_problem=problem and truncate(mask.redact(problem), 500),
        position=truncate(found.position, 200),
        partition=truncate(found.partition, 100),
        size=len(found.body),
        died_at=died_at(found, death, at),
        harvested_at=at,
        unsettled_count=found.delivered if id_kind == DeadLetter.IdKind.WEAK else None,
        mark=found.mark if id_kind == DeadLetter.IdKind.WEAK else "",
        **hide_id(source, _wire_id(source, found, body), mask),
        **describe_payload(source, payload, body, mask),
    )
    made.group = _group(source, made, told, mask)
    return made


def describe_payload(source: DeadLetterSource, payload: Opened, body: Body, mask: Mask) -> dict[str, Any]:
    """Return the columns that follow from a payload and the source's settings. `mask` is bound to the payload."""
    headers = mask.over_headers(payload.headers) if mask else payload.headers
    failure = failure_headers.read(headers)
    origin = messages.find_origin(source, payload)
    facts = {name: _fact(headers, body, name, mask) for name in source.searchable}
    return {
        "reason": truncate(failure.reason, 100),
        "error_class": truncate(failure.error_class, 300),
        "message": truncate(failure.message, 2_000),
        "origin": truncate(failure.origin, 300),
        "origin_conflict": origin.conflict and _hide_conflict(origin.conflict, failure, mask),
        "differences": [mask.copies.redact(text) for text in differences.describe_differences(source, payload, origin)],
        "event_type": truncate(mask.copies.redact(_shown_type(headers, body, failure, mask)), 300),
        "content_type": truncate(first(headers, *CONTENT_TYPE), 200),
        "facts": {name: text for name, text in facts.items() if text},
    }


def _hide_conflict(conflict: str, failure: Death, mask: Mask) -> str:
    return HIDDEN if failure.origin == HIDDEN else truncate(mask.redact(conflict), 300)


def hide_id(source: DeadLetterSource, wire_id: str, mask: Mask) -> dict[str, Any]:
    """Return the columns for the id. One that contains a masked value is encrypted, and displayed as a digest."""
    if not mask.copies.occur_in(wire_id):
        return {"wire_id": wire_id, "sealed_wire_id": None}
    seal = Seal(source.sealed_key)
    return {"wire_id": hidden_key(seal, wire_id), "sealed_wire_id": payloads.seal_wire_id(seal, wire_id)}


def hide_key(source: DeadLetterSource, key: str, mask: Mask) -> str:
    """Return the ordering key, or its digest if it contains a masked value."""
    if key.startswith(HIDDEN) or not mask.copies.occur_in(key):
        return key
    return hidden_key(Seal(source.sealed_key), key)


def told_by(mask: Mask) -> set[str]:
    """Return the columns of a message that may contain values this mask hides, whatever its headers were."""
    text = "probe.Error: probe"
    table: Any = [{"reason": text, "queue": text}]
    probes: Headers = (*((name, text) for name in mask.headers), ("x-death", table), ("x-opt-deaths", table))
    columns = set()
    for family in failure_headers.FAMILIES:
        for each in probes:
            clear, seen = (family.read(Fields(headers)) for headers in ((each,), mask.over_headers((each,))))
            columns |= {name for name in (*SAID, "event_type") if getattr(clear, name) != getattr(seen, name)}
    hidden_types = mask.hides(("type",)) or any(map(mask.hides_header, TYPE))
    columns |= {"event_type"} if hidden_types else set()
    return columns | ({"content_type"} if any(map(mask.hides_header, CONTENT_TYPE)) else set())


def _group(source: DeadLetterSource, of: DeadLetter, death: Death, mask: Mask) -> DeadLetterGroup:
    """Return the unsaved group of a message. Its key is computed from all details of the failure, but it only displays
    those that aren't hidden. Errors that only differ in masked values have the same cause.
    """
    message = truncate(death.message, 2_000)
    if HIDDEN in of.message and of.message != HIDDEN:
        message = mask.redact(failure_headers.normalised(message))
    said = (truncate(death.error_class, 300), truncate(death.reason, 100), message)
    return DeadLetterGroup(
        source=source,
        key=failure_headers.group_key(*said),
        error_class=of.error_class,
        reason=of.reason,
        message=truncate(failure_headers.normalised(of.message), 300),
        first_at=of.died_at,
        last_at=of.died_at,
    )


def message_id(source: DeadLetterSource, found: Found, body: Body | None = None) -> str:
    """Return the id the producer assigned.

    SQS assigns its own ids, which consumers don't know, so a redriven message carries the id in a header.
    """
    told = first(found.headers, *ID) or _told_in(body or read(found.body), "id")
    return told or first(found.headers, brokers.MESSAGE_ID) if source.broker.kind == "sqs" else found.message_id or told


def schema_problem(found: Found, terms: Terms) -> str | None:
    """Return what the design's schema rejects in the body, "" if it is valid, or None if it can't be validated."""
    body = read(found.body)
    return _schema_problem(body, _event_type(found.headers, body, failure_headers.read(found.headers)), terms)


def read(body: bytes) -> Body:
    """Parse the body as JSON, within the size limit."""
    if not body or len(body) > MAX_READ_SIZE:
        return Body()
    try:
        return Body(exact_json.parse(body, max_bytes=MAX_READ_SIZE), is_read=True)
    except InvalidRecord as refused:
        return Body(problem=refused.problems[0].message, is_read=True)


def identity(source: DeadLetterSource, found: Found, attempt: RedriveAttempt | None) -> tuple[str, str]:
    """Return the kind and the value by which the message is recognized when it is read again."""
    kind, told = found.identity(Mode(source.mode))
    if kind == brokers.IdKind.OFFSET:
        return str(kind), _whole(_place(told, source.generation))
    if attempt is not None and kind == brokers.IdKind.MESSAGE_ID and source.broker.kind != "sqs":
        # The message has the same id as the one that was redriven, and must not be taken for it.
        mark = f"/{found.mark}" if found.mark else ""
        return DeadLetter.IdKind.ATTEMPT, f"attempt:{attempt.pk}{mark}"
    return str(kind), _whole(told)


def shown(found: Found, terms: Terms) -> Headers:
    """Return the headers without those that are masked by name."""
    return terms.mask.over_headers(found.headers) if terms.mask else found.headers


def died_at(found: Found, death: failure_headers.Death, at: datetime) -> datetime:
    """Return the time of the failure according to the headers, or else the broker, but no later than the time of
    collection.
    """
    return min(at, _moment(death.died_at) or _moment(found.placed_at) or at)


def earlier(source: DeadLetterSource, found: Found) -> list[str]:
    """Return the identities that a message at this position had in each earlier log of the source."""
    _, told = found.identity(Mode.CURSOR)
    return [_whole(_place(told, each)) for each in range(source.generation)]


def _place(told: str, generation: int) -> str:
    """Return an identity for a position in a log that replaced others of the same name."""
    return f"{generation}:{told}" if generation else told


def _whole(identity: str) -> str:
    """Shorten an identity to the column's length without causing collisions."""
    kept = truncate(identity, MAX_ID_LENGTH)
    if kept == identity:
        return kept
    return f"{kept[:400]}#{hashlib.sha256(identity.encode(errors='surrogatepass')).hexdigest()}"


def _wire_id(source: DeadLetterSource, found: Found, body: Body) -> str:
    given = message_id(source, found, body) or found.message_id
    return truncate(given, MAX_ID_LENGTH) or f"reg:{uuid.uuid4()}"


def _event_type(headers: Headers, body: Body, death: Death) -> str:
    """Return the type according to CloudEvents, or else the library that wrote the headers."""
    return truncate(first(headers, *TYPE) or _told_in(body, "type") or death.event_type, 300)


def _shown_type(seen: Headers, body: Body, death: Death, mask: Mask) -> str:
    kind = _event_type(seen, body, death)
    return HIDDEN if kind and mask.hides(("type",)) else kind


def _told_in(body: Body, name: str) -> str:
    told = (body.event or {}).get(name)
    return told if isinstance(told, str) else ""


def _ordering_key(source: DeadLetterSource, found: Found, body: Body, terms: Terms) -> str:
    key = truncate(_key(found, body, terms), MAX_KEY_LENGTH)
    is_hidden = terms.hides_key or terms.mask.is_opaque(key)
    return hidden_key(Seal(source.sealed_key), key) if key and is_hidden else key


def _key(found: Found, body: Body, terms: Terms) -> str:
    if not terms.is_ordered:
        return ""
    if found.key and found.is_ordered:
        try:
            return found.key.decode()
        except UnicodeDecodeError:
            return f"0x{found.key.hex()}"
    return (first(found.headers, terms.key) or body.at(terms.key)) if terms.key else ""


def _fact(seen: Headers, body: Body, name: str, mask: Mask) -> str:
    text = first(seen, name) or body.at(name)
    if text and (mask.covers(name) or mask.is_opaque(text)):
        return HIDDEN
    return truncate(mask.copies.redact(text), MAX_FACT_LENGTH)


def _schema_problem(body: Body, kind: str, terms: Terms) -> str | None:
    """Return what the design's schema rejects, or None if there is no schema or the validation would take too long."""
    schema = terms.schemas.get(kind)
    if schema is None or not body.is_read:
        return None
    if body.problem:
        return truncate(f"The body is not JSON: {body.problem}", 500) if not terms.mask else "The body is not JSON."
    told = partial(schemas.describe_without_value, hides=terms.mask.hides) if terms.mask else None
    compared, steps = schemas.validate_value(schema, body.data, min(schemas.MAX_STEPS, terms.steps), format_error=told)
    terms.steps -= steps
    return None if compared.is_unchecked else truncate(str(compared), 500)


def _is_sound(schema: str) -> bool:
    found = schemas.read(schema)
    return not found.problem and not schemas.find_problem(schema) and not schemas.list_remote_references(found.value)


def _moment(told: datetime | None) -> datetime | None:
    """Return the time in UTC, or None if it is out of range."""
    if told is None:
        return None
    try:
        return (told if told.tzinfo else told.replace(tzinfo=UTC)).astimezone(UTC)
    except (OverflowError, ValueError):
        return None
