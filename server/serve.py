"""Runs web processes and their front on existing servers, restarts those that end, and stops them in order."""

import logging
import os
import signal
import subprocess
import sys
import tempfile
import time
from functools import partial
from pathlib import Path

from server.config.environment import BadEnvironment, env, env_int
from server.front import web_processes
from server.launching.forks import WEB_MODULES, load_shared_code, start_module
from server.launching.processes import stop_all, wait_while_alive
from server.launching.programs import lock_folder
from server.logs import configure_logging
from server.places import get_state_folder, get_web_socket
from server.supervise import CannotRun, Child, ignore_signals, require_free_port, stop_on_signals

log = logging.getLogger("server.serve")

STOPS_WITHIN_S = 25


def main(arguments: list[str]) -> int:
    configure_logging()
    stop_on_signals()
    try:
        # The lock keeps systemd from removing old files in this folder.
        with tempfile.TemporaryDirectory(prefix="registry-") as folder, lock_folder(Path(folder)):
            serve(Path(folder), with_front="--without-front" not in arguments)
    except (CannotRun, BadEnvironment, OSError) as error:
        print(error, file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        pass
    return 0


def serve(folder: Path, *, with_front: bool) -> None:
    webs = [make_child("web") for _ in range(env_int("WEB_PROCESSES", default=2, minimum=1))]
    fronts = [make_child("front")] if with_front else []
    if with_front:
        env("DATABASE_URL"), env("REDIS_URL")
        require_free_port(env("HOST", "127.0.0.1"), env_int("PORT", default=8000))
    sockets = os.environ.setdefault(
        "WEB_SOCKET", str(folder / "web.sock" if with_front else get_web_socket(get_state_folder()))
    )
    os.environ.setdefault("PROMETHEUS_MULTIPROC_DIR", str(folder))
    if subprocess.run([sys.executable, "-m", "server.prepare", "--static"], check=False).returncode:
        raise CannotRun("The static files could not be collected. See above.")
    load_shared_code(WEB_MODULES)
    try:
        for child in webs:
            child.start()
        wait_until_live(webs, Path(sockets))
        for child in fronts:
            child.start()
        while True:
            time.sleep(0.2)
            for child in (*webs, *fronts):
                if message := child.restart_if_ended():
                    log.error(message)
    finally:
        ignore_signals()
        for group in (fronts, webs):
            stop_all([(child.process, signal.SIGTERM) for child in group if child.process], seconds=STOPS_WITHIN_S)


def make_child(name: str) -> Child:
    return Child(name, partial(start_module, name, [f"server.{name}"]), Path("/dev/stderr"))


def wait_until_live(webs: list[Child], base: Path) -> None:
    """Wait for the web processes, so that the port only opens when all requests can be answered."""
    for child in webs:
        assert child.process
        is_live = partial(web_processes.is_live, web_processes.get_process_socket(base, child.process.pid))
        if not wait_while_alive([child.process], is_live, name="A web process", log=child.log):
            raise CannotRun("A web process did not start. See above.")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
