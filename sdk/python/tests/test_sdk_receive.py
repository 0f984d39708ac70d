"""What only Python's `receive` has. sdk/contract/answers.json has the cases of all SDKs."""

import sqlite3
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from datetime import UTC, datetime

import pytest
from integration_registry import Message, OfflineRegistry, Unprocessable, schema
from integration_registry.message_counts import MessageCounts
from readme_examples import EXAMPLES


@pytest.fixture
def database(tmp_path):
    with closing(sqlite3.connect(tmp_path / "shop", timeout=0)) as connection:
        connection.execute(schema())
        yield connection


@pytest.fixture
def shop():
    return OfflineRegistry({"shop": {}}).integration("shop")


@pytest.fixture
def consumer(shop):
    return shop.consumer("billing", ["orders"])


def test_the_example_runs(shop, database):
    [example] = [example for example in EXAMPLES if "consumer.receive(" in example]
    names = {
        "integration": shop,
        "database": database,
        "body": b"{}",
        "headers": {"ce_id": "1"},
        "pay": lambda *_: None,
    }
    exec(example, names)
    assert names["answer"].reason == "done"


def test_a_locked_file_is_an_outage_and_a_missing_table_a_mistake(consumer, database, tmp_path):
    message = Message("orders", {}, message_id="1")
    with closing(sqlite3.connect(tmp_path / "shop")) as other:
        other.execute("BEGIN EXCLUSIVE")
        assert consumer.receive(database, message, id).reason == "database_unavailable"
    database.execute("DROP TABLE processed_events")
    with pytest.raises(sqlite3.OperationalError, match="no such table"):
        consumer.receive(database, message, id)
    with pytest.raises(TypeError, match="not supported"):
        consumer.receive("shop", message, id)


def test_each_try_gets_the_event_as_it_arrived(consumer, database):
    message = Message("orders", memoryview(b'{"id": 1}'), [(b"x-registry-try", b"4")], id_from="body:id")
    answer = consumer.receive(database, message, lambda _: message.json().pop("id") / 0)
    assert (answer.headers["x-registry-try"], message.json()) == ("5", {"id": 1})


def test_a_record_has_its_time_unless_no_calendar_has_it():
    records = [Message("orders", None, partition=1, offset=7, timestamp=ms) for ms in (1_500, -1, None, 10**18)]
    assert [record.timestamp for record in records] == [datetime.fromtimestamp(1.5, UTC), None, None, None]
    assert [record.message_id for record in records] == ["1-7-1500", "1-7--1", "1-7--1", f"1-7-{10**18}"]
    with pytest.raises(Unprocessable, match="the message is a tombstone, which has no body"):
        records[0].json()


def test_an_id_cannot_forge_a_line_of_the_log(consumer, database, caplog):
    consumer.receive(database, Message("orders", {}, message_id="7\nERROR", partition=1, offset=2), lambda _: 1 / 0)
    assert caplog.messages[-1] == "try 1 of the message 7\\nERROR of orders (partition 1, offset 2) failed"


def test_a_refused_call_in_another_thread_is_known_by_its_error(shop, consumer, database, provider):
    shop.registry.change("shop", {"contracts": {"bank": {"circuit_breaker": {"forced": "open"}}}})
    with shop.http("bank", base_url=provider.url) as bank, ThreadPoolExecutor() as pool:
        message = Message("orders", {}, message_id="1")
        assert consumer.receive(database, message, lambda _: pool.submit(bank.get, "/").result()).reason == "try_later"


def test_an_unpublished_dead_letter_of_an_own_loop_waits_until_the_next_result(shop, consumer, database):
    shop.registry.change("shop", {"topics": {"orders": {"dead_letter": "dead"}}})
    message, obstacles = Message("orders", {}), []
    for asked in (message, message, Message("orders", {}, message_id="1")):
        consumer.receive(database, asked, id)
        obstacles.append(shop.message_counts.report()[0].get("stuck_on"))
    assert obstacles == [None, "dead_letter", None]


def test_the_oldest_wait_ends_with_its_own_result_or_after_a_quiet_time():
    now, reports = 0, []
    counts = MessageCounts(lambda: reports.append(now), lambda: now)
    since_ms = int(time.time() - 4_000) * 1_000

    def read_obstacle():
        return counts.report()[0].get("stuck_on")

    counts.postpone("orders", "billing", "database", since_ms)
    counts.postpone("orders", "billing", "handler", since_ms + 1)
    counts.count("orders", "billing", "retry", since_ms + 1)
    now = 300
    assert read_obstacle() == "database"
    assert 4_000 <= counts.report()[0]["stuck_seconds"] < 4_100
    now = 301
    assert read_obstacle() is None
    counts.postpone("orders", "billing", "try_later", since_ms)
    counts.count("orders", "billing", "done", None)
    now = 361
    assert read_obstacle() == "try_later"
    now = 362
    assert read_obstacle() is None
    for _ in range(10):
        counts.postpone("orders", "billing", "handler", since_ms)
        assert read_obstacle() == "handler"
        counts.count("orders", "billing", "done", since_ms)
    assert (read_obstacle(), reports.count(now)) == (None, 1)
