"""The database of a loop. Each of its threads has its own connection, and replaces it after an outage."""

import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Any

lazy from django.db import connections

from ..claims import WINDOW_ID, schema
from ..consumers.databases import create_transaction, is_django_connection, is_driver_connection
from ..consumers.outages import is_outage


class _OwnConnection(threading.local):
    connection: Any = None


class Database:
    def __init__(self, database: Any, table: str) -> None:
        self._open = _find_opener(database)
        self.table, self._has_table = table, False
        self._creation_lock = threading.Lock()
        self._own = _OwnConnection()

    def connect(self) -> Any:
        """Return this thread's connection or session."""
        connection = self._open_own_connection()
        if not self._has_table:
            with self._creation_lock:
                self._create_missing_table(connection)
                self._has_table = True
        return connection

    def has_only_other_groups(self, group: str) -> bool:
        """A table that is missing or empty has none."""
        connection = self._open_own_connection()
        if not self._finds_table(connection):
            return False
        rows = f"SELECT 1 FROM {self.table}"  # noqa: S608 - a checked name
        lookup = f"{rows} WHERE event_id <> ? AND NOT EXISTS ({rows} WHERE consumer_group = ?) LIMIT 1"
        return create_transaction(connection).run_alone((lookup, (WINDOW_ID, group))) > 0

    def disconnect(self) -> None:
        connection, self._own.connection = self._own.connection, None
        if connection is not None:
            with suppress(Exception):
                connection.close()

    def _open_own_connection(self) -> Any:
        if getattr(self._own.connection, "closed", False):
            self.disconnect()
        if self._own.connection is None:
            self._own.connection = self._open()
        return self._own.connection

    def _create_missing_table(self, connection: Any) -> None:
        """Look first, because CREATE TABLE IF NOT EXISTS needs the right to create even if the table is there."""
        if self._finds_table(connection):
            return
        try:
            create_transaction(connection).run_alone((schema(self.table), ()))
        except Exception:
            # Another process may have created it at the same moment.
            if not self._finds_table(connection):
                raise

    def _finds_table(self, connection: Any) -> bool:
        lookup = f"SELECT 1 FROM {self.table} LIMIT 0"  # noqa: S608 - a checked name
        try:
            create_transaction(connection).run_alone((lookup, ()))
        except Exception as error:
            if is_outage(error):
                raise
            return False
        return True


def _find_opener(database: Any) -> Callable[[], Any]:
    if is_django_connection(database):
        alias = database.alias
        return lambda: connections[alias]
    if not callable(database) or is_driver_connection(database):
        raise TypeError(
            "a loop has to reconnect: pass Django's connection, or a function that opens a connection or a Session"
        )
    opener: Callable[[], Any] = database
    return opener
