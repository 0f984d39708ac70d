"""The drill: a backup is restored into another database, where signatures and the audit log are still valid."""

import os
import subprocess
import sys

import psycopg
import pytest
from django.core.management import CommandError, call_command
from psycopg import sql

from registry.models import Release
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


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_backup_is_restored_into_another_database(approved, zoe, empty_database, settings, tmp_path):
    settings.PG_BIN, folder = str(find_postgres_bin()), tmp_path / "backup"
    call_command("backup", folder)
    with pytest.raises(CommandError, match="File exists"):
        call_command("backup", folder)

    same = {name: getattr(settings, name) for name in ("SECRET_KEY", "SIGNING_KEY", "REDIS_URL", "PG_BIN")}
    urls = {"DATABASE_URL": empty_database, "APP_DATABASE_URL": "postgresql://registry_app@/"}
    command = [sys.executable, "-m", "server", "restore", str(folder), "--by", zoe.username]
    process = subprocess.run(command, cwd=PROJECT, env=os.environ | same | urls, capture_output=True, text=True)
    assert process.returncode == 0, process.stderr
    with psycopg.connect(empty_database) as restored:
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
    with pytest.raises(CommandError, match="PG_BIN"):
        call_command("backup", tmp_path / "failed")
    assert not (tmp_path / "failed").exists()
