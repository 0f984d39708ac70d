"""Large responses arrive whole and in order, however much of them the socket takes at once."""

import asyncio
import os
import socket

import pytest
import uvloop

from registry.delivery.wire import prepare_document
from registry.models import Integration, Token
from server.front.large_responses import FOLDER, MIN_READS, LargeResponses
from tests.server.front.conftest import Front, Reader, build_request


@pytest.mark.skipif(not os.access(FOLDER, os.W_OK), reason="needs Linux")
def test_a_slow_reader_gets_every_byte_even_after_the_file_was_replaced() -> None:
    ready = prepare_document("shop", "production", [("orders", 1, os.urandom(64_000))])
    responses = LargeResponses()

    async def exchange() -> None:
        near, far = socket.socketpair()
        (_, writer), (reader, other) = [await asyncio.open_connection(sock=sock) for sock in (near, far)]
        responses.reset(b"first")
        for lead, count in ((b"first", MIN_READS), (b"first", 20), (b"second", 1)):
            for _ in range(count):
                responses.send(ready, writer.transport, writer.get_extra_info("socket").fileno())
            if count == 20:
                assert responses._files and writer.transport.get_write_buffer_size()
                responses.reset(b"second")
            expected = (lead + ready.whole) * count
            assert await reader.readexactly(len(expected)) == expected
        writer.close()
        assert await reader.read() == b""
        other.close()

    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(asyncio.wait_for(exchange(), 60))


def test_the_front_sends_the_same_response_from_a_file(
    front: Front, approved: Integration, token: tuple[Token, str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("server.front.protocol.MIN_SIZE", 1)
    release = approved.releases.get(environment__slug="production")
    front.wait_for_sync()
    with front.connect() as connection:
        connection.sendall(build_request(f"/api/v1/settings/{approved.slug}", token[1]) * 2 * MIN_READS)
        reader = Reader(connection)
        assert {reader.answer()[::2] for _ in range(2 * MIN_READS)} == {(200, bytes(release.body))}
