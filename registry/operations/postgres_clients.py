"""Finds and runs the versions of pg_dump and pg_restore that fit the server.

pg_dump refuses a newer server. It accepts an older one, but then writes statements that this server may not know, in
a format that the server's own pg_restore may not read.
"""

import os
import re
import shutil
import subprocess
from dataclasses import dataclass
from functools import lru_cache
from pathlib import Path

from django.conf import settings
from django.db import connection
from psycopg import pq
from psycopg.conninfo import make_conninfo

from registry.support.errors import Conflict

VERSIONED_FOLDERS = (
    "usr/lib/postgresql/*/bin",  # Debian and Ubuntu
    "usr/pgsql-*/bin",  # Red Hat
    "usr/lib/postgresql*/bin",  # SUSE
    "usr/libexec/postgresql*",  # Alpine
    "opt/homebrew/opt/postgresql@*/bin",
    "usr/local/opt/postgresql@*/bin",
)
"""Where systems install several versions side by side, below the root folder."""


@dataclass(frozen=True)
class Client:
    program: Path
    version: int
    """The major version."""

    def run(self, *arguments: str) -> None:
        """Run the program on the registry's database."""
        keywords = {option.keyword.decode() for option in pq.Conninfo.get_defaults()}
        parameters = {name: value for name, value in connection.get_connection_params().items() if name in keywords}
        environment = dict(os.environ)
        # Other users of the machine can read a command line.
        if "password" in parameters:
            environment["PGPASSWORD"] = parameters.pop("password")
        command = [str(self.program), "--no-password", f"--dbname={make_conninfo(**parameters)}", *arguments]
        process = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        if not process.returncode:
            return
        message = f"{self.program.name} failed: {process.stderr.strip()[-2_000:]}"
        if re.search(r"permission denied (for|to)|must be owner", process.stderr):
            raise Conflict(message, "Set DATABASE_URL to connect as the owner of the database.")
        raise Conflict(message)

    def can_read(self, dump: Path) -> bool:
        return subprocess.run([self.program, "--list", dump], capture_output=True, check=False).returncode == 0


def read_server_version() -> int:
    """Return the major version of the server."""
    connection.ensure_connection()
    return int(connection.connection.info.server_version) // 10_000


def choose_dump_client() -> Client:
    """Return pg_dump of the server's version, or else of the nearest newer version."""
    server_version = read_server_version()
    clients = find_clients("pg_dump")
    usable_clients = [client for client in clients if client.version >= server_version]
    if usable_clients:
        return min(usable_clients, key=lambda client: client.version)
    if not clients:
        raise Conflict("pg_dump was not found.", suggest_installing(server_version))
    newest_version = max(client.version for client in clients)
    message = f"pg_dump {newest_version} can't back up the server, which is PostgreSQL {server_version}."
    raise Conflict(message, suggest_installing(server_version))


def choose_restore_client(dump: Path, dump_version: int | None) -> Client:
    """Return the pg_restore that reads the dump and is nearest to the server's version, and not newer if possible."""
    server_version = read_server_version()
    clients = find_clients("pg_restore")
    if not clients:
        raise Conflict("pg_restore was not found.", suggest_installing(server_version))
    clients.sort(key=lambda client: (client.version > server_version, abs(client.version - server_version)))
    for client in clients:
        if client.can_read(dump):
            return client
    newest_version = max(client.version for client in clients)
    message = f"pg_restore {newest_version} can't read the backup."
    if dump_version is None:
        raise Conflict(message, "Restore it with the PostgreSQL version whose pg_dump wrote it, as client and server.")
    fix = suggest_installing(max(dump_version, server_version))
    if dump_version > server_version:
        fix = f"Restore it into PostgreSQL {dump_version} or later. {fix}"
    raise Conflict(f"{message} It was written by pg_dump {dump_version}.", fix)


def describe_backup_client_problem() -> str | None:
    """Return why backups would fail or not fit this server, and what to do. Asks each program only once."""
    try:
        client = choose_dump_client()
    except Conflict as error:
        return f"{error.message} {error.fix}"
    return describe_version_mismatch(client.version, read_server_version())


def describe_version_mismatch(client_version: int, server_version: int) -> str | None:
    if client_version == server_version:
        return None
    return (
        f"The server is PostgreSQL {server_version}, but the nearest pg_dump is version {client_version}. "
        f"Its backups can be restored into PostgreSQL {client_version} or later, and may fail on this server. "
        f"{suggest_installing(server_version)}"
    )


def suggest_installing(version: int) -> str:
    return (
        f"Install the client programs of PostgreSQL {version} (on Debian: postgresql-client-{version}), "
        "or set PG_BIN to their folder."
    )


def find_clients(name: str) -> list[Client]:
    """Return every installed version of a program, beginning with the one in PG_BIN."""
    versioned_folders = [str(folder) for pattern in VERSIONED_FOLDERS for folder in sorted(Path("/").glob(pattern))]
    clients = []
    # PATH is last, because on Debian it has a wrapper that chooses a version by itself.
    for folder in filter(None, (settings.PG_BIN, *versioned_folders, *os.get_exec_path())):
        program = shutil.which(name, path=folder)
        if program and (version := _read_client_version(program, os.stat(program).st_mtime_ns)):
            clients.append(Client(Path(program), version))
    return clients


@lru_cache(maxsize=100)
def _read_client_version(program: str, modified_at_ns: int) -> int | None:
    """Return None if the program doesn't run. The time is an argument so that an upgraded program is asked again."""
    try:
        process = subprocess.run([program, "--version"], capture_output=True, text=True, check=False)
    except OSError:
        return None
    if match := re.search(r"\(PostgreSQL\) (\d+)", process.stdout):
        return int(match[1])
    return None
