"""The headers of every framework explain why a message failed, and invalid headers cause no errors."""

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.dead_letters import failure_headers
from registry.dead_letters.brokers.base import Headers, Value
from registry.dead_letters.failure_headers import FAMILIES, compute_group_key, normalize
from tests.registry.dead_letters.failure_headers import samples
from tests.registry.dead_letters.failure_headers.record import serialize_failure

texts = st.text(max_size=40)
values = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | texts | st.binary(max_size=12) | st.datetimes(),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(texts, inner, max_size=3),
    max_leaves=8,
)
owned = st.sampled_from(sorted({prefix for family in FAMILIES for prefix in family.owned_names}))
sampled_names = st.sampled_from(
    sorted({name for sample_name in samples.list_names() for name, _ in samples.load(sample_name)["headers"]})
)
names = sampled_names | texts | st.tuples(owned, texts).map("".join)
SENDER_HEADERS = (
    "traceparent",
    "tracestate",
    "ce_id",
    "ce_type",
    "content-type",
    "x-tenant",
    "Authorization-Scope",
    "kafka_key",
    *("cc", "x-original-url", "x-exception-handler", "dead-letter-policy", "dlq-owner", "SequenceNumber", "senderId"),
    *("dlq-reason-code", "dlq-attempts-left", "real_topic_x", "retry_topic-mine", "x-opt-anything"),
    *("x-death-note", "x-first-death-wish", "x-delivery-counted", "x-original-topics", "dead-letter-reasons"),
    *("reason_poisoned_by", "delay_time_zone", "origin_message_identity", "mt-reasons", "MT-Fault-Address"),
    *("rbs2-source-queue-owner", "rbs2-msg-type", "NServiceBus.RetriesAllowed", "DeadLetterReasonCode"),
    *("knativeerrors", "CloudPubSubDeadLetterSources", "approximateReceiveCountry", "springDeserializerExceptions"),
)
ORIGINS = frozenset(
    {
        *("__connect.errors.topic", "__streams.errors.topic", "kafka_dlt-original-topic", "kafka_original-topic"),
        *("x-original-topic", "dead-letter-topic", "nservicebus.failedq", "mt-fault-inputaddress", "topic_poisoned"),
        *("rbs2-source-queue", "dlq-original-topic", "x-original-routingkey"),
        *("x-first-death-queue", "x-last-death-queue"),
    }
)


@pytest.mark.parametrize("name", samples.list_names())
def test_sample_headers_parse_to_the_recorded_failure(name: str) -> None:
    sample = samples.load(name)
    assert serialize_failure(failure_headers.parse(samples.decode_headers(sample["headers"]))) == sample["death"]


def test_every_family_has_a_sample() -> None:
    sampled = {family for name in samples.list_names() for family in samples.load(name)["death"].get("families", [])}
    assert sampled == {family.name for family in FAMILIES} - {"Dramatiq"}, "Dramatiq writes no headers."


@pytest.mark.long("dead_letters")
@given(st.lists(st.tuples(names, values), max_size=12))
def test_arbitrary_headers_parse_to_a_valid_failure(given_headers: list[tuple[str, Any]]) -> None:
    failure = failure_headers.parse(tuple(given_headers))
    assert len(failure.message) <= 2_000
    assert "\x00" not in f"{failure.message}{failure.origin}{failure.error_class}{failure.reason}{failure.stack}"
    f"{failure}".encode()
    assert failure.attempts is None or 0 <= failure.attempts < 2**31


def test_kafka_streams_errors_differing_by_number_share_a_group() -> None:
    """Kafka Streams writes the class and the message into the same header."""
    failures = [
        failure_headers.parse((("__streams.errors.exception", f"a.NoCustomer: no customer {number}"),))
        for number in (17, 18)
    ]
    assert len({compute_group_key(failure) for failure in failures}) == 1
    assert (failures[0].error_class, failures[0].message) == ("a.NoCustomer", "no customer 17")


def test_huge_numbers_in_headers_are_ignored() -> None:
    assert failure_headers.parse((("dead-letter-reason", 10**5_000), ("dead-letter-offset", 10**5_000))).message == ""


@pytest.mark.parametrize("name", samples.list_names())
def test_failure_headers_are_stripped_before_redrive(name: str) -> None:
    sample = samples.decode_headers(samples.load(name)["headers"])
    remaining = dict(failure_headers.strip((*sample, ("x-registry-attempt", "7")), "nats"))
    assert not failure_headers.parse(tuple(remaining.items())).families
    assert "x-registry-attempt" not in remaining


def test_sender_headers_are_not_stripped() -> None:
    headers: Headers = tuple((name, "x") for name in SENDER_HEADERS)
    assert failure_headers.strip(headers, "rabbitmq") == headers


@pytest.mark.parametrize(
    "namespace", sorted(prefix for family in FAMILIES for prefix in family.owned_names if prefix[-1] in ".-:")
)
def test_all_headers_of_a_namespace_are_stripped(namespace: str) -> None:
    assert failure_headers.strip(((f"{namespace}anything", "x"), (namespace[:-1], "x")), "nats") == (
        (namespace[:-1], "x"),
    )


def test_text_is_never_taken_for_the_bytes_of_a_number() -> None:
    for families in ("__connect.errors.", "__streams.errors.", "dead-letter-"):
        for text in (b"null", b"-123", b"12345678", b"unknown!", b"\x00\x00\x00\x05"):
            failure = failure_headers.parse(((f"{families}topic", b"orders"), (f"{families}partition", text)))
            expected = f"partition {text.decode()}" if text.lstrip(b"-").isdigit() else ""
            assert failure.origin_position == expected
    for text in (b"null", b"-123", b"1234"):
        failure = failure_headers.parse(
            (("kafka_dlt-original-topic", b"orders"), ("kafka_dlt-original-partition", text))
        )
        assert failure.origin_position == ("" if text == b"null" else f"partition {text.decode()}")


def test_binary_number_must_have_the_library_width() -> None:
    packed: Headers = (
        ("kafka_dlt-original-topic", b"orders"),
        ("kafka_dlt-original-partition", b"\x00\x00\x00\x00\x00\x00\x00\x05"),
        ("kafka_dlt-original-offset", b"\x00\x00\x00\x00\x00\x00\x01\x00"),
    )
    assert failure_headers.parse(packed).origin_position == "offset 256"


@pytest.mark.parametrize("name", ["x-death", "x-opt-deaths"])
def test_expiry_does_not_count_as_a_consumer_attempt(name: str) -> None:
    waited: dict[str, Value] = {"queue": "orders.wait", "reason": "expired", "count": 5}
    rejected: dict[str, Value] = {"queue": "orders", "reason": "rejected", "count": 3}
    failure = failure_headers.parse(((name, [waited, rejected]),))
    assert (failure.attempts, failure.reason, failure.origin) == (3, "rejected", "orders")
    assert failure_headers.parse(((name, [waited]),)).attempts is None


def test_a_forged_origin_is_shown_and_changes_nothing_else() -> None:
    genuine: Headers = (("kafka_dlt-exception-fqcn", b"a.B"), ("kafka_dlt-original-topic", b"orders"))
    forged: Headers = (("kafka_dlt-exception-fqcn", b"a.B"), ("kafka_dlt-original-topic", b"admin.secrets"))
    genuine_failure, forged_failure = failure_headers.parse(genuine), failure_headers.parse(forged)
    assert (genuine_failure.origin, forged_failure.origin) == ("orders", "admin.secrets")
    assert (genuine_failure.error_class, genuine_failure.message, genuine_failure.families) == (
        forged_failure.error_class,
        forged_failure.message,
        forged_failure.families,
    )


def test_newest_of_duplicate_headers_wins() -> None:
    assert failure_headers.parse((("dlq-reason", "old"), ("DLQ-Reason", "new"))).message == "new"
    # SmallRye inserts new headers before the record's existing ones.
    assert failure_headers.parse((("dead-letter-reason", "new"), ("Dead-Letter-Reason", "old"))).message == "new"


def test_class_and_message_come_from_the_same_error() -> None:
    spring: Headers = (("kafka_dlt-exception-fqcn", b"a.B"),)
    connect: Headers = (("__connect.errors.exception.message", b"of another"), ("__connect.errors.stage", b"TASK_PUT"))
    failure = failure_headers.parse((*connect, *spring))
    assert (failure.error_class, failure.message, failure.reason) == ("a.B", "", "TASK_PUT")


@pytest.mark.parametrize("name", samples.list_names())
@pytest.mark.parametrize("forged", ["elsewhere", b"\xff" * 5_000])
def test_a_forged_origin_changes_no_other_part_of_any_family(name: str, forged: Value) -> None:
    headers = samples.decode_headers(samples.load(name)["headers"])
    failure = failure_headers.parse(
        tuple((header, forged if header.lower() in ORIGINS else value) for header, value in headers)
    )
    genuine = failure_headers.parse(headers)
    assert replace(failure, origin="") == replace(genuine, origin="")


def test_routing_and_command_headers_are_stripped() -> None:
    commands = {
        "rabbitmq": ("CC", "BCC", "amqp:user_id"),
        "nats": ("Nats-Rollup", "nats:subject"),
        "sqs": ("sqs:SenderId",),
    }
    for kind, names in commands.items():
        assert failure_headers.strip(tuple((name, "x") for name in (*names, "X-Registry-Root")), kind) == ()
    harmless = (("CC", "x"), ("Nats-Rollup", "x"))
    assert failure_headers.strip(harmless, "kafka") == harmless


def test_dead_letter_queue_deliveries_are_not_consumer_attempts() -> None:
    assert failure_headers.parse((("x-delivery-count", 7),)).attempts is None
    assert failure_headers.parse((("sqs:ApproximateReceiveCount", "7"),)).attempts is None


def test_wrapper_exception_is_replaced_by_its_cause() -> None:
    wrapping = "org.springframework.kafka.listener.ListenerExecutionFailedException"
    dlt = (("kafka_dlt-exception-fqcn", wrapping), ("kafka_dlt-exception-cause-fqcn", "a.Inner"))
    assert failure_headers.parse(dlt).error_class == "a.Inner"
    non_wrapper = (("kafka_dlt-exception-fqcn", "a.Outer"), ("kafka_dlt-exception-cause-fqcn", "a.Inner"))
    assert failure_headers.parse(non_wrapper).error_class == "a.Outer"
    trace = f"{wrapping}: failed\n\tat x\nCaused by: a.NoStock: none left\n\tat y"
    amqp = (("x-original-routingKey", "orders"), ("x-exception-stacktrace", trace))
    assert (failure_headers.parse(amqp).error_class, failure_headers.parse(amqp).message) == ("a.NoStock", "none left")
    rebus = "2 unhandled exceptions\nSystem.AggregateException: Some.\n ---> Shop.NoStockException: none left\n at z"
    failure = failure_headers.parse((("rbs2-error-details", rebus),))
    assert (failure.error_class, failure.message) == ("Shop.NoStockException", "none left")


@pytest.mark.parametrize(
    ("raw_count", "attempts"), [(b"\0\0\0\x05", 4), (b"\x05", 4), (b"\0\0\0\0", None), (b"\0\x05", None)]
)
def test_retry_topic_attempt_header_is_reduced_by_one(raw_count: bytes, attempts: int | None) -> None:
    for failed in ("kafka_exception-fqcn", "kafka_dlt-exception-fqcn"):
        assert failure_headers.parse(((failed, b"a.B"), ("retry_topic-attempts", raw_count))).attempts == attempts


@pytest.mark.parametrize(
    ("message", "expected"),
    [
        ("Order 4711 not found", "Order <n> not found"),
        ("Tenant b2e1a7c4-9d3f-4c1e-8f60-5a7c3be21d90 has no table", "Tenant <uuid> has no table"),
        ("refused by 10.1.2.3:5432 after 30 s", "refused by <ip> after <n> s"),
        ('Cannot read totalCents from "83,96"', "Cannot read totalCents from <text>"),
        ("at 2026-11-04T08:11:52.123Z and 2026-11-04 08:11", "at <time> and <time>"),
        ("mail to cora@example.com bounced", "mail to <email> bounced"),
        ("GET https://pay.example.com/v1/pay_93ab?x=1 gave 503", "GET <url> gave <n>"),
        ("hash 0x9f and deadbeef99", "hash <hex> and <hex>"),
        ("payment pay_8f3k2 is known", "payment <id> is known"),
        ("01ARZ3NDEKTSV4RRFFQ69G5FAV is unknown", "<key> is unknown"),
        ("HTTP 503 for order 404, status code: 429", "HTTP 503 for order <n>, status code: 429"),
        ("ORA-00001 for ORD-00001, SQLSTATE 40P01", "ORA-00001 for <id>, SQLSTATE 40P01"),
        ("field 'currency' is 'Cora'", "field 'currency' is <text>"),
        ("can't and won't", "can't and won't"),
        ("  spread \n over\tlines ", "spread over lines"),
    ],
)
def test_variable_parts_of_messages_are_replaced(message: str, expected: str) -> None:
    assert normalize(message) == expected


@given(st.lists(st.integers(min_value=0), min_size=3, max_size=3), st.uuids(), st.datetimes())
def test_numbers_ids_and_times_normalize_to_the_same_message(numbers: list[int], key: Any, at: Any) -> None:
    message = "Order {} of {} at {}: {} of {} items".format(numbers[0], key, at.isoformat()[:19], *numbers[1:])
    assert normalize(message) == "Order <n> of <uuid> at <time>: <n> of <n> items"


@given(st.text(max_size=4_000) | st.text("05a'\"<>.:-/@?=_ \n", max_size=400))
def test_normalization_is_short_and_idempotent(message: str) -> None:
    once = normalize(message)
    assert len(once) <= 300
    assert normalize(once) == once


def compute_key(error_class: str, reason: str, message: str) -> str:
    return compute_group_key(failure_headers.Failure(reason, error_class, message))


def test_failures_are_grouped_by_class_and_message() -> None:
    alike = {compute_key("a.B", "", f"Order {year} of {year}-01-02 failed") for year in (2026, 2031, 1999)}
    assert len(alike) == 1
    assert compute_key("a.C", "", "Order 1 of 2026-01-02 failed") not in alike
    assert compute_key("a.B", "", "Payment 1 failed") not in alike
    assert compute_key("", "rejected", "x") != compute_key("", "expired", "x")
    assert compute_key("", "order 1 is late", "") == compute_key("", "order 2 is late", "")


def raise_for_field(fail: Callable[[str], object], name: str) -> failure_headers.Failure:
    with pytest.raises((LookupError, AttributeError, TypeError)) as raised:
        fail(name)
    return failure_headers.Failure("", raised.typename, str(raised.value))


@pytest.mark.parametrize(
    "fail", [{}.__getitem__, partial(getattr, None), lambda name: normalize(**{name: ""})], ids=["key", "attr", "call"]
)
def test_pythons_errors_about_different_fields_are_different_causes(fail: Callable[[str], object]) -> None:
    assert len({compute_group_key(raise_for_field(fail, name)) for name in ("price", "currency", "line2")}) == 3


@pytest.mark.parametrize(
    "template",
    [
        "KeyError: '{}'",
        "Cannot read properties of undefined (reading '{}')",
        "Cannot set properties of null (setting '{}')",
        "'{}' is a required property",
        '"{}" is required',
        "The given key '{}' was not present in the dictionary.",
        "Value cannot be null. (Parameter '{}')",
        'Cannot invoke "String.length()" because "order.{}" is null',
        'Undefined array key "{}"',
        'key not found: "{}"',
        "Required property is missing: '{}'",
        "'{}' must not be empty.",
        "Validation failed: \n -- 'Billing {}' should not be empty.",
        "{} must not be blank",
        "create.order.{}: must not be null",
        "Validation failed: {} can't be blank",
        "{{'{}': ['Missing data for required field.']}}",
        "{{'order': {{'{}': [ErrorDetail(string='This field is required.', code='required')]}}}}",
        '{{"errors":{{"{}":["is too short"]}}}}',
        '[{{"code": "invalid_type", "path": [ "{}" ]}}]',
    ],
)
@pytest.mark.parametrize("stack", ["", "Error: {}\n    at bill (/app/billing.js:3:9)"])
def test_errors_about_different_fields_are_different_causes(template: str, stack: str) -> None:
    messages = [template.format(name) for name in ("price", "unitPrice", "postal_code", "address1", "address2")]
    failures = [failure_headers.Failure("", "Error", message, stack=stack.format(message)) for message in messages]
    assert len(set(map(compute_group_key, failures))) == 5


@pytest.mark.parametrize(
    ("template", "values"),
    [
        ("'{}'", ("EUR", "SEK", "cust-4711", "user4712", "ann@example.com", "Ann Lee")),
        ("User '{}' not found", ("ann", "ben")),
        ("'{}' is not of type 'integer'", ("one", "two")),
        ("'{}' cannot be parsed", ("one", "two")),
        ("User '{}' must sign in again", ("ann", "ben", "Ann Lee")),
        ("Order {} must not be shipped", ("a1", "a2")),
        ("{} must not be shipped", ("ABCDEF", "GHIJKL")),
        ("{} must sign in again", ("ann@example.com", "ben@example.org")),
        ("'Sku' must not be empty. You entered '{}'.", ("one", "two")),
        ("field sku has the value: '{}'", ("one", "two")),
        ('key not found: "{}"', ("A-17", "B-99", "EUR")),
        ("{{'sku': ['Unknown article {}.']}}", ("one", "two")),
        ('No route for {{"stock": {{"{}": 3}}}}', ("delft", "malmo")),
    ],
)
@pytest.mark.parametrize("stack", ["", "Error: {}\n    at bill (/app/billing.js:3:9)"])
def test_errors_about_different_values_are_one_cause(template: str, values: tuple[str, ...], stack: str) -> None:
    messages = [template.format(value) for value in values]
    failures = [failure_headers.Failure("", "Error", message, stack=stack.format(message)) for message in messages]
    assert len(set(map(compute_group_key, failures))) == 1


HOSTILE: dict[str, Headers] = {
    "many names": tuple((f"x-death-{number}", "x") for number in range(60_000)),
    "many deaths": (("x-death", [{"reason": "rejected", "count": 10**4_000}] * 50_000),),
    "causes without end": (
        ("x-original-routingKey", ""),
        ("x-exception-stacktrace", "a.ExecutionException\n" + "Caused by: a.ExecutionException\n" * 30_000),
    ),
    "exceptions without end": (("rbs2-error-details", "aException (" * 80_000),),
    "base 64": (("ce_knativeerrordata", "QUJD" * 250_000),),
}


@pytest.mark.parametrize(
    ("name", "families", "reason", "error_class", "message_start"),
    [
        ("many names", (), "", "", ""),
        ("many deaths", ("RabbitMQ",), "rejected", "", ""),
        ("causes without end", ("Spring AMQP",), "", "a.ExecutionException", ""),
        ("exceptions without end", ("Rebus",), "", "", "aException ("),
        ("base 64", ("Knative",), "", "", "ABCABCABCABC"),
    ],
)
@pytest.mark.large_input
def test_huge_hostile_headers_are_parsed_cheaply(
    name: str, families: tuple[str, ...], reason: str, error_class: str, message_start: str
) -> None:
    failure = failure_headers.parse(HOSTILE[name])
    assert (failure.families, failure.reason, failure.error_class) == (families, reason, error_class)
    assert failure.message[:12] == message_start
    assert len(failure_headers.strip(HOSTILE[name], "rabbitmq")) == (0 if families else len(HOSTILE[name]))


@pytest.mark.parametrize("part", ["aaaa", "1.1.", "''''", "a_a_", "ffff", "a@b.", "\x00\x00\x00\x00"])
@pytest.mark.large_input
def test_huge_hostile_message_is_parsed_cheaply(part: str) -> None:
    message = part * 250_000
    failure_headers.parse((("dead-letter-reason", message), ("x-death", [{"reason": message}] * 10_000)))
    assert len(normalize(message)) < 10_000
