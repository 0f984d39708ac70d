"""Headers of Kafka share groups, Connect, Streams, Spring Kafka, Spring Cloud Stream and SmallRye."""

from collections.abc import Sequence
from datetime import datetime
from functools import partial

from .base import (
    ANY_SIZE,
    BYTE_SIZE,
    INT_SIZE,
    LONG_SIZE,
    MAX_STACK_LENGTH,
    Failure,
    Family,
    HeaderFields,
    join_parts,
    parse_count,
    parse_first_line,
    parse_time,
    unwrap_error_class,
)
from .retry_names import strip_topic_suffix

CONNECT = "__connect.errors."
STREAMS = "__streams.errors."
SHARED = "__dlq.errors."
DELAYED = "delayed-retry-"
DEAD = "kafka_dlt-original-"
RETRY = "kafka_original-"
BINDER = "x-original-"
PACKED: dict[str, Sequence[int]] = {
    **{f"{prefix}partition": INT_SIZE for prefix in (DEAD, RETRY, BINDER)},
    **{f"{prefix}{suffix}": LONG_SIZE for prefix in (DEAD, RETRY, BINDER) for suffix in ("offset", "timestamp")},
    "kafka_deliveryattempt": INT_SIZE,
    "retry_topic-attempts": (*BYTE_SIZE, *INT_SIZE),
    "retry_topic-backoff-timestamp": ANY_SIZE,
    "retry_topic-original-timestamp": ANY_SIZE,
}
"""The headers in which Spring encodes numbers as bytes, with their sizes. All other Kafka libraries write digits."""


def _parse_connect(fields: HeaderFields) -> Failure:
    return Failure(
        reason=fields.get_text(f"{CONNECT}stage"),
        error_class=fields.get_text(f"{CONNECT}exception.class.name"),
        message=fields.get_text(f"{CONNECT}exception.message"),
        origin=fields.get_text(f"{CONNECT}topic"),
        stack=fields.get_text(f"{CONNECT}exception.stacktrace", max_length=MAX_STACK_LENGTH),
        consumer=fields.get_text(f"{CONNECT}connector.name"),
        origin_position=_read_position(fields, CONNECT),
    )


def _parse_share_group(fields: HeaderFields) -> Failure:
    return Failure(
        reason=fields.get_text(f"{SHARED}message"),
        origin=fields.get_text(f"{SHARED}topic"),
        attempts=parse_count(fields.get_value(f"{SHARED}delivery.count")),
        consumer=fields.get_text(f"{SHARED}group"),
        origin_position=_read_position(fields, SHARED),
    )


def _parse_streams(fields: HeaderFields) -> Failure:
    # The header contains the class, with or without a message after it.
    name, message = parse_first_line(fields.get_text(f"{STREAMS}exception"))
    return Failure(
        error_class=name or message,
        message=fields.get_text(f"{STREAMS}message") or (message if name else ""),
        origin=fields.get_text(f"{STREAMS}topic"),
        stack=fields.get_text(f"{STREAMS}stacktrace", max_length=MAX_STACK_LENGTH),
        origin_position=_read_position(fields, STREAMS),
    )


def _parse_spring_dead_letter(fields: HeaderFields) -> Failure:
    return _parse_spring(fields, DEAD, "kafka_dlt-exception-", "kafka_dlt-key-exception-")


def _parse_spring_retry(fields: HeaderFields) -> Failure:
    return _parse_spring(fields, RETRY, "kafka_exception-", "kafka_key-exception-")


def _parse_spring(fields: HeaderFields, original: str, error_prefix: str, key_error_prefix: str) -> Failure:
    """Read what both Spring libraries write. If only the key could not be deserialized, use that error."""
    prefix = error_prefix if _has_error(fields, error_prefix) else key_error_prefix
    return Failure(
        error_class=unwrap_error_class(fields.get_text(f"{prefix}fqcn"), fields.get_text(f"{prefix}cause-fqcn")),
        message=fields.get_text(f"{prefix}message"),
        origin=fields.get_text(f"{original}topic"),
        attempts=_count_attempts(fields),
        stack=fields.get_text(f"{prefix}stacktrace", max_length=MAX_STACK_LENGTH),
        consumer=strip_topic_suffix(
            fields.get_text(f"{original}consumer-group"), fields.get_text(f"{original}topic", f"{RETRY}topic")
        ),
        origin_position=_read_position(fields, original),
        sent_at=_read_time(fields, "retry_topic-original-timestamp") or _read_time(fields, f"{original}timestamp"),
    )


def _has_error(fields: HeaderFields, prefix: str) -> bool:
    return any(fields.get_text(f"{prefix}{suffix}") for suffix in ("fqcn", "message", "stacktrace"))


def _read_time(fields: HeaderFields, name: str) -> datetime | None:
    return parse_time(fields.get_packed(name, PACKED))


def _parse_cloud_stream(fields: HeaderFields) -> Failure:
    stack = fields.get_text("x-exception-stacktrace", max_length=MAX_STACK_LENGTH)
    return Failure(
        error_class=fields.get_text("x-exception-fqcn") or parse_first_line(stack)[0],
        message=fields.get_text("x-exception-message"),
        origin=fields.get_text("x-original-topic"),
        stack=stack,
        origin_position=_read_position(fields, BINDER),
        sent_at=_read_time(fields, f"{BINDER}timestamp"),
    )


def _parse_smallrye(all_fields: HeaderFields, prefix: str = "dead-letter-") -> Failure:
    fields = all_fields.prefer_first()
    retries = parse_count(fields.get_value(f"{prefix}count"))
    cause_class = fields.get_text(f"{prefix}cause-class-name")
    return Failure(
        error_class=unwrap_error_class(fields.get_text(f"{prefix}exception-class-name"), cause_class),
        message=fields.get_text(f"{prefix}reason", f"{prefix}cause"),
        origin=fields.get_text(f"{prefix}topic"),
        attempts=None if retries is None else parse_count(retries + 1),
        sent_at=fields.get_time(f"{prefix}original-timestamp"),
        origin_position=_read_position(fields, prefix),
    )


def _read_position(fields: HeaderFields, prefix: str) -> str:
    numbers = {name: fields.get_packed(prefix + name, PACKED) for name in ("partition", "offset")}
    return join_parts(*(f"{name} {number}" for name, number in numbers.items() if number is not None))


def _count_attempts(fields: HeaderFields) -> int | None:
    """Return the number of attempts. Retry topics record the number of the next attempt, also in their dead letters."""
    next_attempt = parse_count(fields.get_packed("retry_topic-attempts", PACKED))
    return next_attempt - 1 if next_attempt else parse_count(fields.get_packed("kafka_deliveryAttempt", PACKED))


FAMILIES = (
    # Spring adds deserialization errors as a serialized exception.
    Family(
        "Spring Kafka",
        ("kafka_dlt-", "springdeserializerexceptionkey", "springdeserializerexceptionvalue", "kafka_deliveryattempt"),
        _parse_spring_dead_letter,
        identifying_names=("kafka_dlt-", "springdeserializerexceptionkey", "springdeserializerexceptionvalue"),
    ),
    Family(
        "Spring Kafka retry topics",
        (
            *(RETRY, "kafka_exception-", "kafka_key-exception-"),
            *("retry_topic-attempts", "retry_topic-backoff-timestamp", "retry_topic-original-timestamp"),
        ),
        _parse_spring_retry,
    ),
    Family("Kafka Connect", (CONNECT,), _parse_connect),
    Family("Kafka Streams", (STREAMS,), _parse_streams),
    Family("Kafka share groups", (SHARED,), _parse_share_group),
    Family("SmallRye delayed retries", (DELAYED,), partial(_parse_smallrye, prefix=DELAYED)),
    Family(
        "SmallRye",
        (
            *("dead-letter-reason", "dead-letter-cause", "dead-letter-topic", "dead-letter-partition"),
            *("dead-letter-offset", "dead-letter-exception-class-name", "dead-letter-cause-class-name"),
            "deserialization-failure-",
        ),
        _parse_smallrye,
    ),
    Family(
        "Spring Cloud Stream",
        (
            *("x-original-topic", "x-original-partition", "x-original-offset"),
            *("x-original-timestamp", "x-original-timestamp-type"),
            *("x-exception-fqcn", "x-exception-message", "x-exception-stacktrace"),
        ),
        _parse_cloud_stream,
        identifying_names=("x-original-topic", "x-exception-fqcn"),
        unique_names=("x-exception-fqcn", "x-original-timestamp-type"),
    ),
)
