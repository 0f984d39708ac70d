"""A real worker and beat, when Valkey is full and when processor time is short."""

import os
import signal
import sys
from contextlib import ExitStack, suppress

import pytest
import redis
from celery import Celery
from kombu.exceptions import OperationalError

from registry.background import heartbeats, queues
from server.launching.embedded import find_valkey_server
from server.launching.ports import find_free_port
from server.launching.processes import spawn, stop
from server.supervise import PROCESSES
from tests.database import database_url
from tests.faults.neighbours.world import wait_until
from tests.registry.dead_letters.brokers.servers import make_port_check, run_server

pytestmark = [pytest.mark.faults, pytest.mark.long("kills"), pytest.mark.django_db(transaction=True)]


@pytest.fixture
def valkey_url(tmp_path):
    port = find_free_port()
    options = ["--bind", "127.0.0.1", "--port", str(port), "--save", "", "--maxmemory", "4mb"]
    with run_server([str(find_valkey_server()), *options], tmp_path / "valkey.log", is_ready=make_port_check(port)):
        yield f"redis://127.0.0.1:{port}/0"


@pytest.fixture
def send(valkey_url, settings):
    app = Celery(broker=valkey_url, set_as_current=False, fixups=[])
    with app.connection_for_write(transport_options=settings.CELERY_BROKER_TRANSPORT_OPTIONS) as connection:
        yield lambda task, **options: app.send_task(task, connection=connection, retry=False, **options)


@pytest.fixture
def start(tmp_path, valkey_url):
    environment = os.environ | {
        "DATABASE_URL": database_url(),
        "REDIS_URL": valkey_url,
        "STATE_DIR": str(tmp_path),
        "WORKER_PROCESSES": "1",
    }
    with ExitStack() as stack:

        def start_process(*arguments, **variables):
            command = [sys.executable, "-m", *arguments]
            log = tmp_path / "process.log"
            process = spawn(command, log=log, exit_signal=signal.SIGTERM, env=environment | variables)
            stack.callback(stop, process, by=signal.SIGTERM)

        yield start_process


@pytest.mark.parametrize(("name", "max_left"), [("worker", 0), ("beat", queues.MAX_WAITING + 50)])
def test_full_valkey_is_freed(valkey_url, send, start, name, max_left):
    with suppress(OperationalError, redis.OutOfMemoryError):
        for _ in range(10_000):
            send("registry.tasks.harvest", expires=0.1)
        pytest.fail("Valkey isn't full")

    start(*PROCESSES[name])

    with redis.Redis.from_url(valkey_url) as valkey:
        assert valkey.llen("registry:celery") > max_left
        wait_until(lambda: valkey.llen("registry:celery") <= max_left, "a shorter queue", 120)


@pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")
def test_worker_forks_neither_for_a_slow_start_nor_for_a_task_that_computes(tmp_path, send, start):
    send("compute", queue=queues.BROKERS, headers={queues.CALLS_SERVER: True})

    start("celery", "--app=tests.server.slow_tasks", "worker", "--without-mingle", START_S="5")

    wait_until((tmp_path / "computed").exists, "the task's end", 120)
    assert len(list(tmp_path.glob("process-*"))) == 1


@pytest.mark.parametrize(("how", "options"), [("compute", []), ("sleep", ["--queues=celery"])])
def test_long_work_leaves_a_process_to_the_clock(tmp_path, valkey_url, send, start, how, options):
    def count_started():
        return len(list(tmp_path.glob("started-*")))

    for _ in range(4):
        send("occupy", args=[how])
    start("celery", "--app=tests.server.slow_tasks", "worker", "--without-mingle", *options)
    try:
        wait_until(count_started, "the long work's start", 120)
        start(*PROCESSES["beat"])
        with redis.Redis.from_url(valkey_url) as valkey:
            for _ in range(2):
                wait_until(lambda: any(valkey.scan_iter(f"*{heartbeats.TASKS}")), "the clock's task", 40)
                valkey.delete(*valkey.scan_iter(f"*{heartbeats.TASKS}"))
        assert (count_started(), len(list(tmp_path.glob("process-*")))) == (1, 2)
    finally:
        (tmp_path / "end").touch()
    wait_until(lambda: count_started() == 4, "the other long work", 60)


def test_valkey_that_refuses_writes_is_logged_once_and_beat_goes_on_afterwards(tmp_path, valkey_url, start):
    def has_heartbeat():
        return any(valkey.scan_iter("*-seen*"))

    start(*PROCESSES["beat"])
    with redis.Redis.from_url(valkey_url) as valkey:
        wait_until(has_heartbeat, "a heartbeat", 120)
        valkey.pipeline().flushall().config_set("min-replicas-to-write", 1).execute()
        wait_until(lambda: valkey.info("stats")["total_error_replies"] > 12, "several refusals", 55)
        valkey.config_set("min-replicas-to-write", 0)
        wait_until(has_heartbeat, "a new heartbeat", 60)
        wait_until(lambda: valkey.llen("registry:celery"), "a new task", 60)
    log = (tmp_path / "process.log").read_text()
    assert log.count('"warning"') + log.count('"error"') == 1, log
