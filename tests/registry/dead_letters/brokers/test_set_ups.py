"""One scenario for each real library: fail, retry while broken, retry while hung, repair, retry.

The judge is what the consumers print. Each retry goes where the dialog proposes.
"""

import re
import subprocess
import sys
from datetime import timedelta

import pytest
from django.urls import reverse

from registry.models import DeadLetter, DeadLetterSource
from tests import tools
from tests.console.browsing import text
from tests.programs import find_program
from tests.registry.dead_letters.brokers import on_call, servers, worlds
from tests.registry.dead_letters.brokers.on_call import founder as founder
from tests.registry.dead_letters.brokers.test_real_applications import read_work
from tests.registry.dead_letters.brokers.test_round_trip import create_topics
from tests.tools import jars

pytestmark = [pytest.mark.brokers, pytest.mark.long("brokers")]

CONSUMERS = tools.HERE / "consumers"
ORDERS = ["A-1", "A-2", "A-3"]


class Scenario:
    def __init__(self, browser, folder):
        self.browser, self.folder, self.log = browser, folder, folder / "consumers.log"
        self.name = worlds.generate_name().replace(".dead", "")
        self.set_mode("broken")

    def set_mode(self, mode):
        (self.folder / "next").write_text(mode)
        (self.folder / "next").replace(self.folder / "mode")

    def run_consumers(self, command, address, *options):
        command = [*map(str, command), address, self.name, str(self.folder), *options]
        return servers.run_server(command, self.log, is_ready=self.log.exists)

    def connect(self, place, **broker):
        url = on_call.add_broker(self.browser, **broker).wsgi_request.path
        name = place.partition(":")[2]
        on_call.work_until(lambda: name in text(self.browser.get(url)), self.log.read_text)
        act = "look" if broker["kind"] == "kafka" else "take_over"
        on_call.submit(self.browser, self.browser.get(url), "pick", listed=place, team="Shop", act=act)
        assert DeadLetterSource.objects.update(returns_within_seconds=3)
        self.wait_for_failures(3)

    def wait_for_failures(self, count):
        on_call.work_until(lambda: DeadLetter.objects.count() >= count, self.log.read_text)
        assert (self.list_orders("open"), self.list_orders("done")) == (ORDERS, [])

    def list_orders(self, status):
        letters = on_call.list_letters(self.browser, status)
        bodies = [self.browser.get(reverse("letter-raw", args=[letter.pk])).content.decode() for letter in letters]
        return sorted(re.findall(r"A-\d", body)[0] for body in bodies)

    def play(self):
        """Return the first dialog."""
        first_dialog = on_call.retry(self.browser)
        self.wait_for_failures(6)
        assert "3 of 3 failed again" in text(on_call.open_retry(self.browser))

        self.set_mode("hung")
        on_call.retry(self.browser)
        on_call.work_until_shown(self.browser, "3 of 3 sent, result unknown")
        assert (self.list_orders("open"), self.list_orders("done")) == (ORDERS, [])
        self.set_mode("broken")
        self.wait_for_failures(9)

        self.set_mode("repaired")
        on_call.retry(self.browser)
        on_call.work_until_shown(self.browser, "3 of 3 processed")
        work = read_work(self.log)
        assert [line for line in work if line.startswith("billed")] == [f"billed {order}" for order in ORDERS]
        assert (self.list_orders("open"), self.list_orders("done")) == ([], ORDERS)
        assert len(work) == len(set(work)) or "shipping gets 3 messages again" in first_dialog
        assert "undefined" not in self.log.read_text()
        assert DeadLetter.objects.values("group").order_by().distinct().count() == 1
        return first_dialog


@pytest.fixture
def scenario(founder, tmp_path, monkeypatch):
    for name in ("DJANGO_SETTINGS_MODULE", "CELERY_BROKER_URL"):
        monkeypatch.delenv(name, raising=False)
    return Scenario(founder, tmp_path)


def build_python_command(module):
    return [sys.executable, "-u", "-m", f"tests.tools.consumers.{module}"]


def build_node_command(file):
    if not (CONSUMERS / "node_modules").is_dir():
        pytest.skip("Consumers for Node.js: npm ci --prefix tests/tools/consumers")
    return [find_program("node"), CONSUMERS / file]


def play_on_rabbitmq(scenario, urls, command, *options):
    url, management_url = urls[servers.run_managed_rabbitmq]
    with scenario.run_consumers(command, url, *options):
        scenario.connect(f"classic:{scenario.name}-dlq", kind="rabbitmq", url=url, management_url=management_url)
        dialog = scenario.play()
    assert f"3 to {scenario.name}-billing" in dialog
    return dialog


def test_nestjs(scenario, urls):
    assert "The broker confirms that" in play_on_rabbitmq(scenario, urls, build_node_command("with-nestjs.mjs"))
    assert {letter.event_type for letter in DeadLetter.objects.all()} == {"order.placed"}


def test_faststream(scenario, urls):
    assert "The broker confirms that" in play_on_rabbitmq(scenario, urls, build_python_command("with_faststream"))


@pytest.mark.parametrize("variant", ["alone", "audited"])
def test_celery(scenario, urls, variant):
    assert "The broker confirms that" in play_on_rabbitmq(scenario, urls, build_python_command("with_celery"), variant)
    assert {letter.attempts for letter in DeadLetter.objects.all()} == {3}


def test_watermill(scenario, urls, tmp_path):
    subprocess.run([find_program("go"), "build", "-o", tmp_path / "shop"], cwd=CONSUMERS / "watermill", check=True)
    assert "The broker can't confirm that" in play_on_rabbitmq(scenario, urls, [tmp_path / "shop"])


@pytest.mark.parametrize("ending", ["", ".fifo"])
def test_sqs(scenario, urls, monkeypatch, ending):
    monkeypatch.setattr("registry.brokers.sqs_receipts.COUNT_DELAY", timedelta(seconds=1))
    with scenario.run_consumers(build_python_command("with_boto3"), urls[servers.run_sqs], ending):
        scenario.connect(f":{scenario.name}-dlq{ending}", kind="sqs", url=urls[servers.run_sqs])
        assert "The broker confirms that" in scenario.play()


def test_spring_kafka(scenario, urls, tmp_path):
    classpath, (server, _) = jars.build_classpath("spring-kafka"), urls[servers.run_real_kafka]
    java = [jars.find_java(), "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
    compiler = [*java, "-m", "jdk.compiler/com.sun.tools.javac.Main", "-proc:none", "-cp", classpath]
    subprocess.run([*compiler, "-d", tmp_path, CONSUMERS / "RetryTopics.java"], check=True, timeout=90)
    command = [*java, "-Dorg.slf4j.simpleLogger.defaultLogLevel=off", "-cp", f"{classpath}:{tmp_path}", "RetryTopics"]
    with scenario.run_consumers(command, server):
        scenario.connect(f":{scenario.name}-dlq", kind="kafka", url=f"kafka://{server}")
        assert f"3 to {scenario.name}-retry-500 No one else gets them" in scenario.play()


@pytest.mark.parametrize("variant", ["headers", "envelope"])
def test_kafkajs(scenario, urls, variant):
    server, _ = urls[servers.run_real_kafka]
    create_topics(server, scenario.name, f"{scenario.name}-dlq")
    with scenario.run_consumers(build_node_command("with-kafkajs.mjs"), server, variant):
        scenario.connect(f":{scenario.name}-dlq", kind="kafka", url=f"kafka://{server}")
        url = reverse("source-conventions", args=[DeadLetterSource.objects.get().pk], query={"suggest": 1})
        on_call.submit(scenario.browser, scenario.browser.get(url), "conventions")
        scenario.play()
    assert {letter.ordering_key for letter in DeadLetter.objects.all()} == set(ORDERS)
