"""Tells from the counts of a RabbitMQ queue whether messages no longer wait, and whether that raises a doubt.

The counts include all other traffic, so they never show what became of one message. The counts before sending take the
place of a message's position.

A position is a text with an entry `HASH=ACKNOWLEDGED/DROPPED` for each queue, where HASH stands for the queue's name.
"""

import zlib
from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime

from .base import BrokerError
from .rabbitmq_description import CLASSIC
from .rabbitmq_management import NO_STATISTICS, SAMPLE_SECONDS, Management, read_setting
from .receipts import TAKEN, TOO_EARLY, Evidence, Receipt, SentMessage

MAX_QUEUES = 6
REPORT_SECONDS = 2 * SAMPLE_SECONDS
"""How late the counts can be."""
PROMPT_SECONDS = 15
"""A message that is taken later had to wait, so that it could be purged or expire."""
PERIODS_S = (5, 10, 20, 40, 80, 160, 320, 580)
"""A message's age is rounded down to one of these periods, because each distinct period costs a request.

RabbitMQ keeps its samples for ten minutes.
"""
NO_COUNTS = "RabbitMQ only shows through its management API whether a consumer works."


def record_counts(management: Management, queues: Sequence[str]) -> str:
    """Return the position of a message that is about to be sent to these queues."""
    counts = []
    for queue in queues[:MAX_QUEUES]:
        with suppress(BrokerError):
            dropped_count = _estimate_dropped(management, queue)
            counts.append(f"{_abbreviate(queue)}{management.count_events(queue, 'ack')}/{dropped_count}")
    return " ".join(counts)


def record_run(management: Management, queues: Sequence[str]) -> str:
    """Return a time of each queue that RabbitMQ remembers. A restart makes it forget all earlier times."""
    times = []
    for queue in queues[:MAX_QUEUES]:
        with suppress(BrokerError):
            activity = management.fetch_activity(queue, seconds_ago=SAMPLE_SECONDS)
            if any(activity.values()):
                times.append(f"{_abbreviate(queue)}{max(activity)}")
    return " ".join(times)


def _estimate_dropped(management: Management, queue: str) -> int:
    """Return how many more messages were published than delivered or still waiting.

    That can be negative, because RabbitMQ doesn't count every arrival as published. The newest deliveries are no
    sign of this: their publisher may not have reported yet.
    """
    published_count = management.count_events(queue, "publish")
    ready_count = int(management.fetch_queue(queue).get("messages_ready") or 0)
    latest_estimate = max(0, published_count - management.count_first_deliveries(queue) - ready_count)
    upper_bound = published_count - management.count_first_deliveries(queue, seconds_ago=REPORT_SECONDS)
    return min(latest_estimate, upper_bound)


@dataclass(frozen=True, slots=True)
class QueueState:
    name: str
    ready_count: int
    consumer_count: int
    management: Management

    def build_receipts(self, messages: Sequence[SentMessage]) -> list[Receipt]:
        batch_sizes = Counter(self._parse_counts(message.position)[0] for message in messages)
        receipts = []
        for message in messages:
            try:
                receipts.append(self._judge(message, batch_sizes))
            except BrokerError as error:
                receipts.append(self._judge_without_counts(f"{NO_COUNTS} {error}"))
        return receipts

    def _judge_without_counts(self, reason: str) -> Receipt:
        if self.ready_count:
            return self._describe_backlog()
        return Receipt(Evidence.UNTRACEABLE, reason)

    def _judge(self, message: SentMessage, batch_sizes: Counter[int | None]) -> Receipt:
        if not self.management.has_statistics():
            if self.consumer_count and not self.ready_count:
                return TAKEN
            return self._judge_without_counts(NO_STATISTICS)
        count_before, _ = self._parse_counts(message.position)
        if count_before is None:
            return self._judge_without_counts("The queue's counts were not recorded when it was sent.")
        finished_count = self.management.count_events(self.name, "ack")
        if finished_count < count_before:
            return self._describe_restart()
        age_s = (datetime.now(UTC) - message.sent_at).total_seconds()
        if self.ready_count and not self._has_only_newer(age_s):
            return self._describe_backlog()
        expected_count = count_before + batch_sizes[count_before]
        if self.ready_count or self.management.count_messages(self.name):
            if age_s < REPORT_SECONDS + PERIODS_S[0]:
                return TOO_EARLY
            if finished_count < expected_count or not self._count_since("ack", age_s):
                return Receipt(Evidence.WAITING, f"The consumers of {self.name} hold messages, and finish too few.")
        if finished_count < expected_count or (not self.ready_count and self._has_dropped_since(message)):
            return Receipt(Evidence.MISSING, f"It has left {self.name}, but may have been rejected or dropped.")
        # Publishers and consumers report at different times, so a purge shows late.
        if (
            age_s > PROMPT_SECONDS
            and self.management.count_events(self.name, "ack", seconds_ago=REPORT_SECONDS) < expected_count
        ):
            return TOO_EARLY
        # A quorum queue reports its length late too.
        if age_s < REPORT_SECONDS and self.management.fetch_queue(self.name).get("type") != CLASSIC:
            return TOO_EARLY
        return self._check_run(message)

    def _check_run(self, message: SentMessage) -> Receipt:
        """After a restart, other messages can bring the counts to what is expected."""
        recorded_at = self._find_entry(message.broker_run)
        # The statistics of a new queue begin some seconds late.
        known_at = int(recorded_at or (message.sent_at.timestamp() + PROMPT_SECONDS) * 1_000)
        activity = self.management.fetch_activity(self.name, seconds_ago=PERIODS_S[-1])
        if recorded_at and not activity:
            return TOO_EARLY
        if all(is_remembered for at, is_remembered in activity.items() if at >= known_at):
            return TAKEN
        return self._describe_restart()

    def _describe_restart(self) -> Receipt:
        return Receipt(Evidence.GONE, f"{self.name} was deleted or RabbitMQ was restarted after it was sent.")

    def _has_only_newer(self, age_s: float) -> bool:
        """A queue delivers in order, so a message has left it if fewer wait than have arrived since."""
        if not self.consumer_count or read_setting(self.management.fetch_queue(self.name), "max-priority"):
            return False
        return self.ready_count <= self._count_since("publish", age_s)

    def _count_since(self, event: str, age_s: float) -> int:
        """Count only events that certainly came after a message of this age."""
        period_s = max((period for period in PERIODS_S if period <= age_s - REPORT_SECONDS), default=0)
        count_now = self.management.count_events(self.name, event)
        return count_now - self.management.count_events(self.name, event, seconds_ago=period_s)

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
        acknowledged, _, dropped = self._find_entry(position).partition("/")
        if not acknowledged:
            return None, 0
        return int(acknowledged), int(dropped or 0)

    def _find_entry(self, entries: str) -> str:
        return entries.partition(_abbreviate(self.name))[2].partition(" ")[0]


def _abbreviate(queue: str) -> str:
    return f"{zlib.crc32(queue.encode(errors='replace')):08x}="
