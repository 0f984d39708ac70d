"""Headers of NATS JetStream's advisories, Watermill's poison queue, eventferry, and Pulsar's retry topics."""

from .base import Failure, Family, HeaderFields, build_details, parse_count, parse_integer

ORIGIN_IDS = ("origin_message_id", "origin_message_idy_time")
"""One release of Pulsar's client wrote the second name instead of the first."""


def _parse_watermill(fields: HeaderFields) -> Failure:
    return Failure(
        message=fields.get_text("reason_poisoned"),
        origin=fields.get_text("topic_poisoned"),
        consumer=fields.get_text("handler_poisoned", "subscriber_poisoned"),
        details=build_details(("Subscriber", fields.get_text("subscriber_poisoned"))),
    )


def _parse_eventferry(fields: HeaderFields) -> Failure:
    return Failure(
        error_class=fields.get_text("dlq-error-class"),
        message=fields.get_text("dlq-reason"),
        origin=fields.get_text("dlq-original-topic"),
        died_at=fields.get_time("dlq-failed-at"),
        attempts=parse_count(fields.get_value("dlq-attempts")),
    )


def _parse_pulsar(fields: HeaderFields) -> Failure:
    delay_ms = parse_integer(fields.get_value("DELAY_TIME"))
    return Failure(
        origin=fields.get_text("REAL_TOPIC"),
        attempts=parse_count(fields.get_value("RECONSUMETIMES")),
        origin_position=fields.get_text(*ORIGIN_IDS, max_length=200),
        details=build_details(
            ("Retry topic", fields.get_text("RETRY_TOPIC")),
            ("Waited before the next try", f"{delay_ms} ms" if delay_ms is not None else ""),
        ),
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
    Family(
        "Pulsar",
        (*("reconsumetimes", "delay_time", "real_topic", "retry_topic"), *ORIGIN_IDS),
        _parse_pulsar,
        identifying_names=("reconsumetimes", "real_topic", *ORIGIN_IDS),
    ),
)
