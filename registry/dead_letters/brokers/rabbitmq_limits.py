"""Tells from the settings of a RabbitMQ queue whether a new message can push another one out."""

from typing import Any

from .hazards import NO_HAZARD, Answer, Hazard
from .rabbitmq_description import STREAM
from .rabbitmq_management import read_setting

USABLE_SHARE = 0.5
"""Of a limit in bytes. RabbitMQ counts the waiting bytes seconds late, so they have to be estimated."""


def assess_removal(name: str, queue: dict[str, Any]) -> Hazard:
    if has_limit(queue):
        return Hazard(Answer.YES, f"{name} has a limit, at which it drops or refuses messages.")
    if read_setting(queue, "max-length-bytes"):
        return Hazard(
            Answer.UNKNOWN, f"{name} is limited in size, and RabbitMQ doesn't know how far a stream was read."
        )
    if "effective_policy_definition" not in queue:
        return Hazard(Answer.UNKNOWN, f"RabbitMQ doesn't show whether a policy limits {name}.")
    return NO_HAZARD


def has_limit(queue: dict[str, Any]) -> bool:
    """With a limit of 0, nothing ever waits: the queue only serves consumers that are ready."""
    is_limited = read_setting(queue, "max-length") or read_setting(queue, "max-length-bytes")
    return bool(is_limited) and queue.get("type") != STREAM


def has_room(queue: dict[str, Any], ready_count: int, size: int) -> bool:
    """Whether a body of this size fits beside the messages that are ready now."""
    max_count, max_size = read_setting(queue, "max-length"), read_setting(queue, "max-length-bytes")
    if max_count and ready_count >= max_count:
        return False
    if not max_size or not ready_count:
        return True
    counted_size = queue.get("message_bytes_ready") or 0
    usual_size = max(size, counted_size / (queue.get("messages_ready") or 1))
    return bool(ready_count * usual_size + size <= max_size * USABLE_SHARE)
