"""Builds the message that a redrive sends: the original, without the headers about its failure, and with the registry's
own.
"""

import json
import secrets
from contextlib import suppress
from copy import copy
from dataclasses import replace

from registry.dead_letters import failure_headers
from registry.dead_letters.brokers import ATTEMPT, BROKERS, ELSEWHERE, MESSAGE_ID, Headers, OutgoingMessage, get_header
from registry.dead_letters.brokers.nats_description import MAX_ID_LENGTH, NATS_ID
from registry.dead_letters.content import conventions, envelopes, flat_entries, payloads, watermill_entries
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.dead_letters.content.usual_names import FAILURE_MEANINGS, find_meaning
from registry.dead_letters.failure_headers import sdks
from registry.dead_letters.failure_headers.base import HeaderFields, clean_text, parse_count
from registry.dead_letters.failure_headers.hops import count_expiries, read_hops
from registry.dead_letters.origins import Destination, Origin, choose_destination, send_to
from registry.dead_letters.redrives import addressees, skipped_envelopes
from registry.models import DeadLetter, DeadLetterSource, PayloadEdit, RedriveAttempt
from registry.models.dead_letters.letters import GENERATED_ID
from registry.support import exact_json
from registry.support.errors import Conflict
from registry.support.sealing import SourceCipher
from registry.support.validation import truncate

ROOT = "x-registry-root"
NUMBER = "x-registry-no"
ATTEMPT_NUMBERS = range(10**14, 10**15)
"""The range of attempt numbers: too large to guess, and short enough for the SDKs and for exact representation as a
float.
"""


def generate_attempt_number() -> int:
    """Return a random attempt number. It can't be guessed, so a report or header with this number comes from someone
    who received the message.
    """
    return secrets.choice(ATTEMPT_NUMBERS)


def send_to_choice(source: DeadLetterSource, payload: PlainPayload, destination: Destination) -> Origin:
    """Return the origin of a message whose destination a person has chosen."""
    hops = read_hops(_read_failure_headers(source, payload), source.broker.kind, source.origin_header)
    return _add_partition(source, payload, send_to(hops, destination, conflict=""))


def _add_partition(source: DeadLetterSource, payload: PlainPayload, origin: Origin) -> Origin:
    """Read a hand-written header such as original_partition, unless it is about another topic."""
    if origin.partition is not None or not BROKERS[source.broker.kind].has_partitions:
        return origin
    fields = dict(payload.headers)
    if source.original_message_field and isinstance(envelope := conventions.parse_fields(payload.body), dict):
        fields = envelope | fields
    topics, partitions = set(), set()
    for name, field in fields.items():
        if name == source.origin_header or find_meaning(name) == "origin_header":
            topics.add(clean_text(field))
        elif find_meaning(name) == "position" and name.lower().endswith("partition"):
            partitions.add(parse_count(field))
    own_topics = {source.topic}
    if origin.destination:
        own_topics = {origin.destination.topic, origin.destination.origin}
    elif not source.topic:
        own_topics = topics
    if len(partitions) != 1 or not topics or not topics <= own_topics:
        return origin
    return replace(origin, partition=partitions.pop())


def _read_failure_headers(source: DeadLetterSource, payload: PlainPayload) -> Headers:
    headers = (SourceSchemas(source).unpack(payload) or payload).headers
    if source.origin_header or source.consumer_header:
        headers = conventions.add_fields(source, SourceSchemas(source).decode(payload))
    with suppress(ValueError, RecursionError):
        headers += tuple(
            (name, exact_json.parse_at(text, 0)) for name, text in flat_entries.list_fields(source, payload)
        )
    return headers


def find_origin(source: DeadLetterSource, payload: PlainPayload) -> Origin:
    """Choose among the source's destinations by the origin in an unedited payload."""
    kind = source.broker.kind
    headers = _read_failure_headers(source, payload)
    default = Destination(kind, source.topic, source.topic_kind, source.place, source.origin_aliases)
    others = [
        Destination(kind, row.topic, row.topic_kind, source.place, origin=row.origin, consumer=row.consumer)
        for row in source.allowed_destinations
    ]
    consumer = conventions.parse_failure(source, headers).consumer if others or not source.topic else ""
    hops = read_hops(headers, kind, source.origin_header)
    origin = choose_destination(hops, consumer, default, others)
    # Without a destination, its partition is still known for the one that a retry proposes.
    if origin.conflict and hops:
        origin = replace(origin, partition=hops[0].partition)
    return _add_partition(source, payload, origin)


def find_addressee(source: DeadLetterSource, payload: PlainPayload) -> addressees.Addressee:
    return addressees.parse(_read_failure_headers(source, payload))


def get_destination_name(source: DeadLetterSource, origin: Origin) -> str:
    """Return the chosen destination as it is stored: "" for the source's topic."""
    return origin.destination.topic if origin.destination and origin.destination.topic != source.topic else ""


def replace_topic(source: DeadLetterSource, topic: str, topic_kind: str) -> DeadLetterSource:
    """Return a copy of the source with another topic, to describe what is sent there. It must not be saved."""
    redirected_source = copy(source)
    redirected_source.topic, redirected_source.topic_kind = topic, topic_kind
    return redirected_source


def reset_retries(payload: PlainPayload) -> PlainPayload:
    """Give a message of Dramatiq, Celery or Rascal all its tries again. Other counters are removed as headers."""
    task = conventions.parse_dramatiq_task(payload.body)
    if task and task["options"].get("retries"):
        task["options"]["retries"] = 0
        return replace(payload, body=exact_json.rewrite(payload.body, task))
    if get_header(payload.headers, "task") and isinstance(dict(payload.headers).get("retries"), int):
        headers = tuple((name, 0 if name == "retries" else value) for name, value in payload.headers)
        return replace(payload, headers=headers)
    if isinstance(table := dict(payload.headers).get("rascal"), dict):
        # The rest of the table has the original routing key, and what is needed to decrypt the body.
        rest = {name: value for name, value in table.items() if name not in ("recovery", "error", "redeliveries")}
        headers = tuple((name, rest if name == "rascal" else value) for name, value in payload.headers)
        return replace(payload, headers=headers)
    return payload


def open_envelope(payload: PlainPayload, schemas: SourceSchemas, *, sends_envelopes: bool) -> PlainPayload:
    """Return the message that failed, which is the payload itself unless it is an envelope. Raises Conflict."""
    source = schemas.source
    decoded = schemas.decode(payload)
    if original := envelopes.take_out(source, decoded, envelopes.get_location(source)):
        return original
    if not sends_envelopes and envelopes.classify(source, decoded) == envelopes.Envelope.CLOSED:
        problem = "It looks like an envelope around the message that failed."
        if source.original_message_field:
            problem = f"No original message was found in its field {source.original_message_field}."
        raise envelopes.UnsendableEnvelope(problem, skipped_envelopes.FIX)
    return replace(payload, body=flat_entries.remove_fields(source, payload), key=envelopes.read_key(source, decoded))


def hash_body(source: DeadLetterSource, body: bytes, cipher: SourceCipher) -> str:
    """Return a hash that stays the same if a consumer writes the JSON anew, and adds fields about its failure."""
    try:
        text = _write_without_failure(source, json.loads(body, parse_float=_parse_fraction))
    except ValueError, RecursionError:
        text = body.decode("latin-1")
    return cipher.digest(text)[:32]


def _parse_fraction(digits: str) -> float:
    """JavaScript writes 10.0 as 10."""
    number = float(digits)
    return int(number) if number.is_integer() else number


def _write_without_failure(source: DeadLetterSource, fields: object) -> str:
    if isinstance(fields, dict):
        own_names = {path.partition(".")[0] for path in source.unsent_headers}
        if watermill_entries.ID in fields:
            # Go writes the metadata in varying order.
            own_names.add(watermill_entries.METADATA)
        names = [name for name in fields.keys() - own_names if find_meaning(name) not in FAILURE_MEANINGS]
        fields = {name: fields[name] for name in names or fields}
    return json.dumps(fields, sort_keys=True)


def _strip_metadata(source: DeadLetterSource, payload: PlainPayload) -> PlainPayload:
    """Remove the failure headers inside an entry of Watermill."""
    message = watermill_entries.unpack(source, payload)
    if message is None:
        return payload
    headers = failure_headers.strip(message.headers, source.broker.kind, source.unsent_headers)
    if headers == message.headers:
        return payload
    return watermill_entries.pack(source, payload, replace(message, headers=headers))


def choose_content(
    letter: DeadLetter, original: PlainPayload, edit: PayloadEdit | None, cipher: SourceCipher
) -> tuple[PlainPayload, str]:
    """Return the edit or else the original, with the ID that it is sent with, if any. Raises Conflict."""
    stored_id = payloads.decrypt_wire_id(letter, cipher=cipher)
    wire_id = edit.wire_id if edit else stored_id
    if wire_id == stored_id and _was_received_without_id(letter, original):
        # A generated ID would make one event several, and one taken from the body could make several events one.
        wire_id = ""
    elif wire_id == stored_id and BROKERS[letter.source.broker.kind].has_subjects:
        # NATS gets its own header back, also if the event has another ID.
        wire_id = truncate(get_header(original.headers, NATS_ID), MAX_ID_LENGTH) or wire_id
    if edit is not None:
        edit.letter = letter
        return payloads.decrypt_edit(edit, original=original), wire_id
    if reason := get_header(original.headers, ELSEWHERE):
        raise Conflict("The message itself was not collected.", reason)
    return original, wire_id


def _was_received_without_id(letter: DeadLetter, original: PlainPayload) -> bool:
    """Whether the ID was added after `receive` got the message: by the registry, or by the consumer's library."""
    fields = HeaderFields(original.headers)
    if sdks.REPORTS_GROUP not in fields.names:
        return False
    if sdks.find_missing_id_place(fields) == "message_id":
        return True
    if letter.id_kind in (DeadLetter.IdKind.MESSAGE_ID, DeadLetter.IdKind.ATTEMPT):
        return False
    if BROKERS[letter.source.broker.kind].has_id_property and letter.id_kind == DeadLetter.IdKind.OFFSET:
        # Of a message in RabbitMQ's stream, only `wire_id` has the property.
        return letter.wire_id.startswith(GENERATED_ID)
    return not get_header(original.headers, MESSAGE_ID, NATS_ID)


def build_original(
    source: DeadLetterSource, payload: PlainPayload, origin: Origin, wire_id: str = ""
) -> OutgoingMessage:
    """Build the message as it was before it failed."""
    keeps_partition = source.partitioner == DeadLetterSource.Partitioner.ORIGINAL
    payload = _strip_metadata(source, reset_retries(payload))
    routing_key = origin.routing_key
    if routing_key is None and payload.key and BROKERS[source.broker.kind].has_routing_keys:
        routing_key = payload.key.decode(errors="replace")
    return OutgoingMessage(
        payload.body,
        failure_headers.strip(payload.headers, source.broker.kind, source.unsent_headers),
        payload.key,
        message_id=wire_id,
        routing_key=routing_key,
        partition=origin.partition if keeps_partition else None,
        partitioner=DeadLetterSource.Partitioner.MURMUR2 if keeps_partition else source.partitioner,
        exchange=origin.exchange,
        is_key_a_queue=origin.is_key_a_queue,
        rejected_in=origin.rejected_in,
        expiries=count_expiries(payload.headers),
    )


def build_outgoing(
    payload: PlainPayload, attempt: RedriveAttempt, origin: Origin, addressee: addressees.Addressee, *, deliveries: int
) -> OutgoingMessage:
    """Build the message for this attempt. `deliveries` is how often this dead letter was sent and then reopened."""
    letter = attempt.letter
    source = attempt.letter.source
    registry_headers: Headers = (
        (ATTEMPT, str(attempt.pk)),
        (ROOT, str(letter.root_id or letter.pk)),
        (NUMBER, str(letter.redrive_count + deliveries + 1)),
        *addressee.headers,
    )
    original = build_original(source, payload, origin, attempt.wire_id)
    return replace(
        original,
        headers=(*original.headers, *registry_headers),
        # A broker that removes duplicates must not take a reopened message for its earlier delivery.
        deduplication_id=f"{letter.pk}.{deliveries}" if deliveries else str(letter.pk),
    )
