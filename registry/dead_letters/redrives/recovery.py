"""Decides about messages whose worker or database didn't respond."""

from datetime import datetime, timedelta

from django.db import connection, transaction
from django.utils import timezone

from registry.access import permissions
from registry.dead_letters import ledger
from registry.dead_letters.redrives import jobs
from registry.dead_letters.redrives.gathering import CHUNK
from registry.dead_letters.redrives.waves import select_waiting_items
from registry.models import DeadLetter, Person, RedriveAttempt, RedriveItem, RedriveJob

NO_RESULT_REASON = "The worker stopped before it recorded the result."
SKIPPED_NUMBERS = 10_000_000
LetterState = DeadLetter.State
ItemState = RedriveItem.State
JobState = RedriveJob.State
AttemptState = RedriveAttempt.State


def expire_attempts(*, at: datetime | None = None) -> int:
    """Mark attempts as unknown if their worker didn't record a result in time. Return how many."""
    total = 0
    while count := _expire_chunk(at or timezone.now()):
        total += count
    return total


@transaction.atomic
def _expire_chunk(now: datetime, *, before: datetime | None = None, reason: str = NO_RESULT_REASON) -> int:
    """Mark attempts as uncertain whose worker never recorded a result.

    Locked attempts are skipped, because their result may be being recorded right now.
    """
    overdue_attempts = RedriveAttempt.objects.filter(
        state=AttemptState.CLAIMED, lease_until__lte=before or now
    ).order_by("pk")
    attempts = list(overdue_attempts.select_for_update(skip_locked=True)[:CHUNK])
    RedriveAttempt.objects.filter(pk__in=[attempt.pk for attempt in attempts]).update(
        state=AttemptState.UNKNOWN, settled_at=now, why=reason
    )
    ledger.move_all(
        [attempt.letter_id for attempt in attempts],
        LetterState.PUBLISHING,
        LetterState.UNCERTAIN,
        reason=reason,
        at=now,
    )
    items = RedriveItem.objects.filter(pk__in=[attempt.item_id for attempt in attempts], state=ItemState.SENDING)
    items.update(state=ItemState.UNCERTAIN, note=reason)
    return len(attempts)


@transaction.atomic
def recover_after_restore(*, by: Person, reason: str = "The database was restored from a backup.") -> tuple[int, int]:
    """Prepare redrives after a restore from a backup, because it is unknown what was sent since. Return the number of
    messages and redrives affected.

    All messages in unfinished redrives become uncertain, the redrives are paused, and nothing is sent automatically.
    """
    permissions.require_restore_confirmer(by)
    now = timezone.now()
    started_jobs = RedriveJob.objects.exclude(state__in=(JobState.DRAFT, *jobs.ENDED)).select_for_update(
        no_key=True, of=("self",)
    )
    locked_jobs = list(started_jobs.order_by("pk"))
    letters = 0
    while count := _expire_chunk(now, before=now + timedelta(days=366), reason=reason):
        letters += count
    sending_jobs = [job for job in locked_jobs if job.total and (job.approved_by_id or not job.needs_second)]
    letters += sum(_mark_uncertain(job, reason, now) for job in sending_jobs)
    # What a search missed before the backup may have been sent since.
    RedriveItem.objects.filter(state=ItemState.UNCERTAIN).update(searched_at=None, note=reason)
    _skip_id_range()
    return letters, jobs.halt_all(reason, by=by)


def _mark_uncertain(job: RedriveJob, reason: str, now: datetime) -> int:
    """Mark messages as uncertain that were waiting when the backup was made, as they may have been sent afterwards."""
    waiting = select_waiting_items(job)
    keys = list(waiting.values_list("letter_id", flat=True))
    waiting.update(state=ItemState.UNCERTAIN, note=reason)
    return ledger.move_all(keys, LetterState.QUEUED, LetterState.UNCERTAIN, reason=reason, at=now)


def _skip_id_range() -> None:
    """Skip a range of primary keys. Messages sent after the backup refer to keys this database doesn't know, which must
    not be assigned again.
    """
    with connection.cursor() as cursor:
        table = "registry_deadletter"
        cursor.execute(
            "SELECT setval(pg_get_serial_sequence(%s, 'id'), nextval(pg_get_serial_sequence(%s, 'id')) + %s)",
            [table, table, SKIPPED_NUMBERS],
        )
