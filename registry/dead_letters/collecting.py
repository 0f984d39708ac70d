"""Collects dead letters, each exactly once even if a worker dies. Messages are committed together with the position
reached.
"""

import logging
import time
from collections.abc import Iterator
from datetime import datetime, timedelta

from django.db import transaction
from django.db.models import F
from django.utils import timezone

from registry.dead_letters import brokers, connections, message_store, refreshing, retention, sources
from registry.dead_letters.brokers import BrokerError
from registry.dead_letters.leases import MAX_RUN_S, LostLease, Reader, claim, release, unexpected
from registry.dead_letters.message_store import Kept, expect, forget_unsettled, keep_patiently
from registry.models import DeadLetterSource, DepthReading, GroupHour
from registry.models.sources import READINGS_KEPT_DAYS

log = logging.getLogger(__name__)
BATCH = 500
MAX_AT_ONCE = 5_000
"""The maximum number of messages collected from one source before the next source has its turn."""
FAILED_WAIT = timedelta(minutes=10)
"""How long to wait after an unexpected error. Queues count how often a message was delivered and returned, and some
drop it after 20 deliveries, so an error that will probably recur isn't retried every few seconds.
"""


def collect_all(*, limit: int = MAX_AT_ONCE) -> int:
    """Collect from all sources that are read, the least recently read first. Return the number of messages."""
    deadline = time.monotonic() + MAX_RUN_S
    reads = DeadLetterSource.objects.active().exclude(mode=DeadLetterSource.Mode.COUNTS)
    due = reads.without_lease(timezone.now()).order_by(F("looked_at").asc(nulls_first=True), "id")
    taken = 0
    for key in list(due.values_list("pk", flat=True)):
        if time.monotonic() > deadline:
            break
        taken += collect(key, limit=limit)
    refreshing.refresh_all()
    return taken


def collect(source_pk: int, *, limit: int = MAX_AT_ONCE) -> int:
    """Collect from one source. Return 0 if another worker is reading it. Errors are recorded at the source."""
    began = timezone.now()
    reader = claim(source_pk)
    if reader is None:
        return 0
    source, taken, trouble, is_end, rest = reader.source, 0, "", False, None
    try:
        with connections.open(source.broker, source.place, source.place_kind) as broker:
            for batch in _batches(broker, reader):
                taken += batch
                if taken >= limit:
                    break
            else:
                is_end = True
    except LostLease:
        log.warning("someone else reads %s by now; what was not committed is theirs", source.place)
        return taken
    except BrokerError as problem:
        trouble = str(problem)
    except Exception as problem:
        # An error at one source must not stop the others. The client's error text may contain a password, so it isn't
        # shown.
        trouble = unexpected(problem, source)
        if source.mode == DeadLetterSource.Mode.CONSUME:
            rest = FAILED_WAIT
            trouble += " It is read again in ten minutes, because its queue may count every attempt."
    release(reader, trouble, through=began if is_end and not trouble else None, rest=rest)
    return taken


def prune(*, at: datetime | None = None, limit: int = 5_000) -> int:
    """Delete payloads whose retention is over, and counts that no chart shows. Return how many payloads it deleted."""
    now = at or timezone.now()
    kept_since = now - timedelta(days=READINGS_KEPT_DAYS)
    DepthReading.objects.filter(minute__lt=kept_since).delete()
    GroupHour.objects.filter(hour__lt=kept_since).delete()
    gone = 0
    for source in DeadLetterSource.objects.order_by("id"):
        gone += retention.expire(source, now, limit - gone)
        if gone >= limit:
            break
    return gone


def _batches(broker: brokers.Broker, reader: Reader) -> Iterator[int]:
    """Yield the number of new messages in each batch, until the source is empty."""
    if reader.source.mode == DeadLetterSource.Mode.CONSUME:
        while taken := _take(broker, reader):
            yield taken.letters
    else:
        yield from _looks(broker, reader)


def _looks(broker: brokers.Broker, reader: Reader) -> Iterator[int]:
    cursor = reader.source.cursor
    while True:
        looked = broker.look(cursor, BATCH)
        if looked.made_anew:
            _begin_anew(reader)
            cursor = ""
            continue
        if looked.messages or looked.cursor != cursor:
            cursor = looked.cursor
            yield message_store.keep(reader, looked.messages, cursor=cursor, skipped=looked.skipped).letters
        if len(looked.messages) < BATCH and sum(len(each.body) for each in looked.messages) < brokers.MAX_BYTES:
            return


@transaction.atomic
def _begin_anew(reader: Reader) -> None:
    """Start at the beginning of a log that replaced the old one, and report that uncollected messages of the old one
    are lost.
    """
    held = reader.held()
    sources.begin_anew(held)
    reader.source.generation = held.generation


def _take(broker: brokers.Broker, reader: Reader) -> "Kept | None":
    """Take one batch from the broker: commit it first, then acknowledge it."""
    with broker.take(BATCH, once_alone=lambda: expect(reader)) as taken:
        if not taken.messages:
            return None
        kept = keep_patiently(reader, taken)
        is_heard = taken.settle()
    if is_heard:
        forget_unsettled(reader, kept.unsettled)
    return kept
