"""Adds the selected messages to a redrive, in chunks."""

import time
from collections.abc import Iterable
from datetime import datetime

from django.db import transaction
from django.db.models import Exists, OuterRef
from django.utils import timezone

from registry.dead_letters import edits, ledger
from registry.dead_letters.collection import refreshing
from registry.dead_letters.redrives import jobs, messages
from registry.dead_letters.redrives.leases import Lease, LostLease, renew
from registry.dead_letters.redrives.plan import explain_second_person
from registry.dead_letters.redrives.route import Route, load_route
from registry.dead_letters.redrives.selector import Selector
from registry.dead_letters.redrives.waves import stop
from registry.models import DeadLetter, RedriveItem, RedriveJob
from registry.support.errors import Invalid

CHUNK = 1_000
LetterState = DeadLetter.State
ItemState = RedriveItem.State
JobState = RedriveJob.State


def gather(lease: Lease, until: float) -> None:
    """Add the selected messages in chunks. If the worker dies, the next one continues."""
    route = load_route(lease.job.source, lease.job.destination)
    try:
        while _refresh_chunk(lease.job) or _gather_chunk(lease, route):
            if time.monotonic() >= until:
                raise LostLease
    except Invalid as error:
        stop(lease, f"Its messages can't be collected. {error}. {error.fix}")


def _refresh_chunk(job: RedriveJob) -> bool:
    """Refresh stale messages, because their errors decide whether they are sent. Return whether there were any."""
    stale = DeadLetter.objects.filter(source=job.source, is_stale=True).of_state(LetterState.OPEN)
    return stale.exists() and bool(refreshing.refresh_batch(job.source_id, stale))


@transaction.atomic
def _gather_chunk(lease: Lease, route: Route) -> bool:
    """Add one chunk. Return whether there may be more."""
    job = renew(lease, JobState.SELECTING)
    candidates = (
        Selector.read(job.selector)
        .select(job.source)
        .of_state(LetterState.OPEN)
        .filter(harvested_at__lte=job.requested_at)
        .exclude(Exists(RedriveItem.objects.filter(job=job, letter=OuterRef("pk"))))
        .annotate(**route.build_failure_annotations())
    )
    letters = list(candidates.select_for_update(of=("self",)).order_by("died_at", "pk")[:CHUNK])
    if not letters:
        _finish_gathering(job, route)
        return False
    now = timezone.now()
    position = RedriveItem.objects.filter(job=job).count()
    newest_edits = _load_newest_edits(letters)
    items = [
        _build_item(job, letter, position + step, newest_edits.get(letter.pk), route, now)
        for step, letter in enumerate(letters)
    ]
    RedriveItem.objects.bulk_create(items)
    queued_ids = [redrive_item.letter_id for redrive_item in items if redrive_item.state == ItemState.WAITING]
    ledger.move_all(
        queued_ids, LetterState.OPEN, LetterState.QUEUED, by=job.requested_by, reason=f"Redrive {job.pk}", at=now
    )
    return True


def _load_newest_edits(letters: Iterable[DeadLetter]) -> dict[int, int]:
    """Return the newest edit of each message. The messages are locked, so edits saved while waiting for the lock are
    included.
    """
    return dict(edits.select_newest(letters).values_list("letter_id", "pk"))


def _build_item(
    job: RedriveJob, letter: DeadLetter, position: int, edit: int | None, route: Route, now: datetime
) -> RedriveItem:
    clause = None if job.override_reason else route.find_forbidding_clause(letter.failed_status, letter.failed_code)  # type: ignore[attr-defined]
    item = RedriveItem(job=job, letter=letter, position=position, edit_id=edit)
    if letter.origin_conflict:
        note = messages.describe_conflict(job.source, letter.origin_conflict)
        item.state = ItemState.SKIPPED
        item.note = note
        item.settled_at = now
    elif letter.destination != job.destination:
        note = messages.describe_other_destination(job.source, letter.destination)
        item.state = ItemState.SKIPPED
        item.note = note
        item.settled_at = now
    elif clause:
        item.state = ItemState.SKIPPED
        item.note = str(clause)[:500]
        item.settled_at = now
    return item


def _finish_gathering(job: RedriveJob, route: Route) -> None:
    """Finish adding messages, and decide from the actual content whether a second user must approve."""
    items = RedriveItem.objects.filter(job=job, state=ItemState.WAITING)
    job.total = items.count()
    edited_count = items.filter(edit__isnull=False).count()
    reason = explain_second_person(route, job.total, edited_count, by=job.requested_by, exclude_job=job)
    job.second_because = reason[:500]
    job.needs_second = bool(job.second_because)
    job.version += 1
    if not job.total:
        job.state, job.ended_at = JobState.FINISHED, timezone.now()
    else:
        job.state = JobState.AWAITING_APPROVAL if job.needs_second and job.approved_by_id is None else JobState.CANARY
    job.save(update_fields=("total", "second_because", "needs_second", "version", "state", "ended_at"))
    if job.state == JobState.FINISHED:
        jobs.record_event("redrive.finished", job, by=None, sent=0)
