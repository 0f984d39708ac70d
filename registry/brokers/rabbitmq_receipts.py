"""Tells from the counts of a RabbitMQ queue whether its consumer has acknowledged messages.

An empty queue isn't enough: it may have been purged, or deleted and declared again. So its count of acknowledgements
has to have risen by the number of messages too. Those may be of other messages, so no message may have left the queue
without a delivery either. The counts before sending take the place of a message's position.
"""

import zlib
from bisect import bisect_left
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

from .base import BrokerError
from .rabbitmq_description import CLASSIC
from .rabbitmq_management import SAMPLE_SECONDS, Management
from .receipts import TAKEN, TOO_EARLY, Evidence, Receipt, SentMessage

MAX_QUEUES = 6
PROMPT_TIME = timedelta(seconds=15)
"""A later acknowledgement suggests that the message had to wait, so that it could be purged or expire."""
QUORUM_DELAY = timedelta(seconds=10)
"""A quorum queue reports its length every five seconds."""
NO_COUNTS = "RabbitMQ only reports acknowledgements through its management API."


def record_counts(management: Management, queues: Sequence[str]) -> str:
    """Return the position of a message that is about to be sent to these queues."""
    counts = []
    for queue in queues[:MAX_QUEUES]:
        with suppress(BrokerError):
            dropped_count = _estimate_dropped(management, queue)
            counts.append(f"{_abbreviate(queue)}{management.count_events(queue, 'ack')}/{dropped_count}")
    return " ".join(counts)


def _estimate_dropped(management: Management, queue: str) -> int:
    """Return how many more messages were published than delivered or still waiting.

    That can be negative, because RabbitMQ doesn't count every arrival as published. The newest deliveries are no
    sign of this: their publisher may not have reported yet.
    """
    published_count = management.count_events(queue, "publish")
    ready_count = int(management.fetch_queue(queue).get("messages_ready") or 0)
    latest_estimate = max(0, published_count - management.count_first_deliveries(queue) - ready_count)
    upper_bound = published_count - management.count_first_deliveries(queue, seconds_ago=2 * SAMPLE_SECONDS)
    return min(latest_estimate, upper_bound)


@dataclass(frozen=True, slots=True)
class QueueState:
    name: str
    ready_count: int
    consumer_count: int
    management: Management

    def build_receipts(self, messages: Sequence[SentMessage]) -> list[Receipt]:
        counts_before = [self._parse_counts(message.position)[0] for message in messages]
        known_counts = sorted(count for count in counts_before if count is not None)
        receipts = []
        for message, count_before in zip(messages, counts_before, strict=True):
            if count_before is None:
                receipts.append(self._judge_without_counts("The queue's counts were not recorded when it was sent."))
                continue
            sent_since = len(known_counts) - bisect_left(known_counts, count_before)
            try:
                receipts.append(self._judge(message, count_before, sent_since))
            except BrokerError as error:
                receipts.append(self._judge_without_counts(str(error)))
        return receipts

    def _judge_without_counts(self, reason: str) -> Receipt:
        if self.ready_count:
            return self._describe_backlog()
        return Receipt(Evidence.UNTRACEABLE, f"{NO_COUNTS} {reason}")

    def _judge(self, message: SentMessage, count_before: int, sent_since: int) -> Receipt:
        acknowledged_since = self.management.count_events(self.name, "ack") - count_before
        if acknowledged_since < 0:
            return Receipt(Evidence.GONE, f"{self.name} was deleted or RabbitMQ was restarted after it was sent.")
        if self.ready_count:
            return self._describe_backlog()
        is_empty = not self.management.count_messages(self.name)
        if is_empty and (acknowledged_since < sent_since or self._has_dropped_since(message)):
            return Receipt(Evidence.MISSING, f"It has left {self.name}, but RabbitMQ has counted no acknowledgement.")
        if acknowledged_since < sent_since:
            return Receipt(Evidence.WAITING, f"The consumer of {self.name} has received it, but not acknowledged it.")
        if not is_empty:
            return Receipt(
                Evidence.UNTRACEABLE, f"The consumer of {self.name} holds messages, and it may be one of them."
            )
        if datetime.now(UTC) > message.sent_at + PROMPT_TIME:
            # Publishers and consumers report at different times. Wait until what was acknowledged counts as published.
            earlier_count = self.management.count_events(self.name, "ack", seconds_ago=2 * SAMPLE_SECONDS)
            if earlier_count - count_before < sent_since:
                return TOO_EARLY
        is_classic = self.management.fetch_queue(self.name).get("type") == CLASSIC
        if is_classic or datetime.now(UTC) > message.sent_at + QUORUM_DELAY:
            return TAKEN
        return TOO_EARLY

    def _describe_backlog(self) -> Receipt:
        if self.consumer_count:
            return Receipt(Evidence.WAITING, f"Messages still wait in {self.name}, and it may be one of them.")
        return Receipt(Evidence.WAITING, f"Messages still wait in {self.name}, which has no consumer.")

    def _has_dropped_since(self, message: SentMessage) -> bool:
        _, dropped_before = self._parse_counts(message.position)
        published_count = self.management.count_events(self.name, "publish", seconds_ago=SAMPLE_SECONDS)
        return published_count - self.management.count_first_deliveries(self.name) > dropped_before

    def _parse_counts(self, position: str) -> tuple[int | None, int]:
        """Return how many messages the queue had acknowledged and dropped."""
        acknowledged, _, dropped = position.partition(_abbreviate(self.name))[2].partition(" ")[0].partition("/")
        if not acknowledged:
            return None, 0
        return int(acknowledged), int(dropped or 0)


def _abbreviate(queue: str) -> str:
    return f"{zlib.crc32(queue.encode(errors='replace')):08x}="
