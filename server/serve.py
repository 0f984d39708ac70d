"""Runs web processes and their front on existing servers, restarts those that end, and stops them in order."""

import logging
import os
import signal
import sys
import tempfile
import time
from functools import partial
from pathlib import Path

from server.config.environment import BadEnvironment, env, env_int
from server.front import web_processes
from server.launching.forks import FRONT_MODULES, WEB_MODULES, load_shared_code, run_to_end, share_modules, start_module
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
    fronts = [make_child("front", "--wait-for-web")] if with_front else []
    if with_front:
        require_variables("DATABASE_URL", "REDIS_URL")
        require_free_port(env("HOST", "127.0.0.1"), env_int("PORT", default=8000))
    sockets = os.environ.setdefault(
        "WEB_SOCKET", str(folder / "web.sock" if with_front else get_web_socket(get_state_folder()))
    )
    os.environ.setdefault("PROMETHEUS_MULTIPROC_DIR", str(folder))
    try:
        # The front needs neither Django nor the web processes to serve settings, so it doesn't wait for them.
        share_modules(FRONT_MODULES)
        for child in fronts:
            child.start()
        start_webs(webs, Path(sockets))
        log.info("all web processes have started")
        while True:
            time.sleep(0.2)
            for child in (*webs, *fronts):
                if message := child.restart_if_ended():
                    log.error(message)
    finally:
        ignore_signals()
        stop_children(fronts)
        # Once their front has ended, the web processes have no request left to answer, and would only delay a restart.
        stop_children(webs, seconds=0 if with_front else STOPS_WITHIN_S)


def require_variables(*names: str) -> None:
    for name in names:
        env(name)


def start_webs(webs: list[Child], sockets: Path) -> None:
    load_shared_code(WEB_MODULES)
    if run_to_end("static", ["server.prepare", "--static"], os.environ).returncode:
        raise CannotRun("The static files could not be collected. See above.")
    for child in webs:
        child.start()
    wait_until_live(webs, sockets)


def stop_children(children: list[Child], *, seconds: float = STOPS_WITHIN_S) -> None:
    stop_all([(child.process, signal.SIGTERM) for child in children if child.process], seconds=seconds)


def make_child(name: str, *options: str) -> Child:
    return Child(name, partial(start_module, name, [f"server.{name}", *options]), Path("/dev/stderr"))


def wait_until_live(webs: list[Child], base: Path) -> None:
    """Wait for the web processes, so that `serve` ends with an error if they can't start."""
    for child in webs:
        assert child.process
        is_live = partial(web_processes.is_live, web_processes.get_process_socket(base, child.process.pid))
        if not wait_while_alive([child.process], is_live, name="A web process", log=child.log):
            raise CannotRun("A web process did not start. See above.")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
