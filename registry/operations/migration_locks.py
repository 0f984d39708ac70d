"""Helps a migration that changes several busy tables to get all of its locks.

The migration may hold table A and wait for B, while a request holds B and waits for A. The migration then gives up. Its
next attempt starts by locking both tables together, which is cheap enough to try many times per second.
"""

import re
import time
from collections.abc import Callable
from typing import Any

from django.db import OperationalError, connection, transaction
from psycopg import sql
from psycopg.errors import DeadlockDetected, LockNotAvailable

TIMEOUT = "500ms"
"""Requests queue behind a migration that waits for a lock. It gives up before PostgreSQL looks for deadlocks."""
QUICK_TIMEOUT = "150ms"
QUICK_TRIES = 20
PAUSE_S = 0.15


def is_busy(error: OperationalError) -> bool:
    return isinstance(error.__cause__, LockNotAvailable | DeadlockDetected)


class Locks:
    """A wrapper for `connection.execute_wrapper` that notes which tables the current transaction names."""

    def __init__(self) -> None:
        self.transaction: object = None
        self.seen_words: set[str] = set()
        self.tables_to_lock: list[str] = []

    def __call__(self, execute: Callable[..., Any], statement: Any, *rest: Any) -> Any:
        if connection.atomic_blocks and connection.atomic_blocks[0] is not self.transaction:
            tables, self.tables_to_lock = self.tables_to_lock, []
            self.transaction = connection.atomic_blocks[0]
            self.seen_words = set(tables)
            _lock_together(tables)
        self.seen_words.update(re.findall(r"\w+", str(statement)))
        return execute(statement, *rest)

    def prepare_retry(self, error: OperationalError) -> None:
        """End the failed transaction, and have the next one lock the tables that it named."""
        # Django leaves a migration's transaction open if one of its deferred statements fails.
        while connection.atomic_blocks:
            connection.atomic_blocks[-1].__exit__(type(error), error, None)
        self.tables_to_lock = sorted(self.seen_words.intersection(connection.introspection.table_names()))


def _lock_together(tables: list[str]) -> None:
    for _ in range(QUICK_TRIES if tables else 0):
        try:
            with transaction.atomic(), connection.cursor() as cursor:
                cursor.execute("SELECT set_config('lock_timeout', %s, true)", [QUICK_TIMEOUT])
                for table in tables:
                    cursor.execute(sql.SQL("LOCK TABLE {}").format(sql.Identifier(table)))
                cursor.execute("SELECT set_config('lock_timeout', %s, true)", [TIMEOUT])
            return
        except OperationalError as error:
            if not is_busy(error):
                raise
        tables = [table, *(other for other in tables if other != table)]  # Wait for the busy one while holding nothing.
        time.sleep(PAUSE_S)
