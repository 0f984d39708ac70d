"""Headers that the registry's own SDKs give a dead letter."""

from .base import MAX_STACK_LENGTH, Failure, Family, HeaderFields, join_parts, parse_count

TOPIC, GROUP = "x-registry-topic", "x-registry-group"
QUEUE, ROUTING_KEY = "x-registry-queue", "x-registry-routing-key"
PARTITION, OFFSET = "x-registry-partition", "x-registry-offset"
REPORTS_GROUP = "x-registry-reports-group"
"""Present if the consumer names its group when it reports a redriven message as processed."""
NO_ID = "the message has no ID in "
"""How the error of `receive` begins, in all SDKs. The place of the ID follows."""


def find_missing_id_place(fields: HeaderFields) -> str:
    """Return where `receive` looked for an ID in vain, or "" if the message failed for another reason."""
    error = fields.get_text("x-registry-error-message")
    return error.removeprefix(NO_ID) if REPORTS_GROUP in fields.names and error.startswith(NO_ID) else ""


def _parse(fields: HeaderFields) -> Failure:
    return Failure(
        error_class=fields.get_text("x-registry-error-class"),
        message=fields.get_text("x-registry-error-message"),
        stack=fields.get_text("x-registry-error-stack", max_length=MAX_STACK_LENGTH),
        origin=fields.get_text(QUEUE) or fields.get_text(TOPIC),
        route=_describe_route(fields),
        consumer=fields.get_text(GROUP),
        origin_position=_describe_position(fields),
        died_at=fields.get_time("x-registry-failed-at"),
        attempts=parse_count(fields.get_value("x-registry-tries")),
    )


def _describe_position(fields: HeaderFields) -> str:
    partition, offset = fields.get_text(PARTITION), fields.get_text(OFFSET)
    return join_parts(partition and f"partition {partition}", offset and f"offset {offset}")


def _describe_route(fields: HeaderFields) -> str:
    topic, key = fields.get_text(TOPIC), fields.get_text(ROUTING_KEY)
    if fields.get_text(QUEUE) in ("", topic):
        return ""
    return join_parts(topic and f"exchange {topic}", key and f"routing key {key}")


FAMILIES = (
    Family(
        "the registry's SDK",
        (
            *("x-registry-error-class", "x-registry-error-message", "x-registry-error-stack"),
            *(TOPIC, GROUP, PARTITION, OFFSET, REPORTS_GROUP, "x-registry-failed-at", "x-registry-tries"),
        ),
        _parse,
    ),
)
