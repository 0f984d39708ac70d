"""Tells from a NATS consumer's count of deliveries whether it got a message that its stream has deleted.

A work-queue or interest stream deletes a message when it is acknowledged, but also at a limit, in a purge, and with its
consumer. NATS doesn't keep the reason. But only a message that was delivered is counted.
"""

import hashlib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from .nats_subjects import reads
from .receipts import SentMessage

Consumer = Mapping[str, Any]
Counts = Mapping[str, tuple[int, bool]]
"""The count of each consumer, and whether it was connected."""
UNCOUNTED = "NATS has counted fewer deliveries than messages since it was sent."
NEW_CONSUMER = "The consumer didn't read its subject when it was sent, or was recreated since."
NOT_CONNECTED = "The consumer wasn't connected, and NATS doesn't say why a message was deleted."
AT_LIMIT = "A limit of the stream may have deleted it."


@dataclass(frozen=True, slots=True)
class Deliveries:
    """A stream and its consumers, as the server reports them."""

    stream: Mapping[str, Any]
    consumers: Sequence[Consumer]

    def count_before(self, subject: str) -> Counts:
        """Return what `find_doubt` needs later, for each consumer that a new message of the subject will reach."""
        readers = [consumer for consumer in self.consumers if reads(consumer["config"], subject)]
        return {_identify(reader): (self._count(reader), _is_connected(reader)) for reader in readers}

    def find_doubt(self, consumer: Consumer, message: SentMessage, counts_before: Counts) -> str:
        """Return why the consumer may not have received the deleted message, or ""."""
        if _identify(consumer) not in counts_before:
            return NEW_CONSUMER
        count_before, was_connected = counts_before[_identify(consumer)]
        delivery_count = self._count(consumer) - count_before
        # If more deliveries were counted than later messages exist, this message is taken to be among them.
        later_count = self.stream["state"]["last_seq"] - int(message.position)
        if delivery_count > later_count:
            return ""
        if delivery_count <= 0 or self._sees_all(consumer):
            return UNCOUNTED
        # The later messages may have had other subjects, so the count shows nothing.
        if not was_connected:
            return NOT_CONNECTED
        return AT_LIMIT if self._may_have_dropped(message, later_count) else ""

    @property
    def _is_work_queue(self) -> bool:
        return bool(self.stream["config"]["retention"] == "workqueue")

    def _sees_all(self, consumer: Consumer) -> bool:
        """Whether `_count` includes each message of the stream."""
        subjects = self.stream["config"].get("subjects") or [">"]
        return self._is_work_queue or all(reads(consumer["config"], subject) for subject in subjects)

    def _count(self, consumer: Consumer) -> int:
        """Count the deliveries that were made or are due. The consumers of a work queue share its messages."""
        sharers = self.consumers if self._is_work_queue else [consumer]
        return sum(sharer["delivered"]["consumer_seq"] + sharer["num_pending"] for sharer in sharers)

    def _may_have_dropped(self, message: SentMessage, later_count: int) -> bool:
        config = self.stream["config"]
        age_ns = (datetime.now(UTC) - message.sent_at).total_seconds() * 1e9
        if 0 < config["max_age"] <= age_ns or 0 < config["max_msgs_per_subject"] <= later_count:
            return True
        is_bounded = 0 < config["max_msgs"] <= later_count or (config["max_bytes"] > 0 and later_count > 0)
        return is_bounded and config["discard"] != "new"


def _is_connected(consumer: Consumer) -> bool:
    return any(consumer.get(sign) for sign in ("num_waiting", "push_bound", "num_ack_pending"))


def _identify(consumer: Consumer) -> str:
    config = consumer["config"]
    traits = (consumer["name"], consumer["created"], config.get("filter_subject"), config.get("filter_subjects"))
    return hashlib.sha256(repr(traits).encode()).hexdigest()[:10]
