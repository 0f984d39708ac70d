"""Decrypts what a redrive sends for its items, and reopens the messages that can't be sent."""

from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass

from django.utils import timezone

from registry.dead_letters import ledger
from registry.dead_letters.connecting import places
from registry.dead_letters.content import payloads
from registry.dead_letters.content.envelopes import UnsendableEnvelope
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.content.source_schemas import SourceSchemas, bind_mask
from registry.dead_letters.origins import Destination, Origin
from registry.dead_letters.redrives import messages, skipped_envelopes, targets
from registry.dead_letters.redrives.addressees import Addressee
from registry.models import DeadLetter, RedriveItem, RedriveJob
from registry.support.errors import Conflict
from registry.support.sealing import SourceCipher

ItemState = RedriveItem.State


@dataclass(frozen=True, slots=True)
class Content:
    """What is sent for an item: its edit or the original, with the ID and the origin."""

    item: RedriveItem
    payload: PlainPayload
    wire_id: str
    origin: Origin
    topic: str
    body_hash: str
    addressee: Addressee
    needs_named_report: bool
    """Whether a consumer's report only counts if it names the group."""
    is_new_event: bool
    """Whether an edit gave the message a new ID."""
    failed_body: bytes
    """The body without any edit."""


def decrypt_items(job: RedriveJob, items: Iterable[RedriveItem]) -> list[Content]:
    """Return the content of each item. Messages whose payload was deleted, or whose origin contradicts the
    destination, are reopened instead.
    """
    contents = []
    cipher, schemas = SourceCipher(job.source.sealed_key), SourceSchemas(job.source)
    for item in items:
        item.letter.source = job.source
        try:
            contents.append(_decrypt_content(item, cipher, schemas, job))
        except Conflict as error:
            _skip_item(item, f"{error.message} {error.fix}".strip())
            if isinstance(error, UnsendableEnvelope) and item.state == ItemState.WAITING:
                skipped_envelopes.record(job, 1)
    return contents


def preview_items(job: RedriveJob, items: Iterable[RedriveItem]) -> list[Content]:
    """Return the content of each item that can be sent, and change nothing."""
    if payloads.find_decryption_problem(job.source):
        return []
    contents = []
    cipher, schemas = SourceCipher(job.source.sealed_key), SourceSchemas(job.source)
    for item in items:
        item.letter.source = job.source
        with suppress(Conflict):
            contents.append(_decrypt_content(item, cipher, schemas, job))
    return contents


def _decrypt_content(item: RedriveItem, cipher: SourceCipher, schemas: SourceSchemas, job: RedriveJob) -> Content:
    """Raises Conflict if the message must not be sent."""
    source = item.letter.source
    original = payloads.decrypt(item.letter, cipher=cipher)
    origin = messages.find_origin(source, original)
    if origin.conflict is None and (choice := targets.get_choice(item.letter, job.choices)):
        destination = Destination(source.broker.kind, choice, job.topics.get(choice, ""), source.place)
        origin = messages.send_to_choice(source, original, destination)
    topic = origin.destination.topic if origin.destination else source.topic
    if origin.conflict != "":
        conflict = origin.conflict and bind_mask(source, original).redact_name(origin.conflict)
        raise Conflict(targets.explain_skipped(source, conflict, "", letter=item.letter), "")
    if topic not in job.topics:
        raise Conflict(targets.explain_skipped(source, "", topic, letter=item.letter), "")
    payload, wire_id = messages.choose_content(item.letter, original, item.edit, cipher)
    payload = messages.open_envelope(payload, schemas, sends_envelopes=job.sends_envelopes)
    body_hash = messages.hash_body(source, payload.body, cipher)
    addressee = messages.find_addressee(source, original)
    is_own_queue = topic == addressee.queue and places.is_queue(source.broker, job.topics[topic])
    needs_named_report = addressee.reports_group and not is_own_queue
    is_new_event = item.edit is not None and item.edit.wire_id != payloads.decrypt_wire_id(item.letter, cipher=cipher)
    failed_body = original.body if item.edit else payload.body
    return Content(
        item, payload, wire_id, origin, topic, body_hash, addressee, needs_named_report, is_new_event, failed_body
    )


def _skip_item(item: RedriveItem, reason: str) -> None:
    if item.state == ItemState.WAITING and ledger.move(item.letter, DeadLetter.State.OPEN, reason=reason[:500]):
        RedriveItem.objects.filter(pk=item.pk).update(
            state=ItemState.SKIPPED, note=reason[:500], settled_at=timezone.now()
        )
