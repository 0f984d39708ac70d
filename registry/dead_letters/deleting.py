"""Deletes messages and redrives that were closed long ago. Only the database role that owns the tables can."""

from datetime import datetime
from typing import Any

from django.db import connection, transaction
from django.db.models import Exists, F, OuterRef, Q, QuerySet

from registry.audit import events
from registry.dead_letters.retention import ENDED
from registry.models import (
    DeadLetter,
    DeadLetterSource,
    LetterMove,
    LetterNote,
    LetterWords,
    RedriveAttempt,
    RedriveItem,
    RedriveJob,
)

BATCH = 2_000


def delete_closed(*, before: datetime) -> int:
    """Delete what nothing open or newer refers to, and return the number of messages."""
    closed = Q(state__in=ENDED, moved_at__lt=before, payload__isnull=True, unsettled_count__isnull=True)
    deleted = 0
    for source in DeadLetterSource.objects.select_related("integration").order_by("pk"):
        letters = DeadLetter.objects.filter(source=source)
        staying = letters.exclude(closed)
        is_needed = Exists(staying.filter(items__job=OuterRef("pk"))) | Exists(
            staying.filter(parent__items__job=OuterRef("pk"))
        )
        for job in RedriveJob.objects.ended().filter(~is_needed, source=source, ended_at__lt=before).only("pk"):
            _delete_redrive(source, job.pk)
        # A message is deleted together with those that it failed again as.
        unused = closed & ~Exists(RedriveItem.objects.filter(letter=OuterRef("pk")))
        returns = DeadLetter.objects.filter(root=OuterRef("pk")).exclude(unused, source=source)
        originals = letters.filter(unused, ~Exists(returns), root__isnull=True)
        while count := _delete_letters(source, originals):
            deleted += count
    return deleted


@transaction.atomic
def _delete_redrive(source: DeadLetterSource, key: int) -> None:
    _allow_deleting()
    RedriveAttempt.objects.filter(item__job=key).delete()
    RedriveItem.objects.filter(job=key).delete()
    RedriveJob.objects.filter(pk=key).delete()
    _record_event("redrive.deleted", source, {"redrive": key})


@transaction.atomic
def _delete_letters(source: DeadLetterSource, originals: QuerySet[DeadLetter]) -> int:
    # While the source is locked, no message can be collected as the return of one of these.
    source_row = DeadLetterSource.objects.filter(pk=source.pk)
    source_row.select_for_update(no_key=True).get()
    keys = list(originals.order_by("pk").values_list("pk", flat=True)[:BATCH])
    if not keys:
        return 0
    keys += DeadLetter.objects.filter(root__in=keys).values_list("pk", flat=True)
    _allow_deleting()
    for model in (LetterMove, LetterNote, LetterWords):
        model.objects.filter(letter__in=keys).delete()
    with connection.cursor() as cursor:  # Django refuses to delete rows that protect each other.
        cursor.execute("DELETE FROM registry_deadletter WHERE id = ANY(%s)", [keys])
    source_row.update(harvested=F("harvested") - len(keys))
    _record_event("letter.deleted", source, {"messages": len(keys), "lowest_id": min(keys), "highest_id": max(keys)})
    return len(keys)


def _allow_deleting() -> None:
    """Tell the database's triggers, which otherwise refuse it, that this transaction deletes on purpose."""
    with connection.cursor() as cursor:
        cursor.execute("SET LOCAL registry.deleting = 'letters'")


def _record_event(kind: str, source: DeadLetterSource, data: dict[str, Any]) -> None:
    subject = source.owner_subject
    events.record(kind, by=None, integration=source.integration, subject=subject, data={"source": source.pk, **data})
