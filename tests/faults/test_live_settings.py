"""The guarantees for followers of live settings hold while the front, Valkey and PostgreSQL are killed: real processes
and SIGKILL.
"""

import hashlib
import itertools
import json
import os
import random
import signal
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from server.launching.embedded import Postgres, Valkey
from server.launching.ports import find_free_port
from server.launching.processes import Process, spawn
from server.places import PROJECT
from tests.faults import migrated
from tests.server.front.conftest import Reader, build_request, wait_until

pytestmark = [pytest.mark.faults, pytest.mark.long("kills")]

WRITERS = int(os.environ.get("WRITERS", "4"))
WATCHERS = int(os.environ.get("WATCHERS", "12"))
KILLS = int(os.environ.get("KILLS", "6"))
"""Set WRITERS=20 WATCHERS=50 KILLS=60 for a longer test."""
ADDRESS = "/api/v1/settings/orders-to-payments"
STREAM = "/api/v1/settings/stream"
# The data doesn't have to survive a power failure, but committed data has to survive a killed process.
OPTIONS = ("fsync=off", "full_page_writes=off", "max_connections=100")


class Stand:
    """A separate PostgreSQL, Valkey and front, and a process that writes releases."""

    def __init__(self, folder: Path) -> None:
        folder.chmod(0o711)
        for parent in folder.parents:
            if parent.name.startswith("pytest-"):
                parent.chmod(0o711)
        self.folder, self.port = folder, find_free_port()
        self.postgres = Postgres(folder / "postgres", folder / "run", folder / "postgres.log", options=OPTIONS)
        self.valkey = Valkey(folder / "valkey", folder / "run", folder / "valkey.log", options=("--appendonly", "no"))
        self.front: Process | None = None
        self.token = ""

    @property
    def environment(self) -> dict[str, str]:
        variables = {"DATABASE_URL": self.postgres.url, "REDIS_URL": self.valkey.url, "STATE_DIR": str(self.folder)}
        return os.environ | variables | {"PORT": str(self.port), "HOST": "127.0.0.1", "DEMO": "0"}

    def start(self) -> None:
        migrated.start(self.postgres)
        self.valkey.start()
        with (self.folder / "writer.log").open("wb") as log:
            self.writer = subprocess.Popen(
                [sys.executable, "-m", "tests.faults.writer"],
                cwd=PROJECT,
                env=self.environment,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
            )
        self.token = self.send_command("setup")["token"]
        self.start_front()

    def start_front(self) -> None:
        log = self.folder / "front.log"
        command = [sys.executable, "-m", "server.front"]
        self.front = spawn(command, log=log, exit_signal=signal.SIGTERM, env=self.environment, cwd=PROJECT)
        assert wait_until(self.is_responding, seconds=20), log.read_text()

    def send_command(self, line: str) -> Any:
        assert self.writer.stdin and self.writer.stdout
        self.writer.stdin.write(f"{line}\n".encode())
        self.writer.stdin.flush()
        reply = self.writer.stdout.readline()
        assert reply, (self.folder / "writer.log").read_text()[-3000:]
        return json.loads(reply)

    def query(self, path: str = ADDRESS, token: str | None = None) -> tuple[int, dict[str, str], bytes]:
        with socket.create_connection(("127.0.0.1", self.port), timeout=10) as connection:
            connection.sendall(build_request(path, self.token if token is None else token))
            return Reader(connection).answer()

    def is_responding(self) -> bool:
        with suppress(OSError, EOFError):
            return self.query("/healthz/settings")[0] == 200
        return False

    def kill(self, name: str) -> None:
        process = {"postgres": self.postgres.process, "valkey": self.valkey.process, "front": self.front}[name]
        assert process
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()

    def restart(self, name: str) -> None:
        {"postgres": self.postgres.start, "valkey": self.valkey.start, "front": self.start_front}[name]()

    def stop(self) -> None:
        self.writer.kill()
        self.writer.wait()
        for pipe in (self.writer.stdin, self.writer.stdout):
            if pipe:
                pipe.close()
        for name in ("front", "valkey", "postgres"):
            with suppress(ProcessLookupError, AssertionError):
                self.kill(name)


@pytest.fixture(scope="module")
def stand(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stand]:
    test_stand = Stand(tmp_path_factory.mktemp("live"))
    try:
        test_stand.start()
        yield test_stand
    finally:
        test_stand.stop()


def test_revoked_token_stops_working_with_and_without_valkey(stand: Stand) -> None:
    durations = []
    for valkey_is_up in (True, False):
        if not valkey_is_up:
            stand.kill("valkey")
        for _ in range(3):
            issued = stand.send_command("token")
            assert stand.query(token=issued["token"])[0] == 200
            at = stand.send_command(f"revoke {issued['id']}")["at"]
            assert wait_until(lambda issued=issued: stand.query(token=issued["token"])[0] == 401, seconds=2)  # type: ignore[misc]
            durations.append(time.time() - at)
    stand.restart("valkey")
    assert max(durations) < 1, durations


def test_release_is_served_without_valkey(stand: Stand) -> None:
    stand.kill("valkey")
    release = stand.send_command("publish orders-to-payments")
    assert wait_until(lambda: stand.query()[1]["etag"] == release["etag"], seconds=2)
    stand.restart("valkey")


def test_stale_settings_are_served_with_their_age_during_an_outage(stand: Stand) -> None:
    fresh = stand.query()
    assert (fresh[0], "age" in fresh[1]) == (200, False)
    stand.kill("postgres")
    stand.kill("valkey")
    assert stand.query()[2] == fresh[2]
    assert wait_until(lambda: "x-settings-stale" in stand.query()[1], seconds=6)
    before = stand.query()[1]
    assert 3 <= int(before["x-settings-stale"]) <= int(before["age"]) < 10

    stand.kill("front")
    stand.start_front()
    status, headers, body = stand.query()
    assert (status, body, headers["etag"]) == (200, fresh[2], fresh[1]["etag"])
    assert int(headers["x-settings-stale"]) >= int(before["x-settings-stale"])
    assert stand.query(token="reg_00000000_" + "x" * 43)[0] == 503
    assert stand.query("/api/v1/integrations")[0] == 503

    stand.restart("postgres")
    stand.restart("valkey")
    release = stand.send_command("publish orders-to-payments")
    assert wait_until(lambda: stand.query()[1]["etag"] == release["etag"])
    assert "age" not in stand.query()[1]
    assert stand.query(token="reg_00000000_" + "x" * 43)[0] == 401


@dataclass
class Watcher:
    """Follows the stream as a service does: reconnects with the last event ID, and reads the announced settings."""

    stand: Stand
    last_id: int
    received: list[tuple[str, int, str]] = field(default_factory=list)
    """The events as (event, ID, integration). Each connection starts with "connected"."""
    torn: list[str] = field(default_factory=list)
    ended: threading.Event = field(default_factory=threading.Event)

    def run(self) -> None:
        while not self.ended.is_set():
            with suppress(OSError, EOFError, ValueError):
                self.follow()
            self.ended.wait(random.uniform(0.02, 0.1))

    def follow(self) -> None:
        with socket.create_connection(("127.0.0.1", self.stand.port), timeout=20) as connection:
            connection.sendall(build_request(STREAM, self.stand.token, **{"Last-Event-ID": str(self.last_id)}))
            reader = Reader(connection)
            if reader.read_head()[0] != 200:
                return
            self.received.append(("connected", self.last_id, ""))
            while not self.ended.is_set():
                event = reader.read_event()
                data = json.loads(event["data"])
                self.received.append((event["event"], int(event["id"]), data.get("integration", "")))
                self.last_id = int(event["id"])
                if data and random.random() < 0.2:
                    self.read(data)

    def read(self, event_data: dict[str, Any]) -> None:
        """Read the announced settings. They must be complete, and at least as new as the event."""
        status, headers, body = self.stand.query(f"/api/v1/settings/{event_data['integration']}")
        number, _, sha256 = headers.get("etag", "").strip('"').partition("-")
        is_complete = hashlib.sha256(body).hexdigest() == sha256 and json.loads(body)["release"] == int(number)
        if status != 200 or not is_complete or int(number) < event_data["release"]:
            self.torn.append(f"{event_data} was answered by {status} {headers.get('etag')}")


def test_stream_guarantees_hold_while_all_servers_are_killed(stand: Stand) -> None:
    """The guarantees Ordered, Unique, Reliable, Atomic, Resumable and Bookmarkable hold while the front, Valkey and
    PostgreSQL are killed.
    """
    began_at = int(stand.query("/api/v1/settings")[1]["etag"].strip('"').partition("-")[0])
    watchers = [Watcher(stand, began_at) for _ in range(WATCHERS)]
    threads = [threading.Thread(target=watcher.run, daemon=True) for watcher in watchers]
    for thread in threads:
        thread.start()
    stand.send_command(f"write {WRITERS}")
    victims = ["front", "postgres", "valkey"] * KILLS
    for victim in victims[:KILLS]:
        time.sleep(random.uniform(0.3, 0.9))
        stand.kill(victim)
        time.sleep(random.uniform(0, 0.3))
        stand.restart(victim)
    time.sleep(0.5)
    committed = [(number, name) for number, name in stand.send_command("end")["releases"] if number > began_at]
    last = committed[-1][0]
    all_caught_up = wait_until(lambda: all(watcher.last_id >= last for watcher in watchers), seconds=15)
    for watcher in watchers:
        watcher.ended.set()
    assert all_caught_up, [watcher.last_id for watcher in watchers]
    assert [number for number, _ in committed] == list(range(began_at + 1, last + 1))
    assert len(committed) > 5 * KILLS
    for promise in GUARANTEES:
        broken = [violation for watcher in watchers for violation in promise(watcher, committed)]
        assert not broken, (promise.__name__, broken[:3])
    stand.send_command("publish refunds")  # sends an event to the waiting threads, so that they end
    for thread in threads:
        thread.join(20)


Committed = list[tuple[int, str]]


def check_ordered(watcher: Watcher, committed: Committed) -> Iterator[str]:
    """No event follows a later one."""
    ids = [number for event, number, _ in watcher.received if event == "release"]
    yield from (f"{later} after {earlier}" for earlier, later in itertools.pairwise(ids) if later < earlier)


def check_unique(watcher: Watcher, committed: Committed) -> Iterator[str]:
    """No event is repeated, not even after a reconnection."""
    ids = [number for event, number, _ in watcher.received if event == "release"]
    yield from (f"{number} twice" for number in set(ids) if ids.count(number) > 1)


def check_reliable(watcher: Watcher, committed: Committed) -> Iterator[str]:
    """No event is missing within a connection."""
    names = dict(committed)
    since, seen_ids = 0, set[int]()
    for event, number, name in watcher.received:
        if event == "connected":
            since, seen_ids = 0, set()
        elif event == "bookmark":
            since = since or number
        elif since:
            yield from (
                f"{event_id} left out before {number}"
                for event_id in range(since + 1, number)
                if event_id not in seen_ids
            )
            seen_ids.add(number)
            if names[number] != name:
                yield f"{number} told of {name}, and is of {names[number]}"


def check_atomic(watcher: Watcher, committed: Committed) -> Iterator[str]:
    """No event arrives before its settings can be read completely."""
    yield from watcher.torn


def check_resumable(watcher: Watcher, committed: Committed) -> Iterator[str]:
    """After all reconnections, the latest release of each integration was announced. Only releases that were replaced
    may be missing.
    """
    newest: dict[str, int] = {}
    for event, number, name in watcher.received:
        if event == "release":
            newest[name] = number
    yield from (
        f"{name}: {newest.get(name)}, not {number}" for number, name in committed if newest.get(name, 0) < number
    )


def check_bookmarkable(watcher: Watcher, committed: Committed) -> Iterator[str]:
    """No event that is older than a bookmark follows it."""
    reached = 0
    for event, number, _ in watcher.received:
        if event == "bookmark":
            reached = max(reached, number)
        elif event == "release" and number <= reached:
            yield f"{number} after the bookmark {reached}"


GUARANTEES: tuple[Callable[[Watcher, Committed], Iterator[str]], ...] = (
    check_ordered,
    check_unique,
    check_reliable,
    check_atomic,
    check_resumable,
    check_bookmarkable,
)
