"""Handles redriven messages that fail again, and reports of consumers about messages they processed."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import datetime

from django.db import transaction
from django.db.models import Q, QuerySet
from django.utils import timezone

from registry.dead_letters import ledger
from registry.dead_letters.brokers import ATTEMPT, BROKERS, BrokerMessage, Headers, get_header
from registry.dead_letters.designs import to_broker_slug
from registry.dead_letters.redrives import addressees, results
from registry.dead_letters.redrives.messages import ROOT
from registry.models import (
    DeadLetter,
    DeadLetterSource,
    Environment,
    IndexedTopic,
    Integration,
    RedriveAttempt,
    RedriveItem,
    RedriveJob,
)
from registry.models.dead_letters.redrives import filter_by_sent_number

State = DeadLetter.State
ItemState = RedriveItem.State
AttemptState = RedriveAttempt.State
MAX_DIGITS = 18
IN_DOUBT = (State.PUBLISHING, State.UNCERTAIN)
NOT_ARRIVED = (State.OPEN, State.QUEUED)
"""The states of a message after a user or the broker reported that it didn't arrive."""
UNSETTLED = (ItemState.WAITING, ItemState.SENDING, ItemState.UNCERTAIN)
DELIVERED_LATE_REASON = "It was delivered after all."
RECEIVED_EARLY_REASON = "Its consumer received it before the broker's response was recorded."
UNCHANGED_RETURN_REASON = "It was in the queue again, unchanged: it failed again, or the queue returned it late."


@dataclass(frozen=True, slots=True)
class Lineage:
    """The message from which a collected message descends. All fields are empty if it wasn't redriven."""

    parent: DeadLetter | None = None
    root: DeadLetter | None = None
    redrive_count: int = 0
    parked_reason: str = ""
    """Why the message is parked instead of open, or "". It still waits for a person, but no redrive takes it."""
    ignored_reason: str = ""
    """Why its headers were ignored, or "" if they were accepted or absent."""
    twin_id: int | None = None
    """The message of which it may only be a copy."""


NO_LINEAGE = Lineage()
OTHER_GROUP = Lineage(ignored_reason="It was redriven for another consumer group, and failed in this one.")


def parse_attempt_number(headers: Headers) -> int | None:
    """Return the attempt number in the message's headers. Anyone can set this header."""
    text = get_header(headers, ATTEMPT)
    return int(text) if text.isascii() and text.isdigit() and len(text) <= MAX_DIGITS else None


def choose_failed_attempt(attempt: RedriveAttempt, group: str) -> RedriveAttempt:
    """Return the attempt of this group, if the message was sent for several. Its own attempts must be locked."""
    attempts = RedriveAttempt.objects.filter(filter_by_sent_number([attempt.sent_number])).order_by("letter")
    own_attempts = [other for other in attempts if addressees.is_for_group(other, group)]
    return min(own_attempts, key=lambda own: own.state == AttemptState.RETURNED, default=attempt)


def record_return(
    source: DeadLetterSource, message: BrokerMessage, at: datetime, failed_attempt: RedriveAttempt | None = None
) -> Lineage:
    """Find the message from which this one descends by its headers, and mark that one as returned. Runs in the
    transaction that stores the batch.

    Anyone can write these headers. If they don't match what was sent, they are ignored and the reason is stored. A
    message that fails at another source doesn't count as returned either: its own consumer may have processed it.
    """
    number = parse_attempt_number(message.headers)
    if number is None:
        return NO_LINEAGE
    attempt = _lock_attempt(source, number)
    if attempt is None:
        return Lineage(ignored_reason="Its headers name a redrive attempt that does not exist for this source.")
    parent = attempt.letter
    root = get_header(message.headers, ROOT)
    had_no_room = not root and BROKERS[source.broker.kind].limits_header_count
    if root != str(parent.root_id or parent.pk) and not had_no_room:
        return Lineage(ignored_reason="Its headers name a redrive attempt of another message.")
    if attempt.state == AttemptState.REFUSED:
        return Lineage(ignored_reason="Its headers name a redrive attempt that was not sent.")
    return record_return_of(source, failed_attempt or attempt, at)


def record_return_of(source: DeadLetterSource, attempt: RedriveAttempt, at: datetime) -> Lineage:
    parent = attempt.letter
    _mark_returned(attempt, parent, at)
    count = parent.redrive_count + 1
    return Lineage(parent, parent.root or parent, count, _find_park_reason(source, count))


def record_unchanged_return(attempt: RedriveAttempt, at: datetime) -> Lineage:
    """Find the message from which this one descends if it is identical to the original before this attempt, and mark
    that one as returned.

    Some consumers drop all headers but their own when a message fails. But the queue may also return an acknowledged
    message late, so the new message is parked: at worst a user sees a duplicate, and nothing is sent twice.
    """
    parent = DeadLetter.objects.select_related("root").get(pk=attempt.letter_id)
    _mark_returned(attempt, parent, at)
    return Lineage(parent, parent.root or parent, parent.redrive_count + 1, UNCHANGED_RETURN_REASON, twin_id=parent.pk)


def lock_redrives(letters: Iterable[int]) -> None:
    """Lock the redrives of these messages, so that no worker claims them or records results. Lock attempts afterwards,
    in the same order as the workers.
    """
    items = RedriveItem.objects.filter(letter__in=list(letters), state__in=UNSETTLED)
    _lock_redrives_of(items)


def correct_delivered(attempts: Iterable[RedriveAttempt], at: datetime) -> None:
    """Correct messages that did arrive, although a user or the broker said they didn't and they were reopened or queued
    again.
    """
    item_by_letter = {attempt.letter_id: attempt.item_id for attempt in attempts}
    letters = DeadLetter.objects.filter(pk__in=item_by_letter, state__in=NOT_ARRIVED).order_by("pk")
    keys = list(letters.select_for_update(no_key=True).values_list("pk", flat=True))
    if not keys:
        return
    waiting = RedriveItem.objects.filter(letter__in=keys, state=ItemState.WAITING)
    _lock_redrives_of(waiting)
    waiting.exclude(pk__in=item_by_letter.values()).update(
        state=ItemState.SKIPPED, note=DELIVERED_LATE_REASON, settled_at=at
    )
    waiting.update(state=ItemState.UNCERTAIN, note=DELIVERED_LATE_REASON)
    for from_state in NOT_ARRIVED:
        ledger.move_all(keys, from_state, State.UNCERTAIN, reason=DELIVERED_LATE_REASON, at=at)


def _lock_redrives_of(items: QuerySet[RedriveItem]) -> None:
    """Lock in the order of the IDs, so that two transactions with the same redrives can't deadlock."""
    keys = set(items.values_list("job", flat=True))
    if keys:
        list(RedriveJob.objects.select_for_update(no_key=True).filter(pk__in=keys).order_by("pk"))


@transaction.atomic
def resolve(
    integration: Integration,
    attempts: Iterable[int],
    *,
    group: str = "",
    environment: Environment | None = None,
    at: datetime | None = None,
) -> int:
    """Resolve the messages of these attempts, which their consumer reported as processed. Return how many."""
    reported_attempts = RedriveAttempt.objects.filter(filter_by_sent_number(set(attempts)))
    is_own = Q(letter__source__integration=integration) | _build_shared_queue_condition(integration, group)
    reported_attempts = reported_attempts.filter(addressees.build_report_condition(group), is_own)
    if environment:
        reported_attempts = reported_attempts.filter(letter__source__broker__environment=environment)
    letter_by_attempt = dict(reported_attempts.values_list("pk", "letter_id"))
    keys = set(letter_by_attempt.values())
    now = at or timezone.now()
    _mark_arrived(letter_by_attempt, now)
    return results.record_report(keys, now)


def _build_shared_queue_condition(integration: Integration, group: str) -> Q:
    """Select the attempts for the design's own groups, from queues that it names but another owner collects."""
    condition = Q(pk__in=())
    for topic in IndexedTopic.objects.filter(revision=integration.in_force_id).exclude(dead_letter=""):
        is_queue = Q(letter__source__place=topic.dead_letter)
        if topic.broker:
            is_queue &= Q(letter__source__broker__slug=to_broker_slug(topic.broker))
        condition |= is_queue & addressees.build_group_condition([group] if group else topic.consumer_groups)
    return condition


def _mark_arrived(letter_by_attempt: Mapping[int, int], at: datetime) -> None:
    """Mark the messages of these attempts as sent, if they were being sent, uncertain, or reported as not arrived.

    The consumer's report may come before the worker has recorded the broker's answer, and isn't repeated. Locking the
    redrive makes the worker wait; its later result then changes nothing.
    """
    doubtful_letters = DeadLetter.objects.filter(
        pk__in=set(letter_by_attempt.values()), state__in=(*NOT_ARRIVED, *IN_DOUBT), is_result_unknown=False
    )
    keys = list(doubtful_letters.values_list("pk", flat=True))
    if not keys:
        return
    lock_redrives(keys)
    open_attempts = RedriveAttempt.objects.filter(
        letter__in=keys, state__in=(AttemptState.CLAIMED, AttemptState.UNKNOWN)
    )
    locked_attempts = list(open_attempts.select_for_update().order_by("pk"))
    reported_attempts = [attempt for attempt in locked_attempts if attempt.pk in letter_by_attempt]
    others = [
        attempt
        for attempt in locked_attempts
        if attempt.pk not in letter_by_attempt and attempt.state == AttemptState.CLAIMED
    ]
    # A message that was presumed resolved may have been reopened since.
    confirmed_attempts = RedriveAttempt.objects.filter(
        pk__in=letter_by_attempt, letter__in=keys, state=AttemptState.CONFIRMED
    )
    correct_delivered([*confirmed_attempts, *reported_attempts], at)
    for state, attempts in ((AttemptState.CONFIRMED, reported_attempts), (AttemptState.UNKNOWN, others)):
        RedriveAttempt.objects.filter(pk__in=[attempt.pk for attempt in attempts]).update(
            state=state, settled_at=at, why=results.PROCESSED_REASON
        )
    ledger.move_all(keys, State.PUBLISHING, State.PUBLISHED, reason=RECEIVED_EARLY_REASON, at=at)
    items = RedriveItem.objects.filter(letter__in=keys, state__in=(ItemState.SENDING, ItemState.UNCERTAIN))
    items.update(state=ItemState.SENT, note=results.PROCESSED_REASON, settled_at=at)


def _lock_attempt(source: DeadLetterSource, number: int) -> RedriveAttempt | None:
    attempts = RedriveAttempt.objects.select_for_update(of=("self",)).filter(pk=number, letter__source=source)
    return attempts.select_related("letter__root", "item").first()


def _mark_returned(attempt: RedriveAttempt, parent: DeadLetter, at: datetime) -> None:
    """Mark the message as returned, whatever its recorded result was. A second return of the same message changes
    nothing.
    """
    if attempt.state != AttemptState.RETURNED:
        attempt.state = AttemptState.RETURNED
        attempt.settled_at = at
        attempt.why = "It failed again."
        attempt.save(update_fields=("state", "settled_at", "why"))
    correct_delivered([attempt], at)
    parent = DeadLetter.objects.select_for_update(no_key=True).get(pk=parent.pk)
    if parent.state == State.PUBLISHING and not _has_other_attempt(attempt):
        ledger.move(parent, State.PUBLISHED, reason="It failed again before the broker's response was recorded.", at=at)
    results.record_return(attempt, parent, at)
    item = RedriveItem.objects.filter(pk=attempt.item_id)
    if parent.state == State.RETURNED:
        item.filter(state__in=(ItemState.SENDING, ItemState.UNCERTAIN)).update(state=ItemState.SENT, settled_at=at)


def _has_other_attempt(attempt: RedriveAttempt) -> bool:
    """Whether another attempt to send the message is in progress."""
    return RedriveAttempt.objects.filter(letter=attempt.letter_id, state=AttemptState.CLAIMED).exists()


def _find_park_reason(source: DeadLetterSource, count: int) -> str:
    if count < source.max_redrives:
        return ""
    return f"It was sent again {count} times." if count > 1 else "It was sent again once."
