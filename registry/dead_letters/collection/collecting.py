"""Collects dead letters, each exactly once even if a worker dies. Messages are committed together with the position
reached.
"""

import logging
import time
from collections.abc import Iterator
from datetime import datetime, timedelta

from django.db import transaction
from django.db.models import F, QuerySet
from django.utils import timezone

from registry.dead_letters import brokers, design_sync, retention, sources
from registry.dead_letters.brokers import BrokerError
from registry.dead_letters.collection import expiry_checks, message_store, schema_fetching
from registry.dead_letters.collection.leases import MAX_RUN_S, LostLease, SourceLease, claim, release, report_unexpected
from registry.dead_letters.collection.message_store import (
    StoredBatch,
    expect_redelivery,
    forget_unsettled,
    store_with_retries,
)
from registry.dead_letters.connecting import connections
from registry.dead_letters.content import content_search
from registry.models import DeadLetterSource, DepthReading, GroupHour
from registry.models.dead_letters.sources import READINGS_KEPT_DAYS

log = logging.getLogger(__name__)
BATCH = 500
MAX_AT_ONCE = 5_000
"""The maximum number of messages collected from one source before the next source has its turn."""
MAX_TURN = timedelta(minutes=1)
"""A slow source ends its turn before the task's time limit, which would interrupt a batch and pause the source."""
FAILED_WAIT = timedelta(minutes=10)
"""How long to wait after an unexpected error. Queues count how often a message was delivered and returned, and some
drop it after 20 deliveries, so an error that will probably recur isn't retried every few seconds.
"""


def list_due_brokers() -> list[int]:
    return list(_select_due().order_by().values_list("broker", flat=True).distinct())


def collect_all(broker_id: int, *, limit: int = MAX_AT_ONCE) -> int:
    """Collect from the sources of one broker, the least recently read first. Return the number of messages."""
    deadline = time.monotonic() + MAX_RUN_S
    due = _select_due().filter(broker=broker_id).order_by(F("looked_at").asc(nulls_first=True), "id")
    count = 0
    for key in list(due.values_list("pk", flat=True)):
        if time.monotonic() > deadline:
            break
        count += collect(key, limit=limit)
    return count


def _select_due() -> QuerySet[DeadLetterSource]:
    read_sources = DeadLetterSource.objects.active().exclude(mode=DeadLetterSource.Mode.COUNTS)
    return read_sources.without_lease(timezone.now())


def collect(source_pk: int, *, limit: int = MAX_AT_ONCE) -> int:
    """Collect from one source. Return 0 if another worker is reading it. Errors are recorded at the source."""
    started_at = timezone.now()
    reader = claim(source_pk)
    if reader is None:
        return 0
    source = reader.source
    count = 0
    error_text = ""
    is_end = False
    pause = None
    try:
        design_sync.sync(source)
        with connections.open(source.broker, source.place, source.place_kind) as broker:
            for batch_count in _collect_batches(broker, reader):
                count += batch_count
                if count >= limit or timezone.now() - started_at > MAX_TURN:
                    break
            else:
                is_end = True
            if count and source.mode == DeadLetterSource.Mode.CONSUME:
                DeadLetterSource.objects.filter(pk=source.pk).update(depth=broker.measure_depth().messages)
            expiry_checks.check_stored(source, broker)
    except LostLease:
        log.warning("someone else reads %s by now; what was not committed is theirs", source.place)
        return count
    except BrokerError as error:
        error_text = str(error)
    except Exception as error:
        # An error at one source must not stop the others. The client's error text may contain a password, so it isn't
        # shown.
        error_text = report_unexpected(error, source)
        if source.mode == DeadLetterSource.Mode.CONSUME:
            pause = FAILED_WAIT
            error_text += " The next read is in ten minutes, because the queue may count each read as a delivery."
    release(reader, error_text, through=started_at if is_end and not error_text else None, pause=pause)
    return count


def prune(*, at: datetime | None = None, limit: int = 5_000) -> int:
    """Delete payloads whose retention is over, and counts that no chart shows. Return how many payloads it deleted."""
    now = at or timezone.now()
    cutoff = now - timedelta(days=READINGS_KEPT_DAYS)
    DepthReading.objects.filter(minute__lt=cutoff).delete()
    GroupHour.objects.filter(hour__lt=cutoff).delete()
    content_search.prune(now)
    deleted_count = 0
    for source in DeadLetterSource.objects.order_by("id"):
        deleted_count += retention.expire(source, now, limit - deleted_count)
        if deleted_count >= limit:
            break
    return deleted_count


def _collect_batches(broker: brokers.Broker, reader: SourceLease) -> Iterator[int]:
    """Yield the number of new messages in each batch, until the source is empty."""
    if reader.source.mode == DeadLetterSource.Mode.CONSUME:
        while stored_batch := _take(broker, reader):
            yield stored_batch.letters
    else:
        yield from _copy_batches(broker, reader)


def _copy_batches(broker: brokers.Broker, reader: SourceLease) -> Iterator[int]:
    cursor = reader.source.cursor
    while True:
        peek_result = broker.peek(cursor, BATCH)
        if peek_result.is_recreated:
            _restart_log(reader)
            cursor = ""
            continue
        if peek_result.messages or peek_result.cursor != cursor:
            cursor = peek_result.cursor
            schema_fetching.fetch_for(reader.source.broker, peek_result.messages)
            expiry_checks.check_messages(reader.source, broker, [message.headers for message in peek_result.messages])
            yield message_store.store(reader, peek_result.messages, cursor=cursor, skipped=peek_result.skipped).letters
        if (
            len(peek_result.messages) < BATCH
            and sum(len(message.body) for message in peek_result.messages) < brokers.MAX_BYTES
        ):
            return


@transaction.atomic
def _restart_log(reader: SourceLease) -> None:
    """Start at the beginning of a log that replaced the old one, and report that uncollected messages of the old one
    are lost.
    """
    locked_source = reader.lock_source()
    sources.restart_log(locked_source)
    reader.source.generation = locked_source.generation


def _take(broker: brokers.Broker, reader: SourceLease) -> StoredBatch | None:
    """Take one batch from the broker: commit it first, then acknowledge it."""
    with broker.take(BATCH, on_exclusive=lambda: expect_redelivery(reader)) as batch:
        if not batch.messages:
            return None
        schema_fetching.fetch_for(reader.source.broker, batch.messages)
        expiry_checks.check_messages(reader.source, broker, [message.headers for message in batch.messages])
        stored_batch = store_with_retries(reader, batch)
        is_acknowledged = batch.acknowledge()
    if is_acknowledged:
        forget_unsettled(reader, stored_batch.unsettled)
    return stored_batch
