"""Runs the front: `python -m server.front`. Configured with HOST, PORT, DATABASE_URL, REDIS_URL, STATE_DIR and
WEB_SOCKET.
"""

import asyncio
import contextlib
import os
import resource
import sys

import uvicorn

from server.environment import BadEnvironment, env, number, redis_address
from server.front.protocol import bound
from server.front.reverse_proxy import PassedOn
from server.front.shared_state import Desk
from server.logs import log_lines
from server.places import state_folder, web_socket


def main() -> int:
    log_lines()
    allow_many_connections()
    try:
        state = state_folder()
        state.mkdir(parents=True, exist_ok=True, mode=0o700)
        redis_url = redis_address(env("REDIS_URL")).client
        database_url = env("FRONT_DATABASE_URL", "") or env("DATABASE_URL")
        desk = Desk(database_url=database_url, redis_url=redis_url, folder=state)
        config = configured(desk, env("WEB_SOCKET", str(web_socket(state))))
    except BadEnvironment as problem:
        print(problem, file=sys.stderr)
        return 1
    with asyncio.Runner(loop_factory=config.get_loop_factory()) as runner:
        runner.run(serve(desk, config))
    return 0


def configured(desk: Desk, socket: str) -> uvicorn.Config:
    return uvicorn.Config(
        PassedOn(desk, socket),
        host=env("HOST", "127.0.0.1"),
        port=number("PORT", default=8000),
        http=bound(desk),
        loop="uvloop" if os.name != "nt" else "asyncio",
        ws="none",
        lifespan="off",
        log_config=None,
        access_log=False,
        # The address of the client is sent in a separate header. The web process decides whether to trust a proxy's
        # headers.
        proxy_headers=False,
        server_header=False,
        date_header=False,
        timeout_keep_alive=75,
        timeout_graceful_shutdown=5,
        backlog=4096,
    )


async def serve(desk: Desk, config: uvicorn.Config) -> None:
    server = uvicorn.Server(config)
    await desk.start()
    clock = asyncio.create_task(desk.run(lambda: server.server_state.connections))
    try:
        await server.serve()
    finally:
        desk.stop()
        clock.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await clock


def allow_many_connections() -> None:
    """Raise the limit of open files, which often starts at 1,024. Each follower needs one."""
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    with contextlib.suppress(ValueError, OSError):
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))


if __name__ == "__main__":
    sys.exit(main())
