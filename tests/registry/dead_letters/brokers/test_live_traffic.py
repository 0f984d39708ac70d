"""Large redrives into a RabbitMQ queue that is never empty, with the default settings and the worker's real pace."""

import re
import time
from contextlib import contextmanager

import pytest

from registry.dead_letters.redrives import jobs
from registry.models import DeadLetter, Notice, RedriveJob
from tests import background
from tests.registry.dead_letters.brokers import on_call, servers
from tests.registry.dead_letters.brokers.on_call import founder as founder
from tests.registry.dead_letters.brokers.set_ups import build_python_command
from tests.registry.dead_letters.brokers.set_ups import scenario as scenario

pytestmark = [pytest.mark.brokers, pytest.mark.long("brokers")]


@contextmanager
def run_shop(scenario, urls, *, count, ttl_ms):
    url, management_url = urls[servers.run_managed_rabbitmq]
    traffic = ["env", f"ORDER_COUNT={count}", "LIVE_PER_SECOND=20", "WORK_S=0.3"]
    with scenario.run_consumers([*traffic, *build_python_command("with_aio_pika")], url, str(ttl_ms)):
        scenario.connect(f"classic:{scenario.name}-dlq", kind="rabbitmq", url=url, management_url=management_url)
        on_call.work_until(lambda: DeadLetter.objects.count() == count)
        yield


def work_like_beat(scenario, is_done, *, within_s):
    started = time.monotonic()
    while not is_done():
        assert time.monotonic() - started < within_s, scenario.judge_page()
        background.collect_all()
        for _ in range(2):
            background.drive_redrives()
            scenario.judge_page()
            time.sleep(5 - (time.monotonic() - started) % 5)


def test_broken_consumer_behind_a_wait_queue_gets_only_the_trial_message(scenario, urls):
    with run_shop(scenario, urls, count=60, ttl_ms=22_000):
        assert "waits about 44 seconds" in scenario.retry()
        work_like_beat(scenario, Notice.objects.filter(kind="redrive.needs_person").exists, within_s=120)
        assert len(set(scenario.read_orders("received"))) == 1
        assert "The first one failed again" in scenario.judge_page()


def test_busy_queue_needs_no_person_and_keeps_the_time_of_the_dialog(scenario, urls):
    with run_shop(scenario, urls, count=100, ttl_ms=1_000):
        scenario.set_mode("repaired")
        [(minutes, seconds)] = re.findall(r"Sending takes about (\d+) minutes? (\d+) seconds", scenario.retry())
        job = RedriveJob.objects.get()
        promised_s = int(minutes) * 60 + int(seconds)
        work_like_beat(scenario, lambda: jobs.get_progress(job).acknowledged == 100, within_s=2 * promised_s)
        assert sorted(scenario.read_orders("billed")) == sorted(f"A-{number + 1}" for number in range(100))
        assert not Notice.objects.filter(kind="redrive.needs_person").exists()
