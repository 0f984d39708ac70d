"""One command runs all processes, and none of them outlives it: tested with real processes that are killed."""

import os
import shutil
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import httpx
import pytest

from server.places import PROJECT
from tests.server.supervised import (
    TEST_ONLY_VARIABLES,
    Registry,
    iter_processes,
    list_children,
    wait_until,
)

pytestmark = pytest.mark.faults


@pytest.fixture
def registry(tmp_path: Path) -> Iterator[Registry]:
    """A supervisor that has never run."""
    prepared = Registry(tmp_path)
    yield prepared
    prepared.kill_remaining()


@pytest.fixture(scope="module")
def shared_registry(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Registry]:
    """A supervisor whose state all tests share, because each start takes long."""
    prepared = Registry(tmp_path_factory.mktemp("up"))
    yield prepared
    prepared.kill_remaining()


@pytest.fixture
def running(shared_registry: Registry) -> Registry:
    """The shared supervisor. It is only started if it isn't running."""
    if not shared_registry.is_running:
        if not shared_registry.state.exists():
            shared_registry.create_tables()
        shared_registry.start()
    return shared_registry


def test_ctrl_c_stops_everything_and_the_next_start_finds_its_data(shared_registry: Registry) -> None:
    shared_registry.forget()
    output = shared_registry.start()
    assert f"http://127.0.0.1:{shared_registry.port}/" in output
    assert wait_until(shared_registry.is_ready)
    with closing(shared_registry.connect_database()) as database:
        database.execute("CREATE TABLE kept AS SELECT 42 AS answer")

    os.kill(shared_registry.pid, signal.SIGINT)
    assert wait_until(lambda: not shared_registry.list_processes()), shared_registry.list_processes()
    assert shared_registry.process
    assert shared_registry.process.wait(5) == 0

    shared_registry.start()
    with closing(shared_registry.connect_database()) as database:
        assert database.execute("SELECT answer FROM kept").fetchone() == (42,)


def test_web_and_workers_do_not_connect_as_the_owner_of_the_tables(running: Registry) -> None:
    assert wait_until(running.is_ready)
    # Looking up a token opens a persistent database connection.
    address = f"http://127.0.0.1:{running.port}/api/v1/settings"
    assert httpx.get(address, headers={"Authorization": "Bearer x"}, timeout=10).status_code == 401
    with closing(running.connect_database()) as database:
        query = (
            "SELECT count(*) FILTER (WHERE usename = 'registry_app'), count(*) FILTER (WHERE usename <> 'registry_app')"
            " FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()"
        )
        counted = database.execute(query).fetchone()
        assert counted is not None
        app, others = counted
        assert app > 0
        assert others == 0


def test_the_answering_process_is_a_copy_of_the_supervisor(running: Registry) -> None:
    [web] = list_children(running.pid, "registry-web")
    assert len(list_children(web, "registry-web")) == 1


@pytest.mark.long("servers")
def test_killed_processes_restart_and_committed_rows_survive(running: Registry) -> None:
    with closing(running.connect_database()) as database:
        database.execute("CREATE TABLE committed AS SELECT 42 AS answer")
    killed = [
        running.find_child("postgres", "-D"),
        running.find_child("registry-web"),
        running.find_child("registry-worker"),
    ]
    for pid in killed:
        assert pid
        os.kill(pid, signal.SIGKILL)

    assert wait_until(lambda: not set(killed) & set(running.list_processes()) and running.is_ready(), seconds=30)
    with closing(running.connect_database()) as database:
        assert database.execute("SELECT answer FROM committed").fetchone() == (42,)
    assert wait_until(lambda: running.find_child("registry-worker") not in {None, *killed})


def test_two_supervisors_cannot_share_a_state_folder(running: Registry) -> None:
    second = Registry(running.output_file.parent)
    second.output_file = running.output_file.with_name("second output")

    assert f"The registry is already running here (process {running.pid})" in second.start_and_fail()
    assert wait_until(running.is_ready)


def test_a_port_in_use_is_named_before_anything_starts(registry: Registry) -> None:
    with socket.socket() as blocker:
        blocker.bind(("127.0.0.1", registry.port))
        blocker.listen()
        output = registry.start_and_fail()

    assert f"Port {registry.port} of 127.0.0.1 is in use. Choose another: PORT={registry.port + 1} make run" in output
    assert not (registry.state / "postgres").exists()


@pytest.mark.long("servers")
def test_an_invalid_variable_is_named_without_a_traceback(registry: Registry, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("BROKER_NETWORKS", "127.0.0.0/8")

    output = registry.start_and_fail()

    assert "BROKER_NETWORKS: 127.0.0.0/8 has no port." in output
    assert "Traceback" not in output


@pytest.mark.long("servers")
def test_kill_9_of_the_supervisor_leaves_no_process(running: Registry) -> None:
    assert len(running.list_processes()) >= 6

    os.kill(running.pid, signal.SIGKILL)
    assert wait_until(lambda: not running.list_processes()), running.list_processes()


@pytest.mark.long("servers")
def test_kill_9_leaves_no_process_without_kernel_support(
    shared_registry: Registry, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    shared_registry.kill_remaining()
    for tool in ("unshare", "true"):
        (tmp_path / tool).symlink_to(Path("/usr/bin") / tool)
    if not shared_registry.state.exists():
        shared_registry.create_tables()
    monkeypatch.setenv("PATH", str(tmp_path))
    shared_registry.start()

    os.kill(shared_registry.pid, signal.SIGKILL)
    assert wait_until(lambda: not shared_registry.list_processes()), shared_registry.list_processes()


@pytest.mark.long("servers")
def test_backup_of_a_stopped_registry_is_restored_into_a_new_folder(registry: Registry, tmp_path: Path) -> None:
    inherited = {name: value for name, value in os.environ.items() if name not in TEST_ONLY_VARIABLES}

    def run_command(state: Path, *arguments: str) -> str:
        command = [sys.executable, "-m", "server", "--state", str(state), *arguments]
        process = subprocess.run(command, cwd=PROJECT, env=inherited, capture_output=True, text=True, check=False)
        return process.stdout + process.stderr

    registry.create_tables()
    backup, new_state = str(tmp_path / "backup"), tmp_path / "new"
    run_command(registry.state, "backup", backup)
    assert "copy signing_key and secret_key" in run_command(new_state, "restore", backup, "--drill")
    for key in ("secret_key", "signing_key"):
        shutil.copy(registry.state / key, new_state)
    assert "UTC are restored" in run_command(new_state, "restore", backup, "--drill")
    assert "PostgreSQL (DATABASE_URL)" not in run_command(new_state, "raise_epoch", "--by", "nobody")
    assert not [command for _, command, marks in iter_processes() if str(new_state) in marks]


def test_a_second_signal_does_not_interrupt_the_stopping() -> None:
    script = """
import signal
from server.supervise import stop_on_signals
stop_on_signals()
try:
    signal.raise_signal(signal.SIGTERM)
except KeyboardInterrupt:
    signal.raise_signal(signal.SIGTERM)
    print("stopped")
"""
    assert subprocess.check_output([sys.executable, "-c", script], cwd=PROJECT, text=True) == "stopped\n"
