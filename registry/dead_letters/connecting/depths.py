"""Counts the messages at each source without reading them."""

import time

from django.db.models import Case, F, Value, When
from django.utils import timezone

from registry.dead_letters.brokers import BrokerError
from registry.dead_letters.collection.leases import MAX_RUN_S, report_unexpected
from registry.dead_letters.connecting import connections
from registry.models import DeadLetterSource, DepthReading
from registry.models.dead_letters.letters import select_open_since
from registry.support.validation import truncate


def count_depths(broker_id: int) -> int:
    """Count the messages at each source of a broker, without side effects. Return how many sources were counted."""
    count = 0
    active = DeadLetterSource.objects.active().filter(broker=broker_id).select_related("broker")
    deadline = time.monotonic() + MAX_RUN_S
    for source in active.order_by(F("looked_at").asc(nulls_first=True), "id"):
        if time.monotonic() > deadline:
            break
        count += _count(source)
    return count


def _count(source: DeadLetterSource) -> bool:
    """Count the messages at one source. Return whether that was possible."""
    error_text = ""
    depth = None
    try:
        with connections.open(source.broker, source.place, source.place_kind) as broker:
            depth = broker.measure_depth(reads=source.reads)
    except BrokerError as error:
        error_text = str(error)
    except Exception as error:
        error_text = report_unexpected(error, source)
    now = timezone.now()
    # `trouble` is what pages show: the error of collecting, or else that of counting.
    error_text = truncate(error_text, 500)
    fields = {"looked_at": now, "count_trouble": error_text, "open_since": select_open_since()}
    if source.reads:
        fields["trouble"] = Case(When(collection_trouble="", then=Value(error_text)), default=F("collection_trouble"))
    else:
        fields |= {"trouble": error_text, "collection_trouble": ""}
    if depth is not None:
        fields |= {"depth": depth.messages, "oldest_at": depth.oldest_at}
    row = DeadLetterSource.objects.filter(pk=source.pk)
    row.update(**fields)
    if depth is not None and depth.messages is not None:
        reading_fields = {"messages": depth.messages, "oldest_at": depth.oldest_at, "open_since": row.get().open_since}
        minute = now.replace(second=0, microsecond=0)
        DepthReading.objects.update_or_create(source=source, minute=minute, defaults=reading_fields)
    return depth is not None
