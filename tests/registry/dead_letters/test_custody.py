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

from registry.dead_letters import collecting, connections, leases, ledger, message_store
from registry.dead_letters.brokers import Place
from registry.dead_letters.brokers.rabbitmq import RabbitMQ
from registry.models import DeadLetter, DeadLetterSource, Environment, Integration, Person
from tests import letters
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.worlds import QuorumWorld

pytestmark = pytest.mark.brokers

TWINS = 12


class Killed(BaseException):
    """Simulates SIGKILL. The registry's code never catches it."""


@pytest.fixture
def world(urls: dict[object, str]) -> Iterator[QuorumWorld]:
    made = QuorumWorld(urls[servers.rabbitmq])
    yield made
    made.close()


@pytest.fixture
def queue(world: QuorumWorld, approved: Integration, ops: Person, monkeypatch: pytest.MonkeyPatch) -> DeadLetterSource:
    """A source that consumes from a quorum queue with identical messages."""
    login, _, host = world.url.removeprefix("amqp://").partition("@")
    monkeypatch.setenv("BROKER_TESTS", login)
    place = world.place()
    for _ in range(TWINS):
        world.put_bare(place, b"the same")
    at = letters.broker(
        Environment.objects.get(slug="production"),
        kind="rabbitmq",
        url=f"amqp://{host}",
        credentials="env:BROKER_TESTS",
    )
    return letters.source(approved, at, by=ops, place=place.name, place_kind="quorum", mode="consume")


def taken_in(queue: DeadLetterSource) -> int:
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


def test_equal_letters_are_as_many_when_the_reader_dies_before_its_commit(
    queue: DeadLetterSource, monkeypatch: pytest.MonkeyPatch
) -> None:
    with monkeypatch.context() as patch:
        patch.setattr(message_store, "store", dies)
        with pytest.raises(Killed):
            collecting.collect(queue.pk)
    assert DeadLetter.objects.count() == 0
    assert taken_in(queue) == TWINS
    assert (DeadLetter.objects.count(), ledger.count_imbalance()) == (TWINS, 0)


def test_equal_letters_are_as_many_when_the_reader_dies_between_commit_and_acknowledgement(
    queue: DeadLetterSource,
) -> None:
    with pytest.raises(Killed):
        commit_and_die(queue, 5)
    assert taken_in(queue) == TWINS - 5
    assert (DeadLetter.objects.count(), ledger.count_imbalance()) == (TWINS, 0)
    assert len({each.wire_id for each in DeadLetter.objects.all()}) == TWINS


def test_one_letter_with_an_id_tells_that_its_whole_batch_is_back_however_many_readers_died(
    queue: DeadLetterSource, world: QuorumWorld
) -> None:
    world.put(queue_place(queue), (b"another", (), None, "evt-1"))
    with pytest.raises(Killed):
        commit_and_die(queue, TWINS + 1)
    for _ in range(3):
        noted_and_died(queue)
    assert taken_in(queue) == 0
    assert (DeadLetter.objects.count(), ledger.count_imbalance()) == (TWINS + 1, 0)


def test_letters_equal_to_those_of_an_acknowledged_batch_are_new(queue: DeadLetterSource, world: QuorumWorld) -> None:
    world.put(queue_place(queue), (b"another", (), None, "evt-1"))
    with pytest.raises(Killed):
        commit_and_die(queue, TWINS + 1, acknowledges=True)
    for _ in range(5):
        world.put_bare(queue_place(queue), b"the same")
    assert taken_in(queue) == 5
    assert (DeadLetter.objects.count(), ledger.count_imbalance()) == (TWINS + 6, 0)


def test_a_second_death_with_the_id_and_headers_of_the_first_is_not_acknowledged_and_lost(
    queue: DeadLetterSource, world: QuorumWorld, ops: Person
) -> None:
    died = (b"another", (("error", "Timeout"),), None, "evt-1")
    world.put(queue_place(queue), died)
    assert taken_in(queue) == TWINS + 1
    first = DeadLetter.objects.get(wire_id="evt-1")
    letters.sent_again(first, by=ops)
    world.put(queue_place(queue), died)
    assert taken_in(queue) == 1
    told = DeadLetter.objects.filter(wire_id="evt-1").order_by("pk").values_list("state", "parent")
    assert (list(told), ledger.count_imbalance()) == ([("returned", None), ("parked", first.pk)], 0)


def test_what_a_dead_reader_held_comes_back_in_its_order(queue: DeadLetterSource, world: QuorumWorld) -> None:
    place = world.place()
    world.put(place, *((b"%d" % number, (), None, f"evt-{number}") for number in range(9)))
    for _ in range(6):
        reader = RabbitMQ(place)
        with reader.take(9) as taken:
            reader.connection.transport.sock.shutdown(socket.SHUT_RDWR)
        reader.connection.collect()
        assert [each.body for each in taken.messages] == [b"%d" % number for number in range(9)]


def queue_place(queue: DeadLetterSource) -> Place:
    return Place(queue.broker.url, queue.place, "quorum")


def noted_and_died(queue: DeadLetterSource) -> None:
    """Simulate a reader that recorded what it expects to receive, and was killed before that."""
    DeadLetterSource.objects.filter(pk=queue.pk).update(lease_until=timezone.now())
    reader = leases.claim(queue.pk)
    assert reader is not None
    message_store.expect_redelivery(reader)


def commit_and_die(queue: DeadLetterSource, count: int, *, acknowledges: bool = False) -> None:
    reader = leases.claim(queue.pk)
    assert reader is not None
    with (
        connections.open(reader.source.broker, queue.place, "quorum") as broker,
        broker.take(count, on_exclusive=lambda: message_store.expect_redelivery(reader)) as taken,
    ):
        assert message_store.store(reader, taken.messages).letters == count
        if acknowledges:
            taken.acknowledge()
        dies()


def dies(*_: object, **__: object) -> None:
    raise Killed


def test_what_nobody_foresaw_is_not_tried_again_every_few_seconds(
    queue: DeadLetterSource, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A queue counts each delivery, and some drop a message after twenty."""
    with monkeypatch.context() as patch:
        patch.setattr(message_store, "store", fails)
        assert collecting.collect(queue.pk) == 0
    queue.refresh_from_db()
    assert queue.trouble == (
        "DataError while reading it. See the worker's log. It is read again in ten minutes, because its "
        "queue may count every attempt."
    )
    assert collecting.collect_all() == 0
    assert queue.lease_until is not None
    assert queue.lease_until > timezone.now() + timedelta(minutes=9)
    assert taken_in(queue) == TWINS


def fails(*_: object, **__: object) -> None:
    raise DataError
