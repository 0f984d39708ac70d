"""Adds the selected messages to a redrive, in chunks."""

import time
from collections.abc import Iterable
from dataclasses import replace
from typing import Any

from django.db import transaction
from django.db.models import Exists, OuterRef
from django.utils import timezone

from registry.dead_letters import edits, ledger, reasons, second_person
from registry.dead_letters.collection import refreshing, rereading
from registry.dead_letters.content import payloads
from registry.dead_letters.redrives import holds, jobs, skipped_envelopes, stored_selectors, targets, twins
from registry.dead_letters.redrives.leases import Lease, LostLease, renew
from registry.dead_letters.redrives.route import Route, is_few, load_routes
from registry.dead_letters.redrives.selector import Selector
from registry.dead_letters.redrives.waves import stop
from registry.models import DeadLetter, RedriveItem, RedriveJob
from registry.notifications import redrive_notices
from registry.support.errors import Invalid

CHUNK = 1_000
LetterState = DeadLetter.State
ItemState = RedriveItem.State
JobState = RedriveJob.State


def gather(lease: Lease, until: float) -> None:
    """Add the selected messages in chunks. If the worker dies, the next one continues."""
    routes = load_routes(lease.job)
    try:
        while _refresh_chunk(lease.job) or _gather_chunk(lease, routes):
            if time.monotonic() >= until:
                raise LostLease
    except Invalid as error:
        stop(lease, f"Its messages can't be collected. {error}. {error.fix}")


def _refresh_chunk(job: RedriveJob) -> bool:
    """Refresh stale messages, because their errors decide whether they are sent. Return whether there were any."""
    stale = DeadLetter.objects.filter(source=job.source, is_stale=True).of_state(LetterState.OPEN)
    if stale.exists() and refreshing.refresh_batch(job.source_id, stale):
        return True
    return rereading.mark_next(job.source_id)


@transaction.atomic
def _gather_chunk(lease: Lease, routes: list[Route]) -> bool:
    """Add one chunk. Return whether there may be more."""
    job = renew(lease, JobState.SELECTING)
    selector = Selector.read(stored_selectors.unseal(job))
    position = RedriveItem.objects.filter(job=job).count()
    size = CHUNK
    if selector.limit:
        size = min(CHUNK, selector.limit - position)
    candidates = (
        replace(selector, limit=None, shown_at=selector.shown_at or job.requested_at)
        .select(job.source)
        .of_state(LetterState.OPEN)
        .filter(harvested_at__lte=job.requested_at)
        .exclude(Exists(RedriveItem.objects.filter(job=job, letter=OuterRef("pk"))))
        .annotate(target=targets.build_expression(job.source, job.choices))
    )
    letters = list(candidates.select_for_update(of=("self",)).order_by("died_at", "pk")[:size])
    if not letters:
        _finish_gathering(job, routes)
        return False
    if _has_stale(job, letters):
        return True
    now = timezone.now()
    newest_edits = _load_newest_edits(letters)
    notes = _explain_skipped(job, routes, letters)
    skipped_envelopes.record(job, list(notes.values()).count(skipped_envelopes.NOTE))
    notes |= twins.explain_repeated(job, [letter for letter in letters if letter.pk not in notes], edited=newest_edits)
    items = [
        RedriveItem(job=job, letter=letter, position=position + step, edit_id=newest_edits.get(letter.pk))
        for step, letter in enumerate(letters)
    ]
    for item in items:
        if item.letter_id in notes:
            item.state, item.note, item.settled_at = ItemState.SKIPPED, notes[item.letter_id][:500], now
    RedriveItem.objects.bulk_create(items)
    queued_ids = [redrive_item.letter_id for redrive_item in items if redrive_item.state == ItemState.WAITING]
    ledger.move_all(
        queued_ids, LetterState.OPEN, LetterState.QUEUED, by=job.requested_by, reason=f"Redrive {job.pk}", at=now
    )
    return True


def _has_stale(job: RedriveJob, letters: list[Any]) -> bool:
    """Whether a destination or the mapping was changed since `_refresh_chunk`."""
    chunk = DeadLetter.objects.filter(pk__in=[letter.pk for letter in letters])
    has_stale = chunk.filter(rereading.build_live_stale_condition(job.source_id)).exists()
    return has_stale and not payloads.find_decryption_problem(job.source)


def _load_newest_edits(letters: Iterable[DeadLetter]) -> dict[int, int]:
    """Return the newest edit of each message. The messages are locked, so edits saved while waiting for the lock are
    included.
    """
    return dict(edits.select_newest(letters).values_list("letter_id", "pk"))


def _explain_skipped(job: RedriveJob, routes: list[Route], letters: list[Any]) -> dict[int, str]:
    """Return why messages aren't sent, by their keys."""
    notes = {
        letter.pk: targets.explain_skipped(job.source, letter.origin_conflict, letter.target, letter=letter)
        for letter in letters
        if letter.target not in job.topics
    }
    for route in routes:
        routed = DeadLetter.objects.filter(pk__in=[letter.pk for letter in letters if letter.target == route.name])
        notes |= holds.explain_left_out(routed, route, job)
    return notes


def _finish_gathering(job: RedriveJob, routes: list[Route]) -> None:
    """Finish adding messages, and decide from the actual content whether a second user must approve."""
    items = RedriveItem.objects.filter(job=job, state=ItemState.WAITING)
    job.total = items.count()
    edited_count = items.filter(edit__isnull=False).count()
    reason = second_person.explain_for_redrive(routes, job.total, edited_count, by=job.requested_by, exclude_job=job)
    job.second_because = reason[:500]
    job.needs_second = bool(job.second_because)
    job.version += 1
    job.wave = len(jobs.WAVES) if is_few(job.total) else job.wave
    if not job.total:
        job.state, job.ended_at = JobState.FINISHED, timezone.now()
        job.trouble = skipped_envelopes.describe(job.skipped_envelopes)
    elif job.needs_second and job.approved_by_id is None:
        job.state = JobState.AWAITING_APPROVAL
    else:
        job.state = jobs.get_sending_state(job)
    job.save(
        update_fields=("total", "wave", "second_because", "needs_second", "version", "state", "ended_at", "trouble")
    )
    reasons.compare_first(job)
    if job.state == JobState.FINISHED:
        jobs.record_event("redrive.finished", job, by=None, sent=0)
    elif job.state == JobState.AWAITING_APPROVAL:
        redrive_notices.notify_approvers(job)
