"""Backups and restores between real servers and clients of two versions: the tests' own, and Debian's older one."""

import os
import secrets
import subprocess
import sys
from pathlib import Path

import psycopg
import pytest

from server.launching.embedded import find_postgres_bin
from server.places import PROJECT
from tests.postgres_servers import run_postgres
from tests.programs import skip_without

pytestmark = pytest.mark.long("servers")

KEYS = {"SECRET_KEY": secrets.token_hex(32), "SIGNING_KEY": secrets.token_hex(32)}
ONLY_THESE_CLIENTS = """
import sys
from server import cli
import django
django.setup()
from registry.operations import postgres_clients
postgres_clients.VERSIONED_FOLDERS = ()
sys.exit(cli.main(sys.argv[1:]))
"""


class Version:
    """A running server, and the folder of its programs."""

    def __init__(self, programs, url):
        self.programs, self.url = programs, url
        with psycopg.connect(url) as server:
            self.number = server.info.server_version // 10_000

    def create_database(self):
        name = f"registry_{secrets.token_hex(4)}"
        with psycopg.connect(self.url, autocommit=True) as server:
            server.execute(f"CREATE DATABASE {name}")
        return f"{self.url.rpartition('/')[0]}/{name}"


@pytest.fixture(scope="module")
def new():
    with run_postgres(find_postgres_bin()) as url:
        yield Version(find_postgres_bin(), url)


@pytest.fixture(scope="module")
def old(new):
    servers = sorted(Path("/usr/lib/postgresql").glob("*/bin/postgres"))
    if not servers:
        skip_without("postgresql")
    with run_postgres(servers[0].parent) as url:
        version = Version(servers[0].parent, url)
        assert version.number < new.number
        yield version


@pytest.fixture(scope="module")
def old_registry(old):
    url = old.create_database()
    assert run(url, [], "migrate").returncode == 0
    return url


def run(database_url, clients, *arguments):
    """Run a command on a machine that has only these clients. With None, it has those of this machine."""
    environment = KEYS | {name: os.environ[name] for name in ("REDIS_URL", "PATH")}
    environment |= {"MODE": "production", "ALLOWED_HOSTS": "localhost", "DATABASE_URL": database_url}
    command = [sys.executable, "-m", "server"]
    if clients is None:
        environment["PG_BIN"] = str(find_postgres_bin())
    else:
        environment["PATH"] = os.pathsep.join(str(client.programs) for client in clients)
        environment["DJANGO_SETTINGS_MODULE"] = "server.settings"
        command = [sys.executable, "-c", ONLY_THESE_CLIENTS]
    return subprocess.run([*command, *arguments], cwd=PROJECT, env=environment, capture_output=True, text=True)


def test_the_client_of_the_server_is_found_although_a_newer_one_comes_first(old, new, old_registry, tmp_path):
    backup = run(old_registry, None, "backup", tmp_path / "backup")
    assert (backup.returncode, backup.stderr) == (0, "")
    for server in (old, new):
        restore = run(server.create_database(), None, "restore", tmp_path / "backup", "--drill")
        assert restore.returncode == 0, restore.stderr


def test_a_backup_by_a_newer_client_says_where_it_can_be_restored(old, new, old_registry, tmp_path):
    backup = run(old_registry, [new], "backup", tmp_path / "backup")
    assert backup.returncode == 0
    assert f"can be restored into PostgreSQL {new.number} or later" in backup.stderr
    assert f"postgresql-client-{old.number}" in backup.stderr

    restored_url = new.create_database()
    restore = run(restored_url, [old, new], "restore", tmp_path / "backup", "--drill")
    assert restore.returncode == 0, restore.stderr

    # From version 17 on, servers know all that pg_restore 18 sends.
    if old.number < 17:
        for clients in ([old], [old, new]):
            refusal = run(old.create_database(), clients, "restore", tmp_path / "backup", "--drill")
            assert refusal.returncode and f"Restore it into PostgreSQL {new.number} or later." in refusal.stderr

    refusal = run(restored_url, [old], "backup", tmp_path / "second")
    assert refusal.returncode and f"postgresql-client-{new.number}" in refusal.stderr
    assert not (tmp_path / "second").exists()


def test_a_read_only_connection_still_writes_a_backup(old, old_registry, tmp_path):
    read_only_url = f"{old_registry}?options=-cdefault_transaction_read_only%3Don"
    backup = run(read_only_url, [old], "backup", tmp_path / "backup")
    assert backup.returncode == 0 and "could not record it" in backup.stderr
