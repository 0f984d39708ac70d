"""The lines with which a consumer group runs an SDK's loop for its broker."""

import json
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from console.set_up.snippets import Step, build_install_commands, render_step
from console.set_up.subscriptions import Subscription
from registry.models import Broker
from registry.support import sdk_packages

LOOPS = {Broker.Kind.KAFKA: "kafka", Broker.Kind.RABBITMQ: "rabbitmq", Broker.Kind.REDIS_STREAMS: "redis"}
"""The brokers for which an SDK has a loop, with the word that templates and packages use."""


@dataclass(frozen=True, slots=True)
class Lines:
    """What the steps of each language are made from."""

    broker: str
    render: Callable[[str, str], Step]
    install_commands: dict[str, str]
    java_version: str


def list_consumer_steps(slug: str, subscription: Subscription, kind: str, url: str) -> dict[str, list[Step]]:
    """Return the steps of each language that has a loop for this kind of broker."""
    if kind not in LOOPS:
        return {}
    broker = LOOPS[Broker.Kind(kind)]
    version = sdk_packages.list_packages()["java"].version
    context = {
        "slug": slug,
        "broker": broker,
        "group": _quote(subscription.group),
        "topics": [_describe_topic(name, subscription) for name in subscription.topics],
        "version": version,
    }
    lines = Lines(broker, partial(render_step, context), build_install_commands(url, python_extra=broker), version)
    steps = {"Python": _list_python_steps(lines)}
    if kind != Broker.Kind.REDIS_STREAMS:
        steps["Spring Boot"] = _list_spring_steps(lines)
        steps["Java"] = _list_java_steps(lines)
        steps["Node.js"] = _list_node_steps(lines)
    return steps


def list_addresses(kind: str) -> dict[str, str]:
    """Return the variables that the lines read, beside those of the registry."""
    if kind not in LOOPS:
        return {}
    broker = "paste the host:port of Kafka here" if kind == Broker.Kind.KAFKA else "paste the URL of the broker here"
    return {"BROKER_URL": broker, "DATABASE_URL": "paste the URL of your PostgreSQL here"}


def _list_python_steps(lines: Lines) -> list[Step]:
    return [
        Step("python-install", "Install the SDK.", f"{lines.install_commands['python']} 'psycopg[binary]'"),
        lines.render("python-consumer", "Run this. In Django, pass django.db.connection instead of connect."),
    ]


def _list_spring_steps(lines: Lines) -> list[Step]:
    if lines.broker == "kafka":
        starter = "spring-boot-starter-kafka (on Boot 3: spring-kafka)"
    else:
        starter = "spring-boot-starter-rabbitmq (before Boot 4.2: spring-boot-starter-amqp)"
    advice = (
        f"Add {starter} and this class to a service that uses JDBC or JPA. "
        f"It reads spring.{lines.broker}.* and spring.datasource.*, instead of BROKER_URL and DATABASE_URL."
    )
    return [
        Step("spring-install", "Build the SDK.", lines.install_commands["java"]),
        lines.render("spring-dependency", "Add the starter. It reads the variables, and gives you the bean Registry."),
        lines.render("spring-properties", "Add this to application.properties."),
        lines.render(f"spring-{lines.broker}", advice),
    ]


def _list_java_steps(lines: Lines) -> list[Step]:
    client = "org.apache.kafka:kafka-clients" if lines.broker == "kafka" else "com.rabbitmq:amqp-client"
    advice = (
        f"Run this with integration-registry:integration-registry-sdk:{lines.java_version}, {client}, "
        "com.zaxxer:HikariCP, org.postgresql:postgresql and a logger for SLF4J. "
        "DATABASE_URL has JDBC's form: jdbc:postgresql://host/database?user=…&password=…"
    )
    return [
        Step("java-install", "Build the SDK.", lines.install_commands["java"]),
        lines.render(f"java-{lines.broker}", advice),
    ]


def _list_node_steps(lines: Lines) -> list[Step]:
    client = "@platformatic/kafka" if lines.broker == "kafka" else "amqplib"
    return [
        Step("node-install", "Install the SDK.", f"{lines.install_commands['node']} {client} pg"),
        lines.render(f"node-{lines.broker}", "Run this as consume.mjs."),
    ]


def _describe_topic(name: str, subscription: Subscription) -> dict[str, object]:
    return {
        "name": _quote(name),
        "lacks_envelope": name in subscription.topics_without_envelope,
        "is_ordered": name in subscription.ordered_topics,
    }


def _quote(name: str) -> str:
    """Names are free text. As JSON, they are a literal in each language."""
    return json.dumps(name, ensure_ascii=False)
