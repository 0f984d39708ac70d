"""Messages that are consumed from a RabbitMQ queue: identical ones without an ID are all stored, whichever process is
killed.
"""

import socket
import time
from collections.abc import Iterator
from datetime import timedelta

import pytest
from django.db import DataError
from django.utils import timezone

from registry.dead_letters.brokers import QueueAddress
from registry.dead_letters.brokers.rabbitmq import RabbitMQ
from registry.dead_letters.collection import collecting, leases, message_store
from registry.dead_letters.connecting import connections
from registry.models import DeadLetter, DeadLetterSource, Environment, Integration, Person
from tests import background, letters
from tests.letters import count_imbalance
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.worlds import QuorumWorld

pytestmark = pytest.mark.brokers

TWINS = 12


class SimulatedKill(BaseException):
    """Simulates SIGKILL. The registry's code never catches it."""


@pytest.fixture
def world(urls: dict[object, str]) -> Iterator[QuorumWorld]:
    quorum_world = QuorumWorld(urls[servers.run_rabbitmq])
    yield quorum_world
    quorum_world.close()


@pytest.fixture
def queue(world: QuorumWorld, approved: Integration, ops: Person, monkeypatch: pytest.MonkeyPatch) -> DeadLetterSource:
    """A source that consumes from a quorum queue with identical messages."""
    login, _, host = world.url.removeprefix("amqp://").partition("@")
    monkeypatch.setenv("BROKER_TESTS", login)
    place = world.place()
    for _ in range(TWINS):
        world.put_bare(place, b"the same")
    broker = letters.create_broker(
        Environment.objects.get(slug="production"),
        kind="rabbitmq",
        url=f"amqp://{host}",
        credentials="env:BROKER_TESTS",
    )
    return letters.create_source(approved, broker, by=ops, place=place.name, place_kind="quorum", mode="consume")


def collect_after_lease_expiry(queue: DeadLetterSource) -> int:
    """Let another worker collect the messages after the lease of the killed one has expired. Return their number."""
    DeadLetterSource.objects.filter(pk=queue.pk).update(lease_until=timezone.now())
    deadline = time.monotonic() + 20
    while True:
        count = collecting.collect(queue.pk)
        queue.refresh_from_db()
        # For a moment, the queue still counts the killed reader.
        if not queue.trouble or time.monotonic() > deadline:
            assert queue.trouble == ""
            return count


def test_identical_letters_survive_a_kill_before_commit(
    queue: DeadLetterSource, monkeypatch: pytest.MonkeyPatch
) -> None:
    with monkeypatch.context() as patch:
        patch.setattr(message_store, "store", crash)
        with pytest.raises(SimulatedKill):
            collecting.collect(queue.pk)
    assert DeadLetter.objects.count() == 0
    assert collect_after_lease_expiry(queue) == TWINS
    assert (DeadLetter.objects.count(), count_imbalance()) == (TWINS, 0)


def test_identical_letters_survive_a_kill_between_commit_and_acknowledgement(
    queue: DeadLetterSource,
) -> None:
    with pytest.raises(SimulatedKill):
        commit_and_crash(queue, 5)
    assert collect_after_lease_expiry(queue) == TWINS - 5
    assert (DeadLetter.objects.count(), count_imbalance()) == (TWINS, 0)
    assert len({letter.wire_id for letter in DeadLetter.objects.all()}) == TWINS


def test_known_message_id_identifies_a_redelivered_batch_after_many_kills(
    queue: DeadLetterSource, world: QuorumWorld
) -> None:
    world.put(get_queue_place(queue), (b"another", (), None, "evt-1"))
    with pytest.raises(SimulatedKill):
        commit_and_crash(queue, TWINS + 1)
    for _ in range(3):
        expect_and_crash(queue)
    assert collect_after_lease_expiry(queue) == 0
    assert (DeadLetter.objects.count(), count_imbalance()) == (TWINS + 1, 0)


@pytest.mark.long("dead_letters")
def test_letters_identical_to_an_acknowledged_batch_are_new(queue: DeadLetterSource, world: QuorumWorld) -> None:
    world.put(get_queue_place(queue), (b"another", (), None, "evt-1"))
    with pytest.raises(SimulatedKill):
        commit_and_crash(queue, TWINS + 1, acknowledges=True)
    for _ in range(5):
        world.put_bare(get_queue_place(queue), b"the same")
    assert collect_after_lease_expiry(queue) == 5
    assert (DeadLetter.objects.count(), count_imbalance()) == (TWINS + 6, 0)


def test_second_failure_with_the_same_id_and_headers_is_stored(
    queue: DeadLetterSource, world: QuorumWorld, ops: Person
) -> None:
    message = (b"another", (("error", "Timeout"),), None, "evt-1")
    world.put(get_queue_place(queue), message)
    assert collect_after_lease_expiry(queue) == TWINS + 1
    first = DeadLetter.objects.get(wire_id="evt-1")
    letters.create_redrive_attempt(first, by=ops)
    world.put(get_queue_place(queue), message)
    assert collect_after_lease_expiry(queue) == 1
    rows = DeadLetter.objects.filter(wire_id="evt-1").order_by("pk").values_list("state", "parent")
    assert (list(rows), count_imbalance()) == ([("returned", None), ("parked", first.pk)], 0)


def test_killed_readers_messages_are_redelivered_in_order(queue: DeadLetterSource, world: QuorumWorld) -> None:
    place = world.place()
    world.put(place, *((b"%d" % number, (), None, f"evt-{number}") for number in range(9)))
    for _ in range(6):
        reader = RabbitMQ(place)
        with reader.take(9) as batch:
            reader.connection.transport.sock.shutdown(socket.SHUT_RDWR)
        reader.connection.collect()
        assert [message.body for message in batch.messages] == [b"%d" % number for number in range(9)]


def get_queue_place(queue: DeadLetterSource) -> QueueAddress:
    return QueueAddress(queue.broker.url, queue.place, "quorum")


def expect_and_crash(queue: DeadLetterSource) -> None:
    """Simulate a reader that recorded what it expects to receive, and was killed before that."""
    DeadLetterSource.objects.filter(pk=queue.pk).update(lease_until=timezone.now())
    reader = leases.claim(queue.pk)
    assert reader is not None
    message_store.expect_redelivery(reader)


def commit_and_crash(queue: DeadLetterSource, count: int, *, acknowledges: bool = False) -> None:
    reader = leases.claim(queue.pk)
    assert reader is not None
    with (
        connections.open(reader.source.broker, queue.place, "quorum") as broker,
        broker.take(count, on_exclusive=lambda: message_store.expect_redelivery(reader)) as batch,
    ):
        assert message_store.store(reader, batch.messages).letters == count
        if acknowledges:
            batch.acknowledge()
        crash()


def crash(*_: object, **__: object) -> None:
    raise SimulatedKill


def test_unexpected_error_delays_the_next_read(queue: DeadLetterSource, monkeypatch: pytest.MonkeyPatch) -> None:
    """A queue counts each delivery, and some drop a message after twenty."""
    with monkeypatch.context() as patch:
        patch.setattr(message_store, "store", raise_data_error)
        assert collecting.collect(queue.pk) == 0
    queue.refresh_from_db()
    assert queue.trouble == (
        "DataError while reading it. See the worker's log. The next read is in ten minutes, because the "
        "queue may count each read as a delivery."
    )
    assert background.collect_all() == 0
    assert queue.lease_until is not None
    assert queue.lease_until > timezone.now() + timedelta(minutes=9)
    assert collect_after_lease_expiry(queue) == TWINS


def raise_data_error(*_: object, **__: object) -> None:
    raise DataError
