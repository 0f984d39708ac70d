"""A stream in a Redis Cluster is stored on one node. The other nodes redirect to it."""

from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest
import redis

from registry.dead_letters.brokers import (
    BrokerBusy,
    BrokerError,
    NoSuchQueue,
    OutgoingMessage,
    QueueAddress,
    SendStatus,
    connect,
)
from server.launching.embedded import find_valkey_server
from server.launching.ports import find_free_port
from tests.registry.dead_letters.brokers.servers import make_port_check, run_server
from tests.registry.dead_letters.brokers.worlds import wait_until

pytestmark = [pytest.mark.brokers, pytest.mark.long("brokers")]

SLOTS = 16_384


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[list[redis.Redis]]:
    """Two nodes, each with half of the hash slots."""
    with ExitStack() as stack:
        nodes, buses = [], []
        for number in range(2):
            port, bus = find_free_port(), find_free_port()
            (folder := tmp_path / str(number)).mkdir()
            command = [str(find_valkey_server()), "--port", str(port), "--bind", "127.0.0.1", "--dir", str(folder)]
            command += ["--save", "", "--cluster-enabled", "yes", "--cluster-port", str(bus)]
            stack.enter_context(run_server(command, folder / "log", is_ready=make_port_check(port)))
            node = stack.enter_context(redis.Redis(port=port))
            node.execute_command("CLUSTER ADDSLOTSRANGE", number * SLOTS // 2, (number + 1) * SLOTS // 2 - 1)
            nodes.append(node)
            buses.append((port, bus))
        nodes[0].execute_command("CLUSTER MEET", "127.0.0.1", *buses[1])
        wait_until(lambda: all(member.execute_command("CLUSTER INFO")["cluster_state"] == "ok" for member in nodes))
        yield nodes


def test_stream_on_another_node_reports_that_node(nodes: list[redis.Redis]) -> None:
    owner_address, other_address = (f"127.0.0.1:{node.connection_pool.connection_kwargs['port']}" for node in nodes)
    # The slot of this name is on the first node.
    nodes[0].xadd("orders.dead", {"body": "1"})
    broker = connect("redis-streams", QueueAddress(f"redis://{owner_address}/0", "orders.dead"))
    assert broker.measure_depth().messages == 1
    broker.close()
    other = connect("redis-streams", QueueAddress(f"redis://{other_address}/0", "orders.dead"))
    for operation in (other.measure_depth, lambda: other.peek("", 1)):
        with pytest.raises(BrokerError, match=owner_address) as raised:
            operation()
        assert not isinstance(raised.value, NoSuchQueue)
    outcome = other.send(OutgoingMessage(b"2"))
    assert (outcome.sent, owner_address in outcome.reason) == (SendStatus.REFUSED, True)
    other.close()


@pytest.mark.parametrize(
    "command", ["CONFIG SET maxmemory 1", "CONFIG SET min-replicas-to-write 1", "CLIENT PAUSE 5000 WRITE"]
)
def test_redis_that_takes_no_writes_causes_a_wait(nodes, command, monkeypatch) -> None:
    monkeypatch.setattr("registry.dead_letters.brokers.redis_streams.TIMEOUT_S", 1)
    nodes[0].xadd("orders.dead", {"body": "1"})
    port = nodes[0].connection_pool.connection_kwargs["port"]
    broker = connect("redis-streams", QueueAddress(f"redis://127.0.0.1:{port}/0", "orders.dead"))
    broker.check_accepting()
    nodes[0].execute_command(*command.split())
    with pytest.raises(BrokerBusy):
        broker.check_accepting()
    assert nodes[0].xlen("orders.dead") == 1
    broker.close()
