"""An event takes effect once, with any DB-API connection. The races in PostgreSQL are only tested if a server is
available.
"""

import asyncio
import sqlite3
import sys
from collections.abc import Iterator
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
from integration_registry import OfflineRegistry, forget, process_once, process_once_async, schema


@pytest.fixture
def database(tmp_path: Path) -> Iterator[sqlite3.Connection]:
    connection = sqlite3.connect(tmp_path / "orders.db")
    connection.execute(schema())
    connection.execute("CREATE TABLE payments (order_id text)")
    connection.commit()
    yield connection
    connection.close()


def pay(cursor: sqlite3.Cursor) -> None:
    cursor.execute("INSERT INTO payments VALUES ('o-1')")


def count_payments(database: sqlite3.Connection) -> int:
    return int(database.execute("SELECT count(*) FROM payments").fetchone()[0])


def test_the_second_delivery_is_a_duplicate(database: sqlite3.Connection) -> None:
    assert process_once(database, "e-1", "payers", pay) == "done"
    assert process_once(database, "e-1", "payers", pay) == "duplicate"
    assert process_once(database, "e-1", "mailers", pay) == "done", "each group for itself"
    assert process_once(database, "e-2", "payers", pay) == "done"
    assert count_payments(database) == 3


def test_failed_effect_is_rolled_back_and_can_be_retried(database: sqlite3.Connection) -> None:
    with pytest.raises(RuntimeError, match="bank"):
        process_once(database, "e-1", "payers", pay_and_fail)
    assert count_payments(database) == 0
    assert process_once(database, "e-1", "payers", pay) == "done"


def pay_and_fail(cursor: sqlite3.Cursor) -> None:
    pay(cursor)
    raise RuntimeError("no connection to the bank")


COMMIT_MODES: list[dict[str, Any]] = [{"isolation_level": None}]
"""The arguments that open a connection with and without autocommit."""
if sys.version_info >= (3, 12):
    COMMIT_MODES += [{"autocommit": True}, {"autocommit": False}]


@pytest.mark.parametrize("options", COMMIT_MODES, ids=str)
def test_autocommit_connection_loses_nothing(
    database: sqlite3.Connection, tmp_path: Path, options: dict[str, Any]
) -> None:
    connection = sqlite3.connect(tmp_path / "orders.db", timeout=0, **options)
    with pytest.raises(RuntimeError, match="bank"):
        process_once(connection, "e-1", "payers", pay_and_fail)
    assert count_payments(database) == 0
    assert process_once(connection, "e-1", "payers", pay) == "done"
    assert process_once(connection, "e-1", "payers", pay) == "duplicate"
    assert count_payments(database) == 1, "and it is committed"
    assert forget(connection, timedelta(seconds=-5)) == 1
    connection.close()


@pytest.mark.parametrize("level", ["", None], ids=["as usual", "by itself"])
def test_open_transaction_of_the_caller_is_refused(tmp_path: Path, level: Any) -> None:
    connection = sqlite3.connect(tmp_path / "orders.db", isolation_level=level)
    connection.execute(schema())
    connection.execute("CREATE TABLE payments (order_id text)")
    connection.execute("BEGIN")
    pay(connection.cursor())
    with pytest.raises(RuntimeError, match="commit it or roll it back before"):
        process_once(connection, "e-1", "payers", pay)
    with pytest.raises(RuntimeError, match="commit it or roll it back before"):
        forget(connection, timedelta(hours=1))
    connection.rollback()
    assert count_payments(connection) == 0
    assert process_once(connection, "e-1", "payers", pay) == "done"
    connection.close()


def restart_transaction(cursor: sqlite3.Cursor) -> None:
    cursor.connection.rollback()
    pay(cursor)


ENDING = (lambda cursor: cursor.connection.rollback(), lambda cursor: cursor.connection.commit(), restart_transaction)


@pytest.mark.parametrize("effect", ENDING, ids=["rolls back", "commits", "begins anew"])
def test_effect_that_ends_the_transaction_raises(database: sqlite3.Connection, effect: Any) -> None:
    with pytest.raises(RuntimeError, match="the effect committed or rolled back"):
        process_once(database, "e-1", "payers", effect)
    assert not database.in_transaction
    assert count_payments(database) == 0


def test_effect_can_roll_back_to_a_savepoint(database: sqlite3.Connection) -> None:
    def effect(cursor: sqlite3.Cursor) -> None:
        pay(cursor)
        cursor.execute("SAVEPOINT again")
        pay(cursor)
        cursor.execute("ROLLBACK TO again")
        cursor.close()

    assert process_once(database, "e-1", "payers", effect) == "done"
    assert process_once(database, "e-1", "payers", effect) == "duplicate"
    assert count_payments(database) == 1


class NoRowcountConnection(sqlite3.Connection):
    """A connection whose cursors don't report how many rows a statement changed, as some drivers do, or as in pipeline
    mode.
    """

    class Cursor(sqlite3.Cursor):
        rowcount = -1

    def cursor(self, *_: Any) -> Any:
        return super().cursor(self.Cursor)


class NoAutocommitConnection:
    """A connection that doesn't reveal whether it commits automatically."""

    __module__ = "sqlite3"


def test_driver_without_rowcount_or_autocommit_is_refused(tmp_path: Path) -> None:
    connection = sqlite3.connect(tmp_path / "orders.db", factory=NoRowcountConnection)
    connection.execute(schema())
    with pytest.raises(TypeError, match="does not say whether the id was new"):
        process_once(connection, "e-1", "payers", pay)
    assert not connection.execute("SELECT * FROM processed_events").fetchall()
    connection.close()
    with pytest.raises(TypeError, match="do not tell their autocommit"):
        process_once(NoAutocommitConnection(), "e-1", "payers", pay)


def test_ids_older_than_the_window_are_forgotten(database: sqlite3.Connection) -> None:
    process_once(database, "e-1", "payers", pay)
    assert forget(database, timedelta(hours=1)) == 0
    assert forget(database, timedelta(seconds=-5)) == 1
    assert process_once(database, "e-1", "payers", pay) == "done"


def test_invalid_event_id_table_or_connection_is_refused(database: sqlite3.Connection) -> None:
    with pytest.raises(ValueError, match="needs an id"):
        process_once(database, "", "payers", pay)
    with pytest.raises(ValueError, match="is not a table's name"):
        process_once(database, "e", "payers", pay, table="x; DROP TABLE payments")
    with pytest.raises(TypeError, match="not supported"):
        process_once(object(), "e", "payers", pay)


def test_async_api_needs_an_async_connection() -> None:
    with pytest.raises(TypeError, match="not supported"):
        asyncio.run(process_once_async(object(), "e", "g", lambda cursor: asyncio.sleep(0)))


def test_forgetting_keeps_the_signed_window_and_other_groups(database: sqlite3.Connection) -> None:
    topics = {"refunds.events": {"deduplication_window": "P7D"}}
    events = [("3", "payment-workers"), ("9", "payment-workers"), ("9", "billing")]
    for age_days, group in events:
        process_once(database, age_days, group, pay, source="/orders")
    database.execute("UPDATE processed_events SET processed_at = datetime('now', -event_id || ' days')")
    database.commit()
    integration = OfflineRegistry({"orders": {"topics": topics}}).integration("orders")
    window = integration.topic("refunds.events").deduplication_window
    assert window
    forget(database, window, group="payment-workers")
    outcomes = [process_once(database, *event, pay, source="/orders") for event in events]
    assert outcomes == ["duplicate", "done", "duplicate"]
