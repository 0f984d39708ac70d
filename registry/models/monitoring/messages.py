"""The messages that consumers report."""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime, timedelta

from django.db import models
from django.db.models import Max, Q, Sum

from registry.delivery.reports import MessageCounts

from ..authoring.integrations import Integration
from ..catalog import Environment

COUNTED_PERIOD = timedelta(hours=24)
RETENTION = timedelta(days=7)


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


def prune(now: datetime) -> None:
    MessageHour.objects.filter(hour__lt=now - RETENTION).delete()
