"""The common behaviour of all broker modules, tested with real brokers."""

from collections.abc import Iterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from struct import pack

import pytest

from registry.dead_letters import failure_headers
from registry.dead_letters.brokers import (
    BROKERS,
    Broker,
    BrokerError,
    BrokerMessage,
    Headers,
    Mode,
    NoSuchQueue,
    OutgoingMessage,
    QueueAddress,
    QueueBusy,
    SendStatus,
    Unreachable,
    UnsupportedOperation,
    Value,
    connect,
    kafka,
    rabbitmq,
    to_text,
)
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.broker_kinds import QUEUES, WORLDS
from tests.registry.dead_letters.brokers.worlds import (
    KafkaWorld,
    Message,
    RabbitWorld,
    SqsWorld,
    World,
    wait_until,
)

pytestmark = pytest.mark.brokers

LOGS = ["redis-streams", "nats", "kafka", "rabbitmq-stream"]
BOUNDED = ["kafka", "rabbitmq-quorum", "rabbitmq-classic", "rabbitmq-stream"]
"""The brokers whose modules limit a batch to MAX_BYTES."""
HEADERS: list[tuple[str, Value]] = [
    ("", "no name"),
    (" ", "x"),
    ("nul\0", "x"),
    ("lines\r\n", "x"),
    ("größe", "x"),
    ("nothing", None),
    ("empty", ""),
    ("yes", True),
    ("bytes", b"\xff\x00\r\n"),
    ("table", {"list": [1, {"deep": b"\xff"}], "none": None}),
    ("infinite", float("inf")),
    ("large", 2**80),
    ("long ago", datetime(1, 1, 1, tzinfo=UTC)),
    ("lines", "one\r\ntwo"),
    ("long", "x" * 100_000),
    ("body", "of a header"),
]


def pack_properties(flags: int, *values: bytes) -> bytes:
    """Encode the properties of an AMQP message."""
    return pack(">H", flags) + b"".join(values)


def pack_table(*items: bytes) -> bytes:
    return pack(">I", len(b"".join(items))) + b"".join(items)


HOSTILE = b"\x00\xff\xfe not text \r\n \xe2\x80\xae"


@pytest.fixture
def world(urls: dict[object, str], request: pytest.FixtureRequest) -> Iterator[World]:
    world_class, server = WORLDS[request.param]
    broker_world = world_class(urls[server])
    yield broker_world
    broker_world.close()


@pytest.fixture
def opened(world: World) -> Iterator[list[Broker]]:
    connections: list[Broker] = []
    yield connections
    for broker in connections:
        broker.close()


@pytest.fixture
def place(world: World) -> QueueAddress:
    return world.place()


def open_broker(world: World, place: QueueAddress, opened: list[Broker]) -> Broker:
    broker = connect(world.broker, place)
    opened.append(broker)
    return broker


def build_messages(count: int) -> list[Message]:
    return [(f"body {n}".encode(), (("reason", f"no {n}"),), None, f"id-{n}") for n in range(count)]


def list_bodies(messages: tuple[BrokerMessage, ...] | list[BrokerMessage]) -> list[bytes]:
    return [message.body for message in messages]


everywhere = pytest.mark.parametrize("world", WORLDS, indirect=True)
logs = pytest.mark.parametrize("world", LOGS, indirect=True)
queues = pytest.mark.parametrize("world", QUEUES, indirect=True)


def test_every_broker_is_tried() -> None:
    assert {world_class.broker for world_class, _ in WORLDS.values()} == set(BROKERS)


@everywhere
def test_depth_counts_the_messages(world: World, place: QueueAddress, opened: list[Broker]) -> None:
    broker = open_broker(world, place, opened)
    assert broker.measure_depth(reads=True).messages == 0
    world.put(place, *build_messages(7))
    assert broker.measure_depth(reads=True).messages == 7


@pytest.mark.long("brokers")
@everywhere
def test_repeated_counts_leave_the_broker_unchanged(world: World, place: QueueAddress, opened: list[Broker]) -> None:
    world.put(place, *build_messages(world.many))
    before = world.state(place)
    broker = open_broker(world, place, opened)
    counts = {broker.measure_depth().messages for _ in range(100)}
    if place.kind == "stream":
        # RabbitMQ updates its message counts every five seconds.
        assert all(count is None or count <= world.many for count in counts)
        wait_until(lambda: broker.measure_depth().messages == world.many)
    else:
        assert counts == {world.many}
    assert {broker.measure_depth(reads=True).messages for _ in range(3)} == {world.many}
    assert world.state(place) == before
    if not world.is_log:
        assert world.read_deliveries(place) == {(False, 0)}


@pytest.mark.parametrize("world", ["redis-streams", "nats", "kafka"], indirect=True)
def test_log_reports_the_time_of_its_oldest_message(world: World, place: QueueAddress, opened: list[Broker]) -> None:
    broker = open_broker(world, place, opened)
    assert broker.measure_depth(reads=True).oldest_at is None
    since = datetime.now(UTC)
    world.put(place, *build_messages(1))
    until = datetime.now(UTC)
    world.put(place, *[(b"later", (), f"key {n}".encode(), "") for n in range(20)])
    oldest_at = broker.measure_depth(reads=True).oldest_at
    assert oldest_at is not None
    # Some brokers truncate times to milliseconds.
    assert since - timedelta(milliseconds=1) <= oldest_at <= until
    assert broker.measure_depth().oldest_at == (None if world.broker == "kafka" else oldest_at)


@everywhere
def test_message_with_only_a_body_is_read(world: World, place: QueueAddress, opened: list[Broker]) -> None:
    world.put_bare(place, b"bare")
    broker = open_broker(world, place, opened)
    [message] = broker.peek("", 5).messages if world.is_log else take_messages(broker)
    assert message.body == b"bare"


@pytest.mark.long("brokers")
@logs
def test_repeated_reads_leave_the_log_unchanged(world: World, place: QueueAddress, opened: list[Broker]) -> None:
    world.put(place, *build_messages(1_000))
    before = world.state(place)
    broker = open_broker(world, place, opened)
    assert list_bodies(broker.peek("", 2_000).messages) == [f"body {n}".encode() for n in range(1_000)]
    cursor, received = "", list[bytes]()
    for _ in range(100):
        page = broker.peek(cursor, world.stride)
        received += list_bodies(page.messages)
        cursor = page.cursor if len(received) % 1_000 else ""
    assert received == [f"body {n}".encode() for n in range(1_000)] * (world.stride // 10)
    assert world.state(place) == before


@logs
def test_reading_resumes_at_the_cursor(world: World, place: QueueAddress, opened: list[Broker]) -> None:
    world.put(place, *build_messages(5))
    first = open_broker(world, place, opened).peek("", 3)
    again = open_broker(world, place, opened).peek(first.cursor, 10)
    end = open_broker(world, place, opened).peek(again.cursor, 10)
    assert list_bodies([*first.messages, *again.messages]) == [f"body {n}".encode() for n in range(5)]
    assert (end.messages, end.cursor) == ((), again.cursor)
    assert not (again.is_recreated or again.skipped or end.is_recreated or end.skipped)
    world.put(place, (b"later", (), None, ""))
    assert list_bodies(open_broker(world, place, opened).peek(end.cursor, 10).messages) == [b"later"]
    assert len({message.identify(Mode.CURSOR) for message in (*first.messages, *again.messages)}) == 5


@pytest.mark.parametrize("world", ["redis-streams", "nats"], indirect=True)
def test_unread_deleted_messages_are_reported_as_skipped(
    world: World, place: QueueAddress, opened: list[Broker]
) -> None:
    world.put(place, *build_messages(6))
    broker = open_broker(world, place, opened)
    seen = broker.peek("", 2)
    assert not seen.skipped
    world.drop_first(place, 1)
    assert not broker.peek(seen.cursor, 2).skipped
    world.drop_first(place, 3)
    late = broker.peek(seen.cursor, 10)
    assert (late.skipped, list_bodies(late.messages)) == (True, [b"body 4", b"body 5"])


@pytest.mark.parametrize("world", ["nats", "kafka", "rabbitmq-stream"], indirect=True)
def test_messages_dropped_by_retention_are_reported_as_skipped(world: World, opened: list[Broker]) -> None:
    place = world.create_small_log()
    world.put(place, *build_messages(6))
    broker = open_broker(world, place, opened)
    seen = broker.peek("", 2)
    assert not broker.peek(seen.cursor, 2).skipped
    world.overflow(place)
    late = broker.peek(seen.cursor, 1)
    assert (late.skipped, len(late.messages), late.is_recreated) == (True, 1, False)
    assert not broker.peek(late.cursor, 1).skipped


@pytest.mark.parametrize("count", [1, 5, 12])
@logs
def test_recreated_log_is_detected(world: World, opened: list[Broker], count: int) -> None:
    place = world.create_numbered_log()
    world.put(place, *build_messages(5))
    seen = open_broker(world, place, opened).peek("", 10)
    assert len(seen.messages) == 5
    again = world.recreate(place)
    world.put(again, *[(f"other {n}".encode(), (), None, "") for n in range(count)])
    broker = open_broker(world, again, opened)
    page = broker.peek(seen.cursor, 10)
    assert (page.messages, page.is_recreated) == ((), True)
    from_start = broker.peek("", 20)
    assert (len(from_start.messages), from_start.is_recreated, from_start.skipped) == (count, False, False)


@logs
def test_legacy_position_only_cursor_is_still_accepted(world: World, opened: list[Broker]) -> None:
    place = world.create_numbered_log()
    world.put(place, *build_messages(5))
    broker = open_broker(world, place, opened)
    seen = broker.peek("", 10)
    old = world.to_legacy_cursor(seen.cursor)
    assert old != seen.cursor
    page = broker.peek(old, 10)
    assert (page.messages, page.cursor, page.is_recreated, page.skipped) == ((), seen.cursor, False, False)
    world.put(place, (b"later", (), None, ""))
    assert list_bodies(broker.peek(old, 10).messages) == [b"later"]
    again = world.recreate(place)
    world.put(again, *build_messages(1))
    assert open_broker(world, again, opened).peek(old, 10).is_recreated


@pytest.mark.parametrize("world", BOUNDED, indirect=True)
def test_messages_above_the_byte_limit_arrive_in_several_batches(
    world: World, place: QueueAddress, opened: list[Broker], monkeypatch: pytest.MonkeyPatch
) -> None:
    """A single message above the limit is still returned. A batch from a queue also contains the messages that were
    already on their way.
    """
    broker = open_broker(world, place, opened)
    monkeypatch.setattr(f"{type(broker).__module__}.MAX_BYTES", 1_000)
    monkeypatch.setattr(rabbitmq, "MAX_IN_TRANSIT", 10)
    sizes = [2_000, *[100] * 25, 2_000, 3_000, 50, 50]
    world.put(place, *[(f"{n:03}".encode().ljust(size, b"x"), (), None, f"id-{n}") for n, size in enumerate(sizes)])
    batches: list[list[BrokerMessage]] = []
    cursor = ""
    while not batches or batches[-1]:
        if world.is_log:
            page = broker.peek(cursor, 500)
            assert not (page.is_recreated or page.skipped)
            cursor = page.cursor
            batches.append([*page.messages])
        else:
            with broker.take(500) as delivery:
                batches.append([*delivery.messages])
                assert not delivery.is_all or sum(map(len, batches)) == len(sizes), "there is more"
                delivery.acknowledge()
    assert [len(batch) for batch in batches] == ([1, 10, 10, 6, 1, 2, 0] if world.is_log else [10, 1, 10, 9, 0])
    assert [int(message.body[:3]) for batch in batches for message in batch] == [*range(len(sizes))]


@pytest.mark.parametrize("world", ["rabbitmq-quorum", "rabbitmq-classic"], indirect=True)
def test_messages_beyond_a_batch_are_not_delivered(
    world: World, place: QueueAddress, opened: list[Broker], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(rabbitmq, "MAX_BYTES", 1_000)
    monkeypatch.setattr(rabbitmq, "MAX_IN_TRANSIT", 10)
    world.put(place, *[(b"x" * 250, (), None, f"id-{n}") for n in range(60)])
    broker = open_broker(world, place, opened)
    for count, remaining in ((10, 50), (4, 46)):
        with broker.take(500) as batch:
            assert (len(batch.messages), world.state(place)) == (count, remaining)
            batch.acknowledge()
    assert world.read_deliveries(place) == {(False, 0)}


@logs
def test_nothing_is_taken_from_a_log(world: World, place: QueueAddress, opened: list[Broker]) -> None:
    broker = open_broker(world, place, opened)
    assert Mode.CONSUME not in broker.modes
    with pytest.raises(UnsupportedOperation):
        broker.take(1)


@queues
def test_queue_does_not_support_cursor_reads(world: World, place: QueueAddress, opened: list[Broker]) -> None:
    broker = open_broker(world, place, opened)
    assert Mode.CURSOR not in broker.modes
    with pytest.raises(UnsupportedOperation):
        broker.peek("", 1)


@queues
def test_taken_messages_are_exclusive_and_removed_once_settled(
    world: World, place: QueueAddress, opened: list[Broker]
) -> None:
    world.put(place, *build_messages(15))
    broker, other = open_broker(world, place, opened), open_broker(world, place, opened)
    with broker.take(12) as batch:
        ours = list(batch.messages)
        if world.broker == "rabbitmq":
            with pytest.raises(QueueBusy), other.take(20):
                pytest.fail("Two read one queue.")
        else:
            with other.take(20) as rest:
                assert len(ours) + len(rest.messages) == 15
                assert not set(list_bodies(ours)) & set(list_bodies(list(rest.messages)))
        batch.acknowledge()
    wait_until(lambda: broker.measure_depth().messages == 3)
    with other.take(20) as remaining:
        assert len(remaining.messages) == 3


@queues
def test_unsettled_messages_return_to_the_queue(world: World, place: QueueAddress, opened: list[Broker]) -> None:
    world.put(place, *build_messages(4))
    broker = open_broker(world, place, opened)
    with broker.take(4) as batch:
        assert len(batch.messages) == 4
    wait_until(lambda: broker.measure_depth().messages == 4)
    with broker.take(4) as again:
        assert sorted(list_bodies(list(again.messages))) == [b"body 0", b"body 1", b"body 2", b"body 3"]


@pytest.mark.parametrize("world", ["sqs", "rabbitmq-quorum"], indirect=True)
def test_queue_reports_the_delivery_count(world: World, place: QueueAddress, opened: list[Broker]) -> None:
    world.put(place, *build_messages(2))
    broker = open_broker(world, place, opened)
    for times in range(3):
        wait_until(lambda: broker.measure_depth().messages == 2)
        with broker.take(2) as batch:
            assert [message.delivered for message in batch.messages] == [times, times]


@pytest.mark.parametrize("world", ["rabbitmq-quorum", "rabbitmq-classic"], indirect=True)
def test_identity_survives_redelivery_but_differs_per_failure(
    world: World, place: QueueAddress, opened: list[Broker]
) -> None:
    world.put(place, (b"once", (("n", "1"),), None, "id-1"), (b"once", (("n", "2"),), None, "id-1"))
    broker, seen = open_broker(world, place, opened), []
    for _ in range(2):
        wait_until(lambda: broker.measure_depth().messages == 2)
        with broker.take(2) as batch:
            seen.append({message.identify(Mode.CONSUME) for message in batch.messages})
    assert seen[0] == seen[1]
    assert len(seen[0]) == 2


@queues
def test_empty_queue_returns_an_empty_batch(world: World, place: QueueAddress, opened: list[Broker]) -> None:
    with open_broker(world, place, opened).take(5) as batch:
        assert list(batch.messages) == []
        batch.acknowledge()


@everywhere
def test_sent_message_arrives_unchanged(world: World, place: QueueAddress, opened: list[Broker]) -> None:
    body = HOSTILE if world.carries_bytes else "schön ✓".encode()
    outgoing = OutgoingMessage(body, (("traceparent", "00-1"), ("attempt", "2")), b"order-7", "id-7")
    broker = open_broker(world, place, opened)
    assert broker.send(outgoing).sent == SendStatus.CONFIRMED
    [message] = broker.peek("", 5).messages if world.is_log else take_messages(broker)
    headers = {name: to_text(value) for name, value in message.headers}
    assert (message.body, headers["traceparent"], headers["attempt"]) == (body, "00-1", "2")
    # SQS assigns a new ID each time a message is sent, so consumers identify it by a header.
    assert (message.message_id if world.keeps_ids else headers["message-id"]) == "id-7"
    if world.broker == "kafka":
        assert message.key == b"order-7"


def take_messages(broker: Broker) -> list[BrokerMessage]:
    with broker.take(5) as batch:
        batch.acknowledge()
        return list(batch.messages)


@everywhere
def test_read_message_can_be_sent_again_unchanged(world: World, place: QueueAddress, opened: list[Broker]) -> None:
    world.put(place, (b"again", (("reason", "no 1"),), None, "id-1"))
    broker, topic = open_broker(world, place, opened), open_broker(world, world.place(), opened)
    [message] = broker.peek("", 5).messages if world.is_log else take_messages(broker)
    outcome = topic.send(OutgoingMessage(message.body, message.headers, message.key, message.message_id))
    assert (outcome.sent, outcome.reason) == (SendStatus.CONFIRMED, "")
    [again] = topic.peek("", 5).messages if world.is_log else take_messages(topic)
    assert (again.body, dict(again.headers)["reason"]) == (b"again", dict(message.headers)["reason"])


@everywhere
def test_unsendable_message_has_a_reason_and_blocks_no_other(
    world: World, place: QueueAddress, opened: list[Broker]
) -> None:
    broker = open_broker(world, place, opened)
    for unsendable in world.cannot_carry:
        outcome = broker.send(unsendable)
        assert (outcome.sent, len(outcome.reason) > 20) == (SendStatus.UNSENDABLE, True), (unsendable.headers, outcome)
        assert broker.send(OutgoingMessage(b"fit")).sent == SendStatus.CONFIRMED
    wait_until(lambda: broker.measure_depth(reads=True).messages == len(world.cannot_carry))


@everywhere
def test_any_header_is_either_sent_or_reported_unsendable(
    world: World, place: QueueAddress, opened: list[Broker]
) -> None:
    broker = open_broker(world, place, opened)
    for name, value in HEADERS:
        outcome = broker.send(OutgoingMessage(b"{}", ((name, value),)))
        assert outcome.sent in (SendStatus.CONFIRMED, SendStatus.UNSENDABLE), (name, value, outcome)


@pytest.mark.parametrize("world", ["nats"], indirect=True)
def test_nats_stores_each_letter_once_whatever_its_id(world: World, place: QueueAddress, opened: list[Broker]) -> None:
    broker = open_broker(world, place, opened)
    ours = ("x-registry-root", "1")
    first, again, other = (
        OutgoingMessage(b"{}", (("x-registry-attempt", attempt), root), None, "id-1")
        for attempt, root in (("1", ours), ("2", ours), ("3", ("x-registry-root", "2")))
    )
    assert [broker.send(message).sent for message in (first, again)] == [SendStatus.CONFIRMED] * 2
    assert broker.measure_depth().messages == 1
    outcome = broker.send(other)
    assert (outcome.sent, broker.measure_depth().messages) == (SendStatus.CONFIRMED, 2)
    assert (broker.send(other).sent, broker.measure_depth().messages) == (SendStatus.CONFIRMED, 2)


@pytest.mark.parametrize("world", ["sqs"], indirect=True)
def test_fifo_queue_deduplicates_only_resends_of_the_same_letter(world: SqsWorld, opened: list[Broker]) -> None:
    place = world.create_fifo_queue()
    broker = open_broker(world, place, opened)
    for letter in ("1", "1", "2"):
        assert (
            broker.send(OutgoingMessage(b"{}", (), b"order-1", "id-1", deduplication_id=letter)).sent
            == SendStatus.CONFIRMED
        )
    assert broker.measure_depth().messages == 2


@pytest.mark.parametrize("world", ["sqs"], indirect=True)
def test_sqs_group_is_kept_but_orders_only_fifo_queues(world: SqsWorld, opened: list[Broker]) -> None:
    for place, is_ordered in ((world.create_fifo_queue(), True), (world.place(), False)):
        broker = open_broker(world, place, opened)
        assert (
            broker.send(OutgoingMessage(b"{}", (), b"tenant-1", "id-1", deduplication_id="1")).sent
            == SendStatus.CONFIRMED
        )
        with broker.take(1) as batch:
            [message] = batch.messages
            assert (message.key, message.is_ordered) == (b"tenant-1", is_ordered)


@pytest.mark.parametrize("world", ["kafka"], indirect=True)
def test_unreadable_kafka_header_blocks_no_other_message(
    world: KafkaWorld, place: QueueAddress, opened: list[Broker]
) -> None:
    world.put_unreadable(place)
    world.put(place, (b"after", (), b"", "id-2"))
    broker = open_broker(world, place, opened)
    by_body = {message.body: message for message in broker.peek("", 5).messages}
    assert sorted(by_body) == [b"after", b"{}"]
    assert by_body[b"{}"].headers == (("kafka:headers", "A header name is not UTF-8."),)
    assert broker.send(OutgoingMessage(b"{}", by_body[b"{}"].headers)).sent == SendStatus.UNSENDABLE, (
        "it would go without them"
    )


@pytest.mark.parametrize("world", ["kafka"], indirect=True)
def test_out_of_range_kafka_timestamp_blocks_no_other_message(
    world: KafkaWorld, place: QueueAddress, opened: list[Broker]
) -> None:
    """Such timestamps come from producers that use microseconds, for example."""
    timestamps = (1_790_000_000_000_000, 2**63 - 1, 253_402_300_800_000, 253_402_300_799_999, 1_790_000_000_000)
    for timestamp in timestamps:
        world.put_at(place, b"{}", timestamp)
    broker = open_broker(world, place, opened)
    years = [message.placed_at and message.placed_at.year for message in broker.peek("", 9).messages]
    assert years == [None, None, None, 9999, 2026]
    assert broker.measure_depth(reads=True).messages == len(timestamps)


@pytest.mark.parametrize("world", ["kafka"], indirect=True)
def test_kafka_partitioning_matches_the_java_producer(
    world: KafkaWorld, place: QueueAddress, opened: list[Broker]
) -> None:
    """The hashes are from Kafka's own tests. The topic has four partitions."""
    hashes = {"21": -973932308, "foobar": -790332482, "a-little-bit-long-string": -985981536, "abc": 479470107}
    broker = open_broker(world, place, opened)
    for key in hashes:
        assert broker.send(OutgoingMessage(b"{}", (), key.encode())).sent == SendStatus.CONFIRMED
    partitions = {(message.key or b"").decode(): int(message.partition) for message in broker.peek("", 9).messages}
    assert partitions == {key: (key_hash & 0x7FFFFFFF) % 4 for key, key_hash in hashes.items()}


@pytest.mark.parametrize("world", ["kafka"], indirect=True)
def test_kafka_null_values_stay_distinct_from_empty_values(
    world: KafkaWorld, place: QueueAddress, opened: list[Broker]
) -> None:
    """In a compacted topic, a null value deletes the key, but an empty body doesn't."""
    headers: Headers = (("none", None), ("empty", b""))
    world.put_values(place, (None, headers), (b"", headers))
    broker, topic = open_broker(world, place, opened), world.place()
    target = open_broker(world, topic, opened)
    # Messages without a key can be in any partition, so their order is undefined.
    empty, deleted = sorted(broker.peek("", 5).messages, key=lambda message: len(message.headers))
    marked = deleted.headers
    assert (deleted.body, empty.body, marked, empty.headers) == (b"", b"", (*headers, kafka.TOMBSTONE), headers)
    outgoing = [
        OutgoingMessage(b"", (*marked, ("x-registry-no", "1"))),
        OutgoingMessage(b"", empty.headers),
        OutgoingMessage(b"edited", marked),
        OutgoingMessage(b"", ((kafka.TOMBSTONE[0], "of another"),)),
    ]
    assert [target.send(message).sent for message in outgoing] == [SendStatus.CONFIRMED] * 4
    arrived = [
        (None, [*headers, ("x-registry-no", b"1")]),
        (b"", [*headers]),
        (b"edited", [*headers]),
        (b"", [(kafka.TOMBSTONE[0], b"of another")]),
    ]
    assert sorted(world.values(topic), key=repr) == sorted(arrived, key=repr)


TABLE, CORRELATION_ID, MESSAGE_ID, TIMESTAMP, TYPE = 0x2000, 0x0400, 0x0080, 0x0040, 0x0020
"""AMQP's flags for message properties."""
TEXT = b"\4textS\0\0\0\1x"
LATE = b"T\0\0\1\0\0\0\0\0"
"""A timestamp after the year 9999."""
NAMELESS = b"F\0\0\0\4\1\xf6t\1"
"""A table with a name that isn't valid UTF-8."""
UNREADABLE: dict[str, tuple[bytes, bytes, list[tuple[str, Value]]]] = {
    "property": (
        pack_properties(CORRELATION_ID, b"\2\xff\xfe"),
        b"",
        [("amqp:correlation_id", b"\xff\xfe"), ("amqp:unread", "amqp:correlation_id")],
    ),
    "id": (
        pack_properties(TABLE | MESSAGE_ID | TYPE, pack_table(TEXT), b"\1\xff", b"\1t"),
        b"",
        [("amqp:message_id", b"\xff"), ("amqp:type", "t"), ("amqp:unread", "amqp:message_id"), ("text", "x")],
    ),
    "moment": (
        pack_properties(TABLE | MESSAGE_ID, pack_table(b"\2at" + LATE, TEXT), b"\1i"),
        b"",
        [("amqp:unread", "at"), ("at", LATE), ("text", "x")],
    ),
    "name": (
        pack_properties(TABLE, pack_table(b"\5gr\xf6\xdfet\1", TEXT)),
        b"",
        [("amqp:unread", r"gr\xf6\xdfe"), (r"gr\xf6\xdfe", b"t\1"), ("text", "x")],
    ),
    "name in a table": (
        pack_properties(TABLE, pack_table(b"\4deep" + NAMELESS, TEXT)),
        b"",
        [("amqp:unread", "deep"), ("deep", NAMELESS), ("text", "x")],
    ),
    "route": (pack_properties(TABLE, pack_table(TEXT)), "größe".encode("latin-1"), [("text", "x")]),
}


@pytest.mark.parametrize("case", UNREADABLE)
@pytest.mark.parametrize("world", ["rabbitmq-quorum", "rabbitmq-classic", "rabbitmq-stream"], indirect=True)
def test_unreadable_rabbitmq_properties_block_no_other_message(
    world: RabbitWorld, place: QueueAddress, opened: list[Broker], case: str
) -> None:
    raw_properties, route, expected_headers = UNREADABLE[case]
    if case == "name in a table" and place.kind == "stream":
        pytest.skip("RabbitMQ 3 keeps no tables in the headers of a stream.")
    world.put(place, *build_messages(1))
    world.put_raw(place, b"{}", raw_properties, route)
    world.put(place, *build_messages(1))
    broker = open_broker(world, place, opened)
    before, message, after = broker.peek("", 5).messages if world.is_log else take_messages(broker)
    assert (before.body, message.body, after.body) == (b"body 0", b"{}", b"body 0")
    headers = [header for header in message.headers if not header[0].startswith(("x-stream", "x-delivery"))]
    assert sorted(headers) == expected_headers
    outcome = broker.send(OutgoingMessage(message.body, message.headers)).sent
    assert outcome == (SendStatus.CONFIRMED if case == "route" else SendStatus.UNSENDABLE), "it would be another"


@pytest.mark.parametrize("world", ["rabbitmq-quorum", "rabbitmq-classic", "rabbitmq-stream"], indirect=True)
def test_rabbitmq_send_time_is_read_from_the_timestamp_property(
    world: RabbitWorld, place: QueueAddress, opened: list[Broker]
) -> None:
    timestamps = (1_790_000_000, 253_402_300_799, 253_402_300_800, 2**63 - 1, 0)
    for timestamp in timestamps:
        world.put_raw(place, b"{}", pack_properties(TIMESTAMP, pack(">Q", timestamp)))
    broker = open_broker(world, place, opened)
    page = broker.peek("", 5) if world.is_log else None
    messages = page.messages if page else take_messages(broker)
    assert [message.placed_at and message.placed_at.isoformat() for message in messages] == [
        "2026-09-21T14:13:20+00:00",
        "9999-12-31T23:59:59+00:00",
        *[None] * 3,
    ]
    if page:
        old = f"0 {replace(messages[0], placed_at=None).trace}"
        assert list_bodies(broker.peek(old, 5).messages) == [b"{}"] * 4, (
            "a cursor from before is still one of this stream"
        )
        assert broker.peek("", 1).cursor == old


@pytest.mark.parametrize("world", ["redis-streams"], indirect=True)
def test_body_without_fields_is_unsendable_to_a_field_stream(
    world: World, place: QueueAddress, opened: list[Broker]
) -> None:
    broker = open_broker(world, replace(place, kind="*"), opened)
    for body in (b"no JSON", b"[1]", b"{}", HOSTILE):
        assert broker.send(OutgoingMessage(body)).sent == SendStatus.UNSENDABLE
    assert broker.send(OutgoingMessage(b'{"order": 1}')).sent == SendStatus.CONFIRMED


def test_sqs_server_error_makes_the_send_outcome_unknown() -> None:
    with servers.run_failing_sqs(503) as url, pytest.raises(BrokerError):
        connect("sqs", QueueAddress(url, "orders"))
    with servers.run_failing_sqs(503, after=1) as url:
        assert connect("sqs", QueueAddress(url, "orders")).send(OutgoingMessage(b"{}")).sent == SendStatus.UNKNOWN


@pytest.mark.parametrize("world", ["sqs"], indirect=True)
def test_messages_received_before_an_sqs_failure_are_returned(
    world: SqsWorld, place: QueueAddress, opened: list[Broker]
) -> None:
    world.put(place, *build_messages(15))
    with servers.run_failing_sqs_proxy(place.url, "ReceiveMessage", after=1) as url:
        broker = open_broker(world, replace(place, url=url), opened)
        with pytest.raises(BrokerError), broker.take(15):
            pytest.fail("It could not be asked for all of them.")
    assert world.state(place) == {"ApproximateNumberOfMessages": "15", "ApproximateNumberOfMessagesNotVisible": "0"}
    with open_broker(world, place, opened).take(15) as batch:
        assert sorted(list_bodies(list(batch.messages))) == sorted(body for body, *_ in build_messages(15))


@pytest.mark.parametrize("world", ["sqs"], indirect=True)
def test_sqs_attributes_keep_their_types_when_resent(
    world: SqsWorld, place: QueueAddress, opened: list[Broker]
) -> None:
    attributes = {
        "number": {"DataType": "Number", "StringValue": "01.50"},
        "price": {"DataType": "Number.eur", "StringValue": "2"},
        "text": {"DataType": "String", "StringValue": "x"},
        "bytes": {"DataType": "Binary.gif", "BinaryValue": b"\xff"},
    }
    world.client.send_message(QueueUrl=world.get_queue_url(place), MessageBody="{}", MessageAttributes=attributes)
    broker, topic = open_broker(world, place, opened), world.place()
    [message] = take_messages(broker)
    outgoing = OutgoingMessage(message.body, (*failure_headers.strip(message.headers, "sqs"), ("x-registry-no", "1")))
    assert open_broker(world, topic, opened).send(outgoing).sent == SendStatus.CONFIRMED
    [again] = world.receive_all(topic)
    attributes["x-registry-no"] = {"DataType": "String", "StringValue": "1"}
    assert again["MessageAttributes"] == attributes


@everywhere
def test_sending_to_a_missing_destination_is_refused(world: World, opened: list[Broker]) -> None:
    message = OutgoingMessage(b"lost", (), None, "id")
    try:
        broker = open_broker(world, world.build_missing_place(), opened)
        outcome = broker.send(message)
    except NoSuchQueue:
        return
    assert outcome.sent == SendStatus.REFUSED
    assert outcome.reason


@everywhere
def test_missing_queue_error_names_the_queue(world: World, opened: list[Broker]) -> None:
    with pytest.raises(NoSuchQueue, match=world.missing):
        open_broker(world, world.build_missing_place(), opened).measure_depth()


@pytest.mark.long("brokers")
@everywhere
def test_unresponsive_broker_raises_unreachable(world: World, opened: list[Broker]) -> None:
    with pytest.raises(Unreachable):
        open_broker(world, world.build_unreachable_place(), opened)
