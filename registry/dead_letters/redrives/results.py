"""Decides whether a sent message counts as processed, or its result is unknown."""

from datetime import datetime, timedelta

from django.db.models import Exists, OuterRef, QuerySet
from django.utils import timezone

from registry.dead_letters import ledger
from registry.dead_letters.redrives import consumption
from registry.models import DeadLetter, DeadLetterSource, RedriveItem
from registry.models.dead_letters.redrives import IS_ACKNOWLEDGED

PROCESSED_REASON = "Its consumer acknowledged it, and it did not fail again."
UNREAD_REASON = "Its source wasn't read again, so a second failure would not have been noticed."
DROPPED_REASON = "The broker dropped uncollected dead letters, so a second failure may have been missed."
REPORT_DELAY = timedelta(minutes=1)
"""How long a consumer's own report is awaited, if nothing else can tell the result."""
BATCH = 2_000
State = DeadLetter.State


def decide_results(*, at: datetime | None = None) -> int:
    """Return how many messages count as processed now.

    That takes an acknowledgement, then the time to fail again, and then a reading of the source to its end.
    """
    now = at or timezone.now()
    count = 0
    published = DeadLetter.objects.of_state(State.PUBLISHED)
    for source in DeadLetterSource.objects.filter(Exists(published.filter(source=OuterRef("pk")))):
        returns_within = timedelta(seconds=source.returns_within_seconds)
        items = consumption.select_awaited().filter(letter__source=source, letter__state=State.PUBLISHED)
        doubtful_items = items.exclude(doubt="").filter(settled_at__lte=now - min(returns_within, REPORT_DELAY))
        for doubt in set(doubtful_items.values_list("doubt", flat=True)):
            ledger.mark_result_unknown(_list_letters(doubtful_items.filter(doubt=doubt)), reason=doubt)
        quiet_items = items.filter(IS_ACKNOWLEDGED, read_at__lte=now - returns_within)
        if dropped_at := max(filter(None, (source.skipped_at, source.made_anew_at)), default=None):
            quiet_items.filter(settled_at__lt=dropped_at).update(doubt=DROPPED_REASON)
        if source.read_through_at:
            while keys := _list_letters(quiet_items.filter(read_at__lte=source.read_through_at - returns_within)):
                count += ledger.move_all(
                    keys, State.PUBLISHED, State.PRESUMED_RESOLVED, reason=PROCESSED_REASON, at=now
                )
        old_items = quiet_items.filter(settled_at__lt=now - timedelta(days=source.retention_days))
        ledger.mark_result_unknown(_list_letters(old_items), reason=UNREAD_REASON)
    return count


def _list_letters(items: QuerySet[RedriveItem]) -> list[int]:
    return list(items.order_by().values_list("letter", flat=True)[:BATCH])
