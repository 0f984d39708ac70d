"""Tells from the attributes of an SQS queue whether a consumer has taken a message, and where failures go."""

import json
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from typing import Any

from .receipts import TOO_EARLY, Evidence, Receipt, SentMessage

COUNT_DELAY = timedelta(minutes=1)
"""Amazon says that the counts may be this late."""
MAX_DELAY = timedelta(minutes=4)
COUNT = "ApproximateNumberOfMessages"


def parse_redrive_policy(attributes: Mapping[str, str]) -> dict[str, Any]:
    return dict(json.loads(attributes.get("RedrivePolicy") or "{}"))


def compute_delay(attributes: Mapping[str, str]) -> timedelta:
    """Return how long to wait after sending before the queue's counts can be trusted."""
    return max(COUNT_DELAY, min(_compute_time_to_fail(attributes), MAX_DELAY))


def _compute_time_to_fail(attributes: Mapping[str, str]) -> timedelta:
    receive_count = int(parse_redrive_policy(attributes).get("maxReceiveCount", 1))
    return timedelta(seconds=int(attributes["VisibilityTimeout"]) * receive_count)


def build_receipt(queue: str, attributes: Mapping[str, str], message: SentMessage) -> Receipt:
    age = datetime.now(UTC) - message.sent_at
    if float(attributes["CreatedTimestamp"]) > message.sent_at.timestamp():
        return Receipt(Evidence.GONE, f"{queue} was deleted and created again after it was sent.")
    if age.total_seconds() > int(attributes["MessageRetentionPeriod"]):
        return Receipt(Evidence.GONE, f"The retention period of {queue} ended before it was taken.")
    age -= timedelta(seconds=int(attributes.get("DelaySeconds", 0)))
    if int(attributes[COUNT]):
        return Receipt(Evidence.WAITING, f"Messages still wait in {queue}, and it may be one of them.")
    # A busy queue always has messages in flight, but a message that keeps failing has left it by this time.
    if int(attributes[f"{COUNT}NotVisible"]) and age < _compute_time_to_fail(attributes) + COUNT_DELAY:
        return Receipt(Evidence.WAITING, f"Messages of {queue} are in flight, and it may be one of them.")
    if age < compute_delay(attributes):
        return TOO_EARLY
    return Receipt(Evidence.SEEMS_TAKEN, f"No message seems to wait in {queue}. The next readings have to agree.")
