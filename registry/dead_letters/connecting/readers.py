"""Asks the broker who reads a destination, so that a redrive's plan names everyone else who gets its messages again."""

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime
from typing import Literal

from django.db.models import Count, QuerySet
from django.utils import timezone

from registry.dead_letters.brokers import BrokerError, NoSuchQueue, Unreachable
from registry.dead_letters.collection.leases import report_unexpected
from registry.dead_letters.connecting import connections, places
from registry.dead_letters.content import payloads
from registry.dead_letters.failure_headers.hops import Hop, read_hops
from registry.dead_letters.origins import Destination, compare_origin, is_same_consumer
from registry.dead_letters.redrives.route import Route
from registry.models import DeadLetter, DeadLetterSource, Payload
from registry.models.dead_letters.sources import EXCHANGE
from registry.support import streaming
from registry.support.sealing import SourceCipher
from registry.support.validation import truncate

MAX_EXAMINED = 200
"""Of more messages than these, the routing keys aren't read."""
MISSING = "The destination doesn't exist on the broker. Create it, and check again."


@dataclass(frozen=True, slots=True)
class OtherReader:
    """A consumer group or bound queue, and how many of the messages are not known to have failed there."""

    name: str
    letters: int
    skips: Literal["none", "some", "all"] = "none"
    """Which of them are marked for it to skip."""


@dataclass(frozen=True, slots=True)
class Audience:
    """Who gets the messages of a redrive, apart from the consumer in which they failed."""

    others: tuple[OtherReader, ...] = ()
    is_queue: bool = False
    """Whether the destination delivers each message to one consumer."""
    asked_at: datetime | None = None
    """When the broker named the readers. None if it didn't, so that there may be more."""
    unknown_consumer: int = 0
    """The number of messages that don't say in which consumer they failed."""
    note: str = ""
    """Why the broker didn't name the readers."""
    problem: str = ""
    """Why nothing can be sent now: the broker doesn't answer, or doesn't have the destination."""
    is_missing: bool = False
    """Whether the problem is that the broker doesn't have the destination."""
    has_no_reader: bool = False
    """Whether the broker was asked, and named nobody."""
    unreached: int = 0
    """The number of messages whose consumer is known, but isn't among the readers that the broker named."""
    is_exclusive: bool = False
    """Whether the broker named the consumer that failed, and no other."""


def find_audience(route: Route, letters: QuerySet[DeadLetter], *, asks_broker: bool) -> Audience:
    """Combine the readers that the broker names with the consumer groups of the design."""
    listed_names, note = None, ""
    try:
        listed_names = _fetch_readers(route, letters) if asks_broker else None
    except NoSuchQueue as error:
        return Audience(problem=f"{MISSING} {truncate(str(error), 400)}", is_missing=True)
    except Unreachable as error:
        return Audience(problem=truncate(str(error), 500))
    except BrokerError as error:
        note = truncate(str(error), 500)
    except Exception as error:
        note = report_unexpected(error, route.source)
    if places.is_queue(route.source.broker, route.kind):
        return Audience(is_queue=True)
    is_exchange = route.kind == EXCHANGE
    # The queues of an exchange have other names than the design's groups.
    names = {*(listed_names or ()), *(() if is_exchange and listed_names is not None else route.consumer_groups)}
    counts = list(letters.values_list("origin" if is_exchange else "consumer").annotate(Count("pk")))
    others = [OtherReader(name, _count_foreign(name, counts, route.name)) for name in sorted(names)]
    unreached = _count_unreached(listed_names, counts, route.name) if listed_names else 0
    return Audience(
        tuple(reader for reader in others if reader.letters),
        asked_at=None if listed_names is None else timezone.now(),
        unknown_consumer=dict(counts).get("", 0),
        note=note,
        has_no_reader=listed_names == [],
        unreached=unreached,
        is_exclusive=bool(listed_names) and not any(reader.letters for reader in others),
    )


def load_hops(source: DeadLetterSource, keys: Iterable[int]) -> list[list[Hop]]:
    """Return where each of these messages failed, if its content is stored."""
    cipher = SourceCipher(source.sealed_key)
    stored = streaming.iterate(Payload.objects.filter(pk__in=keys), 10)
    originals = (payloads.try_decrypt(payload, cipher) for payload in stored)
    return [read_hops(original.headers, source.broker.kind) for original in originals if original]


def _fetch_readers(route: Route, letters: QuerySet[DeadLetter]) -> list[str]:
    broker = route.source.broker
    with connections.open(broker, route.name, route.kind) as client:
        client.check_destination()
        if places.is_queue(broker, route.kind):
            return []
        if route.kind != EXCHANGE:
            return [truncate(name, 300) for name in client.list_readers()]
    exchange = route.name.partition(":")[0]
    receivers = connections.open_management(broker).list_receivers(exchange, _load_routing_keys(route, letters))
    return [truncate(name, 300) for name in receivers]


def _load_routing_keys(route: Route, letters: QuerySet[DeadLetter]) -> set[str] | None:
    """Return the keys with which the messages may be sent, or None if there are too many messages."""
    keys = list(letters.values_list("pk", flat=True)[: MAX_EXAMINED + 1])
    if len(keys) > MAX_EXAMINED:
        return None
    destination = Destination(route.source.broker.kind, route.name, route.kind, aliases=route.source.origin_aliases)
    routing_keys = {compare_origin(hops, destination).routing_key for hops in load_hops(route.source, keys)}
    return {route.name.partition(":")[2] if key is None else key for key in routing_keys}


def _count_foreign(reader: str, counts: list[tuple[str, int]], topic: str) -> int:
    """Count the messages that aren't known to have failed in this reader. `counts` are by consumer."""
    return sum(count for consumer, count in counts if not is_reader(consumer, reader, topic))


def _count_unreached(readers: list[str], counts: list[tuple[str, int]], topic: str) -> int:
    unreached = 0
    for consumer, count in counts:
        if consumer and not any(is_reader(consumer, reader, topic) for reader in readers):
            unreached += count
    return unreached


def is_reader(consumer: str, reader: str, topic: str) -> bool:
    return is_same_consumer(reader, consumer, topic) or is_same_consumer(consumer, reader, topic)
