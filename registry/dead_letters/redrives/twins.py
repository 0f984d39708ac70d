"""Twins are dead letters of one NATS message that failed in several consumers. Sending one reaches all of them.

They share a `stream_position`. They have nothing to do with `twin_id`, which marks a possible duplicate.
"""

from collections.abc import Collection, Container, Sequence
from datetime import datetime

from django.db.models import Exists, OuterRef

from registry.dead_letters import ledger
from registry.models import DeadLetter, RedriveJob

State = DeadLetter.State
RETRIED_STATES = (
    State.QUEUED,
    State.PUBLISHING,
    State.UNCERTAIN,
    State.PUBLISHED,
    State.PRESUMED_RESOLVED,
    State.RESOLVED,
)
NOTE = "It is the same stream message as {}, whose redrive reaches this consumer too."


def explain_repeated(job: RedriveJob, letters: Sequence[DeadLetter], *, edited: Container[int]) -> dict[int, str]:
    """Return a note for each message that must not be sent, because another redrive or an edit sends its twin."""
    positions = {letter.stream_position for letter in letters} - {""}
    if not positions:
        return {}
    retried = DeadLetter.objects.filter(source=job.source_id, stream_position__in=positions)
    if job.pk:
        retried = retried.exclude(Exists(job.items.filter(letter=OuterRef("pk"), edit=None)))
    sender_by_position = dict(retried.of_state(*RETRIED_STATES).values_list("stream_position", "pk"))
    notes = {}
    for letter in letters:
        if letter.pk in edited:
            sender_by_position.setdefault(letter.stream_position, letter.pk)
    for letter in letters:
        sender = sender_by_position.get(letter.stream_position, letter.pk)
        if letter.stream_position and sender != letter.pk:
            notes[letter.pk] = NOTE.format(sender)
    return notes


def set_twins_aside(source_id: int, sent_keys: Collection[int], now: datetime) -> None:
    """Close the open twins of messages that were sent. A consumer that fails again makes a new dead letter."""
    sent = DeadLetter.objects.filter(pk__in=sent_keys).exclude(stream_position="")
    open_twins = DeadLetter.objects.filter(source=source_id, state=State.OPEN).exclude(stream_position="")
    for position, key in sent.values_list("stream_position", "pk"):
        twin_keys = open_twins.filter(stream_position=position).values_list("pk", flat=True)
        ledger.move_all(twin_keys, State.OPEN, State.ARCHIVED, reason=NOTE.format(key), at=now)
