"""Runs the whole project on one machine. Servers, front, web, worker and beat are child processes that end with it."""

import errno
import fcntl
import functools
import os
import signal
import socket
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass, field
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from types import FrameType
from urllib.parse import urlsplit

from server.config.environment import BadEnvironment, env, env_int
from server.demo.first_request import describe_first_request
from server.launching.embedded import Postgres, Valkey, find_postgres_bin, find_valkey_server
from server.launching.forks import TASK_MODULES, WEB_MODULES, load_models, load_shared_code, run_to_end, start_module
from server.launching.processes import (
    NOTE_EVERY_S,
    Running,
    StartError,
    kill_group,
    read_last_lines,
    stop_all,
    wait_while_alive,
)
from server.launching.unprivileged import get_postgres_home
from server.launching.watchdog import Watchdog
from server.logs import rotate
from server.places import (
    DEMO_ACCESS_FILE,
    DEMO_HISTORY_MARKER,
    IS_INSTALLED,
    PROJECT,
    PYTHON_SDK,
    get_socket_folder,
    get_state_folder,
    get_web_socket,
)
from server.progress import step

PROCESSES = {
    "up": ("server.supervise",),
    "serve": ("server.serve",),
    "web": ("server.serve", "--without-front"),
    "front": ("server.front",),
    "worker": ("celery", "--app=server.celery", "--quiet", "worker", "--without-mingle"),
    "beat": ("celery", "--app=server.beat", "--quiet", "beat", "--pidfile="),
    "sbom": ("server.sbom",),
}
"""The module and arguments of each command that is not one of Django."""
FIRST_WAIT_S = 1.0
MAX_WAIT_S = 30.0
# After running this long, a process is considered stable, and its next failure starts with a short delay again.
STABLE_AFTER_S = 60.0


class CannotRun(Exception):
    """The project cannot run. The message says why, and what to do."""


@dataclass
class Child:
    """A process that is restarted when it ends, each time after a longer delay."""

    name: str
    launch: Callable[[], Running]
    log: Path
    watchdog: Watchdog | None = None
    stop_signal: signal.Signals = signal.SIGTERM
    process: Running | None = None
    due_at: float = 0.0
    started_at: float = 0.0
    wait_s: float = FIRST_WAIT_S

    def start(self) -> None:
        self.started_at = time.monotonic()
        self.process = self.launch()
        if self.watchdog:
            self.watchdog.watch(self.process.pid, self.stop_signal)

    @property
    def has_ended(self) -> bool:
        return self.process is not None and self.process.poll() is not None

    def restart_if_ended(self) -> str:
        """Return what to report, if the process has just ended."""
        now = time.monotonic()
        if self.due_at and now >= self.due_at:
            self.due_at = 0.0
            self.start()
        elif self.process and self.has_ended and not self.due_at:
            kill_group(self.process.pid)  # A worker that is killed as it starts leaves its own children behind.
            if self.watchdog:
                self.watchdog.forget(self.process.pid)
            wait_s = FIRST_WAIT_S if now - self.started_at > STABLE_AFTER_S else self.wait_s
            self.due_at = now + wait_s
            self.wait_s = min(wait_s * 2, MAX_WAIT_S)
            return f"{self.name} ended ({describe_exit(self.process)}); it starts again in {wait_s:.0f} s."
        return ""


@dataclass
class Supervisor:
    """The child processes in the order in which they start. They stop in reverse order."""

    state: Path
    host: str
    port: int
    servers: list[Child] = field(default_factory=list)
    workers: list[Child] = field(default_factory=list)
    environment: dict[str, str] = field(default_factory=lambda: dict(os.environ))
    watchdog: Watchdog = field(default_factory=Watchdog)

    @property
    def logs(self) -> Path:
        return self.state / "log"

    @property
    def url(self) -> str:
        return f"http://{'localhost' if self.host in {'0.0.0.0', '::'} else self.host}:{self.port}/"  # noqa: S104

    def start(self) -> str:
        """Start everything, and return how to sign in and to send a first request."""
        self.environment |= {"STATE_DIR": str(self.state), "PYTHONUNBUFFERED": "1"}
        self.environment.setdefault("DJANGO_SETTINGS_MODULE", "server.settings")
        self.start_servers()
        self.load_code()
        sign_in_help = self.prepare(meanwhile_load=WEB_MODULES)
        self.start_workers()
        return sign_in_help + describe_first_request(self.state / DEMO_ACCESS_FILE, self.url)

    def start_servers(self) -> None:
        self.logs.mkdir(parents=True, exist_ok=True)
        home = get_postgres_home(self.state)
        sockets = get_socket_folder(self.state) if home == self.state else home / "run"
        if not os.environ.get("DATABASE_URL"):
            find_postgres_bin()  # installs it at the first start
            postgres = Postgres(home / "postgres", sockets, self.logs / "postgres.log")
            self.servers.append(Child("PostgreSQL", postgres.start, postgres.log, self.watchdog, signal.SIGINT))
            self.environment |= {"DATABASE_URL": postgres.url, "APP_DATABASE_URL": postgres.app_url}
        if not os.environ.get("REDIS_URL"):
            find_valkey_server()
            valkey = Valkey(self.state / "valkey", sockets, self.logs / "valkey.log")
            self.servers.append(Child("Valkey", valkey.start, valkey.log, self.watchdog))
            self.environment["REDIS_URL"] = valkey.url
        for child in self.servers:
            with step(f"Starting {child.name}"):
                child.start()

    def load_code(self) -> None:
        """Load the settings and the models that all processes start with."""
        os.chdir(PROJECT)
        os.environ.update(self.environment, HOST=self.host, PORT=str(self.port))
        os.environ["WEB_SOCKET"] = str(get_web_socket(self.state))
        # Only `prepare` connects as the owner of the tables.
        os.environ["DATABASE_URL"] = os.environ.get("APP_DATABASE_URL") or os.environ["DATABASE_URL"]
        with step("Loading the code"):
            load_models()

    def prepare(self, *options: str, meanwhile_load: Sequence[str]) -> str:
        process = run_to_end("prepare", ["server.prepare", *options], self.environment, meanwhile_load=meanwhile_load)
        if process.returncode:
            raise CannotRun("The registry could not start. See above.")
        return process.stdout

    def start_workers(self) -> None:
        self.add_worker("web", "server.web")
        self.add_worker("front", "server.front")
        self.add_worker("worker", *PROCESSES["worker"], "--concurrency=2", "--loglevel=INFO")
        self.add_worker("beat", *PROCESSES["beat"], "--loglevel=INFO", f"--schedule={self.state / 'beat-schedule'}")
        if is_demo := (self.state / DEMO_ACCESS_FILE).exists():
            sys.path.insert(0, str(PYTHON_SDK))
            os.environ["PYTHONPATH"] = str(PYTHON_SDK)
            self.add_worker("demo", "server.demo", self.url)
        web, front, *others = self.workers
        with step("Starting the web server"):
            # Start these first, so that users can sign in as soon as possible.
            web.start()
            front.start()
            self.wait_for_web()
        if is_demo and (self.state / DEMO_HISTORY_MARKER).exists():
            print(f"  You can sign in at {self.url} while the demo's history is loaded.", flush=True)
            self.prepare("--history", meanwhile_load=TASK_MODULES)
        load_shared_code(TASK_MODULES)
        for child in others:
            child.start()
        if is_demo:
            with step("Waiting for the demo's first calls"):
                start_module("first-calls", ("server.demo.first_calls",), self.logs / "demo.log").wait()

    def add_worker(self, name: str, *arguments: str) -> None:
        log = self.logs / f"{name}.log"
        self.workers.append(Child(name, functools.partial(start_module, name, arguments, log), log, self.watchdog))

    def wait_for_web(self) -> None:
        web, front = self.workers[:2]
        assert web.process and front.process
        is_ready = functools.partial(is_responding, f"{self.url}healthz/live")
        if not wait_while_alive([web.process, front.process], is_ready, name="The web server", log=web.log):
            log = front.log if front.has_ended else web.log
            raise StartError(f"The web server did not start. The end of {log}:\n{read_last_lines(log)}")

    def watch(self) -> None:
        """Restart processes that end, in an endless loop."""
        while True:
            for child in (*self.servers, *self.workers):
                try:
                    if message := child.restart_if_ended():
                        print_status(f"{message} {child.log}")
                except StartError as error:
                    print_status(str(error))
                rotate(child.log)
            time.sleep(0.2)

    def stop(self) -> None:
        for group in (self.workers, self.servers):
            stop_all([(child.process, child.stop_signal) for child in reversed(group) if child.process])
        self.watchdog.dismiss()


def is_responding(url: str) -> bool:
    """Whether a web process responds, even with an error. The front answers 502 or 503 if there is no web process."""
    # Unlike urllib, this client ignores the proxy that the environment may name.
    with closing(HTTPConnection(urlsplit(url).netloc, timeout=NOTE_EVERY_S)) as connection:
        try:
            connection.request("GET", urlsplit(url).path)
            return connection.getresponse().status not in {502, 503}
        except OSError, HTTPException:
            return False


def describe_exit(process: Running) -> str:
    code = process.wait()
    return f"signal {signal.Signals(-code).name}" if code < 0 else f"code {code}"


def print_status(text: str) -> None:
    print(f"{time.strftime('%H:%M:%S %Z')} {text}", flush=True)


def require_free_port(host: str, port: int) -> None:
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    with socket.socket(family, socket.SOCK_STREAM) as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind((host, port))
        except OSError as error:
            if error.errno == errno.EADDRINUSE:
                reason = f"Port {port} of {host} is in use. Choose another: PORT={port + 1}"
                reason += "" if IS_INSTALLED else " make run"
            else:
                reason = f"Port {port} of {host} cannot be opened: {error.strerror}. Set HOST and PORT."
            raise CannotRun(reason) from None


def lock_state_folder(state: Path) -> None:
    """Lock the state folder, so that two supervisors cannot share data. The kernel releases the lock when this process
    ends.
    """
    descriptor = os.open(state / "supervisor.lock", os.O_RDWR | os.O_CREAT, 0o600)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        owner = os.read(descriptor, 20).decode() or "another"
        raise CannotRun(
            f"The registry is already running here (process {owner}). Stop that one first, or set STATE_DIR."
        ) from None
    os.ftruncate(descriptor, 0)
    os.write(descriptor, str(os.getpid()).encode())
    os.register_at_fork(after_in_child=os.fdopen(descriptor).close)


@contextmanager
def run_own_servers() -> Iterator[None]:
    """Run the state folder's PostgreSQL and Valkey for one command, unless `up` already does."""
    supervisor = Supervisor(get_state_folder(), host="", port=0)
    try:
        supervisor.state.mkdir(parents=True, exist_ok=True, mode=0o700)
        with suppress(CannotRun):
            lock_state_folder(supervisor.state)
            supervisor.start_servers()
            os.environ.update(supervisor.environment)
        yield
    finally:
        supervisor.stop()


def stop_on_signals() -> None:
    def interrupt(number: int, frame: FrameType | None) -> None:
        # Make passes on a signal that the whole group got. The second one would interrupt the stopping.
        ignore_signals()
        raise KeyboardInterrupt

    for signal_number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(signal_number, interrupt)


def ignore_signals() -> None:
    for signal_number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(signal_number, signal.SIG_IGN)


def main() -> int:
    stop_on_signals()
    state = get_state_folder()
    try:
        state.mkdir(parents=True, exist_ok=True, mode=0o700)
        host, port = env("HOST", "127.0.0.1"), env_int("PORT", default=8000)
        lock_state_folder(state)
        require_free_port(host, port)
    except (CannotRun, BadEnvironment, OSError) as error:
        print(error, file=sys.stderr)
        return 1
    return run(Supervisor(state, host, port))


def run(supervisor: Supervisor) -> int:
    started = time.monotonic()
    try:
        sign_in_help = supervisor.start()
        print(
            f"\nReady in {time.monotonic() - started:.1f} s: {supervisor.url}   (Ctrl-C stops it)\n{sign_in_help}",
            flush=True,
        )
        supervisor.watch()
    except KeyboardInterrupt:
        print("\nStopping.", flush=True)
    except (CannotRun, StartError, BadEnvironment) as error:
        print(f"\n{error}", file=sys.stderr)
        return 1
    finally:
        ignore_signals()
        supervisor.stop()
    return 0


if __name__ == "__main__":
    sys.exit(main())
