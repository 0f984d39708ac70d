"""Records the headers that real brokers write, including RabbitMQ and moto.

`python -m tests.registry.dead_letters.failure_headers.record`
"""

import json
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import asdict
from importlib.metadata import version
from pathlib import Path
from typing import Any

import boto3
import pika

from registry.dead_letters import brokers, failure_headers
from registry.dead_letters.brokers import BrokerMessage, QueueAddress
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.failure_headers import samples

DEAD = "orders.dead"


def main() -> None:
    with tempfile.TemporaryDirectory() as home:
        record_rabbitmq(Path(home))
        record_sqs(Path(home))


def record_rabbitmq(home: Path) -> None:
    with servers.run_rabbitmq(home) as url, open_channel(url) as on:
        made_by = f"recorded from RabbitMQ {get_server_version(on)}"
        dead_letter_args: dict[str, Any] = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": DEAD}
        on.queue_declare(DEAD)
        for name, arguments, kill in (
            ("rabbitmq-rejected", {}, reject),
            ("rabbitmq-expired", {"x-message-ttl": 1}, wait),
            ("rabbitmq-maxlen", {"x-max-length": 1}, crowd),
            ("rabbitmq-retried", {"x-dead-letter-routing-key": "orders.wait"}, retry),
            ("rabbitmq-delivery-limit", {"x-queue-type": "quorum", "x-delivery-limit": 2}, give_back),
        ):
            on.queue_declare(name, durable=True, arguments=dead_letter_args | arguments)
            on.basic_publish("", name, b"{}", pika.BasicProperties(headers={"x-tenant": "nl"}))
            kill(on, name)
            write(name, made_by, take_message(brokers.connect("rabbitmq", QueueAddress(url, DEAD, "classic"))))
            on.queue_purge(DEAD)


@contextmanager
def open_channel(url: str) -> Iterator[Any]:
    connection = pika.BlockingConnection(pika.URLParameters(url))
    try:
        yield connection.channel()
    finally:
        connection.close()


def get_server_version(on: Any) -> str:
    return str(on.connection._impl.server_properties["version"])


def reject(on: Any, name: str) -> None:
    on.basic_reject(wait_for_delivery(on, name), requeue=False)


def wait(on: Any, name: str) -> None:
    time.sleep(0.2)


def crowd(on: Any, name: str) -> None:
    on.basic_publish("", name, b"{}")


def give_back(on: Any, name: str) -> None:
    for _ in range(3):
        on.basic_reject(wait_for_delivery(on, name), requeue=True)


def retry(on: Any, name: str) -> None:
    """Reject a message three times into a waiting queue. Its consumer then gives it up, and keeps the headers."""
    back = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": name, "x-message-ttl": 1}
    on.queue_declare("orders.wait", arguments=back)
    for _ in range(3):
        reject(on, name)
    while True:
        method, properties, body = on.basic_get(name, auto_ack=True)
        if method:
            break
        time.sleep(0.02)
    on.basic_publish("", DEAD, body, properties)


def wait_for_delivery(on: Any, name: str) -> int:
    while True:
        method, _, _ = on.basic_get(name)
        if method:
            return int(method.delivery_tag)
        time.sleep(0.02)


def record_sqs(home: Path) -> None:
    with servers.run_sqs(home) as url:
        client_options = {"region_name": "eu-west-1", "aws_access_key_id": "tests", "aws_secret_access_key": "tests"}
        client = boto3.client("sqs", endpoint_url=url.partition("?")[0].replace("tests:tests@", ""), **client_options)
        dead = client.create_queue(QueueName="orders-dead")["QueueUrl"]
        arn = client.get_queue_attributes(QueueUrl=dead, AttributeNames=["QueueArn"])["Attributes"]["QueueArn"]
        policy = json.dumps({"deadLetterTargetArn": arn, "maxReceiveCount": "2"})
        alive = client.create_queue(QueueName="orders", Attributes={"RedrivePolicy": policy})["QueueUrl"]
        tenant = {"x-tenant": {"DataType": "String", "StringValue": "nl"}}
        client.send_message(QueueUrl=alive, MessageBody="{}", MessageAttributes=tenant)
        for _ in range(3):
            client.receive_message(QueueUrl=alive, VisibilityTimeout=0)
        message = take_message(brokers.connect("sqs", QueueAddress(url, "orders-dead")))
        write("sqs-redrive-policy", f"recorded from moto's SQS {version('moto')}", message)


def take_message(broker: brokers.Broker) -> BrokerMessage:
    deadline = time.monotonic() + 10
    try:
        while time.monotonic() < deadline:
            with broker.take(1) as batch:
                if batch.messages:
                    batch.acknowledge()
                    return batch.messages[0]
            time.sleep(0.05)
    finally:
        broker.close()
    raise SystemExit("Nothing died.")


def write(name: str, made_by: str, message: BrokerMessage) -> None:
    sample = {
        "made_by": made_by,
        "headers": [[header, samples.encode_value(value)] for header, value in message.headers],
        "death": serialize_failure(failure_headers.parse(message.headers)),
    }
    (samples.FOLDER / f"{name}.json").write_text(json.dumps(sample, indent=2, ensure_ascii=False) + "\n")
    print(f"{name}: {made_by}")


def serialize_failure(failure: failure_headers.Failure) -> dict[str, Any]:
    """Return the details of a failure as in a sample, without empty values."""
    fields = {name: list(value) if isinstance(value, tuple) else value for name, value in asdict(failure).items()}
    return {name: samples.encode_value(value) for name, value in fields.items() if value not in ("", None, [], {})}


if __name__ == "__main__":
    main()
