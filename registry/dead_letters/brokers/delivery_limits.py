"""Tells from the answer of RabbitMQ's management API whether a queue drops messages that are put back too often."""

from collections.abc import Mapping
from typing import Any

from .rabbitmq_description import CLASSIC, QUORUM

DEFAULT_LIMIT = 20
DEFAULT_LIMIT_SINCE = (4, 0)
"""The first RabbitMQ version with a default delivery limit, and in which a negative limit means unlimited."""
UNREAD = "The queue's delivery limit can't be read, and RabbitMQ drops a message above it."


def find_hazard(queue: Mapping[str, Any], version: tuple[int, int] | None) -> str:
    """Return why a look at the queue might drop a message, or "".

    Any limit is a hazard: a message's delivery count is only known once it is delivered, which is too late.
    """
    if queue.get("type") == CLASSIC:
        return ""
    arguments = queue.get("arguments")
    policy = queue.get("effective_policy_definition")
    policy = {} if policy == [] else policy
    if queue.get("type") != QUORUM or not isinstance(arguments, dict) or not isinstance(policy, dict) or not version:
        return f"{UNREAD} The management API only reports policies if statistics are on, and a few seconds late."
    stated = (arguments.get("x-delivery-limit"), policy.get("delivery-limit"))
    limits = [limit for limit in stated if limit is not None]
    if not all(isinstance(limit, int) for limit in limits):
        return UNREAD
    if version >= DEFAULT_LIMIT_SINCE:
        limits = [limit for limit in limits or [DEFAULT_LIMIT] if limit >= 0]
    applied_limit = queue.get("delivery_limit")
    if isinstance(applied_limit, int) and applied_limit >= 0:
        limits.append(applied_limit)
    if not limits:
        return ""
    return f"This queue has a delivery limit of {min(limits)}, so RabbitMQ drops a message that was put back too often."
