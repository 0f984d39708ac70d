"""Finds out whether the consumers have read the messages that a redrive sent."""

from collections.abc import Mapping, Sequence, Set
from datetime import datetime

from django.db.models import F, OuterRef, QuerySet, Subquery, Value
from django.db.models.functions import Coalesce
from django.utils import timezone

from registry.brokers import Broker, BrokerError, Mode, UnsupportedOperation
from registry.dead_letters.connecting import connections, places
from registry.dead_letters.origins import is_same_consumer
from registry.dead_letters.redrives.route import Route, load_route
from registry.models import DeadLetter, RedriveAttempt, RedriveItem, RedriveJob
from registry.services.validation import truncate

UNKNOWN_NOTE = "It is unknown whether a consumer reads the messages."
MAX_CHECKED = 20_000
"""The number of messages per check, the oldest first."""
Positions = dict[int, str]
"""Where the broker stored the message of each item."""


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
    sent_to = Coalesce(Subquery(attempts.order_by("number").values("destination")[:1]), Value(job.topic))
    columns = ("pk", stored_at, sent_to, "letter__consumer", "letter__origin")
    positions_by_topic: dict[str, dict[str, Positions]] = {}
    for key, position, topic, consumer, origin in unread_items.order_by("position").values_list(*columns)[:MAX_CHECKED]:
        failed_in = origin if job.topics[topic] == places.EXCHANGE else consumer
        positions_by_topic.setdefault(topic, {}).setdefault(failed_in, {})[key] = position
    if not positions_by_topic:
        return None
    notes = [_ask_destination(job, topic, by_consumer) for topic, by_consumer in positions_by_topic.items()]
    RedriveJob.objects.filter(pk=job.pk).update(consumer_note=truncate(" ".join(filter(None, notes)), 400))
    return unread_items.order_by("settled_at").values_list("settled_at", flat=True).first()


def _ask_destination(job: RedriveJob, topic: str, positions_by_consumer: Mapping[str, Positions]) -> str:
    """Record which messages were read, and return a note about the others."""
    route = load_route(job.source, topic)
    notes = []
    try:
        with connections.open(job.source.broker, topic, job.topics[topic]) as client:
            for consumer, positions in positions_by_consumer.items():
                notes.append(_ask_consumer(client, route, consumer, positions))
    except BrokerError as error:
        notes.append(f"The broker doesn't say whether the messages were read. {error}")
    return " ".join(dict.fromkeys(filter(None, notes)))


def _ask_consumer(client: Broker, route: Route, consumer: str, positions: Positions) -> str:
    try:
        groups = _list_groups(client, route, consumer)
        unread_positions, note = _ask_groups(client, groups, set(positions.values()), route.name)
    except UnsupportedOperation as error:
        assumed_at = Coalesce(F("settled_at"), Value(timezone.now()))
        RedriveItem.objects.filter(pk__in=positions).update(read_at=assumed_at, is_read_assumed=True)
        return f"{UNKNOWN_NOTE} {error}"
    read_ids = [key for key, position in positions.items() if position not in unread_positions]
    RedriveItem.objects.filter(pk__in=read_ids).update(read_at=timezone.now())
    return note


def _list_groups(client: Broker, route: Route, consumer: str) -> Sequence[str]:
    """Return the group that failed. If that is unknown, the design's groups, or else those that the broker knows."""
    if route.kind == places.EXCHANGE:
        return [consumer] if consumer and ":" not in consumer else route.consumer_groups or [""]
    if Mode.CONSUME in client.modes:
        return [""]
    if own_groups := [group for group in route.consumer_groups if is_same_consumer(group, consumer, route.name)]:
        return own_groups
    listed_groups = client.list_readers() if consumer or not route.consumer_groups else []
    own_groups = [group for group in listed_groups if is_same_consumer(group, consumer, route.name)]
    # A group without members may be abandoned, and would stop every redrive.
    if groups := own_groups or route.consumer_groups or client.filter_active(listed_groups) or listed_groups:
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
