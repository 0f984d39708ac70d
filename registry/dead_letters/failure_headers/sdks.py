"""Headers that the registry's own SDKs give a dead letter."""

from .base import MAX_STACK_LENGTH, Failure, Family, HeaderFields, parse_count


def _parse(fields: HeaderFields) -> Failure:
    return Failure(
        error_class=fields.get_text("x-registry-error-class"),
        message=fields.get_text("x-registry-error-message"),
        stack=fields.get_text("x-registry-error-stack", max_length=MAX_STACK_LENGTH),
        origin=fields.get_text("x-registry-topic"),
        consumer=fields.get_text("x-registry-group"),
        died_at=fields.get_time("x-registry-failed-at"),
        attempts=parse_count(fields.get_value("x-registry-tries")),
    )


FAMILIES = (
    Family(
        "the registry's SDK",
        (
            *("x-registry-error-class", "x-registry-error-message", "x-registry-error-stack"),
            *("x-registry-topic", "x-registry-group", "x-registry-failed-at", "x-registry-tries"),
        ),
        _parse,
    ),
)
