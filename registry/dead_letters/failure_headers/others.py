"""Headers of NATS JetStream's advisories, Watermill's poison queue and eventferry, and Dramatiq's fields."""

from .base import MAX_STACK_LENGTH, Failure, Family, HeaderFields, parse_count
from .stacks import find_root_error

DRAMATIQ_FIELDS = ("$.actor_name", "$.options.traceback", "$.options.retries", "$.message_id")


def _parse_watermill(fields: HeaderFields) -> Failure:
    return Failure(
        message=fields.get_text("reason_poisoned"),
        origin=fields.get_text("topic_poisoned"),
        consumer=fields.get_text("handler_poisoned", "subscriber_poisoned"),
    )


def _parse_eventferry(fields: HeaderFields) -> Failure:
    return Failure(
        error_class=fields.get_text("dlq-error-class"),
        message=fields.get_text("dlq-reason"),
        origin=fields.get_text("dlq-original-topic"),
        died_at=fields.get_time("dlq-failed-at"),
        attempts=parse_count(fields.get_value("dlq-attempts")),
    )


def _parse_dramatiq(fields: HeaderFields) -> Failure:
    """Dramatiq rejects the message as it received it, so the body describes the attempt before the last."""
    stack = fields.get_text("$.options.traceback", max_length=MAX_STACK_LENGTH)
    root = find_root_error(stack)
    return Failure(
        error_class=root.error_class,
        message=root.message,
        stack=stack,
        attempts=parse_count((parse_count(fields.get_value("$.options.retries")) or 0) + 1),
        event_type=fields.get_text("$.actor_name"),
    )


def _parse_jetstream(fields: HeaderFields) -> Failure:
    sequence = fields.get_text("nats:sequence")
    return Failure(
        reason=fields.get_text("nats:reason"),
        origin=fields.get_text("nats:stream"),
        died_at=fields.get_time("nats:died-at"),
        attempts=parse_count(fields.get_value("nats:deliveries")),
        consumer=fields.get_text("nats:consumer"),
        origin_position=f"sequence {sequence}" if sequence else "",
    )


FAMILIES = (
    Family(
        "NATS JetStream",
        ("nats:reason", "nats:stream", "nats:sequence", "nats:consumer", "nats:deliveries", "nats:died-at"),
        _parse_jetstream,
    ),
    Family(
        "Watermill", ("reason_poisoned", "topic_poisoned", "handler_poisoned", "subscriber_poisoned"), _parse_watermill
    ),
    Family(
        "eventferry",
        ("dlq-reason", "dlq-error-class", "dlq-original-topic", "dlq-failed-at", "dlq-attempts"),
        _parse_eventferry,
    ),
    Family("Dramatiq", DRAMATIQ_FIELDS, _parse_dramatiq, identifying_names=("$.actor_name",)),
)
