"""Each header that the design lists is in a sample and is used, or is only removed."""

from collections.abc import Iterable
from typing import Any

import pytest

from registry.dead_letters import failure_headers
from registry.dead_letters.brokers.base import Headers, Value
from registry.dead_letters.failure_headers import explain_reason
from tests.registry.dead_letters.failure_headers import samples
from tests.registry.dead_letters.failure_headers.record import serialize_failure


def expand(prefix: str, suffixes: str) -> list[str]:
    return [f"{prefix}{suffix}" for suffix in suffixes.split()]


NAMES = (
    *expand("x-death/", "queue reason count time exchange routing-keys"),
    *expand("x-first-death-", "queue reason exchange"),
    *expand("x-last-death-", "queue reason exchange"),
    *("x-delivery-count", "x-acquired-count"),
    *expand("x-opt-deaths/", "queue reason count last-time exchange routing-keys"),
    *expand("__connect.errors.", "topic partition offset connector.name task.id stage class.name"),
    *expand("__connect.errors.exception.", "class.name message stacktrace"),
    *expand("__streams.errors.", "exception stacktrace message topic partition offset"),
    *expand("__dlq.errors.", "topic partition offset group delivery.count message"),
    *expand("delayed-retry-", "count original-timestamp exception-class-name cause-class-name reason cause topic"),
    *expand("delayed-retry-", "offset partition"),
    *expand("kafka_dlt-exception-", "fqcn cause-fqcn message stacktrace"),
    *expand("kafka_dlt-key-exception-", "fqcn message stacktrace"),
    *expand("kafka_dlt-original-", "topic partition offset consumer-group timestamp timestamp-type"),
    *expand("kafka_original-", "topic partition offset consumer-group timestamp timestamp-type"),
    *expand("kafka_exception-", "fqcn cause-fqcn message stacktrace"),
    *expand("retry_topic-", "attempts backoff-timestamp original-timestamp"),
    *expand("x-original-", "topic partition offset timestamp timestamp-type exchange routingKey"),
    *expand("x-exception-", "fqcn message stacktrace"),
    *expand("dead-letter-", "reason cause topic partition offset exception-class-name cause-class-name"),
    *expand("NServiceBus.", "FailedQ TimeOfFailure"),
    *expand("NServiceBus.", "EnclosedMessageTypes ProcessingEndpoint"),
    *expand("NServiceBus.", "ProcessingMachine TimeSent Retries"),
    *expand("NServiceBus.ExceptionInfo.", "ExceptionType InnerExceptionType HelpLink Message Source StackTrace Data."),
    *expand("ServiceControl.", "RetryTo TargetEndpointAddress EditOf Retry.UniqueMessageId Retry.StagingId"),
    *expand("ServiceControl.Retry.", "Attempt.MessageId AcknowledgementQueue Successful"),
    "$.diagnostics.",
    *expand("MT-Fault-", "ExceptionType Message StackTrace Timestamp InputAddress ConsumerType MessageType"),
    *expand("MT-", "Fault-RetryCount Fault-RedeliveryCount Reason Host- Redelivery-Count"),
    *expand("rbs2-", "error-details source-queue delivery-count msg-type"),
    *("reason_poisoned", "topic_poisoned", "handler_poisoned", "subscriber_poisoned"),
    *expand("dlq-", "reason error-class original-topic failed-at attempts"),
    *expand("sqs:", "ApproximateReceiveCount ApproximateFirstReceiveTimestamp SentTimestamp SenderId MessageGroupId"),
    *expand("sqs:", "MessageDeduplicationId SequenceNumber DeadLetterQueueSourceArn"),
    *expand("ce_knativeerror", "dest code data"),
)
"""The headers in the design. Fields of a table follow its name and a slash, and a prefix stands for all headers that
start with it.
"""
ONLY_STRIPPED = (
    *expand("x-first-death-", "queue reason exchange"),
    *expand("x-last-death-", "queue reason exchange"),
    *("x-acquired-count", "__connect.errors.task.id", "__connect.errors.class.name", "subscriber_poisoned"),
    *("delayed-retry-cause-class-name", "delayed-retry-cause", "dead-letter-cause", "dead-letter-cause-class-name"),
    *("kafka_dlt-original-timestamp-type", "kafka_original-timestamp-type", "x-original-timestamp-type"),
    *("retry_topic-backoff-timestamp", "NServiceBus.ProcessingMachine", "$.diagnostics.", "MT-Host-"),
    *expand("NServiceBus.ExceptionInfo.", "HelpLink Source Data."),
    *(name for name in NAMES if name.startswith("ServiceControl.")),
    *expand("sqs:", "ApproximateFirstReceiveTimestamp SenderId MessageGroupId MessageDeduplicationId SequenceNumber"),
)
"""Headers that the samples' failures don't need. A message's page lists them like all others."""
SAMPLES = {name: samples.decode_headers(samples.load(name)["headers"]) for name in samples.list_names()}


def replace_header(headers: Headers, name: str, to: Value) -> Headers:
    """Replace the value of a header, of all headers with a prefix, or of a field in a table's rows. None removes it."""
    table, _, field = name.partition("/")
    if not field:
        replaced = tuple(
            (header_name, to) if matches(header_name, name) else (header_name, value) for header_name, value in headers
        )
        return tuple(header for header in replaced if to is not None or not matches(header[0], name))
    rows: Any = dict(headers).get(table)
    new_rows: Any = [row | {field: to} if field in row else row for row in rows or []]
    return tuple(
        (header_name, new_rows) if header_name == table else (header_name, value) for header_name, value in headers
    )


def matches(name: str, pattern: str) -> bool:
    return name.startswith(pattern) if pattern.endswith((".", "-")) else name == pattern


def find_samples_with(name: str) -> Iterable[Headers]:
    return [headers for headers in SAMPLES.values() if replace_header(headers, name, None) != headers]


def is_read(headers: Headers, name: str) -> bool:
    return any(
        serialize_failure(failure_headers.parse(replace_header(headers, name, to)))
        != serialize_failure(failure_headers.parse(headers))
        for to in (None, "9")
    )


@pytest.mark.parametrize("name", NAMES)
def test_listed_header_appears_in_a_sample_and_is_parsed(name: str) -> None:
    matching = find_samples_with(name)
    assert matching, "no sample has it"
    if name in ONLY_STRIPPED:
        assert all(
            header not in failure_headers.strip(headers, "rabbitmq")
            for headers in matching
            for header in headers
            if matches(header[0], name)
        )
    else:
        assert any(is_read(sample, name) for sample in matching)


def test_stripped_only_headers_are_all_listed() -> None:
    assert set(ONLY_STRIPPED) <= set(NAMES)


def test_each_sample_says_whether_it_was_recorded_or_written() -> None:
    for name in samples.list_names():
        assert samples.load(name)["made_by"].startswith(("recorded from ", "written from the names in ", "written: "))


def test_only_rabbitmq_and_sqs_samples_claim_to_be_recorded() -> None:
    recorded = {name for name in samples.list_names() if samples.load(name)["made_by"].startswith("recorded")}
    recorded_families = {"RabbitMQ", "Amazon SQS"}
    assert all(set(samples.load(name)["death"]["families"]) <= recorded_families for name in recorded)


@pytest.mark.parametrize("reason", ["rejected", "expired", "maxlen", "delivery_limit"])
def test_broker_reason_has_a_plain_explanation(reason: str) -> None:
    assert explain_reason(reason).endswith(".")


def test_only_broker_reasons_are_explained() -> None:
    assert explain_reason("") == explain_reason("the card was refused") == ""


def test_symfony_s_mark_of_an_earlier_failure_is_not_sent_again() -> None:
    stamp = "X-Message-Stamp-Symfony\\Component\\Messenger\\Stamp\\"
    bus = (f"{stamp}BusNameStamp", '[{"busName":"orders"}]')
    headers = (bus, (f"{stamp}SentToFailureTransportStamp", '[{"originalReceiverName":"async"}]'))
    assert failure_headers.strip(headers, "rabbitmq") == (bus,)
    assert failure_headers.list_lost_headers(headers, "rabbitmq") == []
