"""One command runs all processes, and none of them outlives it: tested with real processes that are killed."""

import os
import shutil
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path

import httpx
import psycopg
import pytest

from server.embedded import Postgres
from server.places import PROJECT
from server.processes import find_free_port
from server.unprivileged import get_postgres_home
from tests.faults import migrated

pytestmark = pytest.mark.faults

STARTS_WITHIN_S = 180
"""The first start creates the tables, which alone needs half a minute of processor time."""
STOPS_WITHIN_S = 15
OURS_ALONE = ("DATABASE_URL", "REDIS_URL", "REGISTRY_TEST_VALKEY", "MODE", "SECRET_KEY", "SIGNING_KEY")


class Registry:
    """A supervisor for tests, with its own state and port."""

    def __init__(self, folder: Path) -> None:
        self.state = folder / "state"
        self.told = folder / "told"
        self.port = find_free_port()
        self.process: subprocess.Popen[bytes] | None = None

    def begin_with_tables(self) -> None:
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
        assert until(lambda: "Ready in" in self.said() or process.poll() is not None, seconds=STARTS_WITHIN_S)
        assert process.poll() is None, self.said()
        return self.said()

    def refusal(self) -> str:
        """Start the supervisor, which must fail, and return its output."""
        self.process = self.launch()
        assert self.process.wait(20) == 1
        return self.said()

    def said(self) -> str:
        return self.told.read_text()

    def launch(self) -> "subprocess.Popen[bytes]":
        kept = {name: value for name, value in os.environ.items() if name not in OURS_ALONE}
        # With DEBUG, static files are served directly and don't have to be collected at each start.
        own = {"STATE_DIR": str(self.state), "PORT": str(self.port), "DEMO": "0", "DEBUG": "1"}
        with self.told.open("wb") as output:
            return subprocess.Popen(
                [sys.executable, "-m", "server.supervise"],
                cwd=PROJECT,
                env=kept | own,
                stdout=output,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )

    @property
    def pid(self) -> int:
        return int((self.state / "supervisor.lock").read_text())

    def processes(self) -> dict[int, str]:
        """Return all running processes of this supervisor. Their command or environment contains its folder."""
        return {pid: command for pid, command, marks in all_processes() if str(self.state) in marks}

    def child(self, *words: str) -> int | None:
        """Return the supervisor's child process whose command contains all these words."""
        mine = (pid for pid, command in self.processes().items() if all(word in command for word in words))
        return next((pid for pid in mine if parent_of(pid) == self.pid), None)

    def database(self) -> "psycopg.Connection[tuple[int, ...]]":
        return psycopg.connect(f"host={self.state}/run user=registry dbname=registry", autocommit=True)

    def answers(self) -> bool:
        try:
            return httpx.get(f"http://127.0.0.1:{self.port}/healthz/ready", timeout=2).status_code == 200
        except httpx.HTTPError:
            return False

    def forget(self) -> None:
        """Delete the state, as if the supervisor had never run."""
        self.kill_what_is_left()
        shutil.rmtree(self.state, ignore_errors=True)

    def kill_what_is_left(self) -> None:
        for pid in self.processes():
            try_to_kill(pid)
        if self.process:
            self.process.wait(5)


@pytest.fixture
def registry(tmp_path: Path) -> Iterator[Registry]:
    """A supervisor that has never run."""
    prepared = Registry(tmp_path)
    yield prepared
    prepared.kill_what_is_left()


@pytest.fixture(scope="module")
def kept(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Registry]:
    """A supervisor whose state all tests share, because each start takes long."""
    prepared = Registry(tmp_path_factory.mktemp("up"))
    yield prepared
    prepared.kill_what_is_left()


@pytest.fixture
def running(kept: Registry) -> Registry:
    """The shared supervisor. It is only started if it isn't running."""
    if not kept.is_running:
        if not kept.state.exists():
            kept.begin_with_tables()
        kept.start()
    return kept


def test_ctrl_c_stops_everything_and_the_next_start_finds_its_data(kept: Registry) -> None:
    kept.forget()
    said = kept.start()
    assert f"http://127.0.0.1:{kept.port}/" in said
    assert until(kept.answers)
    with closing(kept.database()) as database:
        database.execute("CREATE TABLE kept AS SELECT 42 AS answer")

    os.kill(kept.pid, signal.SIGINT)
    assert until(lambda: not kept.processes()), kept.processes()
    assert kept.process
    assert kept.process.wait(5) == 0

    kept.start()
    with closing(kept.database()) as database:
        assert database.execute("SELECT answer FROM kept").fetchone() == (42,)


def test_web_and_workers_do_not_connect_as_the_owner_of_the_tables(running: Registry) -> None:
    assert until(running.answers)
    # Looking up a token opens a persistent database connection.
    address = f"http://127.0.0.1:{running.port}/api/v1/settings"
    assert httpx.get(address, headers={"Authorization": "Bearer x"}, timeout=10).status_code == 401
    with closing(running.database()) as database:
        ours = (
            "SELECT count(*) FILTER (WHERE usename = 'registry_app'), count(*) FILTER (WHERE usename <> 'registry_app')"
            " FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()"
        )
        counted = database.execute(ours).fetchone()
        assert counted is not None
        app, others = counted
        assert app > 0
        assert others == 0


def test_what_dies_starts_again_and_committed_rows_survive(running: Registry) -> None:
    with closing(running.database()) as database:
        database.execute("CREATE TABLE committed AS SELECT 42 AS answer")
    killed = [running.child("postgres", "-D"), running.child("server.web"), running.child("celery", "worker")]
    for pid in killed:
        assert pid
        os.kill(pid, signal.SIGKILL)

    assert until(lambda: not set(killed) & set(running.processes()) and running.answers(), seconds=30)
    with closing(running.database()) as database:
        assert database.execute("SELECT answer FROM committed").fetchone() == (42,)
    assert until(lambda: running.child("celery", "worker") not in {None, *killed})


def test_two_do_not_share_one_state(running: Registry) -> None:
    second = Registry(running.told.parent)
    second.told = running.told.with_name("told by the second")

    assert f"The registry is already running here (process {running.pid})" in second.refusal()
    assert until(running.answers)


def test_a_port_in_use_is_named_before_anything_starts(registry: Registry) -> None:
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", registry.port))
        taken.listen()
        said = registry.refusal()

    assert f"Port {registry.port} of 127.0.0.1 is in use. Choose another: PORT={registry.port + 1} make run" in said
    assert not (registry.state / "postgres").exists()


def test_kill_9_of_the_supervisor_leaves_no_process(running: Registry) -> None:
    assert len(running.processes()) >= 6

    os.kill(running.pid, signal.SIGKILL)
    assert until(lambda: not running.processes()), running.processes()


def test_without_help_of_the_kernel_kill_9_leaves_no_process_either(
    kept: Registry, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    kept.kill_what_is_left()
    for tool in ("unshare", "true"):
        (tmp_path / tool).symlink_to(Path("/usr/bin") / tool)
    monkeypatch.setenv("PATH", str(tmp_path))
    if not kept.state.exists():
        kept.begin_with_tables()
    kept.start()

    os.kill(kept.pid, signal.SIGKILL)
    assert until(lambda: not kept.processes()), kept.processes()


def until(question: Callable[[], bool], *, seconds: float = STOPS_WITHIN_S) -> bool:
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        if question():
            return True
        time.sleep(0.1)
    return question()


def all_processes() -> Iterator[tuple[int, str, str]]:
    """Yield the ID and command of each running process, and its command together with its environment."""
    for folder in Path("/proc").iterdir():
        if not folder.name.isdigit():
            continue
        try:
            command = (folder / "cmdline").read_bytes().replace(b"\0", b" ").decode(errors="replace")
            marks = command + (folder / "environ").read_bytes().decode(errors="replace")
        except OSError:
            continue
        if command:
            yield int(folder.name), command, marks


def parent_of(pid: int) -> int:
    return int(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1])


def try_to_kill(pid: int) -> None:
    try:
        os.kill(pid, signal.SIGKILL)
    except ProcessLookupError:
        return
