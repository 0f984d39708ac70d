"""Starts and stops a whole registry."""

import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import httpx
import psycopg

from server.launching.embedded import Postgres
from server.launching.ports import find_free_port
from server.launching.unprivileged import get_postgres_home
from server.places import PROJECT
from tests.faults import migrated

STARTS_WITHIN_S = 180
"""The first start creates the tables, which alone needs half a minute of processor time."""
STOPS_WITHIN_S = 15
TEST_ONLY_VARIABLES = ("DATABASE_URL", "REDIS_URL", "REGISTRY_TEST_VALKEY", "MODE", "SECRET_KEY", "SIGNING_KEY")


class Registry:
    """A supervisor for tests, with its own state and port."""

    def __init__(self, folder: Path, *, demo: bool = False) -> None:
        self.demo = demo
        self.state = folder / "state"
        self.output_file = folder / "output"
        self.port = find_free_port()
        self.process: subprocess.Popen[bytes] | None = None

    def create_tables(self) -> None:
        """Create the tables in advance, which makes the start faster."""
        self.state.mkdir(mode=0o700)
        home = get_postgres_home(self.state)
        postgres = Postgres(home / "postgres", home / "run", self.state.with_name("postgres.log"))
        try:
            migrated.start(postgres)
        finally:
            postgres.stop()

    @property
    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def start(self) -> str:
        """Start the supervisor, and return its output until it is ready."""
        self.process = process = self.launch()
        assert wait_until(
            lambda: "Ready in" in self.read_output() or process.poll() is not None, seconds=STARTS_WITHIN_S
        )
        assert process.poll() is None, self.read_output()
        return self.read_output()

    def start_and_fail(self) -> str:
        """Start the supervisor, which must fail, and return its output."""
        self.process = self.launch()
        assert self.process.wait(STARTS_WITHIN_S) == 1
        return self.read_output()

    def read_output(self) -> str:
        return self.output_file.read_text()

    def launch(self) -> subprocess.Popen[bytes]:
        inherited = {name: value for name, value in os.environ.items() if name not in TEST_ONLY_VARIABLES}
        # With DEBUG, static files are served directly and don't have to be collected at each start.
        overrides = {"STATE_DIR": str(self.state), "PORT": str(self.port), "DEMO": str(int(self.demo)), "DEBUG": "1"}
        with self.output_file.open("wb") as output:
            return subprocess.Popen(
                [sys.executable, "-m", "server.supervise"],
                cwd=PROJECT,
                env=inherited | overrides,
                stdout=output,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )

    @property
    def pid(self) -> int:
        return int((self.state / "supervisor.lock").read_text())

    def list_processes(self) -> dict[int, str]:
        """Return all running processes of this supervisor. Their command or environment contains its folder."""
        return {pid: command for pid, command, marks in iter_processes() if str(self.state) in marks}

    def find_child(self, *words: str) -> int | None:
        """Return the supervisor's child process whose command contains all these words."""
        matching = (pid for pid, command in self.list_processes().items() if all(word in command for word in words))
        return next((pid for pid in matching if get_parent_pid(pid) == self.pid), None)

    def connect_database(self) -> psycopg.Connection[tuple[int, ...]]:
        return psycopg.connect(f"host={self.state}/run user=registry dbname=registry", autocommit=True)

    def is_ready(self) -> bool:
        try:
            return httpx.get(f"http://127.0.0.1:{self.port}/healthz/ready", timeout=2).status_code == 200
        except httpx.HTTPError:
            return False

    def forget(self) -> None:
        """Delete the state, as if the supervisor had never run."""
        self.kill_remaining()
        shutil.rmtree(self.state, ignore_errors=True)

    def kill_remaining(self) -> None:
        for pid in self.list_processes():
            try_to_kill(pid)
        if self.process:
            self.process.wait(5)


def wait_until(condition: Callable[[], bool], *, seconds: float = STOPS_WITHIN_S) -> bool:
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        if condition():
            return True
        time.sleep(0.1)
    return condition()


def iter_processes() -> Iterator[tuple[int, str, str]]:
    """Yield the ID of each running process, its command with its name, and its command with its environment."""
    for folder in Path("/proc").iterdir():
        if not folder.name.isdigit():
            continue
        try:
            command = (folder / "cmdline").read_bytes().replace(b"\0", b" ").decode(errors="replace")
            name = (folder / "comm").read_text()
            marks = command + (folder / "environ").read_bytes().decode(errors="replace")
        except OSError:
            continue
        if command:
            yield int(folder.name), command + name, marks


def get_parent_pid(pid: int) -> int:
    return int(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1])


def list_children(parent: int, name: str) -> set[int]:
    """Return the children of this name. A fork keeps its parent's name, and a newly started Python loses it."""
    children = Path(f"/proc/{parent}/task/{parent}/children").read_text().split()
    return {int(child) for child in children if Path(f"/proc/{child}/comm").read_text().strip() == name}


def try_to_kill(pid: int) -> None:
    try:
        os.kill(pid, signal.SIGKILL)
    except ProcessLookupError:
        return
