"""Finds out who reads a destination, so that a redrive's plan can name everyone else who gets its messages again."""

import time
from dataclasses import dataclass
from datetime import datetime, timedelta

from django.db.models import Count, F, Q, QuerySet
from django.utils import timezone

from registry.brokers import BrokerError
from registry.dead_letters.collection.leases import report_unexpected
from registry.dead_letters.connecting import places
from registry.dead_letters.origins import is_same_consumer
from registry.dead_letters.redrives.route import Route
from registry.models import DeadLetter, DeadLetterSource

MAX_AGE = timedelta(minutes=5)
MAX_RUN_S = 20


@dataclass(frozen=True, slots=True)
class OtherReader:
    """A consumer group or bound queue, and how many of the messages are not known to have failed there."""

    name: str
    letters: int


@dataclass(frozen=True, slots=True)
class Audience:
    """Who gets the messages of a redrive, apart from the consumer in which they failed."""

    others: tuple[OtherReader, ...] = ()
    is_queue: bool = False
    """Whether the destination delivers each message to one consumer."""
    asked_at: datetime | None = None
    """When the broker named the readers. None if it didn't lately, so that there may be more."""
    unknown_consumer: int = 0
    """The number of messages that don't say in which consumer they failed."""


def find_audience(route: Route, letters: QuerySet[DeadLetter]) -> Audience:
    """Combine the readers that the broker last named with the consumer groups of the design."""
    source = route.source
    if places.is_queue(source.broker, route.kind):
        return Audience(is_queue=True)
    is_exchange = route.kind == places.EXCHANGE
    listed_names = source.readers.get(route.name)
    names = set(listed_names or ())
    # The queues of an exchange have other names than the design's groups.
    if not (is_exchange and listed_names):
        names.update(route.consumer_groups)
    counts = list(letters.values_list("origin" if is_exchange else "consumer").annotate(Count("pk")))
    others = [OtherReader(name, _count_foreign(name, counts, route.name)) for name in sorted(names)]
    is_recent = source.readers_at is not None and source.readers_at > timezone.now() - 2 * MAX_AGE
    return Audience(
        tuple(reader for reader in others if reader.letters),
        asked_at=source.readers_at if listed_names is not None and is_recent else None,
        unknown_consumer=dict(counts).get("", 0),
    )


def _count_foreign(reader: str, counts: list[tuple[str, int]], topic: str) -> int:
    return sum(
        count
        for consumer, count in counts
        if not (is_same_consumer(reader, consumer, topic) or is_same_consumer(consumer, reader, topic))
    )


def refresh_due() -> None:
    """Ask the brokers about the destinations of the sources that have open messages."""
    deadline = time.monotonic() + MAX_RUN_S
    is_due = Q(readers_at__isnull=True) | Q(readers_at__lt=timezone.now() - MAX_AGE)
    sources = DeadLetterSource.objects.active().filter(is_due, open_since__isnull=False).select_related("broker")
    for source in sources.order_by(F("readers_at").asc(nulls_first=True), "pk"):
        if time.monotonic() > deadline:
            break
        refresh(source)


def refresh(source: DeadLetterSource) -> None:
    kinds = {source.topic: source.topic_kind} if source.topic else {}
    kinds |= dict(source.destinations.values_list("topic", "topic_kind"))
    readers = {topic: _fetch_readers(source, topic, kind) for topic, kind in kinds.items()}
    DeadLetterSource.objects.filter(pk=source.pk).update(readers=readers, readers_at=timezone.now())


def _fetch_readers(source: DeadLetterSource, topic: str, kind: str) -> list[str] | None:
    try:
        return places.list_readers(source.broker, topic, kind)
    except BrokerError:
        return None
    except Exception as error:
        report_unexpected(error, source)
        return None
