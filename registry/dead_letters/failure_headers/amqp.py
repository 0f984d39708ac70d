"""Headers of RabbitMQ, and of Spring AMQP's recoverer."""

from collections.abc import Sequence

from registry.dead_letters.brokers.base import Value

from .base import (
    MAX_STACK_LENGTH,
    Failure,
    Family,
    HeaderFields,
    clean_text,
    join_parts,
    list_tables,
    parse_cause,
    parse_count,
    parse_time,
)

FAILURE_HEADERS = (
    *("x-death", "x-first-death-queue", "x-first-death-reason", "x-first-death-exchange"),
    *("x-last-death-queue", "x-last-death-reason", "x-last-death-exchange"),
)
MAX_KEYS = 20
COUNTS = ("x-delivery-count", "x-acquired-count")


def _parse_rabbitmq(fields: HeaderFields) -> Failure:
    entries = list_tables(fields.get_value("x-death", "x-opt-deaths"))
    last = _find_last_failure(entries)
    reason = clean_text(last.get("reason")) or fields.get_text("x-last-death-reason", "x-first-death-reason")
    origin = clean_text(last.get("queue")) or fields.get_text("x-last-death-queue", "x-first-death-queue")
    times = (parse_time(entry.get("time") or entry.get("last-time")) for entry in entries)
    return Failure(
        # Rascal publishes a message again with its error, and then rejects it.
        message=fields.get_text("rascal.error.message"),
        reason=reason,
        origin=origin,
        # Each entry has the time of its first failure there, so the newest entry is the best estimate of the last
        # failure.
        died_at=max(filter(None, times), default=None),
        attempts=_count_task_attempts(fields) or _count_attempts(entries),
        route=_describe_route(last),
        expired_in=origin if reason == "expired" else "",
    )


def _describe_route(entry: dict[str, Value]) -> str:
    exchange_name = clean_text(entry.get("exchange"))
    keys = entry.get("routing-keys")
    key_text = join_parts(*map(clean_text, keys[:MAX_KEYS] if isinstance(keys, list) else [keys]))
    return join_parts(exchange_name and f"exchange {exchange_name}", key_text and f"routing key {key_text}")


def _count_task_attempts(fields: HeaderFields) -> int | None:
    """Each retry of a Celery task is a new message, so RabbitMQ only counts the last."""
    retries = parse_count(fields.get_value("retries"))
    if retries and fields.get_text("task"):
        return parse_count(retries + 1)
    return None


def _count_attempts(entries: Sequence[dict[str, Value]]) -> int | None:
    """Return the number of attempts. A message that reached its delivery limit failed once, after many attempts; a
    message that expired or was dropped from a full queue was never attempted.

    Deliveries aren't counted as attempts: those of the dead letter queue are the registry's own.
    """
    raw_counts = [entry.get("count") for entry in entries if entry.get("reason") == "rejected"]
    counts = [attempts for raw_count in raw_counts if (attempts := parse_count(raw_count)) is not None]
    return parse_count(sum(counts)) if counts else None


def _find_last_failure(entries: Sequence[dict[str, Value]]) -> dict[str, Value]:
    """Return the last failure. Expiring in a queue that rejected nothing, after a rejection in another, is only the
    delay before a retry.
    """
    rejecting_queues = {clean_text(entry.get("queue")) for entry in entries if entry.get("reason") != "expired"}
    failures = (
        entry
        for entry in entries
        if entry.get("reason") != "expired" or clean_text(entry.get("queue")) in rejecting_queues
    )
    return next(failures, entries[0] if entries else {})


def _parse_spring(fields: HeaderFields) -> Failure:
    stack = fields.get_text("x-exception-stacktrace", max_length=MAX_STACK_LENGTH)
    name, message = parse_cause(stack)
    exchange, key = fields.get_text("x-original-exchange"), fields.get_text("x-original-routingkey")
    return Failure(
        error_class=name,
        message=fields.get_text("x-exception-message") or message,
        origin=":".join(part for part in (exchange, key) if part),
        stack=stack,
    )


FAMILIES = (
    Family(
        "Spring AMQP",
        (
            *("x-original-exchange", "x-original-routingkey", "x-exception-message", "x-exception-stacktrace"),
            "retry-count",
        ),
        _parse_spring,
        identifying_names=("x-original-exchange", "x-original-routingkey"),
    ),
    Family("AMQP 1.0", ("x-opt-deaths",), _parse_rabbitmq),
    Family(
        "RabbitMQ",
        (*FAILURE_HEADERS, *COUNTS, "x-stream-offset", "amqp:expiration", "amqp:user_id"),
        _parse_rabbitmq,
        identifying_names=(*FAILURE_HEADERS, *COUNTS),
    ),
)
