"""Headers of NATS JetStream's advisories, Watermill's poison queue, eventferry, and Pulsar's retry topics."""

from .base import Failure, Family, HeaderFields, build_details, parse_count, parse_integer

ORIGIN_IDS = ("origin_message_id", "origin_message_idy_time")
"""One release of Pulsar's client wrote the second name instead of the first."""


def _parse_watermill(fields: HeaderFields) -> Failure:
    return Failure(
        message=fields.text("reason_poisoned"),
        origin=fields.text("topic_poisoned"),
        consumer=fields.text("handler_poisoned", "subscriber_poisoned"),
        details=build_details(("Subscriber", fields.text("subscriber_poisoned"))),
    )


def _parse_eventferry(fields: HeaderFields) -> Failure:
    return Failure(
        error_class=fields.text("dlq-error-class"),
        message=fields.text("dlq-reason"),
        origin=fields.text("dlq-original-topic"),
        died_at=fields.moment("dlq-failed-at"),
        attempts=parse_count(fields.value("dlq-attempts")),
    )


def _parse_pulsar(fields: HeaderFields) -> Failure:
    delay_ms = parse_integer(fields.value("DELAY_TIME"))
    return Failure(
        origin=fields.text("REAL_TOPIC"),
        attempts=parse_count(fields.value("RECONSUMETIMES")),
        origin_position=fields.text(*ORIGIN_IDS, max_length=200),
        details=build_details(
            ("Retry topic", fields.text("RETRY_TOPIC")),
            ("Waited before the next try", f"{delay_ms} ms" if delay_ms is not None else ""),
        ),
    )


def _parse_jetstream(fields: HeaderFields) -> Failure:
    sequence = fields.text("nats:sequence")
    return Failure(
        reason=fields.text("nats:reason"),
        origin=fields.text("nats:stream"),
        died_at=fields.moment("nats:died-at"),
        attempts=parse_count(fields.value("nats:deliveries")),
        consumer=fields.text("nats:consumer"),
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
