"""Asks Kafka whether a group would read its topics from their beginning."""

from collections.abc import Sequence
from typing import Any

from confluent_kafka import KafkaError, KafkaException, TopicPartition

from .renamed_groups import refuse_renamed_group
from .running import Loop, log

ANSWER_S = 3
"""A loop can't be stopped during a request."""


def check_group(loop: Loop, consumer: Any, group: str, topics: Sequence[str]) -> None:
    """Ask until the broker and the database have answered, or the loop is stopped. Raises StartRefused."""
    topic = _wait_for_unread_topic(loop, consumer, topics)
    if topic:
        refuse_renamed_group(loop, group, topic, "copy its offsets with kafka-consumer-groups.sh")


def _wait_for_unread_topic(loop: Loop, consumer: Any, topics: Sequence[str]) -> str | None:
    while not loop.stopping.is_set():
        try:
            consumer.poll(0)  # runs callbacks, such as the one that gets a token
            return _find_unread_topic(consumer, topics)
        except KafkaException as error:
            log.warning("the loop waits for Kafka to tell the offsets of its group: %s", error)
            loop.stopping.wait(1)
    return None


def _find_unread_topic(consumer: Any, topics: Sequence[str]) -> str | None:
    """Return a topic that has messages, unless the group has an offset in any of its topics."""
    descriptions = [consumer.list_topics(topic, ANSWER_S).topics[topic] for topic in topics]
    partitions: list[Any] = []
    for description in descriptions:
        partitions += [TopicPartition(description.topic, number) for number in description.partitions]
    offsets = consumer.committed(partitions, ANSWER_S) if partitions else []
    if any(committed.offset >= 0 for committed in offsets):
        return None
    for answer in (*descriptions, *offsets):
        if answer.error and answer.error.code() != KafkaError.UNKNOWN_TOPIC_OR_PART:
            raise KafkaException(answer.error)
    return next((partition.topic for partition in partitions if _has_messages(consumer, partition)), None)


def _has_messages(consumer: Any, partition: Any) -> bool:
    first_offset, end_offset = consumer.get_watermark_offsets(partition, ANSWER_S)
    return bool(first_offset < end_offset)
