"""Begins the schedules that weren't watched before the upgrade, so that no earlier run is reported as missed.

A schedule says when a contract's files are due, and a run is one such time. `terms` are a contract's in one
environment.
"""

from datetime import datetime, timedelta
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry.design.definitions import schedules
from registry.design.definitions.due_times import Timing
from registry.file_deliveries.punctuality import Terms, list_terms
from registry.models import FileExcuse, FileFeed, OutboxMessage, Release, SyntheticCheck

KIND = "upgrade.schedules_watched"
EXCUSED_FOR = timedelta(days=3_650)


@transaction.atomic
def begin_watching() -> None:
    """Act once on the note that the migration `watch_all_schedules` left in the outbox."""
    deleted_count, _ = OutboxMessage.objects.filter(kind=KIND).delete()
    if not deleted_count:
        return
    now = timezone.now()
    served = Release.objects.filter(pk__in=Release.objects.in_force().values("pk"))
    with_files = served.filter(revision__document__contains={"contracts": [{"protocol": "file"}]})
    for release in with_files.select_related("revision").iterator(chunk_size=20):
        for terms in list_terms(release.integration_id, release.environment_id, release.revision.record):
            if terms.timetable.schedule.runs and not _was_watched(terms.timing):
                _begin(terms, now)


def _was_watched(timing: Timing) -> bool:
    """Whether the release before the upgrade already watched this schedule."""
    schedule = schedules.read(timing.schedule)
    if not schedule.is_understood:
        schedule = schedules.read(f"{timing.schedule} at 00:00")
    return timing.is_extended or (schedule.is_understood and not schedule.is_extended)


def _begin(terms: Terms, now: datetime) -> None:
    place: dict[str, Any] = {
        "integration_id": terms.integration_id,
        "environment_id": terms.environment_id,
        "contract": terms.contract,
    }
    feed, _ = FileFeed.objects.update_or_create(defaults={"settled_at": now, "due_at": None}, **place)
    if terms.timetable.has_times and SyntheticCheck.objects.filter(**place).exists():
        # A folder check counts the runs since the newest file, however old that is.
        reason = "This schedule wasn't watched before the upgrade."
        FileExcuse.objects.create(feed=feed, starts_at=now - EXCUSED_FOR, ends_at=now, reason=reason)
