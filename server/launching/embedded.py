"""Runs PostgreSQL and Valkey on Unix sockets that only their owner can open."""

import os
import shutil
import signal
import subprocess
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from urllib.parse import quote

lazy from redis import Redis, RedisError

from server.launching.processes import StartError, spawn, start_until_ready, stop
from server.launching.programs import ensure_programs
from server.launching.unprivileged import create_private_folder, wrap_unprivileged


@dataclass
class Postgres:
    """One PostgreSQL server on a Unix socket."""

    data: Path
    sockets: Path
    log: Path
    options: tuple[str, ...] = ()
    process: subprocess.Popen[bytes] | None = field(default=None, init=False)

    @property
    def url(self) -> str:
        """The URL for the owner of the tables, who is a superuser here."""
        return self._build_url("registry")

    @property
    def app_url(self) -> str:
        """The URL for the web processes and workers, whose role cannot change tables or the audit log."""
        return self._build_url("registry_app")

    def _build_url(self, user: str) -> str:
        return f"postgresql:///registry?host={quote(str(self.sockets))}&user={user}"

    def prepare(self) -> None:
        """Create the folders, and initialize the cluster at the first start."""
        for folder in (self.data, self.sockets):
            create_private_folder(folder)
        if (self.data / "PG_VERSION").exists():
            return
        # An interrupted first start leaves an incomplete cluster, which initdb refuses.
        for leftover in self.data.iterdir():
            shutil.rmtree(leftover) if leftover.is_dir() else leftover.unlink()
        locale = ("--encoding=UTF8", "--locale-provider=builtin", "--builtin-locale=C.UTF-8", "--locale=C")
        self._run("initdb", "-D", self.data, "-U", "registry", "--auth=trust", "--no-instructions", *locale)

    def build_command(self) -> list[str]:
        settings = ["listen_addresses=", f"unix_socket_directories={self.sockets}", "unix_socket_permissions=0700"]
        settings += ["log_min_messages=warning", "timezone=UTC", *self.options]
        return [str(find_postgres_bin() / "postgres"), "-D", str(self.data), *(f"-c{setting}" for setting in settings)]

    def start(self) -> subprocess.Popen[bytes]:
        self.prepare()
        # After a kill -9, the old child processes keep the cluster locked for a moment, and a new server refuses to
        # start.
        self.process = start_until_ready(self._launch, self.is_ready, name="PostgreSQL", log=self.log, seconds=60)
        if not self._has_database():
            self._run("psql", *self._build_connection_args("postgres"), "-qc", "CREATE DATABASE registry")
        return self.process

    def _launch(self) -> subprocess.Popen[bytes]:
        command, user = wrap_unprivileged(self.build_command())
        return spawn(
            command, log=self.log, exit_signal=signal.SIGINT, env=build_server_environment(), user=user, cwd="/"
        )

    def is_ready(self) -> bool:
        return self._succeeds("pg_isready", "-h", self.sockets, "-q", "-t", "1")

    def stop(self) -> None:
        if self.process:
            stop(self.process, by=signal.SIGINT)

    def _has_database(self) -> bool:
        return self._succeeds("psql", *self._build_connection_args("registry"), "-qc", "SELECT 1")

    def _build_connection_args(self, database: str) -> tuple[str | Path, ...]:
        return ("-h", self.sockets, "-U", "registry", "-d", database, "-X")

    def _succeeds(self, tool: str, *arguments: str | Path) -> bool:
        return self._call(tool, arguments).returncode == 0

    def _run(self, tool: str, *arguments: str | Path) -> None:
        process = self._call(tool, arguments)
        if process.returncode:
            raise StartError(f"{tool} failed:\n{process.stdout.decode(errors='replace')}")

    def _call(self, tool: str, arguments: tuple[str | Path, ...]) -> subprocess.CompletedProcess[bytes]:
        wrapped, user = wrap_unprivileged([str(find_postgres_bin() / tool), *map(str, arguments)])
        return subprocess.run(
            wrapped,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env=build_server_environment(),
            user=user,
            cwd="/",
            check=False,
        )


@dataclass
class Valkey:
    """One Valkey server on a Unix socket, with an append-only file."""

    data: Path
    sockets: Path
    log: Path
    options: tuple[str, ...] = ("--appendonly", "yes")
    process: subprocess.Popen[bytes] | None = field(default=None, init=False)

    @property
    def socket(self) -> Path:
        return self.sockets / "valkey.sock"

    @property
    def url(self) -> str:
        return f"unix://{quote(str(self.socket))}"

    def build_command(self) -> list[str]:
        location_args = [
            "--port",
            "0",
            "--unixsocket",
            str(self.socket),
            "--unixsocketperm",
            "700",
            "--dir",
            str(self.data),
        ]
        return [str(find_valkey_server()), *location_args, "--save", "", "--databases", "64", *self.options]

    def start(self) -> subprocess.Popen[bytes]:
        for folder in (self.data, self.sockets):
            folder.mkdir(parents=True, exist_ok=True, mode=0o700)
        self.process = start_until_ready(self._launch, self.is_ready, name="Valkey", log=self.log, seconds=30)
        return self.process

    def _launch(self) -> subprocess.Popen[bytes]:
        return spawn(self.build_command(), log=self.log, exit_signal=signal.SIGTERM, env=build_server_environment())

    def is_ready(self) -> bool:
        try:
            with Redis.from_url(self.url, socket_timeout=1) as client:
                return bool(client.ping())
        except RedisError:
            return False

    def stop(self) -> None:
        if self.process:
            stop(self.process, by=signal.SIGTERM)


def build_server_environment() -> dict[str, str]:
    """Return the environment for a database server: paths and the locale, but no secrets."""
    inherited = {
        name: value for name, value in os.environ.items() if name in {"PATH", "HOME", "TMPDIR", "LD_LIBRARY_PATH"}
    }
    return inherited | {"LC_ALL": "C.UTF-8", "TZ": "UTC", "PGCONNECT_TIMEOUT": "5"}


@cache
def find_postgres_bin() -> Path:
    """Return the folder of PostgreSQL's programs: PG_BIN, or the installed ones."""
    configured = os.environ.get("PG_BIN")
    return Path(configured) if configured else ensure_programs()


def find_valkey_server() -> Path:
    return ensure_programs() / "valkey-server"
