"""The drill: a backup is restored into another database, where signatures and the audit log are still valid."""

import os
import subprocess
import sys
import tempfile
from pathlib import Path

import psycopg
import pytest
from django.core.management import CommandError, call_command
from django.utils import timezone
from model_bakery import baker
from psycopg import sql

from registry.models import Release, Token
from registry.operations import backups, folders, postgres_clients
from registry.support.errors import Conflict
from server.launching.embedded import find_postgres_bin
from server.places import PROJECT
from tests.support import template_database


@pytest.fixture
def empty_database():
    name, url = f"restored_{os.getpid()}", os.environ["DATABASE_URL"]
    with psycopg.connect(url, autocommit=True) as server:
        server.execute(sql.SQL("CREATE DATABASE {}").format(sql.Identifier(name)))
        yield template_database.database_url(psycopg.conninfo.conninfo_to_dict(url) | {"dbname": name})
        server.execute(sql.SQL("DROP DATABASE {} WITH (FORCE)").format(sql.Identifier(name)))


@pytest.mark.long("authoring")
@pytest.mark.django_db(transaction=True)
def test_backup_is_restored_into_another_database(approved, zoe, empty_database, settings, tmp_path, monkeypatch):
    settings.PG_BIN, folder = str(find_postgres_bin()), tmp_path / "backup"
    for name, digest, revoked_at in (("in use", "a" * 64, None), ("leaked", "b" * 64, timezone.now())):
        baker.make(Token, kind="personal", name=name, digest=digest, person=zoe, created_by=zoe, revoked_at=revoked_at)
    assert backups.find_last_backup_time() is None
    call_command("backup", folder)
    made_at = folders.verify(folder / backups.DUMP, backups.KIND)["made_at"]
    last_backup_time = backups.find_last_backup_time()
    assert last_backup_time and last_backup_time.isoformat() == made_at
    with pytest.raises(CommandError, match="File exists"):
        call_command("backup", folder)

    same = {name: getattr(settings, name) for name in ("SECRET_KEY", "SIGNING_KEY", "REDIS_URL", "PG_BIN")}
    urls = {"DATABASE_URL": empty_database, "APP_DATABASE_URL": "postgresql://registry_app@/"}
    command = [sys.executable, "-m", "server", "restore", str(folder), "--by", zoe.username]
    process = subprocess.run(command, cwd=PROJECT, env=os.environ | same | urls, capture_output=True, text=True)
    assert process.returncode == 0, process.stderr
    assert "Tokens that were revoked and people who were deactivated since then may be back." in process.stdout
    assert "  in use (reg_" in process.stdout and "leaked" not in process.stdout
    assert f"\n  {zoe.username}\n" in process.stdout
    with psycopg.connect(empty_database) as restored:
        [(event_data,)] = restored.execute("SELECT data FROM registry_event WHERE kind = 'backup.restored'").fetchall()
        assert made_at in event_data
        with pytest.raises(psycopg.IntegrityError), restored.transaction():
            restored.execute("DELETE FROM registry_event")
        restored.execute("SET ROLE registry_app")
        newest = restored.execute("SELECT content_hash, epoch FROM registry_release ORDER BY id DESC").fetchall()[0]
    before = Release.objects.latest("pk")
    assert newest[0] == before.content_hash and newest[1] > before.epoch

    def get_restore_error() -> str:
        with pytest.raises(CommandError) as raised:
            call_command("restore", folder, "--drill")
        return str(raised.value)

    assert "not empty" in get_restore_error()
    settings.SECRET_KEY = "another"
    assert "SECRET_KEY" in get_restore_error()
    os.truncate(folder / "pg-database.dump", 1_000)
    assert "pg-database.dump" in get_restore_error()
    settings.SIGNING_KEY = "ab" * 32
    assert "SIGNING_KEY" in get_restore_error()

    settings.PG_BIN = str(tmp_path)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(postgres_clients, "VERSIONED_FOLDERS", ())
    client_problem = postgres_clients.describe_backup_client_problem()
    assert client_problem and "pg_dump was not found" in client_problem
    with pytest.raises(CommandError, match="PG_BIN"):
        call_command("backup", tmp_path / "failed")
    assert not (tmp_path / "failed").exists()


@pytest.fixture
def locked_folder():
    """A folder that this process can't open. Root can open any, so it becomes another user."""
    user_id = os.geteuid()
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0)
        os.seteuid(user_id or 65534)
        yield Path(folder)
        os.seteuid(user_id)


def test_missing_permission_is_named_as_the_cause(locked_folder):
    with pytest.raises(Conflict, match=r"manifest\.json can't be read by the user") as refusal:
        backups.restore(locked_folder)
    assert f"chown -R {os.geteuid()} {locked_folder}" in refusal.value.fix
    with pytest.raises(Conflict, match="Permission denied") as refusal, folders.create(locked_folder / "new"):
        pass
    assert "can write" in refusal.value.fix
