"""From an empty registry, one person connects a real broker and retries its dead letters."""

import json
import subprocess
from urllib.parse import urlsplit

import pytest
from django.urls import reverse
from nats.js.api import ConsumerConfig, StreamConfig

from registry.dead_letters.collection import collecting
from registry.dead_letters.redrives import consumption, sending
from registry.models import DeadLetterSource, Environment, Person, RedriveJob
from registry.services.set_up import organisation
from tests.console.browsing import browse, form, text
from tests.letters import count_imbalance
from tests.registry.dead_letters.brokers import servers, worlds
from tests.registry.dead_letters.brokers.test_real_applications import TOOLS, read_work, wait_for
from tests.tools import jars

pytestmark = pytest.mark.brokers


@pytest.fixture
def founder(db):
    organisation.invite_first_administrator()
    browser = browse(Person.objects.get())
    fields = {"name": "Acme", "own_name": "Ada Adams", "environments": "Production", "review_mode": "alone"}
    assert browser.post("/set-up/", fields).status_code == 302
    yield browser
    assert count_imbalance() == 0


def add_broker(browser, **fields):
    """Return the page with its queues."""
    fields |= {"slug": "main", "environment": Environment.objects.get().pk, "is_active": "on"}
    return browser.post(reverse("broker-new"), fields, follow=True)


def submit(browser, page, name, **fields):
    return browser.post(page.wsgi_request.get_full_path(), form(page, name) | fields, follow=True)


def open_dialog(browser, **query):
    return browser.get(reverse("redrive-new", args=[DeadLetterSource.objects.get().pk], query=query))


@pytest.fixture
def managed_rabbitmq(tmp_path):
    port = servers.find_free_port()
    settings = f"management.tcp.ip = 127.0.0.1\nmanagement.tcp.port = {port}\n"
    server = servers.RabbitMQ(tmp_path / "rabbitmq", extra_settings=settings)
    server.home.mkdir()
    (server.home / "plugins").write_text("[rabbitmq_management].")
    try:
        server.start()
        wait_for(servers.make_port_check(port))
        yield server.url, f"http://127.0.0.1:{port}"
    finally:
        server.stop()


def test_spring_amqp_failures_reach_only_their_consumer_in_three_forms(
    founder, managed_rabbitmq, monkeypatch, tmp_path
):
    (url, management_url), log = managed_rabbitmq, tmp_path / "shop.log"
    login = urlsplit(url).netloc.rpartition("@")[0]
    monkeypatch.setenv("BROKER_TESTS", login)
    classpath, java = jars.build_classpath("spring-amqp"), [jars.find_java(), "-XX:TieredStopAtLevel=1"]
    compiler = [*java, "-m", "jdk.compiler/com.sun.tools.javac.Main", "-proc:none", "-cp", classpath]
    subprocess.run([*compiler, "-d", str(tmp_path), str(TOOLS / "AmqpShop.java")], check=True, timeout=90)
    command = [*java, "-cp", f"{classpath}:{tmp_path}", "AmqpShop", url, str(tmp_path)]
    with servers.run_server(command, log, is_ready=lambda: log.exists() and len(read_work(log)) == 4):
        address = {"url": url.replace(f"{login}@", ""), "management_url": management_url}
        queues = add_broker(founder, kind="rabbitmq", credentials="env:BROKER_TESTS", **address)
        assert "shop.errors Likely dead letters" in text(queues)
        submit(founder, queues, "pick", listed="classic:shop.errors", team="Shop", act="take_over")
        source = DeadLetterSource.objects.get()
        wait_for(lambda: collecting.collect(source.pk) == 0 and source.letters.count() == 4)
        assert "The card was declined" in text(founder.get(reverse("source", args=[source.pk])))
        assert "A-1042" in text(founder.get(reverse("letters", args=[source.pk]), {"body": "A-1042"}))

        (tmp_path / "repaired").touch()
        dialog = open_dialog(founder)
        assert "3 to billing Only the consumer of this queue" in text(dialog) and "1 to shipping" in text(dialog)
        assert "refunds" not in text(dialog), "Its binding doesn't match."
        submit(founder, dialog, "retry", act="send")
        assert sending.drive() == 4
        wait_for(lambda: len(read_work(log)) >= 8)
        assert collecting.collect(source.pk) == 0
    assert read_work(log) == [f"{work} A-{number}" for work in ("billed", "shipped") for number in range(1040, 1044)]
    assert RedriveJob.objects.get().state == "finished"


def test_a_nats_message_that_failed_twice_is_sent_once_within_the_duplicate_window(founder, urls):
    world, stream = worlds.NatsWorld(urls[servers.run_nats]), worlds.generate_name().replace(".", "-")
    advisories = f"$JS.EVENT.ADVISORY.CONSUMER.MSG_TERMINATED.{stream}.*"

    async def fail_twice(js):
        await js.add_stream(StreamConfig(name=stream, subjects=[f"{stream}.>"], duplicate_window=120))
        await js.add_stream(StreamConfig(name=f"{stream}-dead", subjects=[advisories]))
        await js.publish(f"{stream}.eu", json.dumps({"order": 1}).encode(), headers={"Nats-Msg-Id": "order-1"})
        await js.add_consumer(stream, ConsumerConfig(durable_name="abandoned"))
        for name in ("billing", "shipping"):
            await js.add_consumer(stream, ConsumerConfig(durable_name=name))
            [message] = await (await js.pull_subscribe_bind(name, stream)).fetch(1)
            await message.term()

    async def process(js):
        subscriptions = [await js.pull_subscribe_bind(name, stream) for name in ("billing", "shipping")]
        messages = [message for subscription in subscriptions for message in await subscription.fetch(1)]
        for message in messages:
            await message.ack_sync()
        return [(message.subject, message.data) for message in messages], await js.stream_info(stream)

    world.query(fail_twice)
    submit(founder, add_broker(founder, kind="nats", url=world.url), "pick", place=f"{stream}-dead", team="Shop")
    source = DeadLetterSource.objects.get()
    wait_for(lambda: collecting.collect(source.pk) == 0 and source.letters.count() == 2)
    dialog = open_dialog(founder)
    assert "1 is the same stream message as another one" in text(dialog) and "abandoned gets" in text(dialog)
    submit(founder, dialog, "retry", act="send")
    assert sending.drive() == 1
    job = RedriveJob.objects.get()
    assert consumption.record_reading(job) is not None
    received, stream_info = world.query(process)
    assert received == [(f"{stream}.eu", b'{"order": 1}')] * 2 and stream_info.state.messages == 2
    assert consumption.record_reading(job) is None, "It doesn't wait for the abandoned consumer."
    assert sorted(source.letters.values_list("state", flat=True)) == ["archived", "published"]
