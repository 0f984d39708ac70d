"""Actions on individual dead letters: reopen, archive, discard, assign, and resolve an uncertain delivery."""

from collections.abc import Iterable
from typing import Any

from django.db import transaction
from django.db.models import Q
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.dead_letters import ledger, lineages, reasons, second_person
from registry.dead_letters.content import content_search, payloads
from registry.dead_letters.redrives import results
from registry.dead_letters.subjects import format_subject
from registry.design.attached_files import compute_digest
from registry.models import (
    DeadLetter,
    DeadLetterSource,
    LetterNote,
    LetterSearch,
    Payload,
    Person,
    RedriveItem,
    RedriveJob,
    locks,
)
from registry.models.dead_letters.redrives import IS_SENT
from registry.support.errors import Conflict
from registry.support.validation import clean_text

MAX_NOTE_LENGTH = 5_000
MAX_LOGGED_LETTERS = 100
"""The maximum number of messages an audit event lists. The event always states the total."""
State = DeadLetter.State
REOPENABLE = (State.PARKED, State.ARCHIVED, State.PRESUMED_RESOLVED)
ARCHIVABLE = (State.OPEN, State.PARKED)
DISCARDABLE = (State.OPEN, State.PARKED, State.ARCHIVED)
ItemState = RedriveItem.State
SETTLED_LABELS: dict[str, str] = {
    State.PUBLISHED: "counts as sent",
    State.QUEUED: "waits to be sent again",
    State.OPEN: "is open again",
}
"""Describes the state of a message after its uncertain delivery was resolved by hand."""


@transaction.atomic
def reopen(source: DeadLetterSource, keys: Iterable[int], *, reason: str, by: Person) -> int:
    """Reopen messages that were set aside, are done without their consumer's report, or have an unknown result."""
    permissions.require_letter_editor(by)
    keys = set(keys)
    locks.lock_owner(source)
    duplicate_keys = set(source.letters.filter(pk__in=keys, twin_id__isnull=False).values_list("pk", flat=True))
    if duplicate_keys and duplicate_keys == keys:
        raise Conflict("A possible duplicate could be processed twice.", "Open it, and compare it with its twin.")
    keys -= duplicate_keys
    was_sent = Q(state=State.PRESUMED_RESOLVED) | Q(is_result_unknown=True)
    sent_letters = DeadLetter.objects.filter(was_sent, source=source, pk__in=keys).order_by("pk")
    # Messages that were already sent can only be reopened while their content is stored.
    sent_keys = set(sent_letters.select_for_update(no_key=True).values_list("pk", flat=True))
    deleted_keys = sent_keys - set(Payload.objects.filter(letter__in=sent_keys).values_list("letter", flat=True))
    if deleted_keys and deleted_keys == keys:
        raise Conflict("The content was deleted when its retention period ended.", "There is nothing to send again.")
    keys -= deleted_keys
    results.record_reopening(keys & sent_keys)
    if sent_keys:
        # These searches have skipped the messages that were done.
        source.searches.filter(kind=LetterSearch.Kind.TERMS).delete()
    states = (*REOPENABLE, State.UNCERTAIN)
    return _move_letters(source, keys, states, State.OPEN, "letter.reopened", reason=reason, by=by)


@transaction.atomic
def accept_duplicate(letter: DeadLetter, *, is_confirmed: bool, by: Person) -> None:
    """Open a possible duplicate, which a person takes for a real second message."""
    permissions.require_letter_editor(by)
    if not is_confirmed:
        raise Conflict("A possible duplicate could be processed twice.", "Confirm that the consumer should get both.")
    reason = f"Confirmed as a second message, and not a duplicate of message {letter.twin_id}."
    states = (State.PARKED, State.ARCHIVED) if letter.twin_id else ()
    _move_letters(letter.source, [letter.pk], states, State.OPEN, "letter.reopened", reason=reason, by=by)
    DeadLetter.objects.filter(pk=letter.pk).update(twin_id=None)


@transaction.atomic
def mark_done(source: DeadLetterSource, keys: Iterable[int], *, reason: str, by: Person) -> int:
    """Close sent messages of which a person knows that they were processed. They can be reopened."""
    states = (State.PUBLISHED, State.UNCERTAIN)
    return _move_letters(source, keys, states, State.PRESUMED_RESOLVED, "letter.marked_done", reason=reason, by=by)


@transaction.atomic
def decide_unknown_results(job: RedriveJob, *, is_done: bool, seen: int, reason: str, by: Person) -> int:
    """Close or reopen all messages of a redrive whose result is unknown. `seen` is the number that the user saw."""
    permissions.require_letter_editor(by)
    locks.lock_owner(job.source)
    keys = list(job.items.filter(IS_SENT, letter__is_result_unknown=True).values_list("letter", flat=True))
    if len(keys) != seen:
        raise Conflict(f"The number of unknown results has changed to {len(keys):,}.", "Check them again.")
    decide = mark_done if is_done else reopen
    return decide(job.source, keys, reason=reason, by=by)


@transaction.atomic
def archive(source: DeadLetterSource, keys: Iterable[int], *, reason: str, by: Person) -> int:
    """Close messages that need no further action. They can be reopened while their payload is kept. Return how many
    were archived.
    """
    return _move_letters(source, keys, ARCHIVABLE, State.ARCHIVED, "letter.archived", reason=reason, by=by)


@transaction.atomic
def discard(source: DeadLetterSource, keys: Iterable[int], *, reason: str, by: Person, batch_total: int = 0) -> int:
    """Discard messages and permanently delete the content of all their failures. Return how many were discarded.

    Where two users are needed, one archives the messages and another discards them. `batch_total` is the total number
    of messages if they are discarded in several batches.
    """
    keys = set(keys)
    permissions.require_letter_editor(by)
    # Hold the lock until the end, so that no message is reopened between the check and the discard.
    locks.lock_owner(source)
    if second_reason := second_person.explain_for_discard(source, max(batch_total, len(keys)), by=by):
        not_archived = DeadLetter.objects.filter(source=source, pk__in=keys).exclude(state=State.ARCHIVED)
        archived_by_user = DeadLetter.objects.filter(source=source, pk__in=keys, state=State.ARCHIVED, moved_by=by)
        if not_archived.exists() or archived_by_user.exists():
            raise Conflict(
                f"Discarding these messages requires two people: {second_reason}.",
                "Set them aside first. Then someone else can discard them.",
            )
    count = _move_letters(source, keys, DISCARDABLE, State.DISCARDED, "letter.discarded", reason=reason, by=by)
    discarded_letters = DeadLetter.objects.filter(source=source, pk__in=keys, state=State.DISCARDED)
    deleted_keys = [letter.pk for letter in discarded_letters] + lineages.list_abandoned_failures(discarded_letters)
    reasons.compare_before_deletion(source, deleted_keys)
    payloads.delete(deleted_keys)
    content_search.forget_content(source, deleted_keys)
    return count


@transaction.atomic
def settle_uncertain(letter: DeadLetter, *, arrived: bool, reason: str, by: Person) -> DeadLetter:
    """Record whether a message with uncertain delivery arrived.

    If it did not arrive, the message is queued again in its redrive, or reopened if the redrive has ended.
    """
    reason = _validate_reason(reason, by)
    locks.lock_owner(letter.source)
    jobs = RedriveJob.objects.under_way().filter(items__letter=letter, items__state=ItemState.UNCERTAIN)
    job = jobs.select_for_update(no_key=True, of=("self",)).first()
    locked_letter = DeadLetter.objects.select_for_update().get(pk=letter.pk)
    if locked_letter.state != State.UNCERTAIN or locked_letter.is_result_unknown:
        raise Conflict(
            locked_letter.describe_state(),
            "Only messages with uncertain delivery can be marked as delivered or not delivered.",
        )
    _settle(letter.source, job, [letter.pk], arrived=arrived, reason=reason, by=by)
    locked_letter.refresh_from_db()
    return locked_letter


@transaction.atomic
def settle_all_uncertain(job: RedriveJob, *, arrived: bool, seen: int, reason: str, by: Person) -> int:
    """Record the same decision for all uncertain messages of a redrive. `seen` is the number that the user saw."""
    reason = _validate_reason(reason, by)
    locks.lock_owner(job.source)
    active_job = RedriveJob.objects.under_way().select_for_update(no_key=True).filter(pk=job.pk).first()
    items = RedriveItem.objects.filter(job=job, state=ItemState.UNCERTAIN)
    letters = DeadLetter.objects.filter(pk__in=items.values("letter"), state=State.UNCERTAIN).order_by("pk")
    keys = list(letters.select_for_update(no_key=True).values_list("pk", flat=True))
    if not keys or len(keys) != seen:
        raise Conflict(f"The number of uncertain messages has changed to {len(keys):,}.", "Check them again.")
    _settle(job.source, active_job, keys, arrived=arrived, reason=reason, by=by)
    return len(keys)


def _settle(
    source: DeadLetterSource, active_job: RedriveJob | None, keys: list[int], *, arrived: bool, reason: str, by: Person
) -> None:
    now = timezone.now()
    if arrived:
        item_state = ItemState.SENT
    elif active_job:
        item_state = ItemState.WAITING
    else:
        item_state = ItemState.REFUSED
    RedriveItem.objects.filter(letter__in=keys, state=ItemState.UNCERTAIN).update(
        state=item_state, note=f"Decided by {by.name}.", settled_at=None if item_state == ItemState.WAITING else now
    )
    ledger.move_all(keys, State.UNCERTAIN, State.PUBLISHED if arrived else State.OPEN, by=by, reason=reason, at=now)
    if active_job and not arrived:
        ledger.move_all(keys, State.OPEN, State.QUEUED, by=by, reason=f"Redrive {active_job.pk}", at=now)
    reason_hash = reasons.store(source, reason, keys)
    _record_event("letter.settled", source, keys, by=by, reason_sha256=reason_hash, arrived=arrived)


@transaction.atomic
def assign(source: DeadLetterSource, keys: Iterable[int], *, to: Person | None, by: Person) -> int:
    """Assign messages to a user, or to nobody. Return how many were assigned."""
    permissions.require_letter_editor(by)
    if to is not None and not to.is_active:
        raise Conflict(f"{to.name}'s account is disabled.", "Choose someone else.")
    locks.lock_owner(source)
    letters = DeadLetter.objects.filter(source=source, pk__in=set(keys))
    letter_ids = sorted(letters.values_list("pk", flat=True))
    letters.update(assignee=to, assigned_at=timezone.now())
    _record_event("letter.assigned", source, letter_ids, by=by, to=to.username if to else None)
    return len(letter_ids)


@transaction.atomic
def add_note(letter: DeadLetter, *, text: str, by: Person) -> LetterNote:
    permissions.require_letter_editor(by)
    text = clean_text("text", text, max_length=MAX_NOTE_LENGTH)
    locks.lock_owner(letter.source)
    letter_note = LetterNote.objects.create(letter=letter, by=by, at=timezone.now(), text=text)
    # A note may quote hidden values, and the audit log is never deleted: log only the note's hash.
    event_data = {"letter": letter.pk, "note": letter_note.pk, "sha256": compute_digest(text.encode())}
    record_letter_event(letter, "letter.noted", event_data, by=by)
    return letter_note


def record_letter_event(letter: DeadLetter, kind: str, event_data: dict[str, Any], *, by: Person) -> None:
    event_subject = f"{format_subject(letter.source)}/letter/{letter.pk}"
    events.record(kind, by=by, integration=letter.source.integration, subject=event_subject, data=event_data)


def _move_letters(
    source: DeadLetterSource,
    keys: Iterable[int],
    from_states: tuple[str, ...],
    to: str,
    kind: str,
    *,
    reason: str,
    by: Person,
) -> int:
    """Move those messages that are in `from_states`, log an event of this `kind`, and return how many moved."""
    reason = _validate_reason(reason, by)
    locks.lock_owner(source)
    letters = DeadLetter.objects.filter(source=source, pk__in=set(keys)).order_by("pk")
    # Its redrive still waits for a message whose delivery is uncertain: see `settle_uncertain`.
    letters = letters.exclude(state=State.UNCERTAIN, is_result_unknown=False)
    states_by_id = dict(letters.filter(state__in=from_states).select_for_update().values_list("pk", "state"))
    if not states_by_id:
        raise Conflict("None of them is in a state that allows this.", "Reload the page.")
    now = timezone.now()
    for state in from_states:
        ledger.move_all(
            [key for key, letter_state in states_by_id.items() if letter_state == state],
            state,
            to,
            by=by,
            reason=reason,
            at=now,
        )
    _record_event(kind, source, sorted(states_by_id), by=by, reason_sha256=reasons.store(source, reason, states_by_id))
    return len(states_by_id)


def _validate_reason(reason: str, by: Person) -> str:
    permissions.require_letter_editor(by)
    return reasons.clean("why", reason, required=True)


def _record_event(kind: str, source: DeadLetterSource, keys: list[int], *, by: Person, **extra_data: object) -> None:
    data = {
        "source": source.place,
        "topic": source.topic,
        "letters": keys[:MAX_LOGGED_LETTERS],
        "count": len(keys),
        **extra_data,
    }
    events.record(kind, by=by, integration=source.integration, subject=format_subject(source), data=data)
