"""Asks the destinations of redrives about sent messages: whether they arrived, and whether they were read."""

import logging
import time
from datetime import datetime, timedelta

from django.db.models import Q, QuerySet
from django.utils import timezone

from registry.dead_letters.redrives import consumption, jobs, read_back
from registry.models import DeadLetterSource, RedriveJob
from registry.support.errors import locate_error

log = logging.getLogger(__name__)
MAX_RUN_S = 10
MIN_INTERVAL = timedelta(seconds=1)
MAX_INTERVAL = timedelta(minutes=1)
MAX_INTERVAL_WHEN_ENDED = timedelta(minutes=10)


def select_due() -> QuerySet[RedriveJob]:
    now = timezone.now()
    unread_ids = set(consumption.select_unread().order_by().values_list("job", flat=True).distinct())
    jobs_with_questions = RedriveJob.objects.filter(pk__in=_list_unsearched_ids(now) | unread_ids)
    return jobs_with_questions.filter(Q(next_check_at__isnull=True) | Q(next_check_at__lte=now))


def _list_unsearched_ids(now: datetime) -> set[int]:
    return set(read_back.select_unsearched(now).order_by().values_list("job", flat=True).distinct())


def check_destinations(broker_id: int) -> None:
    """Check the redrives of one broker that are due, the one that has waited longest first."""
    deadline = time.monotonic() + MAX_RUN_S
    unsearched_ids = _list_unsearched_ids(timezone.now())
    due_jobs = select_due().filter(source__in=DeadLetterSource.objects.filter(broker=broker_id))
    for job in due_jobs.select_related("source__integration", "source__broker__environment").order_by("next_check_at"):
        if time.monotonic() > deadline:
            return
        # Keeps other workers away, and delays the next check if this one fails.
        if due_jobs.filter(pk=job.pk).update(next_check_at=timezone.now() + MAX_INTERVAL):
            _check_safely(job, searches=job.pk in unsearched_ids)


def _check_safely(job: RedriveJob, *, searches: bool) -> None:
    """An error must not stop other redrives. Its text may contain a password, so it isn't logged."""
    started_at = timezone.now()
    try:
        if searches:
            read_back.search_destination(job)
        unread_since = consumption.record_reading(job)
    except Exception as error:
        kind, location = locate_error(error)
        log.error("%s while checking the destination of redrive %s, at %s", kind, job.pk, location)
        return
    RedriveJob.objects.filter(pk=job.pk).update(next_check_at=_schedule_check(job, started_at, unread_since))


def _schedule_check(job: RedriveJob, started_at: datetime, unread_since: datetime | None) -> datetime:
    """Ask less often the longer a consumer is away, and the longer the broker takes to answer."""
    now = timezone.now()
    # Three times as long as this check took, or a tenth of the time that the oldest message has waited.
    interval = max(MIN_INTERVAL, (now - started_at) * 3, (now - (unread_since or now)) / 10)
    return now + min(interval, MAX_INTERVAL_WHEN_ENDED if job.state in jobs.ENDED else MAX_INTERVAL)
