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

from registry.dead_letters import collecting, connections, leases, ledger, message_store, payloads
from registry.dead_letters.brokers import BrokerError, Place
from registry.models import DeadLetter, DeadLetterSource, Environment, Integration, Person
from tests import letters
from tests.faults.redrive.world import WRITTEN_DOWN_S
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.worlds import ClassicWorld, Message, QuorumWorld, SqsWorld, World, eventually

pytestmark = pytest.mark.brokers

TWIN: Message = (b'{"order": 1}', (), None, "")
"""A message without an ID. All messages of this kind are identical."""
DEATHS = ("taken", "kept", "settled")
"""When a reader is killed: before the commit, after the commit, or after the acknowledgement."""


@pytest.fixture
def quorum(urls: dict[object, str]) -> Iterator[QuorumWorld]:
    world = QuorumWorld(urls[servers.rabbitmq])
    yield world
    world.close()


@pytest.fixture
def classic(urls: dict[object, str]) -> Iterator[ClassicWorld]:
    world = ClassicWorld(urls[servers.rabbitmq])
    yield world
    world.close()


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[servers.RabbitMQ]:
    """A separate server for tests that kill it and start it again."""
    own = servers.RabbitMQ(tmp_path_factory.mktemp("rabbitmq"))
    try:
        own.start()
        yield own
    finally:
        own.stop()


Custody = Callable[[World], tuple[DeadLetterSource, Place]]


@pytest.fixture
def custody(approved: Integration, ops: Person, monkeypatch: pytest.MonkeyPatch) -> Custody:
    """`custody(world)` returns a source that consumes from a new queue, and the queue."""

    def made(world: World) -> tuple[DeadLetterSource, Place]:
        place, (scheme, _, rest) = world.place(), world.url.partition("://")
        login, _, host = rest.rpartition("@")
        monkeypatch.setenv("BROKER_TESTS", login)
        production = Environment.objects.get(slug="production")
        at = letters.broker(production, kind=world.broker, url=f"{scheme}://{host}", credentials="env:BROKER_TESTS")
        return letters.source(approved, at, by=ops, place=place.name, place_kind=place.kind, mode="consume"), place

    return made


def die(source: DeadLetterSource, after: str, *, then: Callable[[], None] = lambda: None) -> None:
    """Simulate a reader that loses its connection after this step, or that returns the stored messages. `then` is
    called just before.
    """
    DeadLetterSource.objects.filter(pk=source.pk).update(lease_until=None)
    reader = leases.claim(source.pk)
    assert reader is not None
    with suppress(BrokerError), connections.open(source.broker, source.place, source.place_kind) as broker:
        held: Any = broker
        with broker.take(collecting.BATCH, on_exclusive=lambda: message_store.expect_redelivery(reader)) as taken:
            if after != "taken":
                message_store.store(reader, taken.messages)
            if after == "settled":
                taken.acknowledge()
            then()
            if after != "given back":
                held.connection.sock.shutdown(socket.SHUT_RDWR)


def harvested(source: DeadLetterSource) -> int:
    """Let another reader collect the rest. Return the number of dead letters."""
    DeadLetterSource.objects.filter(pk=source.pk).update(lease_until=None)
    while True:
        collecting.collect(source.pk)
        source.refresh_from_db()
        if not source.trouble.startswith("Another consumer reads"):
            break
        DeadLetterSource.objects.filter(pk=source.pk).update(lease_until=None)
    assert source.trouble == ""
    assert ledger.count_imbalance() == 0
    return DeadLetter.objects.filter(source=source).count()


def is_settled(world: World, place: Place, source: DeadLetterSource) -> bool:
    """Return whether no message can be redelivered any more. This is known once a later message was collected."""
    world.put(place, (b"last", (), None, "id-last"))
    harvested(source)
    return not DeadLetter.objects.filter(source=source, unsettled_count__isnull=False).exists()


def test_letters_are_taken_out_once_they_are_safe(quorum: QuorumWorld, custody: Custody) -> None:
    source, place = custody(quorum)
    messages = [(f"{n}".encode(), (("n", n),), None, f"id-{n}") for n in range(700)]
    quorum.put(place, *messages, TWIN)
    assert harvested(source) == 701
    eventually(lambda: quorum.state(place) == 0)
    letter = DeadLetter.objects.get(wire_id="id-7")
    assert payloads.decrypt(letter) == payloads.PlainPayload(b"7", (("n", 7),))
    assert is_settled(quorum, place, source)


@pytest.mark.parametrize(("first", "second"), list(itertools.product(DEATHS, DEATHS)))
def test_twins_in_a_quorum_queue_are_taken_once_whoever_dies(
    quorum: QuorumWorld, custody: Custody, first: str, second: str
) -> None:
    source, place = custody(quorum)
    quorum.put(place, *[TWIN] * 3)
    die(source, first)
    quorum.put(place, *[TWIN] * 2, (b"other", (), None, ""))
    eventually(lambda: quorum.state(place) == 3 + 3 * (first != "settled"))
    die(source, second)
    quorum.put(place, TWIN)
    assert harvested(source) == 7
    eventually(lambda: quorum.state(place) == 0)
    assert is_settled(quorum, place, source)


@pytest.mark.parametrize("expired", [False, True], ids=["rejected", "expired"])
@pytest.mark.parametrize("first", [*DEATHS, "given back"])
def test_twins_that_died_in_a_quorum_queue_are_taken_once(
    quorum: QuorumWorld, custody: Custody, first: str, expired: bool
) -> None:
    """A rejected message may keep its delivery count, and then looks like a redelivered one."""
    source, place = custody(quorum)
    dead_in(quorum, place, 3, expired=expired)
    die(source, first)
    eventually(lambda: quorum.state(place) == 3 * (first != "settled"))
    # RabbitMQ stores the time of a failure in whole seconds.
    time.sleep(1)
    dead_in(quorum, place, 3, expired=False)
    die(source, "given back")
    eventually(lambda: quorum.state(place) == 3 + 3 * (first != "settled"))
    assert harvested(source) == 6
    eventually(lambda: quorum.state(place) == 0)
    assert is_settled(quorum, place, source)


def dead_in(quorum: QuorumWorld, place: Place, count: int, *, expired: bool) -> None:
    """Put identical messages into this queue that failed in another quorum queue."""
    there = quorum.state(place)
    dies = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": place.name}
    before = quorum.declared(Place(quorum.url, f"{place.name}.{expired}", "quorum"), **dies)
    with quorum.connection.channel() as channel:
        for _ in range(count):
            channel.basic_publish("", before.name, TWIN[0], pika.BasicProperties(expiration="1" if expired else None))
        if not expired:
            taken = channel.consume(before.name, inactivity_timeout=5)
            for method, _, _ in itertools.islice(taken, count):
                channel.basic_reject(method.delivery_tag, requeue=False)
    eventually(lambda: quorum.state(place) == there + count)


@pytest.mark.parametrize("expected", [0, 1, 2])
@pytest.mark.parametrize("batch", [2, 3, 4, 500])
def test_twins_are_known_again_by_the_company_they_keep(
    quorum: QuorumWorld, custody: Custody, batch: int, expected: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    source, place = custody(quorum)
    quorum.put(place, *[each for n in range(4) for each in ((b"named", (), None, f"id-{n}"), TWIN)], TWIN)
    die(source, "kept")
    quorum.put(place, TWIN)
    eventually(lambda: quorum.state(place) == 10)
    for _ in range(expected):
        # Simulate a reader that was killed before it received a message.
        DeadLetterSource.objects.filter(pk=source.pk).update(lease_until=None)
        reader = leases.claim(source.pk)
        assert reader is not None
        message_store.expect_redelivery(reader)
    monkeypatch.setattr(collecting, "BATCH", batch)
    assert harvested(source) == 10
    eventually(lambda: quorum.state(place) == 0)
    assert is_settled(quorum, place, source)


def test_twins_are_known_again_where_their_broker_hands_out_others_first(
    server: servers.RabbitMQ, custody: Custody, monkeypatch: pytest.MonkeyPatch
) -> None:
    """After a restart, a quorum queue first delivers the messages behind those that a killed reader held."""
    monkeypatch.setattr(collecting, "BATCH", 6)
    quorum = QuorumWorld(server.url)
    source, place = custody(quorum)
    quorum.put(place, *[each for n in range(9) for each in ((b"named", (), None, f"id-{n}"), TWIN)])
    quorum.close()
    # RabbitMQ only remembers the queue after it has saved its list of queues.
    time.sleep(WRITTEN_DOWN_S)
    die(source, "kept", then=server.kill)
    server.start()
    assert harvested(source) == 18
    quorum = QuorumWorld(server.url)
    eventually(lambda: quorum.state(place) == 0)
    assert is_settled(quorum, place, source)
    quorum.close()


@pytest.mark.parametrize("death", DEATHS)
def test_letters_with_an_id_are_taken_once_out_of_a_classic_queue_too(
    classic: ClassicWorld, custody: Custody, death: str
) -> None:
    source, place = custody(classic)
    classic.put(place, *[(b"1", (), None, f"id-{n}") for n in range(3)])
    die(source, death)
    classic.put(place, (b"2", (), None, "id-1"))
    assert harvested(source) == 4
    eventually(lambda: classic.state(place) == 0)


def test_what_a_classic_queue_gives_back_though_it_was_acknowledged_is_known_by_its_id(
    server: servers.RabbitMQ, custody: Custody
) -> None:
    """If the broker is killed right after an acknowledgement, it hasn't saved it yet. It then delivers the message
    again as if it were new.
    """
    messages: list[Message] = [(b"1", (), None, f"id-{n}") for n in range(300)]
    classic = ClassicWorld(server.url)
    source, place = custody(classic)
    back, tries = 0, 0
    while not back:
        assert (tries := tries + 1) < 6, "it always wrote it down in time: nothing came back, so nothing was tried"
        classic.put(place, *messages)
        classic.close()
        die(source, "settled", then=server.kill)
        server.start()
        classic = ClassicWorld(server.url)
        back = classic.state(place)
    assert harvested(source) == 300
    eventually(lambda: classic.state(place) == 0)
    classic.close()


def test_twins_in_a_classic_queue_are_never_lost_but_may_come_twice(classic: ClassicWorld, custody: Custody) -> None:
    source, place = custody(classic)
    classic.put(place, TWIN, TWIN)
    die(source, "kept")
    assert harvested(source) == 4


def test_nobody_takes_what_somebody_else_reads(quorum: QuorumWorld, classic: ClassicWorld, custody: Custody) -> None:
    for world in (quorum, classic):
        source, place = custody(world)
        world.put(place, TWIN)
        with world.connection.channel() as other:
            other.basic_consume(place.name, lambda *told: None)
            assert collecting.collect(source.pk) == 0
            source.refresh_from_db()
            assert source.trouble == f"Another consumer reads {place.name}, and only one is allowed."
        assert harvested(source) == 1


def test_a_reader_that_lost_its_lease_gives_back_what_it_holds(quorum: QuorumWorld, custody: Custody) -> None:
    source, place = custody(quorum)
    quorum.put(place, TWIN)
    reader = leases.claim(source.pk)
    assert reader is not None
    DeadLetterSource.objects.filter(pk=source.pk).update(fence=reader.fence + 1)
    with (
        pytest.raises(leases.LostLease),
        connections.open(source.broker, source.place, source.place_kind) as broker,
        broker.take(10) as taken,
    ):
        message_store.store(reader, taken.messages)
    assert harvested(source) == 1


def test_what_rabbitmq_says_of_a_death_is_kept_whole(quorum: QuorumWorld, custody: Custody) -> None:
    source, place = custody(quorum)
    dies = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": place.name, "x-message-ttl": 1}
    with quorum.connection.channel() as channel:
        channel.queue_declare(f"{place.name}.before", arguments=dies)
        channel.basic_publish("", f"{place.name}.before", b"late", pika.BasicProperties(message_id="id-1"))
    eventually(lambda: quorum.state(place) == 1)
    assert harvested(source) == 1
    headers: dict[str, Any] = dict(payloads.decrypt(DeadLetter.objects.get()).headers)
    [death] = headers["x-death"]
    assert (death["reason"], death["queue"], death["count"]) == ("expired", f"{place.name}.before", 1)
    assert abs((timezone.now() - death["time"]).total_seconds()) < 600


def test_tables_in_tables_without_end_hold_up_nobody(quorum: QuorumWorld, custody: Custody) -> None:
    source, place = custody(quorum)
    table: dict[str, Any] = {}
    for _ in range(3_000):
        table = {"a": table}
    usual = sys.getrecursionlimit()
    # The client that sends the message is recursive as well.
    sys.setrecursionlimit(20_000)
    try:
        quorum.put(place, (b"poison", (("deep", table),), None, ""), TWIN)
    finally:
        sys.setrecursionlimit(usual)
    assert harvested(source) == 2
    assert sys.getrecursionlimit() == usual


def test_what_cannot_be_read_of_a_message_is_kept_as_the_bytes_it_was(quorum: QuorumWorld, custody: Custody) -> None:
    source, place = custody(quorum)
    quorum.put(place, TWIN)
    quorum.put_raw(place, b"poison", b"\x04\0\1\xff")
    quorum.put(place, TWIN)
    assert harvested(source) == 3
    eventually(lambda: quorum.state(place) == 0)
    poison = payloads.decrypt(DeadLetter.objects.get(size=len(b"poison")))
    told = (("amqp:correlation_id", b"\xff"), ("amqp:unread", "amqp:correlation_id"))
    assert poison == payloads.PlainPayload(b"poison", told)


def test_what_sqs_gives_back_is_known_by_its_id(urls: dict[object, str], custody: Custody) -> None:
    world = SqsWorld(urls[servers.sqs])
    source, place = custody(world)
    world.put(place, TWIN, TWIN)
    reader = leases.claim(source.pk)
    assert reader is not None
    with connections.open(source.broker, source.place) as broker, broker.take(10) as taken:
        message_store.store(reader, taken.messages)
    assert harvested(source) == 2
    assert world.state(place)["ApproximateNumberOfMessages"] == "0"
    assert DeadLetter.objects.values("identity").distinct().count() == 2


def test_a_batch_is_kept_though_the_database_was_away_for_a_moment(
    quorum: QuorumWorld, custody: Custody, monkeypatch: pytest.MonkeyPatch
) -> None:
    source, place = custody(quorum)
    quorum.put(place, *[TWIN] * 3)
    kept, tries = message_store.store, []

    def away_at_first(*given: Any, **more: Any) -> Any:
        tries.append(given)
        if len(tries) < 3:
            raise OperationalError("the database is away")
        return kept(*given, **more)

    class Outside:
        """The database connection as in a worker, outside of the test's transaction."""

        in_atomic_block = False

        def close(self) -> None:
            """Keep the connection open for the test."""

        def __getattr__(self, name: str) -> Any:
            return getattr(connection, name)

    monkeypatch.setattr("registry.dead_letters.write_retries.connection", Outside())
    monkeypatch.setattr(message_store, "store", away_at_first)
    monkeypatch.setattr("registry.dead_letters.write_retries.time.sleep", lambda seconds: None)
    assert harvested(source) == 3
    assert len(tries) == 3
    assert quorum.handed_out(place) == set()
