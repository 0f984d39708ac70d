"""What all loops share, and what they refuse. The registry's tests run them with real brokers."""

import sqlite3
import subprocess
import sys
import threading
import time
from contextlib import closing
from pathlib import Path
from types import SimpleNamespace

import integration_registry
import pytest
from integration_registry import Message, OfflineRegistry, Subscription, schema
from integration_registry.loops import renamed_groups, running


@pytest.fixture
def consumer():
    settings = {"shop": {"topics": {"orders": {"deduplication_window": "PT1H"}}}}
    return OfflineRegistry(settings).integration("shop").consumer("billing", [Subscription("orders")])


@pytest.fixture
def connect(tmp_path):
    return lambda: sqlite3.connect(tmp_path / "shop")


def ignore(database, message):
    pass


def test_a_loop_creates_its_table_and_forgets_old_ids(consumer, connect, monkeypatch):
    monkeypatch.setattr(running, "FIRST_FORGET_S", 0.01)
    monkeypatch.setattr(running, "FORGET_EVERY_S", 0.01)
    reasons: list[str] = []

    def listen(loop):
        reasons.extend(loop.ask(Message("orders", {}, message_id="1")).reason for _ in range(2))
        with closing(connect()) as database, database:
            database.execute("UPDATE processed_events SET processed_at = datetime('now', '-2 hours')")
        for _ in range(1_000):
            if loop.ask(Message("orders", {}, message_id="1")).reason == "done":
                reasons.append("forgotten")
                break
            loop.stopping.wait(0.01)
        consumer.stop()

    consumer._run([SimpleNamespace(listen=listen)], connect, ignore)
    assert reasons == ["done", "duplicate", "forgotten"]


def test_a_loop_keeps_its_ids_from_other_processes_from_its_start(consumer, connect):
    settings = {"site": {"topics": {"clicks": {"deduplication_window": "PT1M"}}}}
    colleague = OfflineRegistry(settings).integration("site").consumer("billing", ["clicks"])

    def listen(loop):
        loop.ask(Message("orders", {}, message_id="1"))
        consumer.stop()

    consumer._run([SimpleNamespace(listen=listen)], connect, ignore)
    with closing(connect()) as database:
        with database:
            database.execute("UPDATE processed_events SET processed_at = datetime(processed_at, '-30 minutes')")
        assert colleague.forget(database) == 0


def test_a_database_that_cannot_be_opened_is_an_outage(consumer, tmp_path):
    reasons = []

    def listen(loop):
        message = Message("orders", {}, message_id="1")
        reasons.append(loop.ask(message).reason)
        (tmp_path / "late").mkdir()
        reasons.append(loop.ask(message).reason)
        consumer.stop()

    consumer._run([SimpleNamespace(listen=listen)], lambda: sqlite3.connect(tmp_path / "late/shop"), ignore)
    assert reasons == ["database_unavailable", "done"]


def test_a_handler_that_exits_ends_all_threads(consumer, connect):
    thread_count = threading.active_count()
    idle = SimpleNamespace(listen=lambda loop: loop.stopping.wait())
    busy = SimpleNamespace(listen=lambda loop: loop.ask(Message("orders", {}, message_id="1")))
    with pytest.raises(SystemExit):
        consumer._run([idle, busy], connect, lambda *_: sys.exit(3))
    assert threading.active_count() <= thread_count


def test_a_loop_refuses_what_it_could_not_run(consumer, connect):
    async def handle_later(database, message):
        pass

    with closing(connect()) as database, pytest.raises(TypeError, match="has to reconnect"):
        consumer._run([], database, ignore)
    with pytest.raises(TypeError, match="asynchronous"):
        consumer._run([], connect, handle_later)
    with pytest.raises(ValueError, match="header:NAME"):
        Subscription("orders", id_from="id")


def test_a_stream_needs_the_name_of_its_member(consumer, connect):
    pytest.importorskip("redis")
    with pytest.raises(ValueError, match="its own name"):
        consumer.run_redis("unix:///missing", connect, ignore, member="")


@pytest.mark.parametrize("setting", [{"enable.auto.offset.store": "true"}, {"group.id": "mailer"}, {"acks": 0}])
def test_kafka_refuses_settings_that_could_lose_a_message(consumer, connect, setting):
    pytest.importorskip("confluent_kafka")
    with pytest.raises(ValueError, match=f"leave out the setting {next(iter(setting))}"):
        consumer.run_kafka(setting, connect, ignore)


def test_kafka_keeps_the_consumers_settings_from_its_producer(consumer, connect, capfd):
    kafka = pytest.importorskip("confluent_kafka")
    consumer.stop()
    consumer.run_kafka({"on_commit": print, "session.timeout.ms": 9_000, "group.id": "billing"}, connect, ignore)
    assert "is a consumer property" not in capfd.readouterr().err
    with pytest.raises(kafka.KafkaException, match=r"max\.in\.flight"):
        consumer.run_kafka({"enable.idempotence": True, "max.in.flight": 10}, connect, ignore)


@pytest.mark.long("sdks")
def test_a_kafka_loop_can_be_stopped_while_it_waits_for_the_offsets(consumer, connect, caplog):
    pytest.importorskip("confluent_kafka")
    threading.Timer(0.5, consumer.stop).start()
    consumer.run_kafka({}, connect, ignore)
    assert "waits for Kafka to tell the offsets" in caplog.text


def test_a_group_is_checked_once_its_database_answers(tmp_path, monkeypatch):
    monkeypatch.setattr(renamed_groups, "PAUSE_S", 0)
    shop = OfflineRegistry({"shop": {}}).integration("shop")
    obstacles: list[str | None] = []

    def connect():
        if threading.current_thread() in listening_threads:
            obstacles.extend(entry.get("stuck_on") for entry in shop.message_counts.report())
        return sqlite3.connect(tmp_path / "shop" if obstacles else tmp_path)

    def listen(loop):
        listening_threads.append(threading.current_thread())
        renamed_groups.refuse_renamed_group(loop, "workers", "orders", "copy its offsets")

    listening_threads: list[threading.Thread] = []
    with closing(sqlite3.connect(tmp_path / "shop")) as database:
        database.execute(schema())
        shop.consumer("billing", ["orders"]).receive(database, Message("orders", {}, message_id="1"), id)
    shop.begin_anew()
    with pytest.raises(RuntimeError, match="the group workers has no offsets, and the table processed_events only"):
        shop.consumer("workers", ["orders"])._run([SimpleNamespace(listen=listen)], connect, ignore)
    assert obstacles == ["database"]
    assert "stuck_on" not in shop.message_counts.report()[0]


def test_only_a_changed_retry_moves_a_held_message(connect):
    def build_settings(delay_ms, **topic):
        return {
            "topics": {"orders": {"retry": {"max_retries": 1, "delays_ms": [delay_ms], "jitter": "equal"}, **topic}}
        }

    registry = OfflineRegistry({"shop": build_settings(1_000)})
    consumer = registry.integration("shop").consumer("billing", ["orders"])

    def listen(loop):
        message = Message("orders", {}, message_id="1")
        due_times.append(loop.ask(message).delay_s + time.monotonic())
        for settings in (build_settings(1_000, dead_letter="dead"), build_settings(600_000), build_settings(600_000)):
            registry.change("shop", settings)
            due_times.append(loop.waits.follow_release(message, due_times[-1]))
        consumer.stop()

    due_times: list[float] = []
    consumer._run([SimpleNamespace(listen=listen)], connect, lambda *_: 1 / 0)
    first, unchanged, longer, last = due_times
    assert first == unchanged and first + 290 < longer == last


@pytest.mark.long("sdks")
def test_the_sdk_imports_without_the_clients_and_names_the_missing_one():
    program = """
import sys
sys.modules.update(pika=None, redis=None, confluent_kafka=None)
from integration_registry import OfflineRegistry
OfflineRegistry({"shop": {}}).integration("shop").consumer("billing", "orders").run_kafka({}, print, print)
"""
    source = Path(integration_registry.__file__).parents[1]
    process = subprocess.run([sys.executable, "-B", "-c", program], cwd=source, capture_output=True, text=True)
    assert 'pip install "confluent-kafka>=' in process.stderr


@pytest.mark.long("sdks")
def test_a_loop_in_a_daemon_thread_lets_the_process_end():
    program = """
import sqlite3, threading
from integration_registry import OfflineRegistry
consumer = OfflineRegistry({"shop": {}}).integration("shop").consumer("billing", "orders")
has_begun = threading.Event()
def connect():
    has_begun.set()
    return sqlite3.connect(":memory:")
threading.Thread(target=consumer._run, args=([], connect, print), daemon=True).start()
assert has_begun.wait(20)
"""
    source = Path(integration_registry.__file__).parents[1]
    assert subprocess.run([sys.executable, "-B", "-c", program], cwd=source, timeout=30).returncode == 0
