"""Runs a web process with the console and the API on its own Unix socket: `python -m server.web`.

Several can run behind one front. A process that is stopped first removes its socket, so that it gets no new requests,
and then finishes its current ones.
"""

import os
import signal
import sys
import threading
from collections.abc import Callable
from pathlib import Path
from pkgutil import resolve_name
from typing import Any

from granian.constants import Interfaces
from granian.server.mp import MPServer, WorkerProcess

from server.config.connection_urls import configure_pool
from server.config.environment import BadEnvironment, env, env_int
from server.front import web_processes
from server.launching.forks import CAN_FORK, exit_with_parent
from server.places import get_state_folder, get_web_socket
lazy from server import clock, pool_watch, settings  # The first two need Django to be set up.

LAST_REQUESTS_S = 1.0
"""How long requests may still arrive after the socket was removed, in seconds."""
FINISHES_WITHIN_S = 20
JSON_LOGS = {"formatters": {name: {"()": "server.logs.JsonLine"} for name in ("generic", "access")}}


class WebProcess(MPServer):
    """A process that stops accepting requests before it ends."""

    def signal_handler_interrupt(self, *arguments: Any, **more: Any) -> None:
        assert self.bind_uds
        self.bind_uds.unlink(missing_ok=True)
        stop = threading.Timer(LAST_REQUESTS_S, super().signal_handler_interrupt)
        stop.daemon = True
        stop.start()


def load_application(target: str) -> Callable[..., Any]:
    """Load the application in the worker process, which ends with its parent."""
    signal.signal(signal.SIGTERM, signal.SIG_DFL)  # A fork has its parent's handler, which wouldn't end it.
    exit_with_parent()
    pool_size = env_int("DATABASE_POOL_SIZE", default=env_int("WEB_THREADS", default=8) + 2)
    configure_pool(settings.DATABASES["default"], pool_size)
    application: Callable[..., Any] = resolve_name(target)
    pool_watch.start()
    clock.start()
    return application


def main(arguments: list[str]) -> int:
    try:
        base = Path(env("WEB_SOCKET", str(get_web_socket(get_state_folder()))))
        threads = env_int("WEB_THREADS", default=8)
    except BadEnvironment as error:
        print(error, file=sys.stderr)
        return 1
    if arguments == ["--is-live"]:
        return 0 if any(map(web_processes.is_live, web_processes.list_local_sockets(base))) else 1
    base.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
    web_processes.remove_dead(base)
    if CAN_FORK:
        # Granian has no option for this, and by default starts a new Python that loads all code again.
        WorkerProcess._spawn_method = "fork"
    process = WebProcess(
        "server.wsgi:application",
        uds=web_processes.get_process_socket(base, os.getpid()),
        uds_permissions=0o600,
        interface=Interfaces.WSGI,
        workers=1,
        blocking_threads=threads,
        websockets=False,
        log_dictconfig=JSON_LOGS,
        respawn_failed_workers=True,
        workers_kill_timeout=FINISHES_WITHIN_S,
    )
    process.serve(target_loader=load_application)
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
