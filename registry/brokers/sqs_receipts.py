"""Tells from the attributes of an SQS queue whether its consumer has deleted a message, and where failures go."""

import json
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from typing import Any

from .receipts import TAKEN, TOO_EARLY, Evidence, Receipt, SentMessage

COUNT_DELAY = timedelta(minutes=1)
"""Amazon says that the counts may be this late."""
MAX_DELAY = timedelta(minutes=4)
COUNT = "ApproximateNumberOfMessages"


def parse_redrive_policy(attributes: Mapping[str, str]) -> dict[str, Any]:
    return dict(json.loads(attributes.get("RedrivePolicy") or "{}"))


def build_receipt(queue: str, attributes: Mapping[str, str], message: SentMessage) -> Receipt:
    age = datetime.now(UTC) - message.sent_at
    if float(attributes["CreatedTimestamp"]) > message.sent_at.timestamp():
        return Receipt(Evidence.GONE, f"{queue} was deleted and created again after it was sent.")
    if age.total_seconds() > int(attributes["MessageRetentionPeriod"]):
        return Receipt(Evidence.GONE, f"The retention period of {queue} ended before it was acknowledged.")
    if int(attributes[COUNT]) or int(attributes[f"{COUNT}Delayed"]):
        return Receipt(Evidence.WAITING, f"Messages still wait in {queue}, and it may be one of them.")
    receive_count = int(parse_redrive_policy(attributes).get("maxReceiveCount", 1))
    time_to_fail = timedelta(seconds=int(attributes["VisibilityTimeout"]) * receive_count)
    if int(attributes[f"{COUNT}NotVisible"]):
        # A busy queue always has messages in flight.
        evidence = Evidence.UNTRACEABLE if age > time_to_fail + COUNT_DELAY else Evidence.WAITING
        return Receipt(evidence, f"Messages of {queue} are in flight, and it may be one of them.")
    if age < max(COUNT_DELAY, min(time_to_fail, MAX_DELAY)):
        return TOO_EARLY
    return TAKEN
