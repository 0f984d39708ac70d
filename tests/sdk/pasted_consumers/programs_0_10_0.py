"""The lines that services have pasted from 0.10.0, as programs. Never change the files in lines_0_10_0."""

import json
import sys
from functools import partial
from pathlib import Path

from django.template import Context, Engine
from sdk_contract.registry import INTEGRATION

from tests.sdk.consumers.spring_boot import compile_consumer
from tests.sdk.java_programs import SPRING_CLOUD_BY_BOOT
from tests.sdk.languages import install_node_packages
from tests.sdk.pasted_consumers.editing import OWN_WORK
from tests.sdk.pasted_consumers.programs_python import DJANGO_SETTINGS

LINES = Path(__file__).parent / "lines_0_10_0"
DJANGO_INSERT = 'connection.cursor().execute("INSERT INTO effects VALUES (%s)", [event["name"]])'
JAVA_INSERT = """execute("INSERT INTO effects VALUES ('" + event.get("name").asText() + "')");"""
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
    new Events(integration, dataSource).start(broker);
  }
}"""


def build_node(blocks, folder):
    modules = install_node_packages()
    (folder / "node_modules").mkdir()
    (folder / "node_modules/integration-registry-sdk").symlink_to(modules.parent)
    for name in ("amqplib", "pg"):
        (folder / "node_modules" / name).symlink_to(modules / name)
    work = 'await client.query("INSERT INTO effects VALUES ($1)", [event.name]);'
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
    (folder / "application.properties").write_text(blocks["spring-mode"] + blocks["spring-rabbitmq"])
    return [*compile_consumer(boot_version, folder, "Shop.java", "Events.java"), "shop.Shop"]


def build_django(broker, blocks, folder):
    consumer = OWN_WORK.sub(DJANGO_INSERT, blocks["django-consumer"])
    (folder / "consume.py").write_text("\n".join([DJANGO_SETTINGS, consumer, blocks[f"django-{broker}"], "run()"]))
    return [sys.executable, "consume.py"]


def render_blocks(group, topic):
    name = json.dumps(topic)
    described = {"name": name, "spring_name": name.replace("{", "#{'{'}"), "id_from": "cloudevents"}
    topics = [{**described, "is_ordered": False}]
    context = {"slug": INTEGRATION, "group": json.dumps(group), "topic_literals": name, "topics": topics}
    return {path.stem: Engine().from_string(path.read_text()).render(Context(context)) for path in LINES.iterdir()}


OLDER_BUILDERS = {
    "django-rabbitmq": partial(build_django, "rabbitmq"),
    "python-redis": partial(build_django, "redis"),
    "node-rabbitmq": build_node,
    "java-rabbitmq": build_java,
}
"""By the name of the program that replaces them."""
OLDER_BUILDERS |= {f"boot-{version}-rabbitmq": partial(build_spring, version) for version in SPRING_CLOUD_BY_BOOT}
