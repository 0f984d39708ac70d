"""Runs the front: `python -m server.front`. Configured with HOST, PORT, DATABASE_URL, REDIS_URL, STATE_DIR and
WEB_SOCKET.
"""

import asyncio
import contextlib
import os
import resource
import sys

import uvicorn

from server.config.connection_urls import encode_database_url, parse_redis_url
from server.config.environment import BadEnvironment, env, env_int
from server.front.protocol import bind_protocol
from server.front.report_writer import ReportWriter
from server.front.reverse_proxy import ReverseProxy
from server.front.shared_state import FrontState
from server.logs import configure_logging
from server.places import get_state_folder, get_web_socket


def main() -> int:
    configure_logging()
    allow_many_connections()
    try:
        state = get_state_folder()
        state.mkdir(parents=True, exist_ok=True, mode=0o700)
        redis_url = parse_redis_url(env("REDIS_URL")).client
        database_url = encode_database_url(env("FRONT_DATABASE_URL", "") or env("DATABASE_URL"))
        primary_url = encode_database_url(env("DATABASE_URL", ""))
        interval_s = env_int("REPORT_EVERY_SECONDS", default=30, minimum=30)
        writer = ReportWriter(primary_url, interval_s) if primary_url else None
        front_state = FrontState(database_url=database_url, redis_url=redis_url, folder=state, writer=writer)
        socket = env("WEB_SOCKET", str(get_web_socket(state)))
        config = build_config(front_state, socket, waits_for_web="--wait-for-web" in sys.argv)
    except BadEnvironment as error:
        print(error, file=sys.stderr)
        return 1
    with asyncio.Runner(loop_factory=config.get_loop_factory()) as runner:
        runner.run(serve(front_state, config))
    return 0


def build_config(state: FrontState, socket: str, *, waits_for_web: bool = False) -> uvicorn.Config:
    return uvicorn.Config(
        ReverseProxy(state, socket, waits_for_web=waits_for_web),
        host=env("HOST", "127.0.0.1"),
        port=env_int("PORT", default=8000),
        http=bind_protocol(state),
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


async def serve(state: FrontState, config: uvicorn.Config) -> None:
    server = uvicorn.Server(config)
    await state.start()
    clock = asyncio.create_task(state.run(lambda: server.server_state.connections))
    try:
        await server.serve()
    finally:
        state.stop()
        clock.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await clock


def allow_many_connections() -> None:
    """Raise the limit of open files, which often starts at 1,024. Each follower needs one."""
    _, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    with contextlib.suppress(ValueError, OSError):
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))


if __name__ == "__main__":
    sys.exit(main())
