"""A consumer's arguments, settings and counts. The registry's tests run it with frameworks and brokers."""

import asyncio
import sqlite3
from contextlib import closing
from uuid import UUID

import pytest
from integration_registry import OfflineRegistry, Unusable, schema


def build_settings(window="P30D", **retry):
    return {"topics": {"orders": {"deduplication_window": window, "retry": {"max_retries": 1} | retry}}}


@pytest.fixture
def database():
    with closing(sqlite3.connect(":memory:")) as connection:
        connection.execute(schema())
        yield connection


@pytest.fixture
def shop():
    return OfflineRegistry({"shop": build_settings(), "site": build_settings("PT1H")}).integration("shop")


@pytest.fixture
def handle(shop, database):
    def handle(handler=id, event_id="e-1", try_number=1, source=None):
        consumer = shop.consumer("billing", "orders")
        return consumer.handle(database, "orders", event_id, handler, try_number=try_number, source=source)

    return handle


def raising(error):
    def handler(_):
        raise error

    return handler


def test_a_topic_that_the_record_lacks_is_handled_with_a_warning(shop, database, caplog):
    consumer = shop.consumer("payment-workers", ["orders.events"])
    outcome = consumer.handle(database, "orders.events", "1", lambda *_: None, source="/", try_number=1)
    assert outcome.action == "done"
    assert "shop has no topic 'orders.events'" in caplog.text


def test_a_group_forgets_by_its_longest_window_in_any_integration(shop, database, handle):
    site = shop.registry.integration("site")
    billing, statistics = site.consumer("billing", ["orders"]), site.consumer("statistics", ["orders"])
    handle()
    statistics.handle(database, "orders", "e-1", id, try_number=1)
    with database:
        database.execute("UPDATE processed_events SET processed_at = datetime('now', '-2 days')")
    assert (billing.forget(database), statistics.forget(database), handle().action) == (0, 1, "duplicate")


def test_the_next_message_follows_a_release(shop, handle):
    assert handle(raising(KeyError()), try_number=b"2").action == "dead_letter"
    shop.registry.change("shop", build_settings(max_retries=2, delays_ms=[1_000], jitter="equal"))
    delays = [handle(raising(KeyError()), try_number=b"2").delay_s for _ in range(20)]
    assert 0.5 <= min(delays) < max(delays) <= 1
    with pytest.raises(Unusable, match="max_retries is 101"):
        shop.registry.change("shop", build_settings(max_retries=101))


def test_off_ignores_defaults(database):
    consumer = OfflineRegistry({"shop": build_settings()}, mode="off").integration("shop").consumer("a", ["orders"])
    with pytest.raises(KeyError):
        consumer.handle(database, "orders", "e-1", raising(KeyError()), try_number=1)


@pytest.mark.parametrize(("event_id", "text"), [(0, "0"), (b"e-1", "e-1"), (UUID(int=1), str(UUID(int=1)))])
def test_an_id_counts_as_its_text(handle, event_id, text):
    assert (handle(event_id=event_id).action, handle(event_id=text).action) == ("done", "duplicate")


@pytest.mark.parametrize("event_id", ["x" * 501, b"\xff", "\ud83d", True, {}], ids=lambda own: ascii(own)[:9])
def test_an_unusable_id_is_a_dead_letter(handle, event_id):
    assert "no usable ID" in handle(event_id=event_id).headers["x-registry-error-message"]


def test_an_unusable_source_is_a_dead_letter(handle):
    assert handle(source={"name": "shop"}).action == "dead_letter"


@pytest.mark.parametrize("message", ["", "\ud83d" * 50_000], ids=["empty", "long"])
def test_every_error_gives_headers_that_can_be_sent(handle, message):
    headers = handle(raising(sqlite3.DataError(message)), try_number=2).headers
    assert headers["x-registry-error-class"] == "sqlite3.DataError"
    assert all(0 < len(text.encode()) <= 8_000 for text in headers.values())


def test_an_interrupt_and_an_asynchronous_handler_store_nothing(handle):
    with pytest.raises(KeyboardInterrupt):
        handle(raising(KeyboardInterrupt()))
    with pytest.raises(TypeError, match="use handle_async"):
        handle(lambda _: asyncio.sleep(0))
    assert handle().action == "done"


def test_wrong_arguments_are_refused(shop, database):
    for group, topics in (("", ["orders"]), ("x" * 201, ["orders"]), ("billing", []), ("billing", [""])):
        with pytest.raises(ValueError, match="needs"):
            shop.consumer(group, topics)
    with pytest.raises(TypeError, match="pass an AsyncSession"):
        asyncio.run(shop.consumer("billing", ["orders"]).handle_async(database, "orders", "e-1", id, try_number=1))


def test_counts_fit_a_report_and_stay_with_the_parent_of_a_fork(shop, database, caplog):
    consumer = shop.consumer("billing", ["x" * 301, *map(str, range(201))])
    for topic in consumer.topics:
        consumer.handle(database, topic, "e-1", id, try_number=1)
    assert [entry["topic"] for entry in shop.report(messages=True)["messages"]] == list(map(str, range(200)))
    assert caplog.text.count("not counted") == 1
    shop.begin_anew()
    assert "messages" not in shop.report(messages=True)
