"""What people are told about the answers of a broker, its management API and its schema registry."""

import json
import socket

import pytest
import redis

from registry.background import back_off
from registry.dead_letters.brokers import BrokerError
from registry.dead_letters.connecting import connections, places, schema_registry
from tests.registry.dead_letters.brokers.worlds import generate_name

QUEUES = "/api/queues/%2F?columns=name,type,messages"


def test_a_connection_test_counts_the_messages(save, ada, settings):
    broker, name = save("redis-streams", settings.REDIS_URL), generate_name()
    with redis.Redis.from_url(settings.REDIS_URL) as client:
        client.xadd(name, {"body": "{}"})
        result = connections.check_connection(broker, name, by=ada)
        client.delete(name)
    assert (result.is_reached, result.words) == (True, f"The broker responds: 1 message in {name}.")


def test_an_unknown_host_is_named(save, explain_failure, monkeypatch):
    def find_nothing(*_, **__):
        raise socket.gaierror("Name or service not known")

    broker = save("redis-streams", "redis://valkey.example.test")
    with monkeypatch.context() as patches:
        patches.setattr(socket, "getaddrinfo", find_nothing)
        assert explain_failure(broker) == "valkey.example.test has no address: Name or service not known"


@pytest.mark.parametrize(
    ("answer", "problem"),
    [
        (401, "Check its name, password and virtual hosts"),
        ((401, b'{"reason": "Not management user"}'), "The user needs the “management” tag"),
        (503, "answers with status 503"),
        ("<html>", "not from RabbitMQ's management API"),
    ],
)
def test_the_management_api_does_not_list_the_queues(save, file_host, closed_port, answer, problem):
    broker = save("rabbitmq", f"amqp://127.0.0.1:{closed_port}", management_url=file_host.url)
    file_host.files[QUEUES] = answer
    with pytest.raises(BrokerError, match=problem):
        places.list_places(broker)


def test_only_workers_pause_after_the_management_api_was_unreachable(save, file_host, closed_port):
    broker = save("rabbitmq", f"amqp://127.0.0.1:{closed_port}", management_url=f"http://127.0.0.1:{closed_port}")
    with back_off.enforce(), pytest.raises(BrokerError, match="refused"):
        places.list_places(broker)
    broker.management_url, file_host.files[QUEUES] = file_host.url, "[]"
    with back_off.enforce(), pytest.raises(BrokerError, match="refused"):
        places.list_places(broker)
    assert places.list_places(broker) == []


def refer_to(name, count):
    references = [{"name": name, "subject": "city", "version": version} for version in range(1, count + 1)]
    return json.dumps({"schema": '"string"', "references": references})


@pytest.mark.parametrize(
    ("answer", "problem"),
    [
        pytest.param("Welcome", "answer is not JSON", id="text"),
        pytest.param("x" * 1_000_001, "larger than 1,000,000 bytes", id="large"),
        pytest.param(refer_to("", 1), "answer is not a schema", id="reference without a name"),
        pytest.param(refer_to("City", 3), "more than 2 other schemas", id="many references"),
    ],
)
def test_the_schema_registry_delivers_no_usable_schema(save, file_host, closed_port, monkeypatch, answer, problem):
    monkeypatch.setattr(schema_registry, "MAX_REFERENCES", 2)
    broker = save("kafka", f"kafka://127.0.0.1:{closed_port}", schema_registry_url=file_host.url)
    file_host.files["/schemas/ids/1"] = answer
    for version in (1, 2, 3):
        file_host.files[f"/subjects/city/versions/{version}?deleted=true"] = json.dumps({"schema": '"string"'})
    with pytest.raises(schema_registry.UnavailableSchema, match=problem):
        schema_registry.fetch(broker, "id 1")
