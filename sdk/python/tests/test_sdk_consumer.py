"""A consumer's arguments, settings and counts. The registry's tests run it with frameworks and brokers."""

import asyncio
import sqlite3
from contextlib import closing
from uuid import UUID

import pytest
from integration_registry import Message, OfflineRegistry, Unusable, schema


def build_settings(window="P30D", **retry):
    return {
        "topics": {
            "orders": {"dead_letter": "dead", "deduplication_window": window, "retry": {"max_retries": 1} | retry}
        }
    }


def build_message(topic="orders", event_id="e-1", try_number=1, source=None):
    return Message(topic, {}, {"x-registry-try": try_number}, message_id=event_id, source=source)


@pytest.fixture
def database():
    with closing(sqlite3.connect(":memory:")) as connection:
        connection.execute(schema())
        yield connection


@pytest.fixture
def shop():
    return OfflineRegistry({"shop": build_settings(), "site": build_settings("PT1H")}).integration("shop")


@pytest.fixture
def receive(shop, database):
    consumer = shop.consumer("billing", "orders")
    return lambda handler=id, **options: consumer.receive(database, build_message(**options), handler)


def raising(error):
    def handler(_):
        raise error

    return handler


def test_a_topic_that_the_record_lacks_is_handled_with_a_warning(shop, database, caplog):
    consumer = shop.consumer("payment-workers", ["orders.events"])
    answer = consumer.receive(database, build_message("orders.events"), id)
    assert answer.reason == "done"
    assert "shop has no topic 'orders.events'" in caplog.text


def test_a_group_forgets_by_its_longest_window_in_any_integration(shop, database, receive):
    site = shop.registry.integration("site")
    billing, statistics = site.consumer("billing", ["orders"]), site.consumer("statistics", ["orders"])
    receive()
    statistics.receive(database, build_message(), id)
    with database:
        database.execute("UPDATE processed_events SET processed_at = datetime('now', '-2 days')")
    assert (billing.forget(database), statistics.forget(database), receive().reason) == (0, 2, "duplicate")


def test_the_next_message_follows_a_release(shop, receive):
    assert receive(raising(KeyError()), try_number=b"2").reason == "dead_letter"
    shop.registry.change("shop", build_settings(max_retries=2, delays_ms=[1_000], jitter="equal"))
    delays = [receive(raising(KeyError()), try_number=b"2").delay_s for _ in range(20)]
    assert 0.5 <= min(delays) < max(delays) <= 1
    with pytest.raises(Unusable, match="max_retries is 101"):
        shop.registry.change("shop", build_settings(max_retries=101))


def test_off_ignores_defaults(database):
    consumer = OfflineRegistry({"shop": build_settings()}, mode="off").integration("shop").consumer("a", ["orders"])
    assert consumer.receive(database, build_message(try_number=2), raising(KeyError())).action == "wait"


@pytest.mark.parametrize(("event_id", "text"), [(0, "0"), (b"e-1", "e-1"), (UUID(int=1), str(UUID(int=1)))])
def test_an_id_counts_as_its_text(receive, event_id, text):
    assert (receive(event_id=event_id).reason, receive(event_id=text).reason) == ("done", "duplicate")


@pytest.mark.parametrize("event_id", ["x" * 501, b"\xff", "\ud83d", True, {}], ids=lambda own: ascii(own)[:9])
def test_an_unusable_id_is_a_dead_letter(receive, event_id):
    assert "no usable ID" in receive(event_id=event_id).headers["x-registry-error-message"]


def test_an_unusable_source_is_a_dead_letter(receive):
    assert receive(source={"name": "shop"}).reason == "dead_letter"


@pytest.mark.parametrize("message", ["", "\ud83d" * 50_000], ids=["empty", "long"])
def test_every_error_gives_headers_that_can_be_sent(receive, message, caplog):
    caplog.set_level("ERROR", "integration_registry")  # pytest's workers can't pass on half a surrogate pair
    headers = receive(raising(sqlite3.DataError(message)), try_number=2).headers
    assert headers["x-registry-error-class"] == "sqlite3.DataError"
    assert all(0 < len(text.encode()) <= 8_000 for text in headers.values())


def test_an_interrupt_and_an_asynchronous_handler_store_nothing(receive):
    with pytest.raises(KeyboardInterrupt):
        receive(raising(KeyboardInterrupt()))
    with pytest.raises(TypeError, match="use receive_async"):
        receive(lambda _: asyncio.sleep(0))
    assert receive().reason == "done"


def test_wrong_arguments_are_refused(shop, database):
    for group, topics in (("", ["orders"]), ("x" * 201, ["orders"]), ("billing", []), ("billing", [""])):
        with pytest.raises(ValueError, match="needs"):
            shop.consumer(group, topics)
    with pytest.raises(TypeError, match="pass an AsyncSession"):
        asyncio.run(shop.consumer("billing", ["orders"]).receive_async(database, build_message(), id))


def test_counts_fit_a_report_and_stay_with_the_parent_of_a_fork(shop, database, caplog):
    consumer = shop.consumer("billing", ["x" * 301, *map(str, range(201))])
    for topic in consumer.topics:
        consumer.receive(database, build_message(topic), id)
    assert [entry["topic"] for entry in shop.report()["messages"]] == list(map(str, range(200)))
    assert caplog.text.count("not counted") == 1
    shop.begin_anew()
    assert "messages" not in shop.report()
