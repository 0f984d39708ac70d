"""Messages that are consumed from real queues are stored exactly once, whenever their reader is killed."""

import itertools
import socket
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import Any

import pika
import pytest
from django.db import OperationalError, connection
from django.utils import timezone

from registry.dead_letters.brokers import BrokerError, QueueAddress
from registry.dead_letters.collection import collecting, leases, message_store
from registry.dead_letters.connecting import connections
from registry.dead_letters.content import payloads
from registry.models import DeadLetter, DeadLetterSource, Environment, Integration, Person
from tests import letters
from tests.faults.redrive.world import PERSIST_DELAY_S
from tests.letters import count_imbalance
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.worlds import ClassicWorld, Message, QuorumWorld, SqsWorld, World, wait_until

pytestmark = [pytest.mark.brokers, pytest.mark.long("brokers")]

TWIN: Message = (b'{"order": 1}', (), None, "")
"""A message without an ID. All messages of this kind are identical."""
CRASH_POINTS = ("taken", "kept", "settled")
"""When a reader is killed: before the commit, after the commit, or after the acknowledgement."""


@pytest.fixture
def quorum(urls: dict[object, str]) -> Iterator[QuorumWorld]:
    world = QuorumWorld(urls[servers.run_rabbitmq])
    yield world
    world.close()


@pytest.fixture
def classic(urls: dict[object, str]) -> Iterator[ClassicWorld]:
    world = ClassicWorld(urls[servers.run_rabbitmq])
    yield world
    world.close()


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[servers.RabbitMQ]:
    """A separate server for tests that kill it and start it again."""
    rabbitmq = servers.RabbitMQ(tmp_path_factory.mktemp("rabbitmq"))
    try:
        rabbitmq.start()
        yield rabbitmq
    finally:
        rabbitmq.stop()


SourceFactory = Callable[[World], tuple[DeadLetterSource, QueueAddress]]


@pytest.fixture
def create_source(approved: Integration, ops: Person, monkeypatch: pytest.MonkeyPatch) -> SourceFactory:
    """`create_source(world)` returns a source that consumes from a new queue, and the queue."""

    def create_source(world: World) -> tuple[DeadLetterSource, QueueAddress]:
        place, (scheme, _, rest) = world.place(), world.url.partition("://")
        login, _, host = rest.rpartition("@")
        monkeypatch.setenv("BROKER_TESTS", login)
        production = Environment.objects.get(slug="production")
        broker = letters.create_broker(
            production, kind=world.broker, url=f"{scheme}://{host}", credentials="env:BROKER_TESTS"
        )
        return letters.create_source(
            approved, broker, by=ops, place=place.name, place_kind=place.kind, mode="consume"
        ), place

    return create_source


def crash_reader(source: DeadLetterSource, after: str, *, then: Callable[[], None] = lambda: None) -> None:
    """Simulate a reader that loses its connection after this step, or that returns the stored messages. `then` is
    called just before.
    """
    DeadLetterSource.objects.filter(pk=source.pk).update(lease_until=None)
    reader = leases.claim(source.pk)
    assert reader is not None
    with suppress(BrokerError), connections.open(source.broker, source.place, source.place_kind) as broker:
        untyped_broker: Any = broker
        with broker.take(collecting.BATCH, on_exclusive=lambda: message_store.expect_redelivery(reader)) as batch:
            if after != "taken":
                message_store.store(reader, batch.messages)
            if after == "settled":
                batch.acknowledge()
            then()
            if after != "given back":
                untyped_broker.connection.sock.shutdown(socket.SHUT_RDWR)


def collect_rest(source: DeadLetterSource) -> int:
    """Let another reader collect the rest. Return the number of dead letters."""
    DeadLetterSource.objects.filter(pk=source.pk).update(lease_until=None)
    while True:
        collecting.collect(source.pk)
        source.refresh_from_db()
        if not source.trouble.startswith("Another consumer reads"):
            break
        DeadLetterSource.objects.filter(pk=source.pk).update(lease_until=None)
    assert source.trouble == ""
    assert count_imbalance() == 0
    return DeadLetter.objects.filter(source=source).count()


def is_settled(world: World, place: QueueAddress, source: DeadLetterSource) -> bool:
    """Return whether no message can be redelivered any more. This is known once a later message was collected."""
    world.put(place, (b"last", (), None, "id-last"))
    collect_rest(source)
    return not DeadLetter.objects.filter(source=source, unsettled_count__isnull=False).exists()


def test_letters_leave_the_queue_only_after_being_stored(quorum: QuorumWorld, create_source: SourceFactory) -> None:
    source, place = create_source(quorum)
    messages = [(f"{n}".encode(), (("n", n),), None, f"id-{n}") for n in range(700)]
    quorum.put(place, *messages, TWIN)
    assert collect_rest(source) == 701
    wait_until(lambda: quorum.state(place) == 0)
    letter = DeadLetter.objects.get(wire_id="id-7")
    assert payloads.decrypt(letter) == payloads.PlainPayload(b"7", (("n", 7),))
    assert is_settled(quorum, place, source)


@pytest.mark.parametrize(("first", "second"), list(itertools.product(CRASH_POINTS, CRASH_POINTS)))
def test_identical_quorum_messages_are_stored_once_despite_crashes(
    quorum: QuorumWorld, create_source: SourceFactory, first: str, second: str
) -> None:
    source, place = create_source(quorum)
    quorum.put(place, *[TWIN] * 3)
    crash_reader(source, first)
    quorum.put(place, *[TWIN] * 2, (b"other", (), None, ""))
    wait_until(lambda: quorum.state(place) == 3 + 3 * (first != "settled"))
    crash_reader(source, second)
    quorum.put(place, TWIN)
    assert collect_rest(source) == 7
    wait_until(lambda: quorum.state(place) == 0)
    assert is_settled(quorum, place, source)


@pytest.mark.parametrize("expired", [False, True], ids=["rejected", "expired"])
@pytest.mark.parametrize("first", [*CRASH_POINTS, "given back"])
def test_identical_dead_lettered_quorum_messages_are_stored_once(
    quorum: QuorumWorld, create_source: SourceFactory, first: str, expired: bool
) -> None:
    """A rejected message may keep its delivery count, and then looks like a redelivered one."""
    source, place = create_source(quorum)
    put_dead_lettered(quorum, place, 3, expired=expired)
    crash_reader(source, first)
    wait_until(lambda: quorum.state(place) == 3 * (first != "settled"))
    # RabbitMQ stores the time of a failure in whole seconds.
    time.sleep(1)
    put_dead_lettered(quorum, place, 3, expired=False)
    crash_reader(source, "given back")
    wait_until(lambda: quorum.state(place) == 3 + 3 * (first != "settled"))
    assert collect_rest(source) == 6
    wait_until(lambda: quorum.state(place) == 0)
    assert is_settled(quorum, place, source)


def put_dead_lettered(quorum: QuorumWorld, place: QueueAddress, count: int, *, expired: bool) -> None:
    """Put identical messages into this queue that failed in another quorum queue."""
    depth_before = quorum.state(place)
    dead_letter_args = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": place.name}
    before = quorum.declare(QueueAddress(quorum.url, f"{place.name}.{expired}", "quorum"), **dead_letter_args)
    with quorum.connection.channel() as channel:
        for _ in range(count):
            channel.basic_publish("", before.name, TWIN[0], pika.BasicProperties(expiration="1" if expired else None))
        if not expired:
            deliveries = channel.consume(before.name, inactivity_timeout=5)
            for method, _, _ in itertools.islice(deliveries, count):
                channel.basic_reject(method.delivery_tag, requeue=False)
    wait_until(lambda: quorum.state(place) == depth_before + count)


@pytest.mark.parametrize("expected", [0, 1, 2])
@pytest.mark.parametrize("batch", [2, 3, 4, 500])
def test_identical_messages_are_recognized_by_their_neighbors(
    quorum: QuorumWorld, create_source: SourceFactory, batch: int, expected: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    source, place = create_source(quorum)
    quorum.put(place, *[message for n in range(4) for message in ((b"named", (), None, f"id-{n}"), TWIN)], TWIN)
    crash_reader(source, "kept")
    quorum.put(place, TWIN)
    wait_until(lambda: quorum.state(place) == 10)
    for _ in range(expected):
        # Simulate a reader that was killed before it received a message.
        DeadLetterSource.objects.filter(pk=source.pk).update(lease_until=None)
        reader = leases.claim(source.pk)
        assert reader is not None
        message_store.expect_redelivery(reader)
    monkeypatch.setattr(collecting, "BATCH", batch)
    assert collect_rest(source) == 10
    wait_until(lambda: quorum.state(place) == 0)
    assert is_settled(quorum, place, source)


def test_identical_messages_are_recognized_after_broker_reordering(
    server: servers.RabbitMQ, create_source: SourceFactory, monkeypatch: pytest.MonkeyPatch
) -> None:
    """After a restart, a quorum queue first delivers the messages behind those that a killed reader held."""
    monkeypatch.setattr(collecting, "BATCH", 6)
    quorum = QuorumWorld(server.url)
    source, place = create_source(quorum)
    quorum.put(place, *[message for n in range(9) for message in ((b"named", (), None, f"id-{n}"), TWIN)])
    quorum.close()
    # RabbitMQ only remembers the queue after it has saved its list of queues.
    time.sleep(PERSIST_DELAY_S)
    crash_reader(source, "kept", then=server.kill)
    server.start()
    assert collect_rest(source) == 18
    quorum = QuorumWorld(server.url)
    wait_until(lambda: quorum.state(place) == 0)
    assert is_settled(quorum, place, source)
    quorum.close()


@pytest.mark.parametrize("crash_point", CRASH_POINTS)
def test_classic_queue_messages_with_ids_are_stored_once(
    classic: ClassicWorld, create_source: SourceFactory, crash_point: str
) -> None:
    source, place = create_source(classic)
    classic.put(place, *[(b"1", (), None, f"id-{n}") for n in range(3)])
    crash_reader(source, crash_point)
    classic.put(place, (b"2", (), None, "id-1"))
    assert collect_rest(source) == 4
    wait_until(lambda: classic.state(place) == 0)


def test_acknowledged_message_redelivered_by_classic_queue_is_recognized_by_id(
    server: servers.RabbitMQ, create_source: SourceFactory
) -> None:
    """If the broker is killed right after an acknowledgement, it hasn't saved it yet. It then delivers the message
    again as if it were new.
    """
    messages: list[Message] = [(b"1", (), None, f"id-{n}") for n in range(300)]
    classic = ClassicWorld(server.url)
    source, place = create_source(classic)
    back, tries = 0, 0
    while not back:
        assert (tries := tries + 1) < 6, "it always wrote it down in time: nothing came back, so nothing was tried"
        classic.put(place, *messages)
        classic.close()
        crash_reader(source, "settled", then=server.kill)
        server.start()
        classic = ClassicWorld(server.url)
        back = classic.state(place)
    assert collect_rest(source) == 300
    wait_until(lambda: classic.state(place) == 0)
    classic.close()


def test_identical_classic_queue_messages_are_held_if_they_may_repeat(
    classic: ClassicWorld, create_source: SourceFactory
) -> None:
    source, place = create_source(classic)
    classic.put(place, TWIN, TWIN)
    crash_reader(source, "kept")
    assert collect_rest(source) == 4
    classic.put(place, TWIN)
    assert collect_rest(source) == 5
    states = source.letters.order_by("pk").values_list("state", flat=True)
    assert list(states) == ["open", "open", "parked", "parked", "open"]


def test_queue_with_another_consumer_is_not_collected(
    quorum: QuorumWorld, classic: ClassicWorld, create_source: SourceFactory
) -> None:
    for world in (quorum, classic):
        source, place = create_source(world)
        world.put(place, TWIN)
        with world.connection.channel() as other:
            other.basic_consume(place.name, lambda *args: None)
            assert collecting.collect(source.pk) == 0
            source.refresh_from_db()
            assert source.trouble == f"Another consumer reads {place.name}, and only one is allowed."
        assert collect_rest(source) == 1


def test_reader_that_lost_its_lease_returns_its_batch(quorum: QuorumWorld, create_source: SourceFactory) -> None:
    source, place = create_source(quorum)
    quorum.put(place, TWIN)
    reader = leases.claim(source.pk)
    assert reader is not None
    DeadLetterSource.objects.filter(pk=source.pk).update(fence=reader.fence + 1)
    with (
        pytest.raises(leases.LostLease),
        connections.open(source.broker, source.place, source.place_kind) as broker,
        broker.take(10) as batch,
    ):
        message_store.store(reader, batch.messages)
    assert collect_rest(source) == 1


def test_x_death_header_is_stored_completely(quorum: QuorumWorld, create_source: SourceFactory) -> None:
    source, place = create_source(quorum)
    dead_letter_args = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": place.name, "x-message-ttl": 1}
    with quorum.connection.channel() as channel:
        channel.queue_declare(f"{place.name}.before", arguments=dead_letter_args)
        channel.basic_publish("", f"{place.name}.before", b"late", pika.BasicProperties(message_id="id-1"))
    wait_until(lambda: quorum.state(place) == 1)
    assert collect_rest(source) == 1
    headers: dict[str, Any] = dict(payloads.decrypt(DeadLetter.objects.get()).headers)
    [failure] = headers["x-death"]
    assert (failure["reason"], failure["queue"], failure["count"]) == ("expired", f"{place.name}.before", 1)
    assert abs((timezone.now() - failure["time"]).total_seconds()) < 600


def test_deeply_nested_header_tables_do_not_block_collection(
    quorum: QuorumWorld, create_source: SourceFactory, monkeypatch: pytest.MonkeyPatch
) -> None:
    source, place = create_source(quorum)
    table: dict[str, Any] = {}
    for _ in range(3_000):
        table = {"a": table}
    default_limit = sys.getrecursionlimit()
    # The client that sends the message is recursive as well, and has a limit of its own.
    monkeypatch.setattr("pika.data._MAX_FIELD_NESTING_DEPTH", 20_000)
    sys.setrecursionlimit(20_000)
    try:
        quorum.put(place, (b"poison", (("deep", table),), None, ""), TWIN)
    finally:
        sys.setrecursionlimit(default_limit)
    assert collect_rest(source) == 2
    assert sys.getrecursionlimit() == default_limit


def test_unreadable_properties_are_stored_as_raw_bytes(quorum: QuorumWorld, create_source: SourceFactory) -> None:
    source, place = create_source(quorum)
    quorum.put(place, TWIN)
    quorum.put_raw(place, b"poison", b"\x04\0\1\xff")
    quorum.put(place, TWIN)
    assert collect_rest(source) == 3
    wait_until(lambda: quorum.state(place) == 0)
    poison = payloads.decrypt(DeadLetter.objects.get(size=len(b"poison")))
    headers = (("amqp:correlation_id", b"\xff"), ("amqp:unread", "amqp:correlation_id"))
    assert poison == payloads.PlainPayload(b"poison", headers)


def test_redelivered_sqs_message_is_recognized_by_id(urls: dict[object, str], create_source: SourceFactory) -> None:
    world = SqsWorld(urls[servers.run_sqs])
    source, place = create_source(world)
    world.put(place, TWIN, TWIN)
    reader = leases.claim(source.pk)
    assert reader is not None
    with connections.open(source.broker, source.place) as broker, broker.take(10) as batch:
        message_store.store(reader, batch.messages)
    assert collect_rest(source) == 2
    assert world.state(place)["ApproximateNumberOfMessages"] == "0"
    assert DeadLetter.objects.values("identity").distinct().count() == 2


def test_batch_is_stored_after_a_brief_database_outage(
    quorum: QuorumWorld, create_source: SourceFactory, monkeypatch: pytest.MonkeyPatch
) -> None:
    source, place = create_source(quorum)
    quorum.put(place, *[TWIN] * 3)
    real_keep, tries = message_store.store, []

    def fail_twice(*args: Any, **kwargs: Any) -> Any:
        tries.append(args)
        if len(tries) < 3:
            raise OperationalError("the database is away")
        return real_keep(*args, **kwargs)

    class WorkerConnection:
        """The database connection as in a worker, outside of the test's transaction."""

        in_atomic_block = False

        def close(self) -> None:
            """Keep the connection open for the test."""

        def __getattr__(self, name: str) -> Any:
            return getattr(connection, name)

    monkeypatch.setattr("registry.dead_letters.write_retries.connection", WorkerConnection())
    monkeypatch.setattr(message_store, "store", fail_twice)
    monkeypatch.setattr("registry.dead_letters.write_retries.time.sleep", lambda seconds: None)
    assert collect_rest(source) == 3
    assert len(tries) == 3
    assert quorum.read_deliveries(place) == set()
