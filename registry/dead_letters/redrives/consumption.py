"""Finds out whether the consumers have read the messages that a redrive sent."""

from collections.abc import Sequence, Set
from datetime import datetime

from django.db.models import F, OuterRef, QuerySet, Subquery, Value
from django.db.models.functions import Coalesce
from django.utils import timezone

from registry.brokers import Broker, BrokerError, Mode, UnsupportedOperation
from registry.dead_letters.connecting import connections
from registry.dead_letters.redrives.route import load_route
from registry.models import DeadLetter, RedriveAttempt, RedriveItem, RedriveJob
from registry.services.validation import truncate

UNKNOWN_NOTE = "It is unknown whether a consumer reads the messages."
MAX_CHECKED = 20_000
"""The number of messages per check, the oldest first."""


def select_awaited() -> QuerySet[RedriveItem]:
    """Select the items that were sent and have no result yet."""
    return RedriveItem.objects.filter(state=RedriveItem.State.SENT, letter__state=DeadLetter.State.PUBLISHED)


def select_unread() -> QuerySet[RedriveItem]:
    return select_awaited().filter(read_at__isnull=True)


def record_reading(job: RedriveJob) -> datetime | None:
    """Ask the broker, and record the answer. Return when the oldest message that is still unread was sent."""
    unread_items = select_unread().filter(job=job)
    attempts = RedriveAttempt.objects.filter(item=OuterRef("pk"), state=RedriveAttempt.State.CONFIRMED)
    stored_at = Coalesce(Subquery(attempts.order_by("number").values("position")[:1]), Value(""))
    positions = dict(unread_items.order_by("position").values_list("pk", stored_at)[:MAX_CHECKED])
    if not positions:
        return None
    source = job.source
    designed_groups = load_route(job.source, job.destination).consumer_groups
    try:
        with connections.open(source.broker, job.topic, job.topic_kind) as client:
            groups = _list_groups(client, designed_groups)
            unread_positions, note = _ask_groups(client, groups, set(positions.values()), job.topic)
    except UnsupportedOperation as error:
        note = f"{UNKNOWN_NOTE} {error}"
        assumed_at = Coalesce(F("settled_at"), Value(timezone.now()))
        RedriveItem.objects.filter(pk__in=positions).update(read_at=assumed_at, is_read_assumed=True)
    except BrokerError as error:
        note = f"The broker doesn't say whether the messages were read. {error}"
    else:
        read_ids = [key for key, position in positions.items() if position not in unread_positions]
        RedriveItem.objects.filter(pk__in=read_ids).update(read_at=timezone.now())
    RedriveJob.objects.filter(pk=job.pk).update(consumer_note=truncate(note, 400))
    return unread_items.order_by("settled_at").values_list("settled_at", flat=True).first()


def _list_groups(client: Broker, designed_groups: Sequence[str]) -> Sequence[str]:
    """Return the design's consumer groups, or else those that the broker knows."""
    if designed_groups:
        return designed_groups
    if Mode.CONSUME in client.modes:
        return [""]
    if groups := client.list_readers():
        return groups
    raise UnsupportedOperation("Neither the design nor the broker names a consumer group.")


def _ask_groups(client: Broker, groups: Sequence[str], positions: Set[str], topic: str) -> tuple[set[str], str]:
    """Return the positions that a group has not read, and a note that names such groups."""
    unread_positions: set[str] = set()
    notes = []
    for group in groups:
        unread_by_group = client.list_unread(group, positions)
        unread_positions |= positions if unread_by_group is None else unread_by_group
        if unread_by_group is None:
            notes.append(f"The broker knows no consumer group {group} of {topic}.")
        elif unread_by_group and Mode.CONSUME in client.modes:
            notes.append(f"Messages still wait in {topic}, or it has no consumer.")
        elif unread_by_group:
            notes.append(f"The consumer group {group} has not read all of them.")
    return unread_positions, " ".join(dict.fromkeys(notes))
