"""The messages that consumers report."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any

from django.db import models
from django.db.models import Max, OuterRef, Q, Subquery, Sum

from registry.delivery.reports import MessageCounts

from ..authoring.integrations import Integration
from ..catalog import Environment
from ..releases.instances import REPORT_EVERY_SECONDS, SILENT_AFTER, Instance
from .traffic import ProcessTotal

COUNTED_PERIOD = timedelta(hours=24)
RETENTION = timedelta(days=7)
RECENT = timedelta(seconds=4 * REPORT_EVERY_SECONDS)


class MessageHour(models.Model):
    """What one consumer group reported about one topic in one hour, summed over all instances."""

    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="+", db_index=False)
    environment = models.ForeignKey(Environment, on_delete=models.CASCADE, related_name="+")
    topic = models.CharField(max_length=300)
    consumer_group = models.CharField(max_length=300, blank=True)
    """Empty for all groups that no released version names."""
    hour = models.DateTimeField(db_index=True)
    reported_at = models.DateTimeField()
    processed = models.PositiveBigIntegerField()
    duplicates = models.PositiveBigIntegerField()
    retried = models.PositiveBigIntegerField()
    dead = models.PositiveBigIntegerField()
    dead_at = models.DateTimeField(null=True)
    """When the last dead letter was reported."""

    class Meta:
        constraints = (
            models.UniqueConstraint(
                fields=("integration", "environment", "topic", "consumer_group", "hour"), name="messages_once_per_hour"
            ),
        )


@dataclass(frozen=True, slots=True)
class Consumption:
    """A group that has read a topic in the last week, with its counts of the last day."""

    topic: str
    group: str
    last_message_at: datetime
    counts: MessageCounts


def load_consumption(
    integration_ids: Iterable[int], environment: Environment, now: datetime
) -> dict[int, list[Consumption]]:
    hours = MessageHour.objects.filter(integration__in=integration_ids, environment=environment)
    is_recent = Q(hour__gt=now - COUNTED_PERIOD)
    sums = {f"all_{name}": Sum(name, filter=is_recent, default=0) for name in MessageCounts._fields}
    rows = hours.values_list("integration", "topic", "consumer_group").annotate(last=Max("reported_at"), **sums)
    by_integration = defaultdict(list)
    for integration_id, topic, group, last_message_at, *counts in rows.order_by("topic", "consumer_group"):
        by_integration[integration_id].append(Consumption(topic, group, last_message_at, MessageCounts(*counts)))
    return by_integration


@dataclass(frozen=True, slots=True)
class Postponement:
    """What one running process last said about the messages that it put off."""

    topic: str
    group: str
    reported_at: datetime
    postponed_at: datetime
    stuck_seconds: int
    stuck_on: str

    def is_recent(self, now: datetime) -> bool:
        return self.postponed_at > now - RECENT


@dataclass(slots=True)
class RunningConsumers:
    """What the processes that still report say about one integration."""

    readers: set[tuple[str, str]] = field(default_factory=set)
    """The topics and groups whose messages they have counted."""
    postponements: list[Postponement] = field(default_factory=list)


def load_running_consumers(
    integration_ids: Iterable[int], environment: Environment, now: datetime
) -> dict[int, RunningConsumers]:
    totals = ProcessTotal.objects.filter(
        integration__in=integration_ids,
        instance_id__in=Instance.objects.filter(environment=environment).values("pk"),
        reported_at__gte=now - SILENT_AFTER,
    ).exclude(messages=[], postponements=[])
    by_integration: dict[int, RunningConsumers] = defaultdict(RunningConsumers)
    rows = totals.values_list("integration", "reported_at", "messages", "postponements")
    for integration_id, reported_at, messages, entries in rows:
        by_integration[integration_id].readers.update((topic, group) for topic, group, *_ in messages)
        by_integration[integration_id].postponements += [_parse_postponement(entry, reported_at) for entry in entries]
    return by_integration


def load_production_postponements(now: datetime) -> Iterator[tuple[int, int, Postponement]]:
    """Yield those of all running processes, each behind the keys of its integration and its environment."""
    instances = Instance.objects.filter(pk=OuterRef("instance_id"), environment__is_production=True)
    totals = ProcessTotal.objects.filter(reported_at__gte=now - SILENT_AFTER).exclude(postponements=[])
    totals = totals.annotate(environment_id=Subquery(instances.values("environment"))).exclude(environment_id=None)
    rows = totals.values_list("integration", "environment_id", "reported_at", "postponements")
    for integration_id, environment_id, reported_at, entries in rows:
        for entry in entries:
            yield integration_id, environment_id, _parse_postponement(entry, reported_at)


def _parse_postponement(entry: dict[str, Any], reported_at: datetime) -> Postponement:
    return Postponement(
        topic=entry["topic"],
        group=entry["group"],
        reported_at=reported_at,
        postponed_at=datetime.fromisoformat(entry["grown_at"]),
        stuck_seconds=entry["stuck_seconds"] or 0,
        stuck_on=entry["stuck_on"],
    )


def prune(now: datetime) -> None:
    MessageHour.objects.filter(hour__lt=now - RETENTION).delete()
