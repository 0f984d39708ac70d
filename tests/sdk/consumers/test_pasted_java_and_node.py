"""The consumers for Spring Boot, Java and Node.js on *Connect a service* run with RabbitMQ and PostgreSQL."""

import json
import os
import re
import subprocess
from contextlib import closing, contextmanager
from functools import partial
from itertools import chain
from uuid import uuid4

import pytest
from sdk_contract.registry import INTEGRATION, TOKEN

from console.set_up.snippets import list_consumer_steps
from console.set_up.subscriptions import Subscription
from registry.dead_letters import failure_headers
from tests.sdk.conftest import wait_until
from tests.sdk.consumers.ledger import sign_topics
from tests.sdk.consumers.queues import RabbitQueues
from tests.sdk.consumers.spring_boot import compile_consumer
from tests.sdk.java_programs import SPRING_CLOUD_BY_BOOT
from tests.sdk.languages import install_node_packages

pytestmark = pytest.mark.long("sdks")

OWN_WORK = re.compile(r".*// your work.*")
TABLES = """
DROP TABLE processed_events;
ALTER TABLE effects ADD position serial, ADD CONSTRAINT broken CHECK (event <> 'bad' OR nextval('tries_plain') < 0)
"""
JAVA_INSERT = """execute("INSERT INTO effects VALUES ('" + event.get("id").asText() + "')");"""
SPRING_MAIN = """package shop;
@org.springframework.boot.autoconfigure.SpringBootApplication
public class Shop {
  public static void main(String[] arguments) {
    org.springframework.boot.SpringApplication.run(Shop.class);
  }
}"""
JAVA_MAIN = """%s
public class Shop {
  public static void main(String[] arguments) throws Exception {
    %s
    var dataSource = new org.postgresql.ds.PGSimpleDataSource();
    dataSource.setURL(System.getenv("SPRING_DATASOURCE_URL"));
    var broker = new com.rabbitmq.client.ConnectionFactory();
    broker.setUri(System.getenv("BROKER_URL"));
    new Events(integration, dataSource).listen(broker.newConnection().createChannel());
  }
}"""


def build_node(blocks, folder):
    modules = install_node_packages()
    (folder / "node_modules").mkdir()
    (folder / "node_modules/integration-registry-sdk").symlink_to(modules.parent)
    for name in ("amqplib", "pg"):
        (folder / "node_modules" / name).symlink_to(modules / name)
    work = 'await client.query("INSERT INTO effects VALUES ($1)", [event.id]);'
    (folder / "consume.mjs").write_text(OWN_WORK.sub(work, blocks["node-consumer"]))
    return ["node", "consume.mjs"]


def build_java(blocks, folder):
    work = f"connection.createStatement().{JAVA_INSERT}"
    (folder / "Events.java").write_text(OWN_WORK.sub(work, blocks["java-consumer"]))
    (folder / "Shop.java").write_text(JAVA_MAIN % tuple(blocks["java"].split("\n\n", 1)))
    return [*compile_consumer(max(SPRING_CLOUD_BY_BOOT), folder, "Shop.java", "Events.java"), "Shop"]


def build_spring(boot_version, blocks, folder):
    events = OWN_WORK.sub(f"jdbc.{JAVA_INSERT}", blocks["spring-consumer"])
    (folder / "Events.java").write_text(f"package shop;\n{events}")
    (folder / "Shop.java").write_text(SPRING_MAIN)
    (folder / "application.properties").write_text(f"{blocks['spring-mode']}\n{blocks['spring-rabbitmq']}")
    return [*compile_consumer(boot_version, folder, "Shop.java", "Events.java"), "shop.Shop"]


BUILDERS = {"node": build_node, "java": build_java}
BUILDERS |= {f"boot-{version}": partial(build_spring, version) for version in SPRING_CLOUD_BY_BOOT}


@pytest.fixture
def queues(rabbitmq_url):
    with closing(RabbitQueues(rabbitmq_url, "", "judge")) as queues:
        yield queues


@pytest.fixture
def topic(queues):
    """A topic with a failing event, a duplicate, and a body that isn't JSON."""
    name = f"orders.{uuid4().hex}"
    queues.declare(name)
    for event_id in ("bad", "first", "first", None, "last"):
        body = json.dumps({"id": event_id, "source": "/shop"}) if event_id else "<order>"
        queues.publish(name, body, {"tenant": "north"})
    return name


@pytest.fixture(params=BUILDERS)
def consume(request, registry, ledger, rabbitmq_url, topic, tmp_path):
    ledger.execute(TABLES)
    variables = {"PATH": os.environ["PATH"], "REGISTRY_URL": registry.url, "REGISTRY_TOKEN": TOKEN}
    variables |= {"BROKER_URL": rabbitmq_url, "DATABASE_URL": ledger.url, "SPRING_DATASOURCE_URL": f"jdbc:{ledger.url}"}
    variables["SPRING_RABBITMQ_ADDRESSES"] = rabbitmq_url.removesuffix("/%2F")  # Boot doesn't decode it

    @contextmanager
    def run(*, is_ordered):
        steps = list_consumer_steps(INTEGRATION, Subscription("billing", None, [topic], is_ordered), registry.url)
        command = BUILDERS[request.param]({step.name: step.code for step in chain(*steps.values())}, tmp_path)
        command[-2] = command[-2].replace("test-classes", "classes")  # these silence Java's log
        with subprocess.Popen(command, cwd=tmp_path, env=variables) as process:
            try:
                yield
            finally:
                process.kill()

    return run


def list_effects(ledger):
    return [event for (event,) in ledger.execute("SELECT event FROM effects ORDER BY position")]


def count_waiting(queues, queue):
    return queues.channel.queue_declare(queue, passive=True).method.message_count


def sign_tries(registry, topic):
    sign_topics(registry, {topic: {"dead_letter": f"{topic}.dlq", "retry": {"max_retries": 2, "delays_ms": [20, 40]}}})


def test_before_a_signature_a_failure_neither_stops_it_nor_is_lost(consume, ledger):
    with consume(is_ordered=False):
        wait_until(lambda: sorted(list_effects(ledger)) == ["first", "last"] and ledger.count_tries("plain"), 60)
        ledger.execute("ALTER TABLE effects DROP CONSTRAINT broken")
        wait_until(lambda: sorted(list_effects(ledger)) == ["bad", "first", "last"], 60)


def test_signed_tries_end_in_a_dead_letter_that_can_be_redriven(consume, registry, ledger, queues, topic):
    sign_tries(registry, topic)
    queues.declare(f"{topic}.dlq")
    with consume(is_ordered=True):
        wait_until(lambda: list_effects(ledger) == ["first", "last"], 60)
        letter, unreadable = queues.receive(f"{topic}.dlq"), queues.receive(f"{topic}.dlq")
        failure = failure_headers.parse(tuple(letter.headers.items()))
        assert (failure.origin, failure.consumer, failure.attempts) == (topic, "billing", 3)
        assert 'violates check constraint "broken"' in failure.message
        assert (letter.headers["tenant"], unreadable.event) == ("north", "<order>")

        ledger.execute("ALTER TABLE effects DROP CONSTRAINT broken")
        queues.publish(topic, letter.event, letter.headers | {"x-registry-attempt": "7"})
        wait_until(lambda: registry.resolved, 60)
        assert list_effects(ledger) == ["first", "last", "bad"]


def test_a_missing_dead_letter_queue_loses_no_message(consume, registry, ledger, queues, topic):
    def has_given_up():
        has_consumer = queues.channel.queue_declare(topic, passive=True).method.consumer_count
        return ledger.count_tries("plain") > 3 or not has_consumer

    sign_tries(registry, topic)
    with consume(is_ordered=True):
        wait_until(lambda: ledger.count_tries("plain") >= 3 and has_given_up(), 60)
    wait_until(lambda: count_waiting(queues, topic) == 5, 30)
