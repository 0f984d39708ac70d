"""Handles each event once, even if it is delivered several times.

The event's ID is inserted first, in the same transaction as the effect. Checking for the ID and inserting it later, as
many design documents suggest, is not safe: two workers can both find no ID, and both run the effect. Here, the unique
key decides. A second worker waits for the first one's transaction. It then finds the ID, or runs the effect itself if
that transaction was rolled back.
"""

import logging
from collections.abc import Awaitable, Callable
from contextlib import closing
from datetime import timedelta
from typing import Any, Literal

from .claims import Claim, build_deletion, validate_table
from .drivers import Statement as Statement
from .drivers import (
    adapt,
    commit,
    get_placeholder,
    has_autocommit,
    require_idle,
    require_open,
    require_stored,
    roll_back,
)

Processed = Literal["done", "duplicate"]
TABLE = "processed_events"
SCHEMA = """
CREATE TABLE IF NOT EXISTS {table} (
    event_id varchar(500) NOT NULL,
    consumer_group varchar(200) NOT NULL,
    processed_at timestamp NOT NULL,
    PRIMARY KEY (event_id, consumer_group)
)
"""
_ANY_SOURCE_ROW = f"source:{'_' * 32}:{'_' * 32}"

log = logging.getLogger("integration_registry")


def schema(table: str = TABLE) -> str:
    """Return the SQL statement that creates the table. Run it once, with your other migrations."""
    return SCHEMA.format(table=validate_table(table))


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
    claim = Claim(event_id, group, source, table)
    placeholder = get_placeholder(connection)
    require_idle(connection)
    is_autocommit = has_autocommit(connection)
    cursor = connection.cursor()
    try:
        if is_autocommit:
            cursor.execute("BEGIN")
        for statement in claim.list_statements(cursor):
            cursor.execute(*adapt(statement, placeholder))
        if claim.is_new:
            effect(cursor)
            require_open(connection)
            with closing(connection.cursor()) as lookup_cursor:
                lookup_cursor.execute(*adapt(claim.build_lookup(), placeholder))
                require_stored(lookup_cursor.fetchone())
        commit(connection, is_autocommit)
    except BaseException:
        roll_back(connection, is_autocommit)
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
    claim = Claim(event_id, group, source, table)
    placeholder = get_placeholder(connection)
    require_idle(connection)
    is_autocommit = has_autocommit(connection)
    try:
        async with connection.cursor() as cursor:
            if is_autocommit:
                await cursor.execute("BEGIN")
            for statement in claim.list_statements(cursor):
                await cursor.execute(*adapt(statement, placeholder))
            if claim.is_new:
                await effect(cursor)
                require_open(connection)
                async with connection.cursor() as lookup_cursor:
                    await lookup_cursor.execute(*adapt(claim.build_lookup(), placeholder))
                    require_stored(await lookup_cursor.fetchone())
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
    placeholder = get_placeholder(connection)
    require_idle(connection)
    cursor = connection.cursor()
    try:
        deletion = build_deletion(window, group, table)
        if group is None:
            _warn_of_several_groups(cursor, table, placeholder)
        cursor.execute(*adapt(deletion, placeholder))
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
