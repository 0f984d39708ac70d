"""The test database: its roles, what only the owner of its tables may do, and how it is emptied."""

import threading
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from typing import Any

import psycopg
from django.core.signals import request_finished, request_started
from django.db import connection, transaction
from django.db.backends.utils import CursorWrapper

from tests.support import template_database

PRESERVED_TABLES = frozenset(
    {
        "auth_group",
        "auth_group_permissions",
        "auth_permission",
        "django_content_type",
        "django_migrations",
        "registry_tokenchanges",
    }
)
"""Tables that migrations fill, and that tests only read or rely on."""

Rows = dict[str, bytes]
"""The rows of each non-empty table, in the format of COPY."""


def database_url() -> str:
    """Return the URL of the test database for another process of the product, with the product's role."""
    return _build_url("dbname", "host", "port", "user", "password", "options")


def owner_url() -> str:
    """Return the URL of the test database for the owner of its tables."""
    return _build_url("dbname", "host", "port", "user", "password")


def _build_url(*names: str) -> str:
    params = connection.get_connection_params()
    return template_database.database_url({name: params[name] for name in names if name in params})


def disconnect() -> None:
    """Close this thread's connection and those in the pool."""
    connection.close()
    connection.close_pool()  # type: ignore[attr-defined]


def become_owner() -> None:
    """Use the rights of the tables' owner until the transaction ends. Triggers still apply."""
    with connection.cursor() as cursor:
        cursor.execute("SET LOCAL ROLE NONE")


@contextmanager
def as_owner() -> Iterator[CursorWrapper]:
    """Use the rights of the tables' owner for a few statements."""
    with transaction.atomic(), connection.cursor() as cursor:
        cursor.execute("SET LOCAL ROLE NONE")
        yield cursor
        cursor.execute("RESET ROLE")


@contextmanager
def with_dropped_column(table: str, column: str, definition: str) -> Iterator[CursorWrapper]:
    """Bring a column back for the statements of an old migration, which run as the owner."""
    with as_owner() as cursor:
        cursor.execute(f"SET CONSTRAINTS ALL IMMEDIATE; ALTER TABLE {table} ADD {column} {definition}")
        yield cursor
        cursor.execute(f"ALTER TABLE {table} DROP {column}; SET CONSTRAINTS ALL DEFERRED")


@contextmanager
def without_triggers() -> Iterator[CursorWrapper]:
    """Bypass triggers and foreign keys, as a database administrator could."""
    with as_owner() as cursor:
        cursor.execute("SET LOCAL session_replication_role = replica")
        yield cursor
        cursor.execute("SET LOCAL session_replication_role = DEFAULT")


def connect_as_owner() -> psycopg.Connection:
    """Return a separate connection for statements that can't run in a transaction."""
    params: dict[str, Any] = {**connection.get_connection_params(), "options": "", "cursor_factory": None}
    return psycopg.connect(**params, autocommit=True)


@cache
def list_tables() -> list[str]:
    """Return all tables that tests write to."""
    return [table for table in connection.introspection.table_names() if table not in PRESERVED_TABLES]


def list_filled_tables(cursor: CursorWrapper, table_names: list[str]) -> list[str]:
    """Return the tables that have rows."""
    if table_names:
        cursor.execute(
            " UNION ALL ".join(f"SELECT '{table}' WHERE EXISTS (SELECT FROM \"{table}\")" for table in table_names)
        )
    return [name for (name,) in cursor.fetchall()]


def has_rows(*table_names: str) -> bool:
    with connection.cursor() as cursor:
        return bool(list_filled_tables(cursor, list(table_names)))


def copy_rows() -> Rows:
    """Return all rows of the database."""
    with as_owner() as cursor:
        rows_by_table = {}
        for table in list_filled_tables(cursor, list_tables()):
            with cursor.copy(f'COPY "{table}" TO STDOUT') as rows:
                rows_by_table[table] = b"".join(rows)
        return rows_by_table


def restore_rows(rows: Rows) -> None:
    """Insert these rows into the empty tables. The sequences are already past their keys."""
    with without_triggers() as cursor:
        for table, content in rows.items():
            with cursor.copy(f'COPY "{table}" FROM STDIN') as copy:
                copy.write(content)
        if "registry_token" in rows:
            # A trigger counts the changes of tokens, and a running front reads them only when that number changes.
            cursor.execute("UPDATE registry_tokenchanges SET number = number + 1")


def empty() -> None:
    """Delete all rows that were left by tests with real transactions."""
    with without_triggers() as cursor:
        for table in list_filled_tables(cursor, list_tables()):
            cursor.execute(f'DELETE FROM "{table}"')


def is_server_thread() -> bool:
    """Return whether this thread belongs to the live test server. Tests themselves run in the main thread."""
    return threading.current_thread() is not threading.main_thread()


class RequestCounter:
    """Counts the requests that the live test server is handling. A closed page may still have sent one."""

    def __init__(self) -> None:
        self.in_flight = 0
        self.changed = threading.Condition()
        request_started.connect(self.begin)
        request_finished.connect(self.end)

    def begin(self, **_: Any) -> None:
        with self.changed:
            self.in_flight += is_server_thread()

    def end(self, **_: Any) -> None:
        with self.changed:
            self.in_flight -= is_server_thread()
            self.changed.notify_all()

    @contextmanager
    def hold(self, seconds: float = 10) -> Iterator[None]:
        """Wait until all requests are finished. One that arrives later only starts after the block."""
        with self.changed:
            self.changed.wait_for(lambda: self.in_flight <= 0, seconds)
            yield
