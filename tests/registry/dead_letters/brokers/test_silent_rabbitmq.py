"""RabbitMQ falls silent in the middle of a frame. By itself, its client then waits for ever."""

import select
import socket
import time
from contextlib import closing, suppress

import pytest

from registry.dead_letters.brokers import QueueAddress, Unreachable, connect, rabbitmq
from tests.registry.dead_letters.brokers import lines, servers, worlds

pytestmark = [pytest.mark.brokers, pytest.mark.long("brokers")]


class StallingProxy(lines.FailingProxy):
    """Forwards the broker's answers up to `mark`, and closes the connection ten seconds later."""

    def _carry(self, near):
        with near, socket.create_connection(self.far) as far, suppress(OSError):
            while True:
                [ready, *_] = select.select([near, far], [], [])[0]
                if not (chunk := ready.recv(65_536)):
                    return
                if ready is near:
                    far.sendall(chunk)
                    continue
                near.sendall(chunk.partition(self.mark)[0])
                if self.mark in chunk:
                    time.sleep(10)
                    return


def test_half_an_answer_times_out(urls, monkeypatch):
    monkeypatch.setattr(rabbitmq, "TIMEOUT_S", 2)
    with closing(worlds.ClassicWorld(urls[servers.run_rabbitmq])) as world:
        queue = world.place().name
    with (
        closing(StallingProxy(world.url, queue.encode(), answers=0, cuts=False)) as proxy,
        closing(connect("rabbitmq", QueueAddress(proxy.url, queue, "classic"))) as client,
        pytest.raises(Unreachable, match="timed out"),
        client.take(10),
    ):
        pass
