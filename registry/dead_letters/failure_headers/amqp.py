"""Headers of RabbitMQ, and of Spring AMQP's recoverer."""

from collections.abc import Sequence

from registry.brokers.base import Value

from .base import (
    MAX_STACK_LENGTH,
    Detail,
    Failure,
    Family,
    HeaderFields,
    build_details,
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
    entries = list_tables(fields.get_value("x-death"))
    last = _find_last_failure(entries)
    reason = clean_text(last.get("reason")) or fields.get_text("x-last-death-reason", "x-first-death-reason")
    origin = clean_text(last.get("queue")) or fields.get_text("x-last-death-queue", "x-first-death-queue")
    exchange = fields.get_value("x-last-death-exchange", "x-first-death-exchange")
    return Failure(
        reason=reason,
        origin=origin,
        # Each entry has the time of its first failure there, so the newest entry is the best estimate of the last
        # failure.
        died_at=max((at for entry in entries if (at := parse_time(entry.get("time")))), default=None),
        attempts=_count_attempts(entries),
        details=_describe_route(last, _find_ttl(entries, "original-expiration"), exchange)
        | build_details(
            ("First failure here", parse_time(last.get("time")) if (parse_count(last.get("count")) or 0) > 1 else None),
            ("First failure", _describe_other_failure(fields, "x-first-death-", (reason, origin))),
            ("Last failure", _describe_other_failure(fields, "x-last-death-", (reason, origin))),
            ("Deliveries counted", _describe_deliveries(parse_count(fields.get_value("x-delivery-count")))),
            ("Times acquired", parse_count(fields.get_value("x-acquired-count"))),
        ),
    )


def _describe_route(entry: dict[str, Value], ttl: str, exchange: Value = None) -> dict[str, Detail]:
    """Return the route by which the message reached the queue it failed in, and its time to live there."""
    keys = entry.get("routing-keys")
    key_texts = [clean_text(key) for key in keys[:MAX_KEYS]] if isinstance(keys, list) else [clean_text(keys)]
    return build_details(
        ("Exchange", _describe_exchange(entry.get("exchange", exchange))),
        ("Routing keys", join_parts(*key_texts)),
        ("Would expire after", f"{ttl} ms" if ttl else ""),
    )


def _find_ttl(entries: Sequence[dict[str, Value]], name: str) -> str:
    """Return the time to live that the producer set. RabbitMQ moves it to the entry of the first expiry."""
    return next((ttl for entry in entries if (ttl := clean_text(entry.get(name), max_length=30))), "")


def _describe_exchange(exchange: Value) -> str:
    return "the default one" if exchange in ("", b"") else clean_text(exchange)


def _describe_deliveries(delivery_count: int | None) -> str:
    return (
        "" if delivery_count is None else f"{delivery_count}; the default limit of a quorum queue in RabbitMQ 4 is 20"
    )


def _describe_other_failure(fields: HeaderFields, prefix: str, described_failure: tuple[str, str]) -> str:
    """Describe the failure in these headers, or return "" if it is the one already described."""
    reason, queue = fields.get_text(f"{prefix}reason"), fields.get_text(f"{prefix}queue")
    exchange = _describe_exchange(fields.get_value(f"{prefix}exchange"))
    if (reason, queue) == described_failure:
        return ""
    return join_parts(reason, f"in {queue}" if queue else "", f"exchange {exchange}" if exchange else "")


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


def _parse_amqp_1_0(fields: HeaderFields) -> Failure:
    entries = list_tables(fields.get_value("x-opt-deaths"))
    last = _find_last_failure(entries)
    return Failure(
        reason=clean_text(last.get("reason")),
        origin=clean_text(last.get("queue")),
        died_at=parse_time(last.get("last-time")) or parse_time(last.get("first-time")),
        attempts=_count_attempts(entries),
        details=_describe_route(last, _find_ttl(entries, "ttl"))
        | build_details(("First failure here", parse_time(last.get("first-time")))),
    )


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
        ("x-original-exchange", "x-original-routingkey", "x-exception-message", "x-exception-stacktrace"),
        _parse_spring,
        identifying_names=("x-original-exchange", "x-original-routingkey"),
    ),
    Family("AMQP 1.0", ("x-opt-deaths",), _parse_amqp_1_0),
    Family(
        "RabbitMQ",
        (*FAILURE_HEADERS, *COUNTS, "x-stream-offset", "amqp:expiration", "amqp:user_id"),
        _parse_rabbitmq,
        identifying_names=(*FAILURE_HEADERS, *COUNTS),
    ),
)
