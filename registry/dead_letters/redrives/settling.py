"""Records the results of attempts, including those that were marked as unknown before."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from enum import StrEnum

from django.db import transaction
from django.db.models import Case, QuerySet, Value, When
from django.utils import timezone

from registry.dead_letters import ledger, write_retries
from registry.dead_letters.redrives import returns, twins
from registry.dead_letters.redrives.claiming import Claim
from registry.models import DeadLetter, RedriveAttempt, RedriveItem, RedriveJob
from registry.models.dead_letters.redrives import filter_by_sent_number

RETRY_WITHIN_S = 60
"""How many seconds a worker with unsaved results waits for an unavailable database."""
LOCATED_REASON = "The registry found it in its destination."
LetterState = DeadLetter.State
ItemState = RedriveItem.State
JobState = RedriveJob.State
AttemptState = RedriveAttempt.State


class AttemptOutcome(StrEnum):
    """What is known about the result of an attempt."""

    CONFIRMED = "confirmed"
    REFUSED = "refused"
    UNSENDABLE = "unsendable"
    """Refused because of its content, which says nothing about other messages."""
    UNKNOWN = "unknown"
    NOT_SENT = "not_sent"
    """Nothing was sent."""


@dataclass(frozen=True, slots=True)
class SendResult:
    claim: Claim
    outcome: AttemptOutcome
    reason: str = ""
    position: str = ""
    broker_run: str = ""
    is_full: bool = False
    """Whether it wasn't sent because its destination had no room."""


def settle_with_retries(results: Sequence[SendResult]) -> None:
    """Record the results, and retry if the database is briefly unavailable."""
    write_retries.write_with_retries(lambda: settle(results), within_s=RETRY_WITHIN_S)


@transaction.atomic
def settle(results: Sequence[SendResult]) -> None:
    """Record the results of these attempts, including those that were marked as unknown before."""
    if not results:
        return
    results = _add_companions(results)
    job = RedriveJob.objects.select_for_update(no_key=True).get(pk=results[0].claim.attempt.item.job_id)
    keys = [send_result.claim.attempt.pk for send_result in results]
    attempts = RedriveAttempt.objects.select_for_update().filter(pk__in=keys).order_by("pk")
    states = dict(attempts.values_list("pk", "state"))
    now = timezone.now()
    for outcome in AttemptOutcome:
        for was_uncertain in (False, True):
            group = [
                send_result
                for send_result in results
                if send_result.outcome == outcome and send_result.claim.was_uncertain == was_uncertain
            ]
            on_time = [
                send_result for send_result in group if states[send_result.claim.attempt.pk] == AttemptState.CLAIMED
            ]
            late = [
                send_result for send_result in group if states[send_result.claim.attempt.pk] == AttemptState.UNKNOWN
            ]
            _settle_group(job, on_time, outcome, was_uncertain, now)
            _settle_late(job, late, outcome, was_uncertain, now)


def _add_companions(results: Sequence[SendResult]) -> list[SendResult]:
    all_results = []
    for send_result in results:
        all_results += [replace(send_result, claim=part) for part in send_result.claim.list_parts()]
    return all_results


@transaction.atomic
def confirm_located(job: RedriveJob, positions: Mapping[int, str]) -> None:
    """Confirm the attempts whose messages were found in the destination. `positions` is by attempt number."""
    RedriveJob.objects.select_for_update(no_key=True).get(pk=job.pk)
    unknown_attempts = RedriveAttempt.objects.filter(filter_by_sent_number(positions), state=AttemptState.UNKNOWN)
    attempts = list(unknown_attempts.select_for_update().order_by("pk"))
    now = timezone.now()
    for attempt in attempts:
        attempt.state = AttemptState.CONFIRMED
        attempt.settled_at = now
        attempt.why = LOCATED_REASON
        attempt.position = positions[attempt.sent_number]
    RedriveAttempt.objects.bulk_update(attempts, ("state", "settled_at", "why", "position"))
    returns.correct_delivered(attempts, now)
    letters = DeadLetter.objects.filter(pk__in=[attempt.letter_id for attempt in attempts], state=LetterState.UNCERTAIN)
    _mark_sent(job, list(letters.values_list("pk", flat=True)), LetterState.UNCERTAIN, LOCATED_REASON, now)


def _settle_group(
    job: RedriveJob, results: list[SendResult], outcome: AttemptOutcome, was_uncertain: bool, now: datetime
) -> None:
    if not results:
        return
    state = {AttemptOutcome.CONFIRMED: AttemptState.CONFIRMED, AttemptOutcome.UNKNOWN: AttemptState.UNKNOWN}.get(
        outcome, AttemptState.REFUSED
    )
    by_reason: dict[str, list[SendResult]] = {}
    for send_result in results:
        by_reason.setdefault(send_result.reason, []).append(send_result)
    for reason, group in by_reason.items():
        note = f"Not sent: {reason}" if outcome == AttemptOutcome.NOT_SENT else reason
        attempts = RedriveAttempt.objects.filter(pk__in=[send_result.claim.attempt.pk for send_result in group])
        positions = [When(pk=sent.claim.attempt.pk, then=Value(sent.position)) for sent in group if sent.position]
        runs = [When(pk=sent.claim.attempt.pk, then=Value(sent.broker_run)) for sent in group if sent.broker_run]
        attempts.update(
            state=state,
            settled_at=now,
            why=note,
            position=Case(*positions, default=Value("")),
            broker_run=Case(*runs, default=Value("")),
        )
        letters = [send_result.claim.attempt.letter_id for send_result in group]
        _update_letters(job, letters, LetterState.PUBLISHING, outcome, was_uncertain, note, now)


def _settle_late(
    job: RedriveJob, results: list[SendResult], outcome: AttemptOutcome, was_uncertain: bool, now: datetime
) -> None:
    """Record results after the lease has ended. A confirmation is valid however late it comes."""
    if outcome == AttemptOutcome.UNKNOWN:
        return
    for send_result in results:
        attempt = send_result.claim.attempt
        note = f"Recorded late. {send_result.reason}".strip()[:500]
        state = AttemptState.CONFIRMED if outcome == AttemptOutcome.CONFIRMED else AttemptState.REFUSED
        RedriveAttempt.objects.filter(pk=attempt.pk, state=AttemptState.UNKNOWN).update(
            state=state, settled_at=now, why=note, position=send_result.position, broker_run=send_result.broker_run
        )
        if outcome == AttemptOutcome.CONFIRMED:
            returns.correct_delivered([attempt], now)
        newer = RedriveAttempt.objects.filter(letter=attempt.letter_id, number__gt=attempt.number)
        # A refusal says nothing about later attempts, but a confirmation proves that the message arrived.
        if outcome == AttemptOutcome.CONFIRMED or not newer.exists():
            _update_letters(job, [attempt.letter_id], LetterState.UNCERTAIN, outcome, was_uncertain, note, now)


def _update_letters(
    job: RedriveJob,
    letters: list[int],
    from_state: str,
    outcome: AttemptOutcome,
    was_uncertain: bool,
    reason: str,
    now: datetime,
) -> None:
    """Update messages and redrive items after their attempts. Messages whose state has changed since are skipped."""
    keys = list(DeadLetter.objects.filter(pk__in=letters, state=from_state).order_by("pk").values_list("pk", flat=True))
    if outcome not in (AttemptOutcome.CONFIRMED, AttemptOutcome.UNKNOWN) and was_uncertain:
        confirmed_ids = _find_confirmed(keys)
        _mark_sent(job, confirmed_ids, from_state, "An earlier attempt was confirmed.", now)
        _mark_uncertain(job, [key for key in keys if key not in confirmed_ids], from_state, reason, now)
    elif outcome == AttemptOutcome.CONFIRMED:
        _mark_sent(job, keys, from_state, "", now)
    elif outcome == AttemptOutcome.UNKNOWN:
        _mark_uncertain(job, keys, from_state, reason, now)
    elif outcome in (AttemptOutcome.REFUSED, AttemptOutcome.UNSENDABLE) or job.state == JobState.CANCELLED:
        ledger.move_all(keys, from_state, LetterState.OPEN, reason=reason, at=now)
        state = ItemState.CANCELLED if outcome == AttemptOutcome.NOT_SENT else ItemState.REFUSED
        _select_unsettled_items(job, keys).update(
            state=state, is_unfit=outcome == AttemptOutcome.UNSENDABLE, note=reason, settled_at=now
        )
    else:
        ledger.move_all(keys, from_state, LetterState.OPEN, reason=reason, at=now)
        ledger.move_all(keys, LetterState.OPEN, LetterState.QUEUED, reason=f"Redrive {job.pk}", at=now)
        _select_unsettled_items(job, keys).update(state=ItemState.WAITING, note=reason)


def _mark_sent(job: RedriveJob, keys: Collection[int], from_state: str, reason: str, now: datetime) -> None:
    ledger.move_all(keys, from_state, LetterState.PUBLISHED, reason=reason, at=now)
    twins.set_twins_aside(job.source_id, keys, now)
    _select_unsettled_items(job, keys).update(state=ItemState.SENT, note=reason, settled_at=now)


def _mark_uncertain(job: RedriveJob, keys: Iterable[int], from_state: str, reason: str, now: datetime) -> None:
    if from_state != LetterState.UNCERTAIN:
        ledger.move_all(keys, from_state, LetterState.UNCERTAIN, reason=reason, at=now)
    _select_unsettled_items(job, keys).update(state=ItemState.UNCERTAIN, note=reason)


def _select_unsettled_items(job: RedriveJob, letters: Iterable[int]) -> QuerySet[RedriveItem]:
    return RedriveItem.objects.filter(
        job=job, letter__in=list(letters), state__in=(ItemState.SENDING, ItemState.UNCERTAIN)
    )


def _find_confirmed(letters: Iterable[int]) -> set[int]:
    attempts = RedriveAttempt.objects.filter(
        letter__in=list(letters), state=AttemptState.CONFIRMED, item__state__in=(ItemState.SENDING, ItemState.UNCERTAIN)
    )
    return set(attempts.values_list("letter_id", flat=True))
