"""A backup or restore that fails says why, and what to do.

Shell scripts stand in for PostgreSQL's clients. tests/server/test_backup_versions.py runs real ones of two versions.
"""

import shlex

import pytest
from django.db import connection
from django.utils.crypto import salted_hmac

from registry.operations import backups, folders, postgres_clients
from registry.support.errors import Conflict


@pytest.fixture
def server_version(db):
    return postgres_clients.read_server_version()


@pytest.fixture(autouse=True)
def empty_database(db):
    """Hides the registry's tables from this connection."""
    with connection.cursor() as cursor:
        cursor.execute("SET search_path = ''")
        yield
        cursor.execute("RESET search_path")


@pytest.fixture(autouse=True)
def install_client(settings, monkeypatch, tmp_path):
    """Hides the clients of this machine, and returns a function that installs one."""
    settings.PG_BIN = str(tmp_path)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(postgres_clients, "VERSIONED_FOLDERS", ())

    def install(name, version, *, can_read=True, error=""):
        program = tmp_path / name
        program.write_text(
            f"""#!/bin/sh
            case "$1" in
                --version) echo "{name} (PostgreSQL) {version}.1" ;;
                --list) exit {0 if can_read else 1} ;;
                *) echo {shlex.quote(error)} >&2; exit {1 if error else 0} ;;
            esac
            """
        )
        program.chmod(0o700)

    return install


@pytest.fixture
def fail_to_restore(tmp_path):
    """Returns a function that restores a backup with these facts in its manifest, and returns the refusal."""

    def restore(**facts):
        dump = tmp_path / backups.DUMP
        dump.touch()
        key_id = salted_hmac("backup", "", algorithm="sha256").hexdigest()[:16]
        folders.write_manifest(dump, backups.KIND, {"secret_key": key_id, "migrations": [], "rows": {}} | facts)
        with pytest.raises(Conflict) as refusal:
            backups.restore(tmp_path)
        return refusal.value

    return restore


@pytest.mark.django_db(transaction=True)
def test_a_database_without_a_registry_is_not_backed_up(install_client, server_version, tmp_path):
    install_client("pg_dump", server_version)
    with pytest.raises(Conflict, match="This database has no registry"):
        backups.write(tmp_path / "backup")
    assert not (tmp_path / "backup").exists()


def test_an_older_client_does_not_back_up_the_server(install_client, server_version, tmp_path):
    install_client("pg_dump", server_version - 1)
    with pytest.raises(Conflict, match=f"pg_dump {server_version - 1} can't back up the server"):
        backups.write(tmp_path / "backup")


def test_a_backup_of_a_newer_registry_is_refused(fail_to_restore):
    refusal = fail_to_restore(migrations=[("registry", "9999_future")])
    assert refusal.message == "The backup is from a newer version, with registry.9999_future."


def test_a_missing_client_is_named_with_its_package(fail_to_restore, server_version):
    refusal = fail_to_restore()
    assert refusal.message == "pg_restore was not found."
    assert f"postgresql-client-{server_version}" in refusal.fix


def test_an_unreadable_backup_names_the_version_that_wrote_it(install_client, fail_to_restore, server_version):
    install_client("pg_restore", server_version, can_read=False)
    refusal = fail_to_restore(client_version=server_version + 1)
    assert refusal.message.endswith(f"can't read the backup. It was written by pg_dump {server_version + 1}.")
    assert refusal.fix.startswith(f"Restore it into PostgreSQL {server_version + 1} or later.")


def test_the_version_that_wrote_an_old_backup_is_not_guessed(install_client, fail_to_restore, server_version):
    install_client("pg_restore", server_version, can_read=False)
    refusal = fail_to_restore()
    assert refusal.message == f"pg_restore {server_version} can't read the backup."
    assert "the PostgreSQL version whose pg_dump wrote it" in refusal.fix


@pytest.mark.parametrize(
    ("error", "fix"),
    [
        ("permission denied for schema public", "Set DATABASE_URL to connect as the owner of the database."),
        ("No space left on device", ""),
    ],
)
def test_the_error_of_the_client_is_shown(install_client, fail_to_restore, server_version, error, fix):
    install_client("pg_restore", server_version, error=error)
    refusal = fail_to_restore(client_version=server_version)
    assert (refusal.message, refusal.fix) == (f"pg_restore failed: {error}", fix)


def test_a_newer_backup_that_fails_needs_a_newer_server(install_client, fail_to_restore, server_version):
    install_client("pg_restore", server_version + 1, error="unrecognized configuration parameter")
    refusal = fail_to_restore(client_version=server_version + 1)
    assert "too old for this backup" in refusal.message
    assert refusal.fix == f"Restore it into PostgreSQL {server_version + 1} or later."


def test_a_newer_client_that_fails_points_to_the_servers_own(install_client, fail_to_restore, server_version):
    install_client("pg_restore", server_version + 1, error="unrecognized configuration parameter")
    refusal = fail_to_restore(client_version=server_version)
    assert f"too old for pg_restore {server_version + 1}" in refusal.message
    assert f"postgresql-client-{server_version}" in refusal.fix


def test_missing_rows_are_noticed_although_the_client_succeeds(install_client, fail_to_restore, server_version):
    install_client("pg_restore", server_version)
    assert fail_to_restore(rows={"registry_event": 3}).message == "Rows are missing in registry_event."
