"""Writes and restores backups with PostgreSQL's own tools."""

from datetime import datetime
from pathlib import Path
from typing import Any

from django.db import connection, transaction
from django.db.migrations.loader import MigrationLoader
from django.db.migrations.recorder import MigrationRecorder
from django.utils.crypto import salted_hmac
from psycopg import sql

from registry.audit import events
from registry.models import Event
from registry.operations import folders, postgres_clients
from registry.support.errors import Conflict

KIND = "backup"
DUMP = "pg-database.dump"
WRITTEN = "backup.written"
RESTORED = "backup.restored"
REMOVED_MIGRATIONS = {
    ("registry", "0001_squashed_0044_pending_comments"),
    ("registry", "0001_squashed_0081_documents_and_custom_fields"),
    ("registry", "0001_squashed_0090_open_enums"),
    ("registry", "0001_squashed_0104_states_as_columns"),
    ("registry", "0001_squashed_0116_redrive_results"),
    ("registry", "0001_squashed_0125_causes_of_findings"),
    ("registry", "0001_squashed_0133_announced_obstacle"),
    ("registry", "0001_squashed_0149_search_seen_fields"),
    ("registry", "0001_squashed_0159_drafts_aside"),
    ("registry", "0001_squashed_0165_descriptive_rule"),
}
"""Databases of 0.2.0 to 0.12.0 still list these as applied."""


def write(folder: Path) -> dict[str, Any]:
    """Back up one consistent state of the database while it is in use. Return the manifest."""
    client = postgres_clients.choose_dump_client()
    with folders.create(folder), transaction.atomic(durable=True), connection.cursor() as cursor:
        cursor.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY")
        cursor.execute("SET LOCAL idle_in_transaction_session_timeout = 0")
        cursor.execute("SELECT pg_export_snapshot()")
        [(snapshot,)] = cursor.fetchall()
        migrations = sorted(MigrationRecorder(connection).applied_migrations())
        if not migrations:
            raise Conflict("This database has no registry.", "Check DATABASE_URL.")
        client.run("--format=custom", f"--snapshot={snapshot}", f"--file={folder / DUMP}")
        facts = {
            "server_version": postgres_clients.read_server_version(),
            "client_version": client.version,
            "secret_key": _compute_secret_key_id(),
            "migrations": migrations,
            "rows": _count_rows(),
        }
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
    # Backups of 0.4.0 and earlier don't name their client.
    _load_dump((folder / DUMP).resolve(), manifest.get("client_version"))
    row_counts = _count_rows()
    if differing := [table for table, count in manifest["rows"].items() if row_counts.get(table) != count]:
        raise Conflict(f"Rows are missing in {', '.join(differing)}.", "Drop this database, and use another backup.")
    with connection.cursor() as cursor:
        cursor.execute("ANALYZE")
    return manifest


@transaction.atomic
def record(kind: str, folder: Path, manifest: dict[str, Any]) -> None:
    """Add the event that a backup was written or restored."""
    facts = {name: manifest[name] for name in ("made_at", "sha256")}
    events.record(kind, by=None, subject=f"backup/{folder.resolve().name}", data=facts)


def find_last_backup_time() -> datetime | None:
    """Return when the newest backup was written. A backup lacks its own event, so a restored backup counts too."""
    last_events = [Event.objects.filter(kind=kind).order_by("-id").first() for kind in (WRITTEN, RESTORED)]
    return max((datetime.fromisoformat(event.details["made_at"]) for event in last_events if event), default=None)


def _load_dump(dump: Path, dump_version: int | None) -> None:
    client = postgres_clients.choose_restore_client(dump, dump_version)
    server_version = postgres_clients.read_server_version()
    try:
        client.run("--single-transaction", "--no-owner", "--no-privileges", "--no-comments", str(dump))
    except Conflict as error:
        needed_version = dump_version or client.version
        if error.fix or max(needed_version, client.version) <= server_version:
            raise
        message = f"{error.message}\nNothing was restored. The server is PostgreSQL {server_version}"
        if needed_version > server_version:
            fix = f"Restore it into PostgreSQL {needed_version} or later."
            raise Conflict(f"{message}, which is too old for this backup or its pg_restore.", fix) from None
        fix = postgres_clients.suggest_installing(server_version)
        raise Conflict(f"{message}, which is too old for pg_restore {client.version}.", fix) from None


def _count_rows() -> dict[str, int]:
    counts = {}
    with connection.cursor() as cursor:
        for table in connection.introspection.table_names():
            cursor.execute(sql.SQL("SELECT count(*) FROM {}").format(sql.Identifier(table)))
            [(counts[table],)] = cursor.fetchall()
    return counts


def _compute_secret_key_id() -> str:
    return salted_hmac(KIND, "", algorithm="sha256").hexdigest()[:16]
