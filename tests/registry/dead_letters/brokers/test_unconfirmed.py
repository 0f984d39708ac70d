"""What is known about a message if the broker stops responding, or if a queue reports incomplete information."""

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from types import SimpleNamespace
from typing import Any

import pytest

from registry.dead_letters.brokers import (
    OutgoingMessage,
    QueueAddress,
    QueueBusy,
    SendStatus,
    Unreachable,
    connect,
    nats,
    rabbitmq,
)
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.lines import run_failing_proxy
from tests.registry.dead_letters.brokers.worlds import NatsWorld, QuorumWorld, World

pytestmark = pytest.mark.brokers

MARK = b"the letter itself"
SILENT = {
    "nats": (NatsWorld, servers.run_nats, nats),
    "rabbitmq-quorum": (QuorumWorld, servers.run_rabbitmq, rabbitmq),
}


@pytest.fixture
def world(urls: dict[object, str], request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Iterator[World]:
    world_class, server, module = SILENT[request.param]
    monkeypatch.setattr(module, "TIMEOUT_S", 0.5)
    broker_world = world_class(urls[server])
    yield broker_world
    broker_world.close()


@pytest.mark.long("brokers")
@pytest.mark.parametrize("cuts", [False, True], ids=["silent", "cut"])
@pytest.mark.parametrize("world", SILENT, indirect=True)
def test_unconfirmed_send_has_an_unknown_outcome(world: World, cuts: bool) -> None:
    place = world.place()
    with run_failing_proxy(place.url, MARK, cuts=cuts) as url:
        broker = connect(world.broker, replace(place, url=url))
        assert broker.send(OutgoingMessage(MARK)).sent == SendStatus.UNKNOWN
        broker.close()
    behind = connect(world.broker, place)
    assert behind.measure_depth().messages == 1
    behind.close()


@pytest.mark.parametrize("world", ["rabbitmq-quorum"], indirect=True)
def test_confirmed_send_stays_confirmed_after_the_connection_drops(world: World) -> None:
    place = world.place()
    with run_failing_proxy(place.url, MARK, answers=1, cuts=True) as url:
        broker = connect(world.broker, replace(place, url=url))
        assert broker.send(OutgoingMessage(MARK)).sent == SendStatus.CONFIRMED
        with pytest.raises(Unreachable):
            broker.send(OutgoingMessage(b"another"))
        broker.close()


@dataclass
class FakeQueue:
    """A fake quorum queue that reports these numbers of messages and readers, in this order."""

    counts: list[tuple[int, int]]
    asked: list[str] = field(default_factory=list)

    def queue_declare(self, name: str, *, passive: bool) -> Any:
        messages, readers = self.counts.pop(0) if len(self.counts) > 1 else self.counts[0]
        return SimpleNamespace(message_count=messages, consumer_count=readers)

    def __getattr__(self, name: str) -> Any:
        return lambda *args, **kwargs: self.asked.append(name)


def make_lease(*counts: tuple[int, int]) -> rabbitmq._Lease:
    return rabbitmq._Lease(FakeQueue(list(counts)), QueueAddress("", "orders", "quorum"), recounts=False)


@pytest.fixture
def impatient(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(rabbitmq, "CONSUMER_WAIT_S", 0.05)


@pytest.mark.usefixtures("impatient")
def test_queue_is_not_ready_with_another_reader_or_unknown_state() -> None:
    assert make_lease((3, 1), (3, 1), (5, 0)).count_ready() == 5
    assert make_lease((0, 0), (3, 0)).count_ready() == 0
    with pytest.raises(QueueBusy, match="Another consumer reads orders"):
        make_lease((3, 1)).count_ready()


@pytest.mark.usefixtures("impatient")
@pytest.mark.parametrize(
    ("counts", "is_confirmed"),
    [
        ([(4, 1), (4, 0)], True),
        ([(4, 1)], False),
        # The queue may be empty, or unable to report its state.
        ([(0, 0)], False),
    ],
)
def test_acknowledgement_is_confirmed_when_the_consumer_count_drops(
    counts: list[tuple[int, int]], is_confirmed: bool
) -> None:
    lease = make_lease(*counts)
    lease.messages, lease.tag = [SimpleNamespace(position="7")], "ours"  # type: ignore[list-item]
    assert lease.acknowledge() is is_confirmed
    assert lease.channel.asked == ["basic_cancel", "basic_ack"]
