"""Reads the audit log from a cursor on, without ever skipping an event.

An event gets its ID before its transaction commits, so a lower ID can appear after a higher one. Before its first
event, each transaction therefore takes an advisory lock whose key holds the highest ID so far (the trigger
`event_writer_is_announced`). All its events lie above that ID, and readers stop there until it has ended.
"""

import re
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

from django.db.models import Max, Min, Q, QuerySet

from registry.design.record.findings import Problem
from registry.models import Event
from registry.models.sql import select
from registry.support.errors import Invalid

EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
MICROSECOND = timedelta(microseconds=1)
_CURSOR = re.compile(r"([0-9]{1,18})-([0-9]{1,17})(?:-([0-9]{1,17}))?")
"""The ID and time of the last event that was read, and the time of the last restore up to that event."""
# Reads that ID from each such lock. The key's top 16 bits are the tag 25974, and the other 48 are the ID.
_WRITERS = """
SELECT ((classid::bigint & 65535) << 32) + objid::bigint AS last_id FROM pg_locks
WHERE locktype = 'advisory' AND mode = 'ShareLock' AND objsubid = 1 AND classid::bigint >> 16 = 25974
    AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
    AND pid IS DISTINCT FROM pg_backend_pid()
"""


@dataclass(frozen=True, slots=True)
class Batch:
    events: list[Event]
    cursor: str
    """Where the next batch begins. Empty while nothing has been read."""
    has_more: bool


def read(*, cursor: str = "", since: datetime | None = None, size: int) -> Batch:
    events = Event.objects.filter(pk__lte=_find_settled_id())
    if cursor:
        events = events.filter(pk__gt=_find_last_read_id(cursor))
    if since:
        events = events.filter(at__gte=since)
    rows = list(events.select_related("actor").order_by("pk")[: size + 1])
    if batch := rows[:size]:
        cursor = _build_cursor(batch[-1])
    return Batch(batch, cursor, has_more=len(rows) > size)


def _select_restores() -> QuerySet[Event]:
    return Event.objects.filter(kind="backup.restored").order_by("pk")


def _build_cursor(event: Event) -> str:
    cursor = f"{event.pk}-{(event.at - EPOCH) // MICROSECOND}"
    if restore := _select_restores().filter(pk__lte=event.pk).last():
        cursor += f"-{(restore.at - EPOCH) // MICROSECOND}"
    return cursor


def _find_settled_id() -> int:
    """Return the ID up to which no further event can appear."""
    # In this order: whoever got a lower ID than the newest has taken the lock by now.
    newest_id = Event.objects.aggregate(newest=Max("pk", default=0))["newest"]
    return int(min([newest_id, *(writer.last_id for writer in select(_WRITERS))]))


def _find_last_read_id(cursor: str) -> int:
    match = _CURSOR.fullmatch(cursor)
    if match is None:
        raise Invalid([Problem("cursor", "is not a place in the audit log", "Follow `next`, or begin with `since`.")])
    last_id, last_at = int(match[1]), EPOCH + int(match[2]) * MICROSECOND
    if Event.objects.filter(pk=last_id, at=last_at).exists():
        return last_id
    # A restored database has lost that event, and gives its ID and lower ones to newer events.
    is_unread = Q(at__gt=last_at)
    # The old database may have run beyond the restore, so unread events can also be older than the cursor.
    if restore := _find_unread_restore(EPOCH + int(match[3] or 0) * MICROSECOND):
        is_unread |= Q(pk=restore.pk) | Q(at__gt=datetime.fromisoformat(restore.details["made_at"]))
    unread = Event.objects.filter(is_unread, pk__lte=last_id)
    return int(unread.aggregate(first=Min("pk", default=last_id + 1))["first"]) - 1


def _find_unread_restore(read_restore_at: datetime) -> Event | None:
    """Return the first restore after the one that was read. If that one is lost too, any restore may be unread."""
    restores = _select_restores()
    if read_restore := restores.filter(at=read_restore_at).first():
        restores = restores.filter(pk__gt=read_restore.pk)
    return restores.first()
