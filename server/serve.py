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

from server import web
from server.environment import BadEnvironment, env, number
from server.front import web_processes
from server.logs import log_lines
from server.places import state_folder, web_socket
from server.processes import Process, dying_with_parent, stop_all
from server.programs import locked
from server.supervise import CannotRun, Child, how, ignore_signals, require_free_port, stop_on_signals

log = logging.getLogger("server.serve")

STARTS_WITHIN_S, STOPS_WITHIN_S = 120, 25


def main(arguments: list[str]) -> int:
    log_lines()
    stop_on_signals()
    try:
        # The lock keeps systemd from removing old files in this folder.
        with tempfile.TemporaryDirectory(prefix="registry-") as own, locked(Path(own)):
            serve(Path(own), with_front="--without-front" not in arguments)
    except (CannotRun, BadEnvironment, OSError) as problem:
        print(problem, file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        pass
    return 0


def serve(own: Path, *, with_front: bool) -> None:
    webs = [child("web") for _ in range(number("WEB_PROCESSES", default=2, least=1))]
    fronts = [child("front")] if with_front else []
    if with_front:
        env("DATABASE_URL"), env("REDIS_URL")
        require_free_port(env("HOST", "127.0.0.1"), number("PORT", default=8000))
    sockets = os.environ.setdefault("WEB_SOCKET", str(own / "web.sock" if with_front else web_socket(state_folder())))
    os.environ.setdefault("PROMETHEUS_MULTIPROC_DIR", str(own))
    os.environ.setdefault("DATABASE_POOL_SIZE", env("DATABASE_POOL_SIZE", str(number("WEB_THREADS", default=8) + 2)))
    if subprocess.run([sys.executable, "-m", "server.prepare", "--static"], check=False).returncode:
        raise CannotRun("The static files could not be collected. See above.")
    try:
        for each in webs:
            each.start()
        wait_until_live(webs, Path(sockets))
        for each in fronts:
            each.start()
        watch([*webs, *fronts])
    finally:
        ignore_signals()
        for group in (fronts, webs):
            stop_all([(each.process, signal.SIGTERM) for each in group if each.process], seconds=STOPS_WITHIN_S)


def child(name: str) -> Child:
    return Child(name, partial(launch, f"server.{name}"), Path("/dev/stderr"))


def launch(module: str) -> Process:
    command = dying_with_parent([sys.executable, "-m", module], signal.SIGTERM)
    return subprocess.Popen(command, stdin=subprocess.DEVNULL, start_new_session=True)


def wait_until_live(webs: list[Child], base: Path) -> None:
    """Wait for the web processes, so that the port only opens when all requests can be answered."""
    deadline = time.monotonic() + STARTS_WITHIN_S
    for each in webs:
        assert each.process
        while not web.is_live(web_processes.own_socket(base, each.process.pid)):
            if each.has_ended or time.monotonic() > deadline:
                raise CannotRun("A web process did not start. See above.")
            time.sleep(0.2)


def watch(children: list[Child]) -> None:
    while True:
        time.sleep(0.2)
        now = time.monotonic()
        for each in children:
            if each.process and each.has_ended and not each.due_at:
                wait_s = each.plan_restart(now)
                log.error("%s ended (%s); it starts again in %.0f s", each.name, how(each.process.returncode), wait_s)
            elif each.due_at and now >= each.due_at:
                each.due_at = 0.0
                each.start()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
