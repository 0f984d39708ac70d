"""Asks brokers how far the consumer groups in design records are behind, without side effects."""

import time
from collections import defaultdict
from datetime import UTC, datetime

from django.db.models import F
from django.utils import timezone

from registry.brokers import BrokerError
from registry.dead_letters.collection.leases import MAX_RUN_S
from registry.dead_letters.connecting import connections
from registry.models import Broker, ConsumerLag, IndexedTopic, Integration

NEVER = datetime.min.replace(tzinfo=UTC)
BrokerTopic = tuple[int, str]
"""The key of a broker, and a topic."""


def count_lags() -> int:
    """Count each group of the records in force, the one counted longest ago first. Return how many were counted."""
    brokers = {broker.pk: broker for broker in Broker.objects.filter(is_active=True).select_related("environment")}
    groups_by_topic = _load_consumer_groups(brokers)
    rows = {(lag.broker_id, lag.topic, lag.consumer_group): lag for lag in ConsumerLag.objects.all()}
    obsolete_ids = [
        row.pk for (broker, topic, group), row in rows.items() if group not in groups_by_topic.get((broker, topic), ())
    ]
    ConsumerLag.objects.filter(pk__in=obsolete_ids).delete()
    last_counted: dict[BrokerTopic, datetime] = {}
    for (broker, topic, _), row in rows.items():
        last_counted[broker, topic] = min(row.counted_at, last_counted.get((broker, topic), row.counted_at))
    deadline = time.monotonic() + MAX_RUN_S
    count = 0
    for broker_topic in sorted(groups_by_topic, key=lambda key: (last_counted.get(key, NEVER), key)):
        if time.monotonic() > deadline:
            break
        count += _count(brokers[broker_topic[0]], broker_topic[1], sorted(groups_by_topic[broker_topic]))
    return count


def _load_consumer_groups(brokers: dict[int, Broker]) -> dict[BrokerTopic, set[str]]:
    """Return the consumer groups of each topic at the brokers that are connected."""
    by_slug = defaultdict(list)
    for row in brokers.values():
        by_slug[row.slug].append(row.pk)
    topics = IndexedTopic.objects.filter(revision__integration__in_force=F("revision"), broker__in=by_slug)
    topics = topics.exclude(revision__integration__state=Integration.State.RETIRED).exclude(consumer_groups=[])
    groups_by_topic: dict[BrokerTopic, set[str]] = defaultdict(set)
    for broker, topic, groups in topics.values_list("broker", "name", "consumer_groups"):
        for key in by_slug[broker]:
            groups_by_topic[key, topic].update(groups)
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
