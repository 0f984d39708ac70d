"""Chooses the next messages to send, and commits an attempt for each before sending starts."""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Any, NamedTuple

from django.db import IntegrityError, transaction
from django.db.models import Count, Exists, F, Max, OuterRef, Q, QuerySet, Value
from django.utils import timezone

from registry.dead_letters import ledger
from registry.dead_letters.brokers import OutgoingMessage
from registry.dead_letters.redrives import addressees, messages, same_events
from registry.dead_letters.redrives.addressees import Addressee
from registry.dead_letters.redrives.item_contents import Content
from registry.dead_letters.redrives.leases import Lease, LostLease, renew
from registry.dead_letters.redrives.skip_marks import SkipMarks
from registry.dead_letters.redrives.waves import BATCH, count_left_in_wave, select_uncertain_items, select_waiting_items
from registry.models import DeadLetter, DeadLetterSource, RedriveAttempt, RedriveItem, RedriveJob

WINDOW = 200
MAX_CATCH_UP = timedelta(seconds=5)
"""How far a delayed redrive may exceed its rate to catch up."""
LetterState = DeadLetter.State
ItemState = RedriveItem.State
JobState = RedriveJob.State


class Age(NamedTuple):
    """Orders the messages that have the same ordering key."""

    died_at: datetime
    letter_id: int


@dataclass(frozen=True, slots=True)
class Candidate:
    """An item that may be sent next."""

    item_id: int
    position: int
    state: str
    ordering_key: str
    age: Age


@dataclass(frozen=True, slots=True)
class Claim:
    """A committed attempt, and the message it sends."""

    attempt: RedriveAttempt
    message: OutgoingMessage
    was_uncertain: bool
    """Whether an earlier attempt may have arrived. If so, a refusal of this attempt doesn't prove that the message is
    missing.
    """
    addressee: Addressee
    is_new_event: bool
    failed_body: bytes
    """Without any edit."""
    obstacle: str = ""
    """Why the message must not be sent after all."""
    companions: tuple[Claim, ...] = ()
    """The other dead letters of the same event, for which this message is sent too."""

    def mark_skips(self, skip_marks: SkipMarks) -> Claim:
        """Return the claim with the header that names the groups that may skip its message."""
        addressees = [part.addressee for part in self.list_parts()]
        marks = skip_marks.build_headers(self.attempt.destination or "", addressees, is_new_event=self.is_new_event)
        return replace(self, message=replace(self.message, headers=(*self.message.headers, *marks)))

    def list_parts(self) -> list[Claim]:
        return [self, *self.companions]


@dataclass(frozen=True, slots=True)
class History:
    """The earlier attempts to send a message."""

    last_number: int = 0
    deliveries: int = 0


def claim(lease: Lease, *, resends: bool) -> list[Claim]:
    """Commit the next attempts, at most one per ordering key, before anything is sent.

    With `resends`, messages whose delivery is uncertain are sent again first.
    """
    try:
        return _claim_batch(lease, resends)
    except IntegrityError:
        # Another redrive claimed a message with the same key or attempt number at the same time. The next call takes
        # this into account.
        return []


@transaction.atomic
def _claim_batch(lease: Lease, resends: bool) -> list[Claim]:
    job = renew(lease, JobState.CANARY, JobState.RUNNING)
    if not DeadLetterSource.objects.filter(pk=job.source_id, settings_version=job.source.settings_version).exists():
        # The lease has the destinations and the mapping from before a change. The next one loads them anew.
        raise LostLease
    batch_size = _compute_batch_size(lease.rate_per_minute)
    items = _choose_sendable(job, select_uncertain_items(job), batch_size) if resends else []
    items += _choose_sendable(job, select_waiting_items(job), min(batch_size - len(items), count_left_in_wave(job)))
    events = same_events.group(job, items)
    if not events:
        return []
    now = timezone.now()
    items = [content.item for contents in events for content in contents]
    histories = _load_histories(items)
    claims = [_build_claim(lease, contents, histories, now) for contents in events]
    attempts = [part.attempt for claimed in claims for part in claimed.list_parts()]
    RedriveAttempt.objects.bulk_create(attempts)
    _mark_shared(attempts)
    keys = [item.letter_id for item in items]
    for from_state in (LetterState.QUEUED, LetterState.UNCERTAIN):
        ledger.move_all(keys, from_state, LetterState.PUBLISHING, reason=f"Redrive {job.pk}", at=now)
    RedriveItem.objects.filter(pk__in=[item.pk for item in items]).update(state=ItemState.SENDING)
    starts_at = max(job.next_send_at or now, now - MAX_CATCH_UP)
    job.next_send_at = starts_at + timedelta(minutes=1) * len(claims) / lease.rate_per_minute
    job.trouble = lease.slowdown_reason
    job.is_trouble_skippable = False
    # While the broker fails, each try would otherwise raise the same question anew.
    if not job.setbacks:
        job.question = ""
    job.save(update_fields=("next_send_at", "trouble", "is_trouble_skippable", "question"))
    return claims


def _build_claim(lease: Lease, contents: list[Content], histories: dict[int, History], now: datetime) -> Claim:
    """Build one message for the dead letters of an event, and an attempt for each of them."""
    attempts = [_build_attempt(lease, content, histories[content.item.letter_id], now) for content in contents]
    for attempt in attempts[1:]:
        attempt.sent_with = attempts[0].pk
    groups = [content.addressee.group or content.item.letter.consumer for content in contents]
    if len(set(groups)) > 1:
        for attempt, group in zip(attempts, groups, strict=True):
            addressees.bind_to_group(attempt, group)
    first = contents[0]
    message = messages.build_outgoing(
        first.payload,
        attempts[0],
        first.origin,
        addressees.combine([content.addressee for content in contents]),
        deliveries=histories[first.item.letter_id].deliveries,
    )
    claims = []
    for attempt, content in zip(attempts, contents, strict=True):
        was_uncertain = content.item.state == ItemState.UNCERTAIN
        claims.append(
            Claim(attempt, message, was_uncertain, content.addressee, content.is_new_event, content.failed_body)
        )
    return replace(claims[0], companions=tuple(claims[1:]))


def _build_attempt(lease: Lease, content: Content, history: History, now: datetime) -> RedriveAttempt:
    return RedriveAttempt(
        pk=messages.generate_attempt_number(),
        item=content.item,
        letter=content.item.letter,
        number=history.last_number + 1,
        fence=lease.fence,
        wire_id=content.wire_id,
        destination=content.topic,
        body_hash=content.body_hash,
        group_hash=content.addressee.group_hash,
        needs_named_report=content.needs_named_report,
        claimed_at=now,
        lease_until=lease.job.lease_until or now,
    )


def _mark_shared(attempts: list[RedriveAttempt]) -> None:
    """Update `is_sent_with_another`, which exempts a dead letter from the constraint of one in flight for each key."""
    changed_ids = []
    for attempt in attempts:
        if attempt.letter.is_sent_with_another != bool(attempt.sent_with):
            changed_ids.append(attempt.letter_id)
    DeadLetter.objects.filter(pk__in=changed_ids).update(is_sent_with_another=~F("is_sent_with_another"))


def _compute_batch_size(rate_per_minute: int) -> int:
    """Return how many messages are sent in a fifth of a second, so that the rate is also kept within each second."""
    return max(1, min(BATCH, rate_per_minute // 300))


def _choose_sendable(job: RedriveJob, items: QuerySet[RedriveItem], limit: int) -> list[RedriveItem]:
    """Return up to `limit` of these items, the oldest per ordering key, unless another message of the key must be
    finished first.
    """
    chosen_ids: list[int] = []
    passed_keys: set[str] = set()
    last_position = -1
    while len(chosen_ids) < limit:
        window = _load_window(items.filter(position__gt=last_position).exclude(letter__ordering_key__in=passed_keys))
        blockers = _load_blockers(job, {candidate.ordering_key for candidate in window if candidate.ordering_key})
        for candidate in window:
            key = candidate.ordering_key
            if key in passed_keys:
                continue
            if candidate.state == ItemState.WAITING and blockers.has_older_refusal(candidate):
                _reopen_newer(job, key, blockers.refused[key])
            elif len(chosen_ids) < limit and not blockers.blocks(candidate):
                chosen_ids.append(candidate.item_id)
            if key:
                passed_keys.add(key)
        if len(window) < WINDOW:
            break
        last_position = window[-1].position
    chosen_items = items.model._default_manager.filter(pk__in=chosen_ids).select_related("letter__payload", "edit")
    return list(chosen_items.order_by("position"))


def _load_window(items: QuerySet[RedriveItem]) -> list[Candidate]:
    columns = ("pk", "position", "state", "letter__ordering_key", "letter__died_at", "letter")
    rows = items.order_by("position").values_list(*columns)[:WINDOW]
    return [
        Candidate(item_id, position, state, key, Age(died_at, letter_id))
        for item_id, position, state, key, died_at, letter_id in rows
    ]


@dataclass(frozen=True, slots=True)
class Blockers:
    """Other messages of the same ordering keys that must be finished first. All redrives order messages by the same
    age, so two messages never wait for each other.
    """

    waiting: dict[str, Age]
    """The oldest message per key that waits in another redrive."""
    in_flight: set[tuple[str, int]]
    """The messages that are being sent."""
    uncertain: dict[str, Age]
    """The oldest message per key whose delivery is uncertain."""
    refused: dict[str, Age]
    """The oldest message per key that was refused and is open."""

    def blocks(self, candidate: Candidate) -> bool:
        key = candidate.ordering_key
        age = candidate.age
        is_in_flight = any(other_key == key and letter_id != age.letter_id for other_key, letter_id in self.in_flight)
        # The oldest uncertain message is sent again before the others: after a restore, all messages of a key may be
        # uncertain.
        is_in_doubt = key in self.uncertain and (candidate.state == ItemState.WAITING or self.uncertain[key] < age)
        return is_in_flight or is_in_doubt or (key in self.waiting and self.waiting[key] < age)

    def has_older_refusal(self, candidate: Candidate) -> bool:
        refused_age = self.refused.get(candidate.ordering_key)
        return refused_age is not None and refused_age < candidate.age


def _load_blockers(job: RedriveJob, keys: set[str]) -> Blockers:
    """Uses one statement: a message could change its state between two statements and be missed by both."""
    if not keys:
        return Blockers({}, set(), {}, {})
    letters = DeadLetter.objects.filter(source=job.source, ordering_key__in=keys).order_by()
    items = RedriveItem.objects.filter(letter=OuterRef("pk"))
    other_jobs = RedriveJob.objects.under_way().filter(source=job.source).exclude(pk=job.pk)
    elsewhere = items.filter(state=ItemState.WAITING).exclude(job=job)
    waiting = letters.of_state(LetterState.QUEUED).filter(Exists(other_jobs), Exists(elsewhere))
    refused_letters = letters.of_state(LetterState.OPEN).filter(Exists(items.filter(state=ItemState.REFUSED)))
    in_flight = letters.of_state(LetterState.PUBLISHING)
    uncertain = letters.of_state(LetterState.UNCERTAIN).filter(is_result_unknown=False)
    letters_by_kind = {"waiting": waiting, "refused": refused_letters, "uncertain": uncertain}
    parts = [_select_ages(_select_oldest(queryset), kind) for kind, queryset in letters_by_kind.items()]
    blockers = Blockers({}, set(), {}, {})
    for kind, key, died_at, letter_id in _select_ages(in_flight, "in_flight").union(*parts, all=True).order_by():
        match kind:
            case "in_flight":
                blockers.in_flight.add((key, letter_id))
            case "uncertain":
                blockers.uncertain[key] = Age(died_at, letter_id)
            case "waiting":
                blockers.waiting[key] = Age(died_at, letter_id)
            case _:
                blockers.refused[key] = Age(died_at, letter_id)
    return blockers


def _select_oldest(letters: QuerySet[DeadLetter]) -> QuerySet[DeadLetter]:
    """Select the oldest message of each ordering key."""
    return letters.order_by("ordering_key", "died_at", "pk").distinct("ordering_key")


def _select_ages(letters: QuerySet[DeadLetter], kind: str) -> QuerySet[Any, Any]:
    return letters.annotate(which=Value(kind)).values_list("which", "ordering_key", "died_at", "pk")


def _reopen_newer(job: RedriveJob, key: str, refused_age: Age) -> None:
    """Reopen newer messages of a key whose message was refused, so that they don't overtake it."""
    at, letter = refused_age
    younger = Q(letter__died_at__gt=at) | Q(letter__died_at=at, letter__gt=letter)
    newer_items = select_waiting_items(job).filter(younger, letter__ordering_key=key)
    keys = list(newer_items.values_list("letter_id", flat=True))
    now = timezone.now()
    reason = f"Message {letter} of the same key is older, was refused, and is open."
    ledger.move_all(keys, LetterState.QUEUED, LetterState.OPEN, reason=reason, at=now)
    RedriveItem.objects.filter(job=job, letter__in=keys).update(state=ItemState.SKIPPED, note=reason, settled_at=now)


def _load_histories(items: Iterable[RedriveItem]) -> dict[int, History]:
    histories = {item.letter_id: History() for item in items}
    attempts = RedriveAttempt.objects.filter(letter__in=histories).order_by().values_list("letter")
    deliveries = Count("item", filter=Q(item__state=ItemState.SENT), distinct=True)
    rows = attempts.annotate(last_number=Max("number"), deliveries=deliveries)
    return histories | {letter_id: History(*counts) for letter_id, *counts in rows}
