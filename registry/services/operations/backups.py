"""Writes and restores backups with PostgreSQL's own tools."""

import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

from django.conf import settings
from django.db import connection, transaction
from django.db.migrations.loader import MigrationLoader
from django.db.migrations.recorder import MigrationRecorder
from django.utils.crypto import salted_hmac
from psycopg import pq, sql
from psycopg.conninfo import make_conninfo

from registry.services.operations import folders
from registry.support.errors import Conflict

KIND = "backup"
DUMP = "pg-database.dump"
REMOVED_MIGRATIONS = {
    ("registry", "0001_squashed_0044_pending_comments"),
    ("registry", "0001_squashed_0081_documents_and_custom_fields"),
}
"""Databases of 0.2.0 to 0.4.0 still list these as applied."""


def write(folder: Path) -> dict[str, Any]:
    """Back up one consistent state of the database while it is in use. Return the manifest."""
    with folders.create(folder), transaction.atomic(durable=True), connection.cursor() as cursor:
        cursor.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY")
        cursor.execute("SET LOCAL idle_in_transaction_session_timeout = 0")
        cursor.execute("SELECT pg_export_snapshot()")
        [(snapshot,)] = cursor.fetchall()
        migrations = sorted(MigrationRecorder(connection).applied_migrations())
        if not migrations:
            raise Conflict("This database has no registry.", "Check DATABASE_URL.")
        _run("pg_dump", "--format=custom", f"--snapshot={snapshot}", f"--file={folder / DUMP}")
        facts = {"secret_key": _compute_secret_key_id(), "migrations": migrations, "rows": _count_rows()}
        return folders.write_manifest(folder / DUMP, KIND, facts)


def restore(folder: Path) -> dict[str, Any]:
    """Restore a backup into the empty database, completely or not at all. Return the manifest."""
    manifest = folders.verify(folder / DUMP, KIND)
    if manifest["secret_key"] != _compute_secret_key_id():
        raise Conflict(
            "The backup was made with another SECRET_KEY.", "Set that key: it decrypts messages and secrets."
        )
    known_migrations = {*MigrationLoader(None).disk_migrations, *REMOVED_MIGRATIONS}
    if unknown := set(map(tuple, manifest["migrations"])) - known_migrations:
        raise Conflict(f"The backup is from a newer version, with {'.'.join(max(unknown))}.", "Use that version.")
    if connection.introspection.table_names():
        name = connection.settings_dict["NAME"]
        fix = "Create a new database, and name it in DATABASE_URL. With `up`, use a new state folder."
        raise Conflict(f"The database {name} is not empty.", fix)
    portable_flags = ("--no-owner", "--no-privileges", "--no-comments")
    _run("pg_restore", "--single-transaction", *portable_flags, str((folder / DUMP).resolve()))
    row_counts = _count_rows()
    if differing := [table for table, count in manifest["rows"].items() if row_counts.get(table) != count]:
        raise Conflict(f"Rows are missing in {', '.join(differing)}.", "Drop this database, and use another backup.")
    with connection.cursor() as cursor:
        cursor.execute("ANALYZE")
    return manifest


def _count_rows() -> dict[str, int]:
    counts = {}
    with connection.cursor() as cursor:
        for table in connection.introspection.table_names():
            cursor.execute(sql.SQL("SELECT count(*) FROM {}").format(sql.Identifier(table)))
            [(counts[table],)] = cursor.fetchall()
    return counts


def _compute_secret_key_id() -> str:
    return salted_hmac(KIND, "", algorithm="sha256").hexdigest()[:16]


def _run(tool: str, *arguments: str) -> None:
    program = shutil.which(tool, path=settings.PG_BIN or None)
    if program is None:
        raise Conflict(f"{tool} was not found.", "Install PostgreSQL's client programs, or set PG_BIN to their folder.")
    keywords = {option.keyword.decode() for option in pq.Conninfo.get_defaults()}
    connection_params = {name: value for name, value in connection.get_connection_params().items() if name in keywords}
    # Other users of the machine can read a command line.
    secret = {"PGPASSWORD": connection_params.pop("password")} if "password" in connection_params else {}
    command = [program, "--no-password", f"--dbname={make_conninfo(**connection_params)}", *arguments]
    process = subprocess.run(command, env=os.environ | secret, capture_output=True, text=True, check=False)
    if process.returncode:
        fix = "Set PG_BIN to the programs of a newer PostgreSQL." if "version" in process.stderr else ""
        raise Conflict(f"{tool} failed: {process.stderr.strip()[-2_000:]}", fix)
