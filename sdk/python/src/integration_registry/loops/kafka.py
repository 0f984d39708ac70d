"""Reads topics of Kafka. An unfinished record pauses its partition, while polling goes on.

Kafka keeps one offset for each partition, so finishing a later record would also finish the waiting one. And a consumer
that sleeps instead of polling loses its partitions, so that the tries would begin again for ever.
"""

import time
from collections.abc import Mapping, Sequence
from concurrent.futures import Future
from dataclasses import dataclass
from typing import Any

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

from ..consumers.answers import Answer
from ..consumers.messages import Message
from ..consumers.subscriptions import Subscription
from .kafka_records import build_message, describe_position, list_dead_letter_headers
from .running import PAUSE_S, POLL_S, Loop, log

CONSUMER_DEFAULTS = {"auto.offset.reset": "earliest", "isolation.level": "read_committed"}
PRODUCER_DEFAULTS = {"message.timeout.ms": 30_000, "message.max.bytes": 1_000_000_000, "compression.type": "gzip"}
"""The broker decides what is too large. A dead letter is larger than its original, which may have been compressed."""
OFFSET_SETTINGS = {"enable.auto.commit": True, "enable.auto.offset.store": False}
"""The client commits in the background, but only the offsets that this loop has stored."""
CONFIRM_SETTINGS = {"acks": "all"}
QUICK_CONFIRM_S = 1
"""A dead letter that isn't confirmed by then pauses its partition."""


@dataclass(slots=True)
class Delivery:
    record: Any
    message: Message
    due_at: float = 0.0
    receipt: Future[Any] | None = None
    """While its dead letter is on the way: gets the broker's error, or None."""


Partition = tuple[str, int]


class KafkaListener:
    def __init__(self, settings: Mapping[str, Any], group: str, subscriptions: Sequence[Subscription]) -> None:
        consumer_settings = {**OFFSET_SETTINGS, "group.id": group}
        _refuse_changes(settings, consumer_settings | CONFIRM_SETTINGS)
        self._consumer_settings: dict[str, Any] = {**CONSUMER_DEFAULTS, **settings, **consumer_settings}
        self._producer_settings: dict[str, Any] = {**PRODUCER_DEFAULTS, **settings, **CONFIRM_SETTINGS}
        self._subscriptions = {subscription.topic: subscription for subscription in subscriptions}
        self._paused: dict[Partition, Delivery] = {}
        self._revoked: dict[Partition, Delivery] = {}
        """What was unfinished at a rebalance. If the partition comes back, its tries go on."""
        self._producer: Any = None
        # Created here, so that a wrong setting is raised to the service.
        self._consumer: Any = Consumer(self._consumer_settings)

    def listen(self, loop: Loop) -> None:
        if self._consumer is None:
            self._consumer = Consumer(self._consumer_settings)
        try:
            self._consumer.subscribe(list(self._subscriptions), on_revoke=self._give_up_partitions)
            while not loop.stopping.is_set():
                self._poll(loop)
                next_delivery = self._find_next_delivery()
                if next_delivery and next_delivery.due_at <= time.monotonic():
                    self._settle(loop, next_delivery)
        finally:
            consumer, self._consumer = self._consumer, None
            consumer.close()  # commits the stored offsets
            self._revoked |= self._paused
            self._paused.clear()

    def _poll(self, loop: Loop) -> None:
        timeout_s = POLL_S
        if next_delivery := self._find_next_delivery():
            timeout_s = max(0, min(POLL_S, next_delivery.due_at - time.monotonic()))
        record = self._consumer.poll(timeout_s)
        if record is None:
            return
        if error := record.error():
            if error.fatal():
                raise KafkaException(error)
            log.warning("Kafka reports: %s", error.str())
            return
        partition = _get_partition(record)
        if partition in self._paused:
            raise RuntimeError(f"Kafka's client has delivered a record of the paused partition {partition}")
        delivery = self._revoked.pop(partition, None)
        if delivery is None or describe_position(delivery.record) != describe_position(record):
            delivery = Delivery(record, build_message(record, self._subscriptions[record.topic()]))
        self._settle(loop, delivery)

    def _find_next_delivery(self) -> Delivery | None:
        return min(self._paused.values(), key=lambda delivery: delivery.due_at, default=None)

    def _settle(self, loop: Loop, delivery: Delivery) -> None:
        """Finish the record if it is due and can be finished. Otherwise pause its partition."""
        is_finished = False
        if delivery.due_at <= time.monotonic():
            try:
                is_finished = self._advance(loop, delivery)
            except Exception:
                log.exception("a message of %s is kept", delivery.message.topic)
                delivery.due_at, delivery.receipt = time.monotonic() + PAUSE_S, None
        partition = _get_partition(delivery.record)
        if not is_finished:
            self._paused[partition] = delivery
            self._consumer.pause([TopicPartition(*partition)])
            return
        self._consumer.store_offsets(delivery.record)
        if delivery.receipt:
            self._consumer.commit(asynchronous=True)  # after a crash, it would become a dead letter again
        if self._paused.pop(partition, None):
            self._consumer.resume([TopicPartition(*partition)])

    def _advance(self, loop: Loop, delivery: Delivery) -> bool:
        """Return whether the record is finished."""
        if delivery.receipt is None:
            answer = loop.ask(delivery.message)
            if answer.action == "acknowledge":
                return True
            if answer.action == "wait":
                delivery.due_at = time.monotonic() + answer.delay_s
                return False
            delivery.receipt = self._publish(delivery, answer)
        self._producer.poll(0)
        if not delivery.receipt.done():
            delivery.due_at = time.monotonic() + POLL_S
            return False
        if error := delivery.receipt.result():
            raise KafkaException(error)
        return True

    def _publish(self, delivery: Delivery, answer: Answer) -> Future[Any]:
        if self._producer is None:
            self._producer = Producer(self._producer_settings)
        receipt: Future[Any] = Future()
        self._producer.produce(
            answer.destination,
            key=delivery.record.key(),
            value=delivery.record.value(),
            headers=list_dead_letter_headers(delivery.record, delivery.message, answer),
            on_delivery=lambda error, _: receipt.set_result(error),
        )
        self._producer.flush(QUICK_CONFIRM_S)
        return receipt

    def _give_up_partitions(self, consumer: Any, partitions: list[Any]) -> None:
        for revoked in partitions:
            partition = (revoked.topic, revoked.partition)
            if delivery := self._paused.pop(partition, None):
                self._revoked[partition] = delivery
                consumer.resume([revoked])  # a pause would outlast the next assignment


def _get_partition(record: Any) -> Partition:
    return record.topic(), record.partition()


def _refuse_changes(settings: Mapping[str, Any], own_settings: Mapping[str, object]) -> None:
    for name, own in own_settings.items():
        if name in settings and str(settings[name]).lower() != str(own).lower():
            raise ValueError(f"leave out the setting {name}: the loop needs it to be {own}")
