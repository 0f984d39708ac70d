"""Adds the selected messages to a redrive, in chunks."""

import time
from collections.abc import Iterable
from datetime import datetime

from django.db import transaction
from django.db.models import Exists, OuterRef
from django.utils import timezone

from registry.dead_letters import edits, ledger, refreshing
from registry.dead_letters.redrives import jobs, messages
from registry.dead_letters.redrives.leases import Lease, Lost, hold
from registry.dead_letters.redrives.plan import second_because
from registry.dead_letters.redrives.route import Route, route_of
from registry.dead_letters.redrives.selector import Selector
from registry.dead_letters.redrives.waves import stop
from registry.errors import Invalid
from registry.models import DeadLetter, RedriveItem, RedriveJob

CHUNK = 1_000
Letter = DeadLetter.State
Item = RedriveItem.State
Job = RedriveJob.State


def gather(lease: Lease, until: float) -> None:
    """Add the selected messages in chunks. If the worker dies, the next one continues."""
    route = route_of(lease.job.source)
    try:
        while _refresh_chunk(lease.job) or _gather_chunk(lease, route):
            if time.monotonic() >= until:
                raise Lost
    except Invalid as refused:
        stop(lease, f"Its messages can't be collected. {refused}. {refused.fix}")


def _refresh_chunk(job: RedriveJob) -> bool:
    """Refresh stale messages, because their errors decide whether they are sent. Return whether there were any."""
    stale = DeadLetter.objects.filter(source=job.source, is_stale=True).of_state(Letter.OPEN)
    return stale.exists() and bool(refreshing.refresh_batch(job.source_id, stale))


@transaction.atomic
def _gather_chunk(lease: Lease, route: Route) -> bool:
    """Add one chunk. Return whether there may be more."""
    job = hold(lease, Job.SELECTING)
    found = (
        Selector.read(job.selector)
        .of(job.source)
        .of_state(Letter.OPEN)
        .filter(harvested_at__lte=job.requested_at)
        .exclude(Exists(RedriveItem.objects.filter(job=job, letter=OuterRef("pk"))))
        .annotate(**route.failures())
    )
    chosen = list(found.select_for_update(of=("self",)).order_by("died_at", "pk")[:CHUNK])
    if not chosen:
        _gathered(job, route)
        return False
    now, position, newest = timezone.now(), RedriveItem.objects.filter(job=job).count(), _edited(chosen)
    items = [_item(job, each, position + step, newest.get(each.pk), route, now) for step, each in enumerate(chosen)]
    RedriveItem.objects.bulk_create(items)
    going = [each.letter_id for each in items if each.state == Item.WAITING]
    ledger.move_all(going, Letter.OPEN, Letter.QUEUED, by=job.requested_by, why=f"Redrive {job.pk}", at=now)
    return True


def _edited(locked: Iterable[DeadLetter]) -> dict[int, int]:
    """Return the newest edit of each message. The messages are locked, so edits saved while waiting for the lock are
    included.
    """
    return dict(edits.newest(locked).values_list("letter_id", "pk"))


def _item(
    job: RedriveJob, letter: DeadLetter, position: int, edit: int | None, route: Route, now: datetime
) -> RedriveItem:
    clause = None if job.override_reason else route.clause(letter.failed_status, letter.failed_code)  # type: ignore[attr-defined]
    item = RedriveItem(job=job, letter=letter, position=position, edit_id=edit)
    if letter.origin_conflict:
        note = messages.describe_conflict(job.source, letter.origin_conflict)
        item.state, item.note, item.settled_at = Item.SKIPPED, note, now
    elif clause:
        item.state, item.note, item.settled_at = Item.SKIPPED, str(clause)[:500], now
    return item


def _gathered(job: RedriveJob, route: Route) -> None:
    """Finish adding messages, and decide from the actual content whether a second user must approve."""
    items = RedriveItem.objects.filter(job=job, state=Item.WAITING)
    job.total = items.count()
    edited = items.filter(edit__isnull=False).count()
    because = second_because(route, job.total, edited, by=job.requested_by, besides=job)
    job.second_because = because[:500]
    job.needs_second = bool(job.second_because)
    job.version += 1
    if not job.total:
        job.state, job.ended_at = Job.FINISHED, timezone.now()
    else:
        job.state = Job.AWAITING_APPROVAL if job.needs_second and job.approved_by_id is None else Job.CANARY
    job.save(update_fields=("total", "second_because", "needs_second", "version", "state", "ended_at"))
    if job.state == Job.FINISHED:
        jobs.tell("redrive.finished", job, by=None, sent=0)
