"""Runs the front without a database, serving generated settings: `… PORT TOKEN [BYTES]`.

Each line on stdin is a command. `memory` prints the resident memory in kilobytes. Any other word publishes a release
and prints the time at which that began, by the monotonic clock that all processes share.
"""

import asyncio
import functools
import hashlib
import os
import sys
import time
from pathlib import Path

import uvicorn

from registry.delivery.snapshot import Change, TokenRow
from registry.delivery.wire import Release, prepare_release
from server.front.protocol import bind_protocol
from server.front.shared_state import FrontState


def build_change(number: int, token: str, size: int = 0) -> Change:
    body = (b'{"release":%d}' % number).ljust(size)
    parties = frozenset({"shop"})
    release = Release(
        "production", "orders-to-payments", number, 1, hashlib.sha256(body).hexdigest(), body, "k", "s", parties
    )
    row = TokenRow(1, hashlib.sha256(token.encode()).hexdigest(), "shop", "production", float("inf"))
    tokens = (row,) if number == 1 else None
    return Change(
        number, time.time() + 3600, {"production": number}, ((release, prepare_release(release)),), (), tokens
    )


def read_resident_kb() -> int:
    pages = int(Path("/proc/self/statm").read_text().split()[1])
    return pages * os.sysconf("SC_PAGE_SIZE") // 1024


async def serve(port: int, token: str, size: int = 0) -> None:
    state = FrontState(database_url="", redis_url="redis://127.0.0.1", folder=Path())
    state.apply(build_change(1, token, size))
    config = uvicorn.Config(
        functools.partial(unused_app),
        port=port,
        http=bind_protocol(state),
        ws="none",
        lifespan="off",
        log_config=None,
        backlog=4096,
    )
    server = uvicorn.Server(config)
    loop = asyncio.get_running_loop()
    number = 1

    def handle_command() -> None:
        nonlocal number
        word = sys.stdin.readline().strip()
        if not word:
            server.should_exit = True
        elif word == "memory":
            print(read_resident_kb(), flush=True)
        else:
            number += 1
            change = build_change(number, token)
            print(time.monotonic_ns(), flush=True)
            state.apply(change)

    loop.add_reader(sys.stdin, handle_command)
    print("LISTENS", flush=True)
    clock = asyncio.create_task(state.run(list)) if size else None  # large responses are prepared every second
    await server.serve()
    if clock:
        clock.cancel()


async def unused_app(scope: object, receive: object, send: object) -> None:
    raise NotImplementedError


if __name__ == "__main__":
    import uvloop

    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(serve(int(sys.argv[1]), sys.argv[2], *map(int, sys.argv[3:])))
