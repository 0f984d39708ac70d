"""Moves dead letters from state to state, and checks that no message was lost or duplicated."""

import logging
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from django.db import connection
from django.db.models import Count, F
from django.utils import timezone

from registry.models import DeadLetter, LedgerReading, Person
from registry.models.dead_letters.letters import IS_PARKED_BY_REGISTRY

log = logging.getLogger(__name__)


@dataclass(frozen=True, slots=True)
class Balance:
    """The consistency check of one source. All fields but the first two are 0 if it passes."""

    source_id: int
    harvested: int
    total: int
    missing: int
    """Messages that were collected but have no row."""
    unattended: int
    """Messages that are being sent without an attempt in progress."""
    unqueued: int
    """Queued messages that are in no redrive."""
    strays: int
    """Attempts in progress for messages that aren't being sent."""
    imbalance: int
    """The sum of these four."""


def move(
    letter: DeadLetter,
    to: str,
    *,
    by: Person | None = None,
    reason: str = "",
    at: datetime | None = None,
    **changes: Any,
) -> bool:
    """Change the state of a message, unless it has changed since it was read. Return whether it was changed. A database
    trigger records the history.
    """
    unchanged_row = DeadLetter.objects.filter(pk=letter.pk, state=letter.state, version=letter.version)
    fields = {
        "state": to,
        "version": letter.version + 1,
        "moved_at": at or timezone.now(),
        "moved_by": by,
        "why": reason,
        "is_result_unknown": False,
    }
    if not unchanged_row.update(**fields, **changes):
        return False
    for name, value in {**fields, **changes}.items():
        setattr(letter, name, value)
    return True


def move_all(
    keys: Iterable[int],
    from_state: str,
    to: str,
    *,
    by: Person | None = None,
    reason: str = "",
    at: datetime | None = None,
) -> int:
    """Change the state of several messages. Return how many were still in the expected state."""
    unchanged_rows = DeadLetter.objects.filter(pk__in=list(keys), state=from_state)
    return unchanged_rows.update(
        state=to,
        version=F("version") + 1,
        moved_at=at or timezone.now(),
        moved_by=by,
        why=reason,
        is_result_unknown=(from_state, to) == (DeadLetter.State.PUBLISHED, DeadLetter.State.UNCERTAIN),
    )


def mark_result_unknown(keys: Iterable[int], *, reason: str) -> int:
    """Hand sent messages back to people, because nothing shows that they were processed."""
    return move_all(keys, DeadLetter.State.PUBLISHED, DeadLetter.State.UNCERTAIN, reason=reason)


def list_balances() -> list[Balance]:
    """Return the consistency check of each source."""
    with connection.cursor() as cursor:
        cursor.execute("SELECT * FROM registry_ledger ORDER BY source_id")
        return [Balance(*row) for row in cursor.fetchall()]


def check() -> int:
    """Run the consistency check, store its result, and log an error if it fails."""
    now = timezone.now()
    balances = list_balances()
    states: dict[int, dict[str, int]] = {}
    counts = DeadLetter.objects.order_by().values_list("source", "state").annotate(Count("pk"))
    for source, state, count in counts:
        states.setdefault(source, {})[state] = count
    parked_letters = DeadLetter.objects.filter(IS_PARKED_BY_REGISTRY).order_by()
    for source, count in parked_letters.values_list("source").annotate(Count("pk")):
        states.setdefault(source, {})["parked_by_registry"] = count
    LedgerReading.objects.bulk_create(
        (
            LedgerReading(
                source_id=balance.source_id,
                at=now,
                imbalance=balance.imbalance,
                states=states.get(balance.source_id, {}),
            )
            for balance in balances
        ),
        update_conflicts=True,
        unique_fields=["source"],
        update_fields=["at", "imbalance", "states"],
    )
    for balance in balances:
        if balance.imbalance:
            log.error("the consistency check of source %s fails: %s", balance.source_id, balance)
    return sum(balance.imbalance for balance in balances)
