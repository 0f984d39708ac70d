"""Deletes payloads whose retention is over. A message that waits for a person or a redrive is kept."""

from datetime import datetime, timedelta

from django.db import transaction
from django.db.models import Exists, OuterRef, Q

from registry.dead_letters import ledger, reasons
from registry.dead_letters.content import payloads
from registry.models import DeadLetter, DeadLetterSource, Payload
from registry.models.dead_letters.letters import IS_PARKED_BY_REGISTRY

State = DeadLetter.State
SET_ASIDE = (State.PARKED, State.ARCHIVED)
FINAL = (State.RESOLVED, State.RETURNED, State.DISCARDED, State.EXPIRED)
ENDED = (*FINAL, State.PRESUMED_RESOLVED)


@transaction.atomic
def expire(source: DeadLetterSource, at: datetime, limit: int) -> int:
    """Delete payloads whose retention is over, and expire messages that were set aside. Return the number deleted."""
    cutoff = at - timedelta(days=source.retention_days)
    if not Payload.objects.filter(source=source, kept_since__lt=cutoff).exists():
        return 0
    closed_letters = DeadLetter.objects.filter(_build_closed_condition(cutoff), source=source)
    due = closed_letters.filter(payload__source=source, payload__kept_since__lt=cutoff).order_by("payload__kept_since")
    keys = list(due.values_list("pk", flat=True)[:limit])
    locked_letters = closed_letters.filter(pk__in=keys).order_by("pk").select_for_update(no_key=True)
    locked_keys = list(locked_letters.values_list("pk", flat=True))
    reason = f"Its retention period of {source.retention_days} days is over."
    for state in SET_ASIDE:
        ledger.move_all(locked_keys, state, State.EXPIRED, reason=reason, at=at)
    reasons.compare_before_deletion(source, locked_keys)
    payloads.delete(locked_keys)
    return len(locked_keys)


def _build_closed_condition(cutoff: datetime) -> Q:
    """Return the condition that a message is closed, so that its payload may expire.

    A decision that can still be reversed or turn out wrong restarts the retention period. Otherwise an old message
    would be deleted as soon as someone parks or redrives it.
    """
    is_reopenable = Q(state__in=(*SET_ASIDE, State.PRESUMED_RESOLVED)) & ~IS_PARKED_BY_REGISTRY
    # The first body of a message that still waits can be sent again.
    is_needed = Exists(DeadLetter.objects.filter(root=OuterRef("pk")).exclude(Q(state__in=FINAL) | is_reopenable))
    return (Q(state__in=FINAL) & ~is_needed) | (is_reopenable & Q(moved_at__lt=cutoff))
