"""Asks brokers how far the consumer groups in design records are behind, without side effects."""

import time
from collections import defaultdict
from datetime import UTC, datetime

from django.db.models import F
from django.utils import timezone

from registry.dead_letters.brokers import BrokerError
from registry.dead_letters.collection.leases import MAX_RUN_S
from registry.dead_letters.connecting import connections
from registry.models import Broker, ConsumerLag, IndexedTopic, Integration

NEVER = datetime.min.replace(tzinfo=UTC)


def count_lags(broker_id: int) -> int:
    """Count each group of the records in force at one broker, the one counted longest ago first. Return how many."""
    broker = Broker.objects.select_related("environment").filter(pk=broker_id).first()
    if broker is None:
        return 0
    groups_by_topic = _load_consumer_groups(broker)
    rows = list(ConsumerLag.objects.filter(broker=broker))
    obsolete_ids = [row.pk for row in rows if row.consumer_group not in groups_by_topic.get(row.topic, ())]
    ConsumerLag.objects.filter(pk__in=obsolete_ids).delete()
    last_counted: dict[str, datetime] = {}
    for row in rows:
        last_counted[row.topic] = min(row.counted_at, last_counted.get(row.topic, row.counted_at))
    deadline = time.monotonic() + MAX_RUN_S
    count = 0
    for topic in sorted(groups_by_topic, key=lambda name: (last_counted.get(name, NEVER), name)):
        if time.monotonic() > deadline:
            break
        count += _count(broker, topic, sorted(groups_by_topic[topic]))
    return count


def _load_consumer_groups(broker: Broker) -> dict[str, set[str]]:
    """Return the consumer groups of each topic, if the broker is connected."""
    if not broker.is_active:
        return {}
    topics = IndexedTopic.objects.filter(revision__integration__in_force=F("revision"), broker=broker.slug)
    topics = topics.exclude(revision__integration__state=Integration.State.RETIRED).exclude(consumer_groups=[])
    groups_by_topic: dict[str, set[str]] = defaultdict(set)
    for topic, groups in topics.values_list("name", "consumer_groups"):
        groups_by_topic[topic].update(groups)
    return groups_by_topic


def _count(broker: Broker, topic: str, groups: list[str]) -> int:
    lags: dict[str, int | None] = dict.fromkeys(groups)
    try:
        with connections.open(broker, topic) as client:
            for group in groups:
                lags[group] = client.measure_lag(group)
    except BrokerError:
        pass  # The lag is unknown. The pages of dead letters and brokers say why a broker can't be reached.
    now = timezone.now()
    ConsumerLag.objects.bulk_create(
        [ConsumerLag(broker=broker, topic=topic, consumer_group=group, messages=lags[group], counted_at=now)
         for group in groups],
        update_conflicts=True,
        unique_fields=("broker", "topic", "consumer_group"),
        update_fields=("messages", "counted_at"),
    )  # fmt: skip
    return sum(lag is not None for lag in lags.values())
