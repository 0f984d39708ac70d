"""What each consumer group of a record reads."""

from dataclasses import dataclass, field

from registry.design.record import DesignRecord
from registry.design.record.message_retries import find_readers, holds_dead_letters
from registry.design.record.topics import Topic
from registry.models import Broker, Environment


@dataclass(slots=True)
class Subscription:
    group: str
    broker: str
    """Its name in the record, or "". A loop has one connection, so a group has one subscription for each broker."""
    system: str | None = None
    topics: list[str] = field(default_factory=list)
    dead_letter_queues: list[str] = field(default_factory=list)
    ordered_topics: list[str] = field(default_factory=list)
    topics_without_envelope: list[str] = field(default_factory=list)
    """Those that the record doesn't state to carry only CloudEvents. A field `id` may then name an order."""
    retried_topics: list[Topic] = field(default_factory=list)
    topics_without_retries: list[str] = field(default_factory=list)


def list_subscriptions(record: DesignRecord) -> list[Subscription]:
    """Return one subscription for each consumer group and broker.

    If a topic names no group, each reading system is one.
    """
    ordered_topics = {ordering.topic for ordering in record.ordering if ordering.guarantee == "strict"}
    cloudevent_topics = {event.topic for event in record.events}
    cloudevent_topics -= {event.topic for event in record.events if event.envelope != "cloudevents"}
    subscriptions: dict[tuple[str, str], Subscription] = {}
    for topic in record.topics:
        if not topic.name or holds_dead_letters(record, topic):
            continue
        readers = sorted(find_readers(record, topic))
        broker = topic.broker or ""
        for group in topic.consumer_groups or readers or ["my-service"]:
            # Prefer a reader whose slug is part of the group's name.
            system = min(readers, key=lambda reader: reader not in group, default=None)
            subscription = subscriptions.setdefault((group, broker), Subscription(group, broker, system))
            subscription.topics.append(topic.name)
            if topic.dead_letter and topic.dead_letter not in subscription.dead_letter_queues:
                subscription.dead_letter_queues.append(topic.dead_letter)
            if topic.retry.max_retries is None:
                subscription.topics_without_retries.append(topic.name)
            else:
                subscription.retried_topics.append(topic)
            if topic.name in ordered_topics:
                subscription.ordered_topics.append(topic.name)
            if topic.name not in cloudevent_topics:
                subscription.topics_without_envelope.append(topic.name)
    return list(subscriptions.values())


def find_broker_kind(subscription: Subscription, environment: Environment | None) -> str:
    """Return the kind of the connected broker, or "". A name such as kafka-main proves nothing."""
    kinds = dict(Broker.objects.filter(slug=subscription.broker, is_active=True).values_list("environment", "kind"))
    if environment and environment.pk in kinds:
        return kinds[environment.pk]
    other_kinds = set(kinds.values())
    return other_kinds.pop() if len(other_kinds) == 1 else ""
