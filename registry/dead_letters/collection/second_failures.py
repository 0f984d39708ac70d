"""Recognizes a retried message that fails again without the registry's headers: by its ID, or by its key and body."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from datetime import datetime, timedelta

from django.db.models import Q, Value
from django.db.models.functions import Greatest

from registry.dead_letters.brokers import BROKERS, BrokerMessage
from registry.dead_letters.collection.parsing import TopicDesign
from registry.dead_letters.content import envelopes
from registry.dead_letters.redrives import messages, results, returns
from registry.models import DeadLetter, DeadLetterSource, RedriveAttempt, RedriveItem
from registry.support.errors import Conflict
from registry.support.sealing import SourceCipher

State = DeadLetter.State
AWAITED = (State.PUBLISHING, State.PUBLISHED, State.UNCERTAIN)
CLOCK_DIFFERENCE = timedelta(minutes=1)
CLOCK_LAG = timedelta(seconds=2)
"""How far a synchronized clock may be behind the registry's."""
CHANGED_RETURN = "A different message with its attempt number has failed since, so it may have failed again."
Collected = tuple[DeadLetter, BrokerMessage]


def match_attempts(
    source: DeadLetterSource, design: TopicDesign, collected: Sequence[Collected]
) -> Iterator[tuple[Collected, RedriveAttempt]]:
    """Yield these new dead letters with the attempts that sent them. Each attempt is locked, and matches once."""
    attempts = RedriveAttempt.objects.filter(letter__source=source, item__is_reopened=False).exclude(
        state__in=(RedriveAttempt.State.REFUSED, RedriveAttempt.State.RETURNED)
    )
    has_id = Q(letter__wire_id__in={letter.wire_id for letter, _ in collected})
    candidates = list(
        attempts.filter(has_id, letter__state__in=(*AWAITED, State.PRESUMED_RESOLVED)).values_list("pk", "letter")
    )
    hashes: dict[int, set[str]] = {}
    if source.letters.of_state(*AWAITED).exists():
        cipher = SourceCipher(source.sealed_key)
        hashes = {letter.pk: _hash_bodies(source, design, message, cipher) for letter, message in collected}
        same_bodies = attempts.filter(body_hash__in=set().union(*hashes.values()), letter__state__in=AWAITED)
        candidates += same_bodies.values_list("pk", "letter")
    returns.lock_redrives(letter_id for _, letter_id in candidates)
    locked_attempts = attempts.filter(pk__in=dict(candidates)).select_for_update(of=("self",)).order_by("pk")
    unmatched = sorted(locked_attempts.select_related("letter__root"), key=lambda attempt: attempt.claimed_at)
    for letter, message in collected:
        matches = [attempt for attempt in unmatched if attempt.letter.wire_id == letter.wire_id]
        matches += [attempt for attempt in unmatched if attempt.body_hash in hashes.get(letter.pk, ())]
        if match := next((attempt for attempt in matches if _may_follow(letter, attempt)), None):
            unmatched = [attempt for attempt in unmatched if attempt.letter_id != match.letter_id]
            yield (letter, message), match
        elif number := returns.parse_attempt_number(message.headers):
            results.record_doubt(RedriveItem.objects.filter(attempts=number, job__source=source), CHANGED_RETURN)


def record_unrecognized(source: DeadLetterSource, collected: Sequence[Collected], at: datetime) -> None:
    """Record when the last message failed that could be a redriven one. It can't be one that was sent later."""
    has_own_times = not BROKERS[source.broker.kind].keeps_sent_time
    failure_times = []
    for letter, message in collected:
        if _may_be_unrecognized(letter, message):
            failure_times.append(min(at, letter.placed_at) if has_own_times and letter.placed_at else at)
    if failure_times:
        latest = Greatest("unrecognized_at", Value(min(at, max(failure_times) + CLOCK_LAG)))
        DeadLetterSource.objects.filter(pk=source.pk).update(unrecognized_at=latest)


def _may_be_unrecognized(letter: DeadLetter, message: BrokerMessage) -> bool:
    """Whether a new message could be a redriven one: it has no lasting ID, and may have lost its headers."""
    is_id_assigned = BROKERS[letter.source.broker.kind].assigns_message_ids and letter.wire_id == message.message_id
    if letter.parent or (letter.own_id and not is_id_assigned):
        return False
    return not envelopes.is_as_consumed(message.headers)


def _hash_bodies(
    source: DeadLetterSource, design: TopicDesign, message: BrokerMessage, cipher: SourceCipher
) -> set[str]:
    """Hash the body, and the message inside it if it is an envelope."""
    bodies = {message.body}
    payload = design.decode(message)
    location = envelopes.get_location(source) or envelopes.guess_location(source, payload)
    with suppress(Conflict):
        if original := envelopes.take_out(source, payload, location):
            bodies.add(original.body)
    return {messages.hash_body(source, body, cipher) for body in bodies}


def _may_follow(letter: DeadLetter, attempt: RedriveAttempt) -> bool:
    """Whether this dead letter could be the message of `attempt`, failing again.

    Another ordering key, another consumer, or a timestamp before the attempt rules that out.
    """
    sent_letter = attempt.letter
    for name in ("ordering_key", "consumer"):
        if len({getattr(letter, name), getattr(sent_letter, name)} - {""}) > 1:
            return False
    if letter.placed_at is None or BROKERS[letter.source.broker.kind].keeps_sent_time:
        return True
    return letter.placed_at > attempt.claimed_at - CLOCK_DIFFERENCE
