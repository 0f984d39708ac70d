"""Real applications fail, and on call redrives one cause to the consumer that failed. There is no design."""

import json
import subprocess
import sys
from urllib.parse import urlsplit

import pytest
from django.urls import reverse

from registry.dead_letters.collection import collecting
from registry.models import DeadLetterSource, RedriveJob, Team
from tests import background
from tests.console.browsing import form, sign_in, text
from tests.file_host import file_host as file_host
from tests.letters import count_imbalance
from tests.on_call import ops_on_call as ops_on_call
from tests.registry.dead_letters.brokers import servers, worlds
from tests.registry.dead_letters.brokers.applications import TOOLS, read_work, wait_for
from tests.registry.dead_letters.brokers.topics import create_topics
from tests.tools import jars

pytestmark = [pytest.mark.brokers, pytest.mark.long("brokers")]

FIELDS = [{"name": name, "type": "string"} for name in ("number", "email", "currency", "country")]
SCHEMA = json.dumps({"type": "record", "name": "Order", "namespace": "shop", "fields": FIELDS})
ALL_BILLED = [f"billed A-{number}" for number in range(1040, 1046)]
ALL_SHIPPED = [f"shipped A-{number}" for number in (1040, 1041, 1043, 1044)]


class Incident:
    """The steps that people take in the browser. The lead is the payments team's."""

    source: DeadLetterSource

    def __init__(self, catalog, administrator, lead, on_call, approver) -> None:
        self.environment, self.team = catalog.environments["production"], Team.objects.get(memberships__person=lead)
        self.administrator, self.lead = sign_in(administrator), sign_in(lead)
        self.on_call, self.approver = sign_in(on_call), sign_in(approver)

    def add_broker(self, **fields: str) -> str:
        """Return the URL of its queues."""
        url = reverse("broker-new")
        fields |= {"slug": "main", "environment": str(self.environment.pk), "is_active": "on"}
        return self.administrator.post(url, form(self.administrator.get(url)) | fields)["Location"]

    def pick_queue(self, url: str, **fields: str) -> str:
        page = self.on_call.post(url, {"team": self.team.slug, "masked": "email", **fields}, follow=True)
        self.source = DeadLetterSource.objects.get()
        return text(page)

    def collect(self, count: int) -> None:
        wait_for(lambda: collecting.collect(self.source.pk) == 0 and self.source.letters.count() == count)

    def allow(self, **fields: str) -> None:
        url = reverse("source-destinations", args=[self.source.pk])
        assert self.lead.post(url, fields).status_code == 302

    def find(self, order: str, failure: str):
        """Search for the order, open its messages, and return the one with this failure and its page."""
        results = self.on_call.get(reverse("source", args=[self.source.pk]), {"body": f"number={order}"})
        letters = results.context["page"].rows
        pages = {letter: text(self.on_call.get(reverse("letter", args=[letter.pk]))) for letter in letters}
        assert len(pages) == 2, "It failed in both consumers."
        [match] = [(letter, page) for letter, page in pages.items() if failure in page]
        return match

    def get_plan(self, letter):
        return self.on_call.get(reverse("redrive-new", args=[self.source.pk], query={"group": letter.group_id}))

    def redrive(self, plan) -> RedriveJob:
        self.on_call.post(
            plan.wsgi_request.get_full_path(), form(plan, "retry") | {"act": "send", "reason": "Rates are back"}
        )
        job = RedriveJob.objects.get()
        background.drive_redrives()
        assert self.approver.post(reverse("redrive", args=[job.pk]), {"act": "approve"}).status_code == 302
        DeadLetterSource.objects.update(returns_within_seconds=1)

        def is_finished() -> bool:
            collecting.collect(self.source.pk)
            background.drive_redrives()
            job.refresh_from_db()
            assert job.state != "paused", job.paused_because
            return job.state == "finished"

        wait_for(is_finished)
        assert count_imbalance() == 0
        return job


@pytest.fixture
def incident(catalog, ada, paul, ops_on_call, zoe) -> Incident:
    return Incident(catalog, ada, paul, ops_on_call, zoe)


def test_spring_kafka_orders_are_redriven_to_the_group_that_failed(incident, urls, file_host, tmp_path):
    classpath, (server, _) = jars.build_classpath("spring-kafka"), urls[servers.run_real_kafka]
    create_topics(server, "orders", "orders-billing-retry", "orders-shipping-retry", "orders-dlt")
    (tmp_path / "order.avsc").write_text(SCHEMA)
    file_host.files["/schemas/ids/7"] = json.dumps({"schema": SCHEMA})
    java, log = jars.find_java(), tmp_path / "shop.log"
    quick = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
    compiler = [java, *quick, "-m", "jdk.compiler/com.sun.tools.javac.Main", "-proc:none", "-cp", classpath]
    subprocess.run([*compiler, "-d", str(tmp_path), str(TOOLS / "Shop.java")], check=True, timeout=90)
    quiet = "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"
    command = [java, *quick, quiet, "-cp", f"{classpath}:{tmp_path}", "Shop", server, str(tmp_path)]
    with servers.run_server(command, log, is_ready=lambda: log.exists() and len(read_work(log)) == 7):
        queues = incident.add_broker(kind="kafka", url=f"kafka://{server}", schema_registry_url=file_host.url)
        assert "orders-dlt Likely dead letters" in text(incident.on_call.get(queues))
        incident.pick_queue(queues, listed=":orders-dlt")
        incident.collect(5)

        # The order's digits are a part of the masked address, so the error hides them.
        letter, page = incident.find("A-1042", "No exchange rate for order A-•")
        assert '"currency" : "CHF"' in page and "customer1042@" not in page
        assert "of orders failed in billing" in text(incident.get_plan(letter))

        incident.allow(topic="orders")
        plan = incident.get_plan(letter)
        assert "3 to orders" in text(plan) and "shipping gets 3 messages again" in text(plan)
        incident.allow(origin="orders", consumer="billing", topic="orders-billing-retry")
        plan = incident.get_plan(letter)
        assert "3 to orders-billing-retry" in text(plan) and "Only the consumer that failed" in text(plan)

        (tmp_path / "repaired").touch()
        incident.redrive(plan)
        wait_for(lambda: len(read_work(log)) >= 10)
        incident.collect(5)
    assert read_work(log) == ALL_BILLED + ALL_SHIPPED
    assert [letter.error_class for letter in incident.source.letters.of_state("open")] == [
        "java.lang.IllegalArgumentException"
    ] * 2


def test_celery_tasks_are_redriven_to_the_queue_that_failed(incident, urls, monkeypatch, tmp_path):
    url, prefix, log = urls[servers.run_rabbitmq], worlds.generate_name(), tmp_path / "shop.log"
    login = urlsplit(url).netloc.rpartition("@")[0]
    monkeypatch.setenv("BROKER_TESTS", login)
    for name in ("DJANGO_SETTINGS_MODULE", "CELERY_BROKER_URL"):
        monkeypatch.delenv(name, raising=False)
    command = [sys.executable, "-u", "-m", "tests.tools.shop_tasks", url, prefix, str(tmp_path)]

    def has_failed() -> bool:
        return log.exists() and len(read_work(log)) == 7 and log.read_text().count("raised unexpected") == 5

    with servers.run_server(command, log, is_ready=has_failed):
        queues = incident.add_broker(kind="rabbitmq", url=url.replace(f"{login}@", ""), credentials="env:BROKER_TESTS")
        page = incident.pick_queue(queues, place=f"{prefix}.dead", place_kind="classic")
        assert "put back, and not stored" in page and '"A-1042"' in page and "customer1042@" not in page
        assert not incident.source.letters.exists()

        settings_url = reverse("source-settings", args=[incident.source.pk])
        settings = form(incident.lead.get(settings_url), "settings") | {"mode": "consume", "agreed": "consume"}
        assert incident.lead.post(settings_url, settings | {"is_active": "on"}).status_code == 302
        incident.collect(5)

        letter, page = incident.find("A-1042", "shop.charge")
        assert '"currency" : "CHF"' in page
        for name in ("billing", "shipping"):
            incident.allow(topic=f"{prefix}.{name}", topic_kind="classic")
        plan = incident.get_plan(letter)
        assert f"3 to {prefix}.billing" in text(plan) and "Only the consumer of this queue" in text(plan)

        (tmp_path / "repaired").touch()
        incident.redrive(plan)
        wait_for(lambda: len(read_work(log)) >= 10)
        incident.collect(5)
    assert read_work(log) == ALL_BILLED + ALL_SHIPPED
    assert [letter.event_type for letter in incident.source.letters.of_state("open")] == ["shop.ship"] * 2
