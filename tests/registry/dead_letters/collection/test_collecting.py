"""Dead letters are collected from a real stream exactly once, whatever they contain and whichever process is killed."""

import itertools
import json
import threading
from collections.abc import Iterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
import redis
from django.conf import settings
from django.db import connection
from django.test.utils import CaptureQueriesContext
from django.utils import timezone
from hypothesis import given
from hypothesis import strategies as st

from registry.dead_letters import ledger, sources
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.brokers.base import REDIS_FIELDS
from registry.dead_letters.collection import collecting, leases, message_store, parsing, refreshing
from registry.dead_letters.connecting import connections
from registry.dead_letters.content import payloads
from registry.design.record import DesignRecord
from registry.models import (
    DeadLetter,
    DeadLetterGroup,
    DeadLetterSource,
    DepthReading,
    Environment,
    Event,
    GroupHour,
    Integration,
    Payload,
    Person,
    RedriveAttempt,
)
from tests import background, letters
from tests.letters import collect, count_imbalance
from tests.queries import QueryLimit

pytestmark = pytest.mark.quick

TIMEOUT_HEADERS = {
    "dead-letter-exception-class-name": "TimeoutError",
    "dead-letter-reason": "No answer after 2000 ms",
}


@pytest.fixture
def design_document() -> dict[str, Any]:
    return letters.build_document(events=[letters.EVENT])


@pytest.fixture
def stream(approved: Integration, ops: Person) -> DeadLetterSource:
    """An empty Redis stream whose messages are copied."""
    broker = letters.create_broker(Environment.objects.get(slug="production"), url=settings.REDIS_URL)
    return letters.create_source(approved, broker, by=ops, searchable=["customer.email", "region"])


@pytest.fixture
def client() -> Iterator[Any]:
    connection_to_redis = redis.Redis.from_url(settings.REDIS_URL)
    yield connection_to_redis
    connection_to_redis.close()


def put(client: Any, source: DeadLetterSource, *messages: dict[str, Any]) -> None:
    with client.pipeline(transaction=False) as pipe:
        for message in messages:
            pipe.xadd(source.place, message)
        pipe.execute()


def build_orders(count: int) -> list[dict[str, Any]]:
    return [{"body": json.dumps({"order": n}), "message-id": f"id-{n}", **TIMEOUT_HEADERS} for n in range(count)]


def build_message(body: bytes = b"{}", *headers: tuple[str, Any], position: str = "1-1", **more: Any) -> BrokerMessage:
    return BrokerMessage(position, body, headers, **more)


@pytest.mark.long("dead_letters")
def test_large_letters_are_split_across_statements(stream: DeadLetterSource, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(payloads, "MAX_STATEMENT_SIZE", 2_000)
    with CaptureQueriesContext(connection) as captured:
        stored = collect(stream, *(build_message(b"x" * 900, position=f"{number}-1") for number in range(5)))
    assert sum(query["sql"].startswith('INSERT INTO "registry_payload"') for query in captured) == 2
    assert [payloads.decrypt(letter).body for letter in stored] == [b"x" * 900] * 5


def expire_lease(source: DeadLetterSource) -> None:
    DeadLetterSource.objects.filter(pk=source.pk).update(lease_until=timezone.now() - timedelta(seconds=1))


@pytest.mark.long("dead_letters")
def test_letters_are_copied_once_and_stay_in_the_stream(stream: DeadLetterSource, client: Any) -> None:
    put(client, stream, *build_orders(3))
    assert collecting.collect(stream.pk) == 3
    assert collecting.collect(stream.pk) == 0
    put(client, stream, {"body": b"\x00\xff", "dead-letter-exception-class-name": "Late"})
    assert collecting.collect(stream.pk) == 1
    rows = list(DeadLetter.objects.order_by("id"))
    assert [row.wire_id for row in rows[:3]] == ["id-0", "id-1", "id-2"]
    assert rows[3].wire_id.startswith("reg:")
    assert payloads.decrypt(rows[3]) == payloads.PlainPayload(
        b"\x00\xff", (("dead-letter-exception-class-name", b"Late"),)
    )
    stream.refresh_from_db()
    assert (stream.harvested, stream.trouble, stream.lease_until) == (4, "", None)
    assert (client.xlen(stream.place), count_imbalance()) == (4, 0)


@pytest.mark.long("dead_letters")
def test_many_letters_are_collected_in_several_runs(stream: DeadLetterSource, client: Any) -> None:
    put(client, stream, *build_orders(1_200))
    assert collecting.collect(stream.pk, limit=600) == 1_000
    assert background.collect_all(limit=600) == 200
    assert DeadLetterGroup.objects.values_list("letters", flat=True).get() == 1_200


@pytest.mark.slow
def test_batch_uses_a_fixed_number_of_queries(stream: DeadLetterSource) -> None:
    reader = leases.claim(stream.pk)
    assert reader is not None
    batch = [build_message(b'{"order": 1}', position=f"{n}-1", message_id=f"id-{n}") for n in range(500)]
    with QueryLimit(20):
        message_store.store(reader, batch)


def test_letters_with_the_same_cause_form_a_group(stream: DeadLetterSource) -> None:
    early, late = datetime(2026, 1, 1, tzinfo=UTC), datetime(2026, 2, 1, tzinfo=UTC)
    collect(stream, build_message(b"1", ("dead-letter-exception-class-name", "E"), position="1-1", placed_at=late))
    collect(
        stream,
        build_message(b"2", ("dead-letter-exception-class-name", "E"), position="1-2", placed_at=early),
        build_message(b"3", ("dead-letter-exception-class-name", "F"), position="1-3", placed_at=late),
    )
    groups = DeadLetterGroup.objects.order_by("error_class").values_list(
        "error_class", "letters", "first_at", "last_at"
    )
    assert list(groups) == [("E", 2, early, late), ("F", 1, late, late)]


def test_letters_are_counted_once_in_their_hour_of_failure(stream: DeadLetterSource) -> None:
    now = timezone.now()
    hour = now.replace(minute=0, second=0, microsecond=0)
    lately = [build_message(b"1", position=f"1-{n}", placed_at=hour - timedelta(minutes=30)) for n in range(3)]
    collect(stream, *lately, build_message(b"2", position="2-1", placed_at=now - timedelta(days=15)))
    collect(stream, *lately, build_message(b"3", position="3-1", placed_at=hour - timedelta(minutes=1)))
    assert list(GroupHour.objects.values_list("hour", "letters")) == [(hour - timedelta(hours=1), 4)]
    collecting.prune(at=now + timedelta(days=15))
    assert not GroupHour.objects.exists()


def test_next_reader_resumes_after_a_killed_readers_commit(stream: DeadLetterSource, client: Any) -> None:
    put(client, stream, *build_orders(4))
    reader = leases.claim(stream.pk)
    assert reader is not None
    with connections.open(stream.broker, stream.place) as broker:
        looked = broker.peek("", 3)
        message_store.store(reader, looked.messages, cursor=looked.cursor)
    assert collecting.collect(stream.pk) == 0
    expire_lease(stream)
    assert collecting.collect(stream.pk) == 1
    assert (DeadLetter.objects.count(), count_imbalance()) == (4, 0)


def test_reader_with_an_expired_lease_writes_nothing(stream: DeadLetterSource, client: Any) -> None:
    put(client, stream, *build_orders(4))
    slow = leases.claim(stream.pk)
    assert slow is not None
    expire_lease(stream)
    assert collecting.collect(stream.pk) == 4
    with pytest.raises(leases.LostLease):
        message_store.store(slow, [build_message(position="9-9")], cursor="0-1")
    stream.refresh_from_db()
    assert (stream.harvested, DeadLetter.objects.count(), count_imbalance()) == (4, 4, 0)
    assert stream.cursor != "0-1"


def test_reader_writes_nothing_after_the_mode_changes(stream: DeadLetterSource, ada: Person) -> None:
    reader = leases.claim(stream.pk)
    assert reader is not None
    sources.change_mode(stream, "counts", by=ada)
    with pytest.raises(leases.LostLease):
        message_store.store(reader, [build_message()])
    assert collecting.collect(stream.pk) == 0


def test_mask_added_during_a_read_applies_to_the_batch(stream: DeadLetterSource, ada: Person) -> None:
    reader = leases.claim(stream.pk)
    assert reader is not None
    options: Any = {"retention_days": 7, "max_redrives": 3, "unknown_policy": "", "returns_within_seconds": 60}
    sources.change(stream, masked=["customer"], searchable=["region"], by=ada, **options)
    body = b'{"customer": {"email": "cora@example.com"}, "region": "eu"}'
    message_store.store(reader, [build_message(body)])
    assert (DeadLetter.objects.get().facts, bool(reader.design.mask)) == ({"region": "eu"}, True)


@pytest.mark.long("dead_letters")
@pytest.mark.django_db(transaction=True)
def test_concurrent_readers_collect_each_letter_once(stream: DeadLetterSource, client: Any) -> None:
    put(client, stream, *build_orders(1_100))
    counts: list[int] = []

    def work() -> None:
        try:
            counts.append(collecting.collect(stream.pk, limit=100))
        finally:
            connection.close()

    workers = [threading.Thread(target=work) for _ in range(4)]
    for worker in workers:
        worker.start()
    for worker in workers:
        worker.join()
    counts.append(collecting.collect(stream.pk))
    assert sum(counts) == DeadLetter.objects.count() == 1_100
    assert count_imbalance() == 0


def test_known_messages_are_not_collected_again(stream: DeadLetterSource, client: Any) -> None:
    put(client, stream, *build_orders(2))
    collecting.collect(stream.pk)
    DeadLetterSource.objects.update(cursor="")
    assert collecting.collect(stream.pk) == 0
    assert (DeadLetterGroup.objects.get().letters, Payload.objects.count(), count_imbalance()) == (2, 2, 0)


def test_unreachable_broker_is_reported_and_blocks_no_other_source(
    stream: DeadLetterSource, client: Any, ops: Person
) -> None:
    unreachable = letters.create_source(
        letters.get_integration(stream), letters.create_broker(stream.broker.environment), by=ops
    )
    put(client, stream, *build_orders(1))
    assert background.collect_all() == 1
    unreachable.refresh_from_db()
    assert unreachable.trouble.startswith("Redis is not responding")
    assert (unreachable.lease_until, unreachable.looked_at is not None) == (None, True)


@pytest.mark.long("dead_letters")
def test_source_is_marked_fully_read_only_at_its_end_without_errors(
    stream: DeadLetterSource, client: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    DeadLetterSource.objects.update(read_through_at=None)

    def get_read_through_at() -> datetime | None:
        stream.refresh_from_db()
        return stream.read_through_at

    put(client, stream, *build_orders(600))
    assert collecting.collect(stream.pk, limit=500) == 500
    assert get_read_through_at() is None, "there is more"
    began = timezone.now()
    keep, stored_at = message_store.store, []

    def record_time_and_store(*args: Any, **kwargs: Any) -> message_store.StoredBatch:
        stored_at.append(timezone.now())
        return keep(*args, **kwargs)

    monkeypatch.setattr(message_store, "store", record_time_and_store)
    assert collecting.collect(stream.pk) == 100
    through = get_read_through_at()
    assert through
    assert began <= through <= stored_at[0], "what dies while it is read may lie behind"
    type(stream.broker).objects.update(url="redis://127.0.0.1:1/0")
    collecting.collect(stream.pk)
    assert (get_read_through_at(), stream.trouble != "") == (through, True)


def test_messages_trimmed_before_collection_are_reported(stream: DeadLetterSource, client: Any) -> None:
    put(client, stream, *build_orders(3))
    collecting.collect(stream.pk)
    client.xtrim(stream.place, maxlen=0, approximate=False)
    put(client, stream, *build_orders(2))
    collecting.collect(stream.pk)
    stream.refresh_from_db()
    assert stream.skipped_at is not None


def fill_new_stream(client: Any, source: DeadLetterSource, *bodies: str) -> None:
    """Fill a new stream whose IDs start at 1."""
    client.delete(source.place)
    for number, body in enumerate(bodies, 1):
        client.xadd(source.place, {"body": body}, f"{number}-0")


@pytest.mark.slow
def test_recreated_stream_is_read_from_the_start_and_reported(stream: DeadLetterSource, client: Any) -> None:
    for number, count in enumerate((3, 2, 5), 1):
        fill_new_stream(client, stream, *[f"log {number}, {n}" for n in range(count)])
        assert collecting.collect(stream.pk) == count
        assert collecting.collect(stream.pk) == 0
    stream.refresh_from_db()
    assert (stream.generation, stream.harvested, stream.trouble, stream.skipped_at) == (2, 10, "", None)
    assert stream.made_anew_at is not None
    assert DeadLetter.objects.values("identity").distinct().count() == 10
    assert [json.loads(event_data)["generation"] for event_data in list_event_data("source.made_anew")] == [1, 2]
    assert count_imbalance() == 0


def list_event_data(kind: str) -> list[str]:
    return list(Event.objects.filter(kind=kind).order_by("pk").values_list("data", flat=True))


def test_rewound_stream_yields_no_duplicates(stream: DeadLetterSource, client: Any) -> None:
    fill_new_stream(client, stream, "one", "two", "three", "four")
    assert collecting.collect(stream.pk) == 4
    fill_new_stream(client, stream, "one", "two", "another")
    assert collecting.collect(stream.pk) == 1
    fill_new_stream(client, stream, "one")
    assert collecting.collect(stream.pk) == 0
    stream.refresh_from_db()
    assert (stream.generation, stream.harvested, count_imbalance()) == (2, 5, 0)


def test_recreated_stream_does_not_restore_discarded_or_expired_letters(stream: DeadLetterSource, client: Any) -> None:
    fill_new_stream(client, stream, "one", "two", "three")
    assert collecting.collect(stream.pk) == 3
    first, second, third = DeadLetter.objects.order_by("pk")
    for letter, state in ((first, "discarded"), (second, "expired"), (third, "discarded")):
        assert ledger.move(letter, state)
        payloads.delete([letter.pk])
    fill_new_stream(client, stream, "one", "two", "another")
    DeadLetterSource.objects.update(cursor="9-0 gone")
    assert collecting.collect(stream.pk) == 1, "one of another size is another"
    stream.refresh_from_db()
    assert (stream.generation, count_imbalance()) == (1, 0)


def test_cursor_without_a_fingerprint_is_upgraded(stream: DeadLetterSource, client: Any) -> None:
    fill_new_stream(client, stream, "one", "two")
    collecting.collect(stream.pk)
    DeadLetterSource.objects.update(cursor="2-0")
    assert collecting.collect(stream.pk) == 0
    fill_new_stream(client, stream, "other", "bodies")
    assert collecting.collect(stream.pk) == 2


def test_changed_redis_address_restarts_reading_without_duplicates(
    stream: DeadLetterSource, client: Any, ada: Person
) -> None:
    fill_new_stream(client, stream, "one", "two", "three")
    assert collecting.collect(stream.pk) == 3
    reader = leases.claim(stream.pk)
    assert reader is not None
    client.xdel(stream.place, "3-0")
    client.xadd(stream.place, {"body": "four"}, "4-0")
    broker = stream.broker
    same: dict[str, Any] = {
        "slug": broker.slug,
        "environment": broker.environment,
        "kind": broker.kind,
        "by": ada,
        "broker": broker,
    }
    connections.save(url=broker.url, credentials="env:BROKER_X", **same)
    connections.save(url=broker.url, **same)
    stream.refresh_from_db()
    assert (stream.generation, stream.fence) == (0, reader.fence)
    connections.save(url="redis://elsewhere.example.com:6379/0", **same)
    connections.save(url=broker.url, **same)
    with pytest.raises(leases.LostLease):
        message_store.store(reader, [build_message()])
    assert collecting.collect(stream.pk) == 1
    stream.refresh_from_db()
    assert (stream.generation, stream.made_anew_at, stream.harvested) == (1, None, 4)


def test_depths_are_counted_once_a_minute_without_collecting(
    stream: DeadLetterSource, client: Any, ops: Person
) -> None:
    letters.create_source(letters.get_integration(stream), letters.create_broker(stream.broker.environment))
    put(client, stream, *build_orders(3))
    assert [background.count_depths() for _ in range(2)] == [1, 1]
    stream.refresh_from_db()
    assert (stream.depth, stream.harvested) == (3, 0)
    assert stream.oldest_at is not None
    assert set(DepthReading.objects.values_list("messages", flat=True)) == {3}


# --- what a letter is read as ------------------------------------------------------------------------------------


def build_event(**fields: Any) -> bytes:
    return json.dumps({"specversion": "1.0", "id": "e-1", "type": letters.TYPE, "data": {"order": 1}} | fields).encode()


def test_ids_types_keys_and_facts_are_read_from_body_or_headers(stream: DeadLetterSource) -> None:
    structured_event = build_event(data={"order": 1, "tenant": "t-1", "customer": {"email": "a@example.com"}})
    headers = (("ce_id", b"e-2"), ("ce_type", "x"), ("tenant", "t-2"), ("Region", "eu"), ("content-type", "text/plain"))
    first, second = collect(
        stream, build_message(structured_event), build_message(b'{"tenant": "t-3"}', *headers, position="1-2")
    )
    assert (first.wire_id, first.event_type, first.ordering_key) == ("e-1", letters.TYPE, "t-1")
    assert first.facts == {"customer.email": "a@example.com"}
    assert (second.wire_id, second.event_type, second.ordering_key) == ("e-2", "x", "t-2")
    assert (second.facts, second.content_type) == ({"region": "eu"}, "text/plain")


def test_event_type_falls_back_to_library_headers(stream: DeadLetterSource) -> None:
    fault = (("MT-Reason", "fault"), ("MT-Fault-MessageType", "Orders.Placed"))
    rebus = (("rbs2-error-details", "x"), ("rbs2-msg-type", "Orders.Placed, Orders"), ("ce_type", "order.placed"))
    first, second = collect(stream, build_message(b"{}", *fault), build_message(b"{}", *rebus, position="1-2"))
    assert (first.event_type, second.event_type) == ("Orders.Placed", "order.placed")


def test_broker_key_is_the_ordering_key_unless_the_topic_is_unordered(stream: DeadLetterSource) -> None:
    first, second = collect(stream, build_message(key=b"k-1"), build_message(key=b"\xff\x00", position="1-2"))
    assert (first.ordering_key, second.ordering_key) == ("k-1", "0xff00")
    assert payloads.decrypt(second).key == b"\xff\x00"
    unordered = parsing.TopicDesign(is_ordered=False)
    letter = parsing.build_dead_letter(stream, build_message(key=b"k"), unordered, at=timezone.now(), attempt=None)
    assert letter.ordering_key == ""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "headers", "problem"),
    [
        (build_event(), (), ""),
        (build_event(data={"order": "one"}), (), "$.order: 'one' is not of type 'integer'"),
        (build_event(data={}), (), "$: 'order' is a required property"),
        (b'{"order": 1}', (("ce_type", letters.TYPE),), ""),
        (b"not json", (("ce_type", letters.TYPE),), "The body is not JSON: line 1, column 1: expecting value"),
        (build_event(type="other"), (), None),
        (b'{"order": 1}', (), ""),
        (b'{"order": "12"}', (), "$.order: '12' is not of type 'integer'"),
        (b'{"order": "12"}', (("x-registry-topic", "refunds.events"),), None),
        (b'{"order": "12"}', ((REDIS_FIELDS, "It has no field data."),), None),
        (b'{"pattern": "placed", "data": {"order": 1}}', (), None),
        (build_event(data="x" * 1_000_000), (("ce_type", letters.TYPE),), None),
    ],
)
def test_bodies_are_validated_against_their_event_schema(
    stream: DeadLetterSource, body: bytes, headers: tuple[tuple[str, str], ...], problem: str | None
) -> None:
    stream.place_kind = "data"
    stream.save()
    [letter] = collect(stream, build_message(body, *headers))
    assert letter.schema_problem == problem


@pytest.mark.parametrize(
    ("events", "is_checked"),
    [
        ([{}], True),
        ([{"type": None, "envelope": "none"}], True),
        ([{}, {"name": "refund.PAID", "type": "refund", "topic": "refunds.events"}], True),
        ([{}, {"name": "order.PAID", "type": "paid", "data_schema": None}], False),
        ([{"topic": "refunds.events"}], False),
        ([{"topic": None}], False),
        ([{}, {"name": "order.PAID", "type": "paid", "topic": None}], False),
        ([{"media_type": "application/xml"}], False),
    ],
)
def test_plain_json_is_only_checked_if_its_topic_has_one_event(
    stream: DeadLetterSource, events: list[dict[str, Any]], is_checked: bool
) -> None:
    stream.place_kind = "data"
    topics = [{"name": "orders.events"}, {"name": "refunds.events"}]
    events = [letters.EVENT | {"topic": "orders.events"} | changes for changes in events]
    record = DesignRecord.model_validate({"events": events, "topics": topics})
    design = parsing.TopicDesign.from_record(record, stream.topic)
    message = build_message(b'{"order": "12"}')
    letter = parsing.build_dead_letter(stream, message, design, at=timezone.now(), attempt=None)
    assert letter.schema_problem == ("$.order: '12' is not of type 'integer'" if is_checked else None)


def test_message_in_an_envelope_is_checked_once_the_mapping_opens_it(stream: DeadLetterSource) -> None:
    stream.place_kind = "data"
    stream.save()
    [letter] = collect(stream, build_message(b'{"error": "Timeout", "original": {"order": 1}}'))
    assert letter.schema_problem == "$: 'order' is a required property"
    DeadLetterSource.objects.filter(pk=stream.pk).update(original_message_field="$.original")
    stream.letters.update(is_stale=True)
    refreshing.refresh_all()
    letter.refresh_from_db()
    assert letter.schema_problem == ""


def test_schema_problem_does_not_quote_a_masked_body(stream: DeadLetterSource) -> None:
    DeadLetterSource.objects.filter(pk=stream.pk).update(masked=["order"])
    stream.refresh_from_db()
    [letter] = collect(stream, build_message(build_event(data={"order": "ann@example.com"})))
    assert letter.schema_problem == "$.order: does not match “type” of the schema"
    [letter] = collect(
        stream,
        build_message(b'{"ann@example.com": 1, "ann@example.com": 2}', ("ce_type", letters.TYPE), position="2-1"),
    )
    assert letter.schema_problem == "The body is not JSON."


def test_letters_with_extreme_timestamps_are_stored(stream: DeadLetterSource) -> None:
    now = timezone.now()
    future, ancient = collect(
        stream,
        build_message(placed_at=datetime(9999, 12, 31, tzinfo=UTC)),
        build_message(placed_at=datetime(1, 1, 1, tzinfo=UTC), position="1-2"),
    )
    assert now <= future.died_at <= timezone.now()
    assert ancient.died_at == datetime(1, 1, 1, tzinfo=UTC)


ANY_TEXT = st.text(st.characters(exclude_categories=()), max_size=40)
VALUES = st.recursive(
    st.none()
    | st.booleans()
    | st.integers()
    | st.floats(allow_nan=False)
    | ANY_TEXT
    | st.binary(max_size=40)
    | st.datetimes(timezones=st.just(UTC)),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(ANY_TEXT, inner, max_size=3),
    max_leaves=5,
)
NAMES = ANY_TEXT | st.sampled_from(
    [
        *("ce_id", "ce_type", "content-type", "x-registry-attempt", "x-registry-root", "tenant", "region", "x-death"),
        *(
            "dead-letter-exception-class-name",
            "error-message",
            "kafka_dlt-exception-fqcn",
            "x-first-death-reason",
            "x-original-topic",
        ),
    ]
)
BODIES = st.binary(max_size=200) | st.recursive(
    st.none() | st.booleans() | st.integers() | ANY_TEXT,
    lambda inner: (
        st.lists(inner, max_size=3)
        | st.dictionaries(
            ANY_TEXT | st.sampled_from(["specversion", "id", "type", "data", "tenant"]), inner, max_size=4
        )
    ),
    max_leaves=8,
).map(lambda value: json.dumps(value).encode())
PLACES = itertools.count(1)
MESSAGES = st.builds(
    BrokerMessage,
    position=st.builds(lambda: f"{next(PLACES)}-0"),
    body=BODIES,
    headers=st.lists(st.tuples(NAMES, VALUES), max_size=4).map(tuple),
    key=st.none() | st.binary(max_size=400),
    message_id=ANY_TEXT | st.just("x" * 600),
    placed_at=st.none() | st.datetimes(timezones=st.just(UTC)),
    partition=st.just("") | ANY_TEXT,
)


@pytest.mark.long("dead_letters")
@given(st.lists(MESSAGES, min_size=1, max_size=8))
def test_any_message_becomes_a_letter_with_unchanged_bytes(
    stream: DeadLetterSource, messages: list[BrokerMessage]
) -> None:
    rows = collect(stream, *messages)
    assert len(rows) == len(messages)
    for row, message in zip(rows, messages, strict=True):
        opened = payloads.decrypt(row)
        assert (opened.body, opened.key, len(opened.headers)) == (message.body, message.key, len(message.headers))
        assert [name for name, _ in opened.headers if name.isascii()] == [n for n, _ in message.headers if n.isascii()]
    assert count_imbalance() == 0


@pytest.mark.slow
@pytest.mark.parametrize(
    "value",
    [
        *({"b64": "x"}, {"at": "2026-01-01"}, {"table": {"at": "x"}}, {"at": {"b64": b"\x00"}}, [b"\xff", 1.5, None]),
        *(datetime(2026, 1, 1, tzinfo=UTC), {"a": {"b": [True, {"at": "z"}]}}, "a\x00\ud800", 2**70),
    ],
)
def test_headers_survive_a_round_trip(stream: DeadLetterSource, value: Any) -> None:
    [letter] = collect(stream, build_message(b"", ("name", value), ("name", "twice")))
    assert payloads.decrypt(letter).headers == (("name", value), ("name", "twice"))


# --- letters that came back --------------------------------------------------------------------------------------


@pytest.fixture
def attempt(stream: DeadLetterSource, ops: Person) -> RedriveAttempt:
    """The confirmed attempt of a redriven message."""
    return letters.create_redrive_attempt(letters.create_letter(stream, wire_id="id-1"), by=ops)


def build_returned_message(attempt: RedriveAttempt, name: str = "x-registry-attempt", **fields: Any) -> BrokerMessage:
    headers = ((name, str(attempt.pk).encode()), ("x-registry-root", str(attempt.letter_id).encode()))
    return build_message(b"{}", *headers, **{"message_id": "id-1", "position": "5-1"} | fields)


def test_returned_letter_is_a_new_row_in_the_same_lineage(stream: DeadLetterSource, attempt: RedriveAttempt) -> None:
    [letter] = collect(stream, build_returned_message(attempt, "X-Registry-Attempt"))
    assert (letter.parent, letter.root, letter.redrive_count, letter.state) == (
        attempt.letter,
        attempt.letter,
        1,
        "open",
    )
    assert DeadLetter.objects.get(pk=attempt.letter_id).state == "returned"
    assert collect(stream, build_returned_message(attempt)) == []
    assert count_imbalance() == 0


def test_letter_that_returns_too_often_is_parked(stream: DeadLetterSource, attempt: RedriveAttempt) -> None:
    DeadLetterSource.objects.update(max_redrives=1)
    stream.refresh_from_db()
    [letter] = collect(stream, build_returned_message(attempt))
    assert (letter.state, letter.why) == ("parked", "It was sent again once.")
    assert letter.moves.get().became == "parked"


def test_consumed_returned_letter_is_identified_by_its_attempt(
    stream: DeadLetterSource, attempt: RedriveAttempt
) -> None:
    DeadLetterSource.objects.update(mode="consume")
    stream.refresh_from_db()
    [letter] = collect(stream, build_returned_message(attempt), build_returned_message(attempt))
    assert (letter.id_kind, letter.identity) == ("attempt", f"attempt:{attempt.pk}")
    [other] = collect(stream, build_returned_message(attempt, mark="another death"))
    assert (other.identity, other.parent) == (f"attempt:{attempt.pk}/another death", attempt.letter)


@pytest.mark.slow
def test_identical_repeat_failure_is_parked_not_lost(stream: DeadLetterSource, ops: Person) -> None:
    """This consumer only writes its own headers, so the ID, body and error are the same as in the first failure."""
    DeadLetterSource.objects.update(mode="consume")
    stream.refresh_from_db()
    bare = build_message(b"{}", ("error", "Timeout"), message_id="id-1", mark="same")
    [first] = collect(stream, bare)
    assert collect(stream, bare) == [], "given back, and not sent since"
    attempt = letters.create_redrive_attempt(first, by=ops)
    [second] = collect(stream, bare, bare)
    assert (second.state, second.parent, second.root, second.redrive_count) == ("parked", first, first, 1)
    assert second.why.startswith("It was in the queue again, unchanged")
    attempt.refresh_from_db()
    first.refresh_from_db()
    assert (attempt.state, attempt.item.came_back, first.state) == ("returned", True, "returned")
    assert collect(stream, bare) == []
    assert ledger.move(second, "open")
    second_attempt = letters.create_redrive_attempt(second, by=ops)
    [third] = collect(stream, bare)
    assert (third.parent, third.root, third.identity) == (second, first, f"attempt:{second_attempt.pk}/same")
    assert count_imbalance() == 0


@pytest.mark.parametrize(("kind", "state"), [("rabbitmq", "refused"), ("sqs", "confirmed")])
def test_message_is_a_duplicate_if_unsent_or_identified_by_the_broker(
    stream: DeadLetterSource, ops: Person, kind: str, state: str
) -> None:
    DeadLetterSource.objects.update(mode="consume")
    type(stream.broker).objects.update(kind=kind)
    bare = build_message(b"{}", message_id="id-1")
    [first] = collect(stream, bare)
    letters.create_redrive_attempt(first, by=ops, state=state)
    assert collect(stream, bare) == []


@pytest.mark.slow
@pytest.mark.parametrize("forged", ["0", "-1", "1e3", "9" * 30, "\u0663", "nobody's", ""])
def test_forged_attempt_header_creates_no_lineage(
    stream: DeadLetterSource, attempt: RedriveAttempt, forged: str
) -> None:
    other_id = build_returned_message(attempt, message_id="id-2")
    no_number = build_message(b"{}", ("x-registry-attempt", forged), position="5-2", message_id="id-3")
    for letter in collect(stream, other_id, no_number):
        assert (letter.parent, letter.redrive_count) == (None, 0)
    assert DeadLetter.objects.get(pk=attempt.letter_id).state == "published"


def test_headers_copied_to_another_message_make_no_lineage(stream: DeadLetterSource, attempt: RedriveAttempt) -> None:
    """The other message has its own ID, or no ID and another body. Many programs copy the headers of the message they
    process.
    """
    copied = build_returned_message(attempt, message_id="")
    other, original = replace(copied, body=b'{"order": 2}'), replace(copied, body=b'{"order": 1}', position="5-2")
    [stranger] = collect(stream, other)
    assert (stranger.parent, DeadLetter.objects.get(pk=attempt.letter_id).state) == (None, "published")
    [back] = collect(stream, original)
    assert (back.parent, DeadLetter.objects.get(pk=attempt.letter_id).state) == (attempt.letter, "returned")


def test_attempt_headers_from_another_source_are_ignored(stream: DeadLetterSource, attempt: RedriveAttempt) -> None:
    elsewhere = letters.create_source(letters.get_integration(stream), stream.broker, by=stream.consented_by)
    [letter] = collect(elsewhere, build_returned_message(attempt))
    assert (letter.parent, letter.redrive_count) == (None, 0)
    assert letter.why == "Its headers name a redrive attempt that does not exist for this source."
    attempt.refresh_from_db()
    assert (attempt.state, DeadLetter.objects.get(pk=attempt.letter_id).state) == ("confirmed", "published")


# --- retention ---------------------------------------------------------------------------------------------------


def test_retention_deletes_payloads_and_keeps_rows(stream: DeadLetterSource, ops: Person) -> None:
    State = DeadLetter.State
    old = timezone.now() - timedelta(days=31)
    states = [State.OPEN, State.PARKED, State.ARCHIVED, State.QUEUED, State.DISCARDED]
    facts = {"region": "eu"}
    rows = [letters.create_letter(stream, harvested_at=old, facts=facts) for _ in states]
    fresh = letters.create_letter(stream, facts=facts)
    for row, state in zip(rows[1:], states[1:], strict=True):
        assert ledger.move(row, state, by=ops, at=old)
    assert collecting.prune() == 3
    assert collecting.prune() == 0
    became = list(DeadLetter.objects.order_by("id").values_list("state", "facts"))
    assert became == [("open", facts), *[("expired", {})] * 2, ("queued", facts), ("discarded", {}), ("open", facts)]
    assert set(Payload.objects.values_list("letter_id", flat=True)) == {rows[0].pk, rows[3].pk, fresh.pk}
    assert rows[1].moves.order_by("-version")[0].why == "Its retention period of 30 days is over."


def test_old_depth_readings_are_pruned(stream: DeadLetterSource) -> None:
    now = timezone.now()
    for days in (1, 15):
        DepthReading.objects.create(source=stream, minute=now - timedelta(days=days), messages=1)
    collecting.prune()
    assert DepthReading.objects.count() == 1
