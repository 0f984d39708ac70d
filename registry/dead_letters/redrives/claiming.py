"""Chooses the next messages to send, and commits an attempt for each before sending starts."""

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from django.db import IntegrityError, transaction
from django.db.models import Count, Exists, Max, OuterRef, Q, QuerySet, Value
from django.utils import timezone

from registry.dead_letters import ledger, payloads
from registry.dead_letters.brokers import ELSEWHERE, Outgoing, first
from registry.dead_letters.masking import Mask
from registry.dead_letters.origins import Origin
from registry.dead_letters.payloads import Opened
from registry.dead_letters.redrives import messages
from registry.dead_letters.redrives.leases import Lease, hold
from registry.dead_letters.redrives.waves import BATCH, left_of_wave, uncertain_items, waiting_items
from registry.errors import Conflict
from registry.models import DeadLetter, RedriveAttempt, RedriveItem, RedriveJob
from registry.sealing import Seal

WINDOW = 200
AHEAD = timedelta(seconds=5)
"""How far a delayed redrive may exceed its rate to catch up."""
Age = tuple[datetime, int]
"""The time a message failed, and its key. Messages with the same ordering key are ordered by it."""
Letter = DeadLetter.State
Item = RedriveItem.State
Job = RedriveJob.State


@dataclass(frozen=True, slots=True)
class Claim:
    """A committed attempt, and the message it sends."""

    attempt: RedriveAttempt
    message: Outgoing
    was_uncertain: bool
    """Whether an earlier attempt may have arrived. If so, a refusal of this attempt doesn't prove that the message is
    missing.
    """


@dataclass(frozen=True, slots=True)
class Content:
    """What is sent for an item: its edit or the original, with the id and the origin."""

    payload: Opened
    wire_id: str
    origin: Origin


@dataclass(frozen=True, slots=True)
class History:
    """The earlier attempts to send a message."""

    last_number: int = 0
    deliveries: int = 0


def claim(lease: Lease, *, resends: bool) -> list[Claim]:
    """Commit the next attempts, at most one per ordering key, before anything is sent."""
    try:
        return _claim_batch(lease, resends)
    except IntegrityError:
        # Another redrive claimed a message with the same key or attempt number at the same time. The next call takes
        # this into account.
        return []


@transaction.atomic
def _claim_batch(lease: Lease, resends: bool) -> list[Claim]:
    job = hold(lease, Job.CANARY, Job.RUNNING)
    most = _batch(lease.rate_per_minute)
    chosen = _sendable(job, uncertain_items(job), most) if resends else []
    chosen += _sendable(job, waiting_items(job), min(most - len(chosen), left_of_wave(job)))
    opened = _openable(job, chosen)
    if not opened:
        return []
    now, histories = timezone.now(), _load_histories(chosen)
    attempts = RedriveAttempt.objects.bulk_create(
        RedriveAttempt(
            pk=messages.new_number(),
            item=item,
            letter=item.letter,
            number=histories[item.letter_id].last_number + 1,
            fence=lease.fence,
            wire_id=content.wire_id,
            claimed_at=now,
            lease_until=job.lease_until or now,
        )
        for item, content in opened
    )
    keys = [item.letter_id for item, _ in opened]
    for was in (Letter.QUEUED, Letter.UNCERTAIN):
        ledger.move_all(keys, was, Letter.PUBLISHING, why=f"Redrive {job.pk}", at=now)
    RedriveItem.objects.filter(pk__in=[item.pk for item, _ in opened]).update(state=Item.SENDING)
    begins = max(job.next_send_at or now, now - AHEAD)
    job.next_send_at = begins + timedelta(minutes=1) * len(opened) / lease.rate_per_minute
    job.trouble, job.setbacks = lease.slowed, 0
    job.save(update_fields=("next_send_at", "trouble", "setbacks"))
    return [
        Claim(
            attempt,
            messages.outgoing(
                content.payload, attempt, content.origin, deliveries=histories[item.letter_id].deliveries
            ),
            was_uncertain=item.state == Item.UNCERTAIN,
        )
        for attempt, (item, content) in zip(attempts, opened, strict=True)
    ]


def _batch(rate_per_minute: int) -> int:
    """Return how many messages are sent in a fifth of a second, so that the rate is also kept within each second."""
    return max(1, min(BATCH, rate_per_minute // 300))


def _sendable(job: RedriveJob, items: QuerySet[RedriveItem], limit: int) -> list[RedriveItem]:
    """Return up to `limit` of these items, the oldest per ordering key, unless another message of the key must be
    finished first.
    """
    chosen: list[int] = []
    passed: set[str] = set()
    after, wanted = -1, ("pk", "position", "state", "letter__ordering_key", "letter__died_at", "letter")
    while len(chosen) < limit:
        ahead = items.filter(position__gt=after).exclude(letter__ordering_key__in=passed)
        window = list(ahead.order_by("position").values_list(*wanted)[:WINDOW])
        others = _others(job, {key for *_, key, _, _ in window if key})
        for item, after, state, key, *age in window:  # noqa: B007 - the next window begins after it
            if key in passed:
                continue
            if state == Item.WAITING and others.refused_before(key, *age):
                _leave_behind(job, key, others.refused[key])
            elif len(chosen) < limit and not others.hold(key, state, *age):
                chosen.append(item)
            passed |= {key} - {""}
        if len(window) < WINDOW:
            break
    found = items.model._default_manager.filter(pk__in=chosen).select_related("letter__payload", "edit")
    return list(found.order_by("position"))


@dataclass(frozen=True, slots=True)
class Others:
    """Other messages of the same ordering keys that must be finished first. All redrives order messages by the same
    age, so two messages never wait for each other.
    """

    waiting: dict[str, Age]
    """The oldest message per key that waits in another redrive."""
    away: set[tuple[str, int]]
    """The messages that are being sent."""
    uncertain: dict[str, Age]
    """The oldest message per key whose delivery is uncertain."""
    refused: dict[str, Age]
    """The oldest message per key that was refused and is open."""

    def hold(self, key: str, state: str, *age: Any) -> bool:
        in_flight = any(each == key and letter != age[1] for each, letter in self.away)
        # The oldest uncertain message is sent again before the others: after a restore, all messages of a key may be
        # uncertain.
        in_doubt = key in self.uncertain and (state == Item.WAITING or self.uncertain[key] < age)
        return in_flight or in_doubt or (key in self.waiting and self.waiting[key] < age)

    def refused_before(self, key: str, *age: Any) -> bool:
        return key in self.refused and self.refused[key] < age


def _others(job: RedriveJob, keys: set[str]) -> Others:
    """Uses one statement: a message could change its state between two statements and be missed by both."""
    if not keys:
        return Others({}, set(), {}, {})
    of_keys = DeadLetter.objects.filter(source=job.source, ordering_key__in=keys).order_by()
    items = RedriveItem.objects.filter(letter=OuterRef("pk"))
    others = RedriveJob.objects.under_way().filter(source=job.source).exclude(pk=job.pk)
    elsewhere = items.filter(state=Item.WAITING).exclude(job=job)
    waiting = of_keys.of_state(Letter.QUEUED).filter(Exists(others), Exists(elsewhere))
    refused = of_keys.of_state(Letter.OPEN).filter(Exists(items.filter(state=Item.REFUSED)))
    away = of_keys.of_state(Letter.PUBLISHING)
    uncertain = of_keys.of_state(Letter.UNCERTAIN)
    each_oldest = {"waiting": waiting, "refused": refused, "uncertain": uncertain}
    parts = [_aged(_oldest(each), which) for which, each in each_oldest.items()]
    found = Others({}, set(), {}, {})
    for which, key, *age in _aged(away, "away").union(*parts, all=True):
        match which:
            case "away":
                found.away.add((key, age[1]))
            case "uncertain":
                found.uncertain[key] = (age[0], age[1])
            case "waiting":
                found.waiting[key] = (age[0], age[1])
            case _:
                found.refused[key] = (age[0], age[1])
    return found


def _oldest(letters: QuerySet[DeadLetter]) -> QuerySet[DeadLetter]:
    """Select the oldest message of each ordering key."""
    return letters.order_by("ordering_key", "died_at", "pk").distinct("ordering_key")


def _aged(letters: QuerySet[DeadLetter], which: str) -> QuerySet[Any, Any]:
    return letters.annotate(which=Value(which)).values_list("which", "ordering_key", "died_at", "pk")


def _leave_behind(job: RedriveJob, key: str, refused: Age) -> None:
    """Reopen newer messages of a key whose message was refused, so that they don't overtake it."""
    at, letter = refused
    younger = Q(letter__died_at__gt=at) | Q(letter__died_at=at, letter__gt=letter)
    behind = waiting_items(job).filter(younger, letter__ordering_key=key)
    keys = list(behind.values_list("letter_id", flat=True))
    now, why = timezone.now(), f"Message {letter} of the same key is older, was refused, and is open."
    ledger.move_all(keys, Letter.QUEUED, Letter.OPEN, why=why, at=now)
    RedriveItem.objects.filter(job=job, letter__in=keys).update(state=Item.SKIPPED, note=why, settled_at=now)


def _load_histories(items: Iterable[RedriveItem]) -> dict[int, History]:
    histories = {item.letter_id: History() for item in items}
    attempts = RedriveAttempt.objects.filter(letter__in=histories).order_by().values_list("letter")
    deliveries = Count("item", filter=Q(item__state=Item.SENT), distinct=True)
    rows = attempts.annotate(last_number=Max("number"), deliveries=deliveries)
    return histories | {letter_id: History(*counts) for letter_id, *counts in rows}


def _openable(job: RedriveJob, chosen: Iterable[RedriveItem]) -> list[tuple[RedriveItem, Content]]:
    """Return the items with their content. Messages whose payload was deleted, or whose origin contradicts the
    destination, are reopened instead.
    """
    opened = []
    seal = Seal(job.source.sealed_key)
    for item in chosen:
        item.letter.source = job.source
        try:
            opened.append((item, _open_content(item, seal)))
        except Conflict as gone:
            _leave_out(item, f"{gone.message} {gone.fix}".strip())
    return opened


def _open_content(item: RedriveItem, seal: Seal) -> Content:
    """Raises Conflict if the message must not be sent."""
    source, original = item.letter.source, payloads.opened(item.letter, seal=seal)
    origin = messages.find_origin(source, original)
    if origin.conflict:
        conflict = Mask(source.masked).bind(original).redact(origin.conflict)
        raise Conflict(messages.describe_conflict(source, conflict), "")
    if item.edit is not None:
        item.edit.letter = item.letter
        return Content(payloads.opened_edit(item.edit, original=original), item.edit.wire_id, origin)
    if why := first(original.headers, ELSEWHERE):
        raise Conflict("The message itself was not collected.", why)
    return Content(original, payloads.open_wire_id(item.letter, seal=seal), origin)


def _leave_out(item: RedriveItem, why: str) -> None:
    if item.state == Item.WAITING and ledger.move(item.letter, Letter.OPEN, why=why[:500]):
        RedriveItem.objects.filter(pk=item.pk).update(state=Item.SKIPPED, note=why[:500], settled_at=timezone.now())
