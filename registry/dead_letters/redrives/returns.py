"""Handles redriven messages that fail again, and reports of consumers about messages they processed."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import datetime

from django.db import transaction
from django.db.models import QuerySet
from django.utils import timezone

from registry.dead_letters import ledger
from registry.dead_letters.brokers import ATTEMPT, Found, Headers, first
from registry.dead_letters.redrives.messages import ROOT
from registry.models import (
    DeadLetter,
    DeadLetterSource,
    Environment,
    Integration,
    RedriveAttempt,
    RedriveItem,
    RedriveJob,
)

State = DeadLetter.State
Item = RedriveItem.State
Tried = RedriveAttempt.State
DIGITS = 18
IN_DOUBT = (State.PUBLISHING, State.UNCERTAIN)
NOT_ARRIVED = (State.OPEN, State.QUEUED)
"""The states of a message after a user or the broker said that it didn't arrive."""
UNSETTLED = (Item.WAITING, Item.SENDING, Item.UNCERTAIN)
AFTER_ALL = "It was delivered after all."
DONE = "Its consumer reported that it was processed."
EARLY = "Its consumer received it before the broker's response was recorded."
AS_BEFORE = "It was in the queue again, unchanged: it failed again, or the queue returned it late."


@dataclass(frozen=True, slots=True)
class Lineage:
    """The message from which a collected message descends. All fields are empty if it wasn't redriven."""

    parent: DeadLetter | None = None
    root: DeadLetter | None = None
    redrive_count: int = 0
    parked_why: str = ""
    """Why the message is parked instead of open, or ""."""
    told: str = ""
    """Why its headers were ignored, or "" if they were accepted or absent."""


STRANGER = Lineage()


def attempt_number(headers: Headers) -> int | None:
    """Return the attempt number in the message's headers. Anyone can set this header."""
    text = first(headers, ATTEMPT)
    return int(text) if text.isascii() and text.isdigit() and len(text) <= DIGITS else None


def came_back(source: DeadLetterSource, found: Found, at: datetime, *, group_key: str = "") -> Lineage:
    """Find the message from which this one descends by its headers, and mark that one as returned. Runs in the
    transaction that stores the batch.

    Anyone can write these headers. If they don't match what was sent, they are ignored and the reason is stored. A
    message that fails at another source doesn't count as returned either: its own consumer may have processed it.
    """
    number = attempt_number(found.headers)
    if number is None:
        return STRANGER
    attempt = _attempt(source, number)
    if attempt is None:
        return Lineage(told="Its headers name a redrive attempt that does not exist for this source.")
    parent = attempt.letter
    root = first(found.headers, ROOT)
    had_no_room = not root and source.broker.kind == "sqs"
    if root != str(parent.root_id or parent.pk) and not had_no_room:
        return Lineage(told="Its headers name a redrive attempt of another message.")
    if attempt.state == Tried.REFUSED:
        return Lineage(told="Its headers name a redrive attempt that was not sent.")
    _return(attempt, parent, at)
    count = parent.redrive_count + 1
    return Lineage(parent, parent.root or parent, count, _parked_why(source, parent, count, group_key))


def came_back_as_before(attempt: RedriveAttempt, at: datetime) -> Lineage:
    """Find the message from which this one descends if it is identical to the original before this attempt, and mark
    that one as returned.

    Some consumers drop all headers but their own when a message fails. But the queue may also return an acknowledged
    message late, so the new message is parked: at worst a user sees a duplicate, and nothing is sent twice.
    """
    parent = DeadLetter.objects.select_related("root").get(pk=attempt.letter_id)
    _return(attempt, parent, at)
    return Lineage(parent, parent.root or parent, parent.redrive_count + 1, AS_BEFORE)


def hold_redrives(letters: Iterable[int]) -> None:
    """Lock the redrives of these messages, so that no worker claims them or records results. Lock attempts afterwards,
    in the same order as the workers.
    """
    items = RedriveItem.objects.filter(letter__in=list(letters), state__in=UNSETTLED)
    _hold_redrives_of(items)


def take_back(attempts: Iterable[RedriveAttempt], at: datetime) -> None:
    """Correct messages that did arrive, although a user or the broker said they didn't and they were reopened or queued
    again.
    """
    sent_by = {each.letter_id: each.item_id for each in attempts}
    letters = DeadLetter.objects.filter(pk__in=sent_by, state__in=NOT_ARRIVED).order_by("pk")
    keys = list(letters.select_for_update(no_key=True).values_list("pk", flat=True))
    if not keys:
        return
    waiting = RedriveItem.objects.filter(letter__in=keys, state=Item.WAITING)
    _hold_redrives_of(waiting)
    waiting.exclude(pk__in=sent_by.values()).update(state=Item.SKIPPED, note=AFTER_ALL, settled_at=at)
    waiting.update(state=Item.UNCERTAIN, note=AFTER_ALL)
    for was in NOT_ARRIVED:
        ledger.move_all(keys, was, State.UNCERTAIN, why=AFTER_ALL, at=at)


def _hold_redrives_of(items: QuerySet[RedriveItem]) -> None:
    keys = set(items.values_list("job", flat=True))
    if keys:
        list(RedriveJob.objects.select_for_update(no_key=True).filter(pk__in=keys).order_by("pk"))


@transaction.atomic
def resolve(
    integration: Integration,
    attempts: Iterable[int],
    *,
    environment: Environment | None = None,
    at: datetime | None = None,
) -> int:
    """Resolve the messages of these attempts, which their consumer reported as processed. Return how many."""
    named = RedriveAttempt.objects.filter(pk__in=set(attempts), letter__source__integration=integration)
    if environment:
        named = named.filter(letter__source__broker__environment=environment)
    letter_of = dict(named.values_list("pk", "letter_id"))
    keys = set(letter_of.values())
    now = at or timezone.now()
    _arrive(letter_of, now)
    return sum(
        ledger.move_all(keys, was, State.RESOLVED, why=DONE, at=now)
        for was in (State.PUBLISHED, State.PRESUMED_RESOLVED, State.UNCERTAIN)
    )


def _arrive(letter_of: Mapping[int, int], at: datetime) -> None:
    """Mark the messages of these attempts as sent, if they were being sent, uncertain, or reported as not arrived.

    The consumer's report may come before the worker has recorded the broker's answer, and isn't repeated. Locking the
    redrive makes the worker wait; its later result then changes nothing.
    """
    doubted = DeadLetter.objects.filter(pk__in=set(letter_of.values()), state__in=(*NOT_ARRIVED, *IN_DOUBT))
    keys = list(doubted.values_list("pk", flat=True))
    if not keys:
        return
    hold_redrives(keys)
    open_ones = RedriveAttempt.objects.filter(letter__in=keys, state__in=(Tried.CLAIMED, Tried.UNKNOWN))
    held = list(open_ones.select_for_update().order_by("pk"))
    reported = [each for each in held if each.pk in letter_of]
    others = [each for each in held if each.pk not in letter_of and each.state == Tried.CLAIMED]
    # A message that was presumed resolved may have been reopened since.
    delivered = RedriveAttempt.objects.filter(pk__in=letter_of, letter__in=keys, state=Tried.CONFIRMED)
    take_back([*delivered, *reported], at)
    for state, attempts in ((Tried.CONFIRMED, reported), (Tried.UNKNOWN, others)):
        RedriveAttempt.objects.filter(pk__in=[each.pk for each in attempts]).update(
            state=state, settled_at=at, why=DONE
        )
    ledger.move_all(keys, State.PUBLISHING, State.PUBLISHED, why=EARLY, at=at)
    items = RedriveItem.objects.filter(letter__in=keys, state__in=(Item.SENDING, Item.UNCERTAIN))
    items.update(state=Item.SENT, note=DONE, settled_at=at)


def _attempt(source: DeadLetterSource, number: int) -> RedriveAttempt | None:
    held = RedriveAttempt.objects.select_for_update(of=("self",)).filter(pk=number, letter__source=source)
    return held.select_related("letter__root", "letter__group", "item").first()


def _return(attempt: RedriveAttempt, parent: DeadLetter, at: datetime) -> None:
    """Mark the message as returned, whatever its recorded result was. A second return of the same message changes
    nothing.
    """
    if attempt.state != Tried.RETURNED:
        attempt.state, attempt.settled_at, attempt.why = Tried.RETURNED, at, "It failed again."
        attempt.save(update_fields=("state", "settled_at", "why"))
    take_back([attempt], at)
    parent = DeadLetter.objects.select_for_update(no_key=True).get(pk=parent.pk)
    if parent.state == State.PUBLISHING and not _has_other(attempt):
        ledger.move(parent, State.PUBLISHED, why="It failed again before the broker's response was recorded.", at=at)
    if parent.state in (State.PUBLISHED, State.UNCERTAIN, State.PRESUMED_RESOLVED):
        ledger.move(parent, State.RETURNED, why="It failed again.", at=at)
    item = RedriveItem.objects.filter(pk=attempt.item_id)
    if parent.state == State.RETURNED:
        item.filter(state__in=(Item.SENDING, Item.UNCERTAIN)).update(state=Item.SENT, settled_at=at)
    item.update(came_back=True)


def _has_other(attempt: RedriveAttempt) -> bool:
    """Whether another attempt to send the message is in progress."""
    return RedriveAttempt.objects.filter(letter=attempt.letter_id, state=Tried.CLAIMED).exists()


def _parked_why(source: DeadLetterSource, parent: DeadLetter, count: int, group_key: str) -> str:
    if count >= source.max_redrives:
        return f"It was sent again {count} times." if count > 1 else "It was sent again once."
    return "It failed with the same cause as before." if group_key == parent.group.key else ""
