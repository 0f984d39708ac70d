"""If many workers get the same event at the same time, exactly one processes it, with any database driver."""

import asyncio
import contextlib
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from itertools import chain, product

import psycopg
import pytest
from integration_registry import process_once, process_once_async, schema

from tests.database import owner_url

WORKERS, EVENTS = 6, 15


@pytest.fixture
def tables(transactional_db: None) -> Iterator[psycopg.Connection]:
    with psycopg.connect(owner_url(), autocommit=True) as database:
        database.execute(schema("race_processed_events"))
        database.execute("CREATE TABLE race_payments (order_id text)")
        yield database
        database.execute("DROP TABLE race_processed_events, race_payments")


def test_exactly_one_concurrent_worker_processes_an_event(tables: psycopg.Connection) -> None:
    together = threading.Barrier(WORKERS, timeout=20)

    def pay(cursor: psycopg.Cursor) -> None:
        cursor.execute("INSERT INTO race_payments VALUES ('o-1')")
        time.sleep(0.01)

    def work(number: int) -> list[str]:
        outcomes: list[str] = []
        with psycopg.connect(owner_url()) as connection:
            for event in range(EVENTS):
                together.wait()
                outcomes.append(process_once(connection, f"e-{event}", "payers", pay, table="race_processed_events"))
        return outcomes

    with ThreadPoolExecutor(WORKERS) as pool:
        counts = Counter(outcome for outcomes in pool.map(work, range(WORKERS)) for outcome in outcomes)
    assert counts == {"done": EVENTS, "duplicate": EVENTS * (WORKERS - 1)}
    assert tables.execute("SELECT count(*) FROM race_payments").fetchone() == (EVENTS,)


def test_same_id_is_processed_once_per_source(tables: psycopg.Connection) -> None:
    together = threading.Barrier(WORKERS, timeout=20)

    def work(number: int) -> list[tuple[int, str]]:
        source = f"/shop/{number % 2}"
        processed = []
        with psycopg.connect(owner_url()) as connection:
            for event in range(EVENTS):
                together.wait()
                outcome = process_once(
                    connection, f"e-{event}", "payers", lambda _: None, source=source, table="race_processed_events"
                )
                if outcome == "done":
                    processed.append((event, source))
        return processed

    with ThreadPoolExecutor(WORKERS) as pool:
        processed = sorted(chain.from_iterable(pool.map(work, range(WORKERS))))
    assert processed == list(product(range(EVENTS), ("/shop/0", "/shop/1")))


def test_waiting_worker_takes_over_when_the_first_fails(tables: psycopg.Connection) -> None:
    began, go_on = threading.Event(), threading.Event()

    def fail(cursor: psycopg.Cursor) -> None:
        began.set()
        assert go_on.wait(10)
        raise RuntimeError("the bank is closed")

    def run_first() -> None:
        with psycopg.connect(owner_url()) as connection, pytest.raises(RuntimeError, match="bank"):
            process_once(connection, "e-1", "payers", fail, table="race_processed_events")

    def run_second() -> str:
        with psycopg.connect(owner_url()) as connection:
            return process_once(connection, "e-1", "payers", lambda _: None, table="race_processed_events")

    with ThreadPoolExecutor(2) as pool:
        failing = pool.submit(run_first)
        assert began.wait(10)
        waiting = pool.submit(run_second)
        time.sleep(0.1)
        assert not waiting.done(), "it waits for whoever began"
        go_on.set()
        failing.result(10)
        assert waiting.result(10) == "done"


def test_async_api_processes_an_event_once(tables: psycopg.Connection) -> None:
    async def pay(cursor: psycopg.AsyncCursor) -> None:
        await cursor.execute("INSERT INTO race_payments VALUES ('o-1')")
        await asyncio.sleep(0.01)

    async def work() -> str:
        async with await psycopg.AsyncConnection.connect(owner_url()) as connection:
            return await process_once_async(connection, "e-1", "payers", pay, table="race_processed_events")

    async def run_all() -> list[str]:
        return await asyncio.gather(*(work() for _ in range(4)))

    assert sorted(asyncio.run(run_all())) == ["done", "duplicate", "duplicate", "duplicate"]
    assert tables.execute("SELECT count(*) FROM race_payments").fetchone() == (1,)


@pytest.mark.parametrize("autocommit", [True, False])
def test_failed_effect_is_rolled_back_in_any_commit_mode(tables: psycopg.Connection, autocommit: bool) -> None:
    def pay(cursor: psycopg.Cursor) -> None:
        cursor.execute("INSERT INTO race_payments VALUES ('o-1')")

    def fail(cursor: psycopg.Cursor) -> None:
        pay(cursor)
        cursor.execute("SELECT 1 / 0")

    with psycopg.connect(owner_url(), autocommit=autocommit) as connection:
        with pytest.raises(psycopg.errors.DivisionByZero):
            process_once(connection, "e-1", "payers", fail, table="race_processed_events")
        assert tables.execute("SELECT count(*) FROM race_payments").fetchone() == (0,)
        outcomes = [process_once(connection, "e-1", "payers", pay, table="race_processed_events") for _ in range(2)]
    assert outcomes == ["done", "duplicate"]
    assert tables.execute("SELECT count(*) FROM race_payments").fetchone() == (1,)


@pytest.mark.parametrize("autocommit", [True, False])
def test_async_api_rolls_back_a_failed_effect(tables: psycopg.Connection, autocommit: bool) -> None:
    async def fail(cursor: psycopg.AsyncCursor) -> None:
        await cursor.execute("INSERT INTO race_payments VALUES ('o-1')")
        raise RuntimeError("the bank is closed")

    async def work() -> list[str]:
        async with await psycopg.AsyncConnection.connect(owner_url(), autocommit=autocommit) as connection:
            with pytest.raises(RuntimeError, match="bank"):
                await process_once_async(connection, "e-1", "payers", fail, table="race_processed_events")
            nothing = lambda _: asyncio.sleep(0)  # noqa: E731
            return [
                await process_once_async(connection, "e-1", "payers", nothing, table="race_processed_events")
                for _ in range(2)
            ]

    assert asyncio.run(work()) == ["done", "duplicate"]
    assert tables.execute("SELECT count(*) FROM race_payments").fetchone() == (0,)


@pytest.mark.parametrize("autocommit", [True, False])
def test_open_transaction_of_the_caller_is_refused(tables: psycopg.Connection, autocommit: bool) -> None:
    with (
        psycopg.connect(owner_url(), autocommit=autocommit) as connection,
        connection.transaction(),
        pytest.raises(RuntimeError, match="commit it or roll it back before"),
    ):
        process_once(connection, "e-1", "payers", lambda _: None, table="race_processed_events")
    assert tables.execute("SELECT count(*) FROM race_processed_events").fetchone() == (0,)


def test_pipeline_mode_is_refused(tables: psycopg.Connection) -> None:
    with (
        psycopg.connect(owner_url()) as connection,
        connection.pipeline(),
        pytest.raises(TypeError, match="does not say whether the id was new"),
    ):
        process_once(connection, "e-1", "payers", lambda _: None, table="race_processed_events")
    assert tables.execute("SELECT count(*) FROM race_processed_events").fetchone() == (0,)


def swallow_error(cursor: psycopg.Cursor) -> None:
    with contextlib.suppress(psycopg.errors.DivisionByZero):
        cursor.execute("SELECT 1 / 0")


def restart_transaction(cursor: psycopg.Cursor) -> None:
    cursor.connection.rollback()
    cursor.execute("BEGIN" if cursor.connection.autocommit else "SELECT 1")
    cursor.execute("INSERT INTO race_payments VALUES ('o-1')")


def roll_back_savepoint(cursor: psycopg.Cursor) -> None:
    cursor.execute("INSERT INTO race_payments VALUES ('o-1')")
    with contextlib.suppress(psycopg.errors.DivisionByZero), cursor.connection.transaction():
        cursor.execute("SELECT 1 / 0")


BREAKING = {
    "catches an error": (swallow_error, "Put a savepoint around what may fail"),
    "rolls back": (lambda cursor: cursor.connection.rollback(), "leave that to process_once"),
    "commits": (lambda cursor: cursor.connection.commit(), "leave that to process_once"),
    "begins anew": (restart_transaction, "leave that to process_once"),
}


@pytest.mark.parametrize("autocommit", [True, False])
@pytest.mark.parametrize(("effect", "message"), BREAKING.values(), ids=BREAKING)
def test_effect_that_breaks_the_transaction_raises(
    tables: psycopg.Connection, effect: Callable[[psycopg.Cursor], None], message: str, autocommit: bool
) -> None:
    with psycopg.connect(owner_url(), autocommit=autocommit) as connection:
        with pytest.raises(RuntimeError, match=message):
            process_once(connection, "e-1", "payers", effect, table="race_processed_events")
        assert process_once(connection, "e-2", "payers", roll_back_savepoint, table="race_processed_events") == "done"
    assert tables.execute("SELECT count(*) FROM race_payments").fetchone() == (1,)


@pytest.mark.parametrize("autocommit", [True, False])
def test_async_effect_that_breaks_the_transaction_raises(tables: psycopg.Connection, autocommit: bool) -> None:
    async def swallow_error(cursor: psycopg.AsyncCursor) -> None:
        with contextlib.suppress(psycopg.errors.DivisionByZero):
            await cursor.execute("SELECT 1 / 0")

    async def roll_back(cursor: psycopg.AsyncCursor) -> None:
        await cursor.connection.rollback()

    async def restart_transaction(cursor: psycopg.AsyncCursor) -> None:
        await cursor.connection.rollback()
        await cursor.execute("BEGIN" if autocommit else "SELECT 1")

    async def work() -> None:
        async with await psycopg.AsyncConnection.connect(owner_url(), autocommit=autocommit) as connection:
            for effect, message in (
                (swallow_error, "savepoint"),
                (roll_back, "leave that"),
                (restart_transaction, "leave that"),
            ):
                with pytest.raises(RuntimeError, match=message):
                    await process_once_async(connection, "e-1", "payers", effect, table="race_processed_events")

    asyncio.run(work())
    assert tables.execute("SELECT count(*) FROM race_processed_events").fetchone() == (0,)
