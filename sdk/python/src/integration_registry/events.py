"""Handles each event once, even if it is delivered several times.

The event's ID is inserted first, in the same transaction as the effect. Checking for the ID and inserting it later, as
many design documents suggest, is not safe: two workers can both find no ID, and both run the effect. Here, the unique
key decides. A second worker waits for the first one's transaction. It then finds the ID, or runs the effect itself if
that transaction was rolled back.

An event with a source gets a second row, whose `consumer_group` names the group and the source. An ID without any such
row was stored without a source, and counts for every source. All SDKs use these rows in the same way.
"""

import hashlib
import logging
import re
import sys
from collections.abc import Awaitable, Callable, Iterator
from contextlib import closing
from datetime import UTC, datetime, timedelta
from typing import Any, Literal

Processed = Literal["done", "duplicate"]
Statement = tuple[str, tuple[Any, ...]]
TABLE = "processed_events"
SCHEMA = """
CREATE TABLE IF NOT EXISTS {table} (
    event_id varchar(500) NOT NULL,
    consumer_group varchar(200) NOT NULL,
    processed_at timestamp NOT NULL,
    PRIMARY KEY (event_id, consumer_group)
)
"""
_IDLE, _IN_ERROR = 0, 3
_OPEN = (1, 2, _IN_ERROR)
"""The psycopg transaction states ACTIVE, INTRANS and INERROR."""
_CAUGHT = (
    "a statement of the effect failed and the effect caught the error: PostgreSQL commits nothing of this transaction. "
    "Put a savepoint around what may fail, such as psycopg's connection.transaction(), or let the error through"
)
_ENDED = (
    "the effect committed or rolled back the transaction that holds the event's id: leave that to process_once, "
    "and put a savepoint around what may have to be undone alone"
)
_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*(?:\.[A-Za-z_][A-Za-z0-9_]*)?")
_ANY_SOURCE_ROW = f"source:{'_' * 32}:{'_' * 32}"

log = logging.getLogger("integration_registry")


def schema(table: str = TABLE) -> str:
    """Return the SQL statement that creates the table. Run it once, with your other migrations."""
    return SCHEMA.format(table=_validate_table(table))


def process_once(
    connection: Any,
    event_id: str,
    group: str,
    effect: Callable[[Any], object],
    *,
    source: str | None = None,
    table: str = TABLE,
) -> Processed:
    """Run `effect(cursor)` and store the event's ID in the same transaction.

    Returns "done" after committing, or "duplicate" without running the effect if the ID is already stored. Acknowledge
    the message in both cases. After an error, the transaction is rolled back and the error is raised.

    `source` is the event's CloudEvents source: the same ID from another source is another event.

    `connection` is a psycopg or sqlite3 connection. Other DB-API drivers work if they expose `autocommit` and the
    database supports ON CONFLICT DO NOTHING. With autocommit, a transaction is started explicitly.

    Raises RuntimeError if a transaction is already open, or if the effect ends the transaction or catches an error that
    aborted it.
    """
    claim = _Claim(connection, event_id, group, source, table)
    is_autocommit = _has_autocommit(connection)
    cursor = connection.cursor()
    try:
        if is_autocommit:
            cursor.execute("BEGIN")
        for statement in claim.list_statements(cursor):
            cursor.execute(*statement)
        if claim.is_new:
            effect(cursor)
            _require_open(connection)
            with closing(connection.cursor()) as lookup_cursor:
                lookup_cursor.execute(*claim.build_lookup())
                _require_stored(lookup_cursor.fetchone())
        _commit(connection, is_autocommit)
    except BaseException:
        _roll_back(connection, is_autocommit)
        raise
    finally:
        cursor.close()
    return "done" if claim.is_new else "duplicate"


async def process_once_async(
    connection: Any,
    event_id: str,
    group: str,
    effect: Callable[[Any], Awaitable[object]],
    *,
    source: str | None = None,
    table: str = TABLE,
) -> Processed:
    """Do the same with an AsyncConnection of psycopg."""
    claim = _Claim(connection, event_id, group, source, table)
    is_autocommit = _has_autocommit(connection)
    try:
        async with connection.cursor() as cursor:
            if is_autocommit:
                await cursor.execute("BEGIN")
            for statement in claim.list_statements(cursor):
                await cursor.execute(*statement)
            if claim.is_new:
                await effect(cursor)
                _require_open(connection)
                async with connection.cursor() as lookup_cursor:
                    await lookup_cursor.execute(*claim.build_lookup())
                    _require_stored(await lookup_cursor.fetchone())
        await connection.commit()
    except BaseException:
        await connection.rollback()
        raise
    return "done" if claim.is_new else "duplicate"


def forget(connection: Any, window: timedelta, *, group: str | None = None, table: str = TABLE) -> int:
    """Delete the group's IDs that are older than `window`, and return the number of rows. Run this regularly.

    Use the longest deduplication window of all topics that the group reads. Without `group`, the IDs of every group are
    deleted, and a warning is logged if the table holds several.
    """
    if group == "":
        raise ValueError("the name of the group is empty")
    placeholder = _get_placeholder(connection)
    _require_idle(connection)
    cursor = connection.cursor()
    try:
        before = _format_time(datetime.now(UTC) - window)
        sql = f"DELETE FROM {_validate_table(table)} WHERE processed_at < {placeholder}"  # noqa: S608 - a checked name
        if group is None:
            _warn_of_several_groups(cursor, table, placeholder)
            cursor.execute(sql, (before,))
        else:
            sql += f" AND (consumer_group = {placeholder} OR consumer_group LIKE {placeholder})"
            cursor.execute(sql, (before, group, f"{_build_source_prefix(group)}%"))
        connection.commit()
        return int(cursor.rowcount)
    except BaseException:
        connection.rollback()
        raise
    finally:
        cursor.close()


def _warn_of_several_groups(cursor: Any, table: str, placeholder: str) -> None:
    sql = f"SELECT DISTINCT consumer_group FROM {table} WHERE consumer_group NOT LIKE {placeholder} LIMIT 2"  # noqa: S608 - a checked name
    cursor.execute(sql, (_ANY_SOURCE_ROW,))
    if len(cursor.fetchall()) > 1:
        log.warning("%s holds several consumer groups, and forget deletes the IDs of all: name the group", table)


class _Claim:
    """The statements that store an event's ID, for synchronous and asynchronous connections."""

    def __init__(self, connection: Any, event_id: str, group: str, source: str | None, table: str) -> None:
        if not event_id or not group:
            raise ValueError("an event needs an id, and a consumer a group")
        self._mark = _get_placeholder(connection)
        _require_idle(connection)
        self._table = _validate_table(table)
        self._event_id, self._group = event_id, group
        self._source_prefix = _build_source_prefix(group)
        self._own_group = self._source_prefix + _hash(source) if source else group
        self._now = _format_time(datetime.now(UTC))
        self.is_new = False

    def list_statements(self, cursor: Any) -> Iterator[Statement]:
        """Yield statements, each of which the caller runs on the cursor before the next. Sets `is_new`."""
        yield self._build_insert(self._own_group)
        self.is_new = _has_changed_row(cursor)
        if not self.is_new or self._own_group == self._group:
            return
        yield self._build_insert(self._group)
        if not _has_changed_row(cursor):
            yield self._build_withdrawal()
            self.is_new = not _has_changed_row(cursor)

    def build_lookup(self) -> Statement:
        return self._build(
            "SELECT event_id FROM {table} WHERE event_id = ? AND consumer_group = ?", self._event_id, self._own_group
        )

    def _build_insert(self, group: str) -> Statement:
        sql = "INSERT INTO {table} (event_id, consumer_group, processed_at) VALUES (?, ?, ?) ON CONFLICT DO NOTHING"
        return self._build(sql, self._event_id, group, self._now)

    def _build_withdrawal(self) -> Statement:
        """Delete the source's row again, unless it was another source that stored the ID."""
        sql = (
            "DELETE FROM {table} WHERE event_id = ? AND consumer_group = ? AND NOT EXISTS "
            "(SELECT 1 FROM {table} WHERE event_id = ? AND consumer_group <> ? AND consumer_group LIKE ?)"
        )
        own_row = (self._event_id, self._own_group)
        return self._build(sql, *own_row, *own_row, f"{self._source_prefix}%")

    def _build(self, sql: str, *parameters: str) -> Statement:
        return sql.format(table=self._table).replace("?", self._mark), parameters


def _build_source_prefix(group: str) -> str:
    return f"source:{_hash(group)}:"


def _hash(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:32]


def _has_changed_row(cursor: Any) -> bool:
    if cursor.rowcount not in (0, 1):
        raise TypeError("the driver does not say whether the id was new; in a pipeline none can: use it outside")
    return bool(cursor.rowcount)


def _require_open(connection: Any) -> None:
    """Check that the transaction is still valid. COMMIT would silently roll back an aborted one.

    Not every driver reports the state of its transaction.
    """
    status = getattr(getattr(connection, "info", None), "transaction_status", None)
    if status == _IN_ERROR:
        raise RuntimeError(_CAUGHT)
    if status == _IDLE or not getattr(connection, "in_transaction", True):
        raise RuntimeError(_ENDED)


def _require_stored(row: object) -> None:
    """Check that the ID is still stored. The effect may have rolled back and started a new transaction."""
    if row is None:
        raise RuntimeError(_ENDED)


def _require_idle(connection: Any) -> None:
    """Check that no transaction is open, since committing the caller's transaction would be wrong.

    Not every driver reports whether a transaction is open.
    """
    if hasattr(connection, "in_transaction"):
        # With autocommit=False, sqlite3 always has an open transaction.
        is_open = connection.in_transaction and getattr(connection, "autocommit", None) is not False
    else:
        is_open = getattr(getattr(connection, "info", None), "transaction_status", 0) in _OPEN
    if is_open:
        raise RuntimeError("a transaction is open on this connection: commit it or roll it back before, or use another")


def _has_autocommit(connection: Any) -> bool:
    """Whether the connection commits each statement, which would store the ID even if the effect fails."""
    autocommit = getattr(connection, "autocommit", None)
    if hasattr(connection, "in_transaction"):
        return autocommit is True or (autocommit is not False and getattr(connection, "isolation_level", None) is None)
    if autocommit not in (True, False):
        raise TypeError("connections that do not tell their autocommit are not supported; use psycopg or sqlite3")
    return bool(autocommit)


def _commit(connection: Any, is_autocommit: bool) -> None:
    if is_autocommit:
        # With autocommit=True, commit() of sqlite3 does nothing.
        connection.cursor().execute("COMMIT")
    else:
        connection.commit()


def _roll_back(connection: Any, is_autocommit: bool) -> None:
    if not is_autocommit:
        connection.rollback()
    elif getattr(connection, "in_transaction", True):
        connection.cursor().execute("ROLLBACK")


def _format_time(at: datetime) -> str:
    return at.replace(tzinfo=None).isoformat(sep=" ", timespec="microseconds")


def _get_placeholder(connection: Any) -> str:
    """Return the driver's placeholder for parameters, which its module declares."""
    for cls in type(connection).__mro__:
        style = getattr(sys.modules.get(cls.__module__.partition(".")[0]), "paramstyle", None)
        if style:
            return {"qmark": "?", "format": "%s", "pyformat": "%s"}.get(style) or _refuse_paramstyle(style)
    return _refuse_paramstyle("none")


def _refuse_paramstyle(style: str) -> str:
    raise TypeError(f"connections with paramstyle {style} are not supported; use psycopg or sqlite3")


def _validate_table(table: str) -> str:
    if not _NAME.fullmatch(table):
        raise ValueError(f"{table!r} is not a table's name")
    return table
