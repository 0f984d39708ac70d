"""Shows the content of a dead letter: masked, with one value revealed, or as a download."""

from dataclasses import dataclass, replace
from typing import Any

from django.db import transaction
from django.db.models import prefetch_related_objects

from registry.access import permissions
from registry.dead_letters import failure_headers, reasons
from registry.dead_letters.actions import record_letter_event
from registry.dead_letters.brokers import OutgoingMessage
from registry.dead_letters.brokers.base import AMQP_TYPES, REDIS_FIELDS
from registry.dead_letters.collection import refreshing
from registry.dead_letters.content import conventions, flat_entries, masking, payloads, suggestions
from registry.dead_letters.content.masking import HIDDEN, Mask, MaskedPayload
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.dead_letters.decoding import DecodedPayload
from registry.dead_letters.failure_headers.base import HeaderFields
from registry.dead_letters.origins import Origin
from registry.dead_letters.redrives import messages
from registry.design.attached_files import compute_digest
from registry.models import DeadLetter, DeadLetterSource, Person
from registry.models.dead_letters.letters import GENERATED_ID
from registry.models.dead_letters.sources import CONVENTIONS
from registry.support.errors import Conflict, NotAllowed
from registry.support.sealing import SourceCipher
from registry.support.validation import normalize_like_browser, truncate

MAX_PATH_LENGTH = 500
"""The maximum length of the path to a hidden value in the audit log. A longer path is cut, and its hash is added."""
PREVIEW_COUNT = 50


@dataclass(frozen=True, slots=True)
class Preview:
    """One of the latest messages as a source's conventions read it."""

    letter: DeadLetter
    index: int
    count: int
    content: MaskedPayload
    message_id: str
    sent_names: list[str]
    unmatched: list[str]
    """The conventions that match none of the latest messages."""
    suggestions: dict[str, Any]
    outgoing: MaskedPayload | None
    """What a retry sends."""
    obstacle: str
    """Why a retry would skip the message."""


def decode_latest(source: DeadLetterSource, schemas: SourceSchemas) -> dict[DeadLetter, DecodedPayload]:
    """Return the latest messages with their unmasked content, or none if they can't be decrypted."""
    latest = refreshing.limit_size(list(source.letters.filter(payload__isnull=False)[:PREVIEW_COUNT]))
    if not latest or payloads.find_decryption_problem(source):
        return {}
    cipher = SourceCipher(source.sealed_key)
    prefetch_related_objects(latest, "payload")
    return {letter: schemas.decode(payloads.decrypt(letter, cipher=cipher)) for letter in latest}


def preview(source: DeadLetterSource, index: int) -> Preview | None:
    """Try the conventions of `source`, which needn't be saved. Only for people who may read its messages."""
    schemas = SourceSchemas(source)
    samples_by_letter = decode_latest(source, schemas)
    if not samples_by_letter:
        return None
    latest, samples = list(samples_by_letter), list(samples_by_letter.values())
    matched = {name.lower() for sample in samples for name, _ in conventions.add_fields(source, sample)}
    paths = [getattr(source, name) for name in CONVENTIONS]
    for fields in (conventions.parse_fields(sample.body) for sample in samples):
        matched |= {path.lower() for path in paths if conventions.find_field(fields, path) is not None}
    for headers in (HeaderFields(sample.headers) for sample in samples):
        matched |= {path.lower() for path in paths if headers.get_value(path) is not None}
    for sample in samples:
        for name, _ in flat_entries.list_fields(source, sample):
            matched |= {name.lower(), f"$.{name.lower()}"}
    names = (*paths, *source.removed_headers)
    index %= len(latest)
    letter, payload = latest[index], samples[index]
    content = conventions.mask_with_failure(source, payload)
    own_id = conventions.read_id(source, payload) if letter.wire_id.startswith(GENERATED_ID) else ""
    message_id = content.mask.redact(own_id) or letter.wire_id
    sent_names = [name for name, _ in failure_headers.strip(payload.headers, source.broker.kind, source.unsent_headers)]
    unmatched = [name for name in names if name and name.lower() not in matched]
    stored = payloads.decrypt(letter, cipher=SourceCipher(source.sealed_key))
    outgoing, obstacle = None, ""
    try:
        original = messages.open_envelope(stored, schemas, sends_envelopes=False)
        outgoing = mask_outgoing(source, stored, messages.build_original(source, original, Origin()))
    except Conflict as error:
        obstacle = error.message
    suggested = suggestions.suggest(source, samples)
    return Preview(
        letter, index, len(latest), content, message_id, sent_names, unmatched, suggested, outgoing, obstacle
    )


def mask_outgoing(source: DeadLetterSource, stored: PlainPayload, message: OutgoingMessage) -> MaskedPayload:
    """Return a message as its consumer receives it, without what the source hides in the stored one."""
    schemas = SourceSchemas(source)
    mask = Mask(source.masked)
    if source.original_message_field:
        if mask.covers(source.original_message_field):
            return MaskedPayload(HIDDEN, "hidden")
        # A path that begins in the envelope doesn't match in the message itself.
        mask = Mask([*source.masked, *mask.field_names])
    headers = tuple((name, value) for name, value in message.headers if name != AMQP_TYPES)
    payload = schemas.decode(PlainPayload(message.body, headers, message.key))
    content = masking.mask_payload(payload, mask.bind(schemas.decode(stored)))
    content = replace(content, headers=tuple(header for header in content.headers if header.name != REDIS_FIELDS))
    if not content.mask and content.form == "json":
        content = replace(content, body=payload.body.decode(errors="replace")[: masking.MAX_SHOWN_LENGTH])
    if content.key or not message.key:
        return content
    return replace(content, key=HIDDEN if mask else content.mask.redact(masking.format_header_value(message.key)))


def decode(letter: DeadLetter) -> DecodedPayload:
    """Raises Conflict if the payload was deleted."""
    return SourceSchemas(letter.source).decode(payloads.decrypt(letter))


def get_masked_content(letter: DeadLetter, *, by: Person) -> MaskedPayload:
    """Return the content of the message, without the values its source hides."""
    permissions.require_message_reader(by, letter)
    try:
        return conventions.mask_with_failure(letter.source, decode(letter))
    except Conflict as error:
        return MaskedPayload(error.message, "gone")


def get_stored_content(letter: DeadLetter, *, by: Person) -> MaskedPayload:
    """Return the masked content in the shape that the API promises."""
    permissions.require_message_reader(by, letter)
    try:
        return SourceSchemas(letter.source).mask_as_stored(payloads.decrypt(letter))
    except Conflict as error:
        return MaskedPayload(error.message, "gone")


@transaction.atomic
def reveal(letter: DeadLetter, path: str, *, reason: str, by: Person) -> str:
    """Return one hidden value in clear text. The user and the reason are logged first, without the value."""
    reason = _validate_reveal(letter, reason, by)
    payload = decode(letter)
    hidden_paths = masking.mask_payload(payload, letter.source.masked).hidden
    # Browsers normalize line breaks, so the submitted path may differ from the header's name.
    matches = (
        [path]
        if path in hidden_paths
        else [
            hidden_path
            for hidden_path in hidden_paths
            if normalize_like_browser(hidden_path) == normalize_like_browser(path)
        ]
    )
    value = masking.get_value_at(payload, matches[0]) if len(matches) == 1 else None
    if value is None:
        raise Conflict("Nothing is hidden there.", "Choose one of the hidden values.")
    event_data = {"letter": letter.pk, "path": truncate(matches[0], MAX_PATH_LENGTH)}
    event_data["reason_sha256"] = reasons.store(letter.source, reason, [letter.pk])
    if len(matches[0]) > MAX_PATH_LENGTH:
        event_data["path_sha256"] = compute_digest(matches[0].encode(errors="replace"))
    record_letter_event(letter, "letter.revealed", event_data, by=by)
    return value


@transaction.atomic
def download(letter: DeadLetter, *, reason: str, by: Person) -> bytes:
    """Return the original body, including hidden values. The user and the reason are logged first."""
    return _download(letter, _validate_reveal(letter, reason, by), by=by)


def _download(letter: DeadLetter, reason: str, *, by: Person) -> bytes:
    body = payloads.decrypt(letter).body
    event_data = {"letter": letter.pk, "sha256": compute_digest(body), "size": len(body)}
    if reason:
        event_data["reason_sha256"] = reasons.store(letter.source, reason, [letter.pk])
    record_letter_event(letter, "letter.downloaded", event_data, by=by)
    return body


@transaction.atomic
def download_unmasked(letter: DeadLetter, *, by: Person) -> bytes:
    """Return the original body, if nothing in the message is masked. The user is logged first."""
    permissions.require_message_reader(by, letter)
    if not letter.source.masked and not SourceSchemas(letter.source).mask_as_stored(payloads.decrypt(letter)).mask:
        return _download(letter, "", by=by)
    if permissions.may_reveal(by):
        raise Conflict("Values of this message are hidden.", "Download it from its page, with a reason.")
    raise NotAllowed("Values of this message are hidden.", "Ask the person on call.")


def _validate_reveal(letter: DeadLetter, reason: str, by: Person) -> str:
    permissions.require_revealer(by)
    return reasons.clean("reason", reason, required=True)
