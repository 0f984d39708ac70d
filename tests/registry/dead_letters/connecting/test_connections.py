"""Connections to brokers: only to permitted hosts, and without showing passwords."""

import ipaddress
import socket
from pathlib import Path
from typing import Any

import pytest
import redis
from django.conf import settings

from registry.dead_letters.brokers import BROKERS, BrokerError, Unreachable
from registry.dead_letters.connecting import connections
from registry.dead_letters.connecting.broker_networks import BlockedConnectionError
from registry.models import Broker, Environment, Event, Person
from registry.support.errors import Invalid, NotAllowed
from tests import letters, sample_data

PASSWORD = "correct/horse:battery@staple"


@pytest.fixture
def production(catalog: sample_data.Catalog) -> Environment:
    return catalog.environments["production"]


def save_broker(production: Environment, by: Person, **more: Any) -> Broker:
    defaults: dict[str, Any] = {"slug": "rabbit-main", "kind": "rabbitmq", "url": "amqps://rabbit.example.com/orders"}
    return connections.save(environment=production, by=by, **defaults | more)


def get_save_problem(production: Environment, by: Person, **overrides: Any) -> tuple[str, str]:
    with pytest.raises(Invalid) as raised:
        save_broker(production, by, **overrides)
    [problem] = raised.value.problems
    return problem.path, problem.message


def test_administrators_save_brokers_with_audit_events(production: Environment, ada: Person) -> None:
    broker = save_broker(production, ada, credentials="env:BROKER_RABBIT")
    changed = save_broker(production, ada, broker=broker, url="amqp://10.1.2.3", credentials="")
    assert (changed.pk, changed.url, changed.credentials) == (broker.pk, "amqp://10.1.2.3", "")
    save_broker(production, ada, broker=broker, url="amqp://10.1.2.3")
    broker_events = Event.objects.filter(subject="broker/production/rabbit-main").order_by("id")
    assert [event.kind for event in broker_events] == ["broker.added", "broker.changed"]


def test_only_administrators_save_brokers(production: Environment, ann: Person) -> None:
    with pytest.raises(NotAllowed, match="administrator"):
        save_broker(production, ann)


def test_address_must_match_the_kind_and_contain_no_password(production: Environment, ada: Person) -> None:
    assert get_save_problem(production, ada, url="amqp://guest:guest@rabbit") == ("url", "contains a password")
    assert get_save_problem(production, ada, url="redis://valkey") == ("url", "is not a URL of RabbitMQ")
    assert get_save_problem(production, ada, url="amqp://rabbit:port") == ("url", "is not a URL")
    assert get_save_problem(production, ada, url="amqp:///orders") == ("url", "has no host")
    assert get_save_problem(production, ada, kind="mqtt")[0] == "kind"


AMBIGUOUS_URLS = {
    "kafka://127.0.0.1:9092/x,127.0.0.9:9092": ("kafka", "has a path, which this kind of broker does not use"),
    "kafka://127.0.0.1:9092/x@127.0.0.9:9092": ("kafka", "has a path, which this kind of broker does not use"),
    "kafka://127.0.0.1:9092?x=://127.0.0.9:9092": ("kafka", "has the option x"),
    "kafka://127.0.0.1:9092?sasl=://127.0.0.9:9092": ("kafka", "has an option sasl that is not supported"),
    "kafkas://127.0.0.1:9092?sasl=GSSAPI": ("kafka", "has an option sasl that is not supported"),
    "kafkas://127.0.0.1:9092?sasl=PLAIN&sasl=PLAIN": ("kafka", "has an option twice"),
    "kafka://127.0.0.1:9092#127.0.0.9:9092": ("kafka", "contains a #, and everything after it is ignored"),
    "nats://127.0.0.1:4222/x": ("nats", "has a path, which this kind of broker does not use"),
    "nats://127.0.0.1:4222?host=x": ("nats", "has the option host"),
    "nats://127.0.0.1:4222,127.0.0.9:4222": ("nats", "names several hosts"),
    "amqp://127.0.0.1:1,127.0.0.9:2": ("rabbitmq", "names several hosts"),
    "amqp://127.0.0.1:5672?heartbeat=0": ("rabbitmq", "has the option heartbeat"),
    "redis://127.0.0.1:6379?password=x": ("redis-streams", "has the option password"),
    "rediss://127.0.0.1:6379?ssl_cert_reqs=none": ("redis-streams", "has the option ssl_cert_reqs"),
    "redis://127.0.0.1:6379?socket_timeout=900": ("redis-streams", "has the option socket_timeout"),
    "redis://127.0.0.1:6379/orders": ("redis-streams", "has a path, which this kind of broker does not use"),
    "redis://127.0.0.1%2e9:6379": ("redis-streams", "is not a URL"),
    "unix://tests@/run/x.sock": ("redis-streams", "contains a password"),
    "unix:///run/x.sock?password=x": ("redis-streams", "has the option password"),
    "unix:///run/x.sock?db=x": ("redis-streams", "has an option db that is not supported"),
    "unix:///run/x.sock": ("rabbitmq", "is not a URL of RabbitMQ"),
    "https://127.0.0.1?region=a.b": ("sqs", "has an option region that is not supported"),
    "https://127.0.0.1\\x": ("sqs", "is not a URL"),
}
"""URL options that a client would interpret differently from the validation, or that disable a required feature."""


@pytest.mark.parametrize("url", AMBIGUOUS_URLS)
def test_ambiguous_address_is_refused(production: Environment, ada: Person, url: str) -> None:
    kind, message = AMBIGUOUS_URLS[url]
    assert get_save_problem(production, ada, kind=kind, url=url) == ("url", message)
    broker = letters.create_broker(production, kind=kind, url=url)
    with (
        pytest.raises(BlockedConnectionError, match="The broker's URL "),
        connections.open(broker, "dead"),
    ):
        pytest.fail("It was opened.")
    tried = connections.check_connection(broker, "dead", by=ada)
    assert (tried.is_reached, message in tried.words) == (False, True)


@pytest.mark.parametrize(
    ("kind", "url"),
    [
        *((kind, description.address.example) for kind, description in BROKERS.items()),
        ("rabbitmq", "amqp://rabbit"),
        ("rabbitmq", "amqp://rabbit/a%2Fb@c"),
        ("redis-streams", "redis://[fd00::1]:6380/"),
        ("redis-streams", "unix:///run/valkey/valkey.sock?db=3"),
        ("nats", "nats://my_nats:4222/"),
        ("kafka", "kafka://10.0.0.1,[::1]:9092?sasl=SCRAM-SHA-512"),
        ("sqs", "http://localhost:4566/sqs?region=us-gov-east-1"),
    ],
)
def test_valid_address_is_accepted(production: Environment, ada: Person, kind: str, url: str) -> None:
    assert save_broker(production, ada, kind=kind, url=url).url == url


def test_kafka_host_hidden_in_the_url_is_not_contacted(production: Environment, settings: Any) -> None:
    listener = socket.create_server(("127.0.0.1", 0))
    listener.settimeout(0.2)
    settings.BROKER_NETWORKS = [(ipaddress.ip_network("127.0.0.9/32"), 9092)]
    for url in ("/x,{}", "/x@{}", "?x=://{}"):
        bad = f"kafka://127.0.0.9:9092{url.format(f'127.0.0.1:{listener.getsockname()[1]}')}"
        with (
            pytest.raises(BrokerError),
            connections.open(letters.create_broker(production, kind="kafka", url=bad), "x"),
        ):
            pytest.fail("It was opened.")
    with listener, pytest.raises(TimeoutError):
        listener.accept()


def test_socket_path_is_checked_as_the_client_resolves_it(
    production: Environment, settings: Any, tmp_path: Path
) -> None:
    settings.BROKER_SOCKETS = [str(tmp_path)]
    broker = letters.create_broker(production, url=f"unix://{tmp_path}/..%2F..%2F..%2Fvar%2Frun%2Fother.sock")
    assert connections.list_missing_networks(broker) == [broker.url]
    with (
        pytest.raises(BlockedConnectionError, match="Local sockets"),
        connections.open(broker, "dead"),
    ):
        pytest.fail("It was opened.")


def test_unexpected_client_error_is_reported_as_unreachable(
    production: Environment, ada: Person, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    def fail(*_: Any, **__: Any) -> None:
        raise ValueError(f"What is {PASSWORD!r}?")

    monkeypatch.setenv("BROKER_VALKEY", f"registry:{PASSWORD}")
    monkeypatch.setattr(redis.Redis, "from_url", fail)
    broker = letters.create_broker(production, url="redis://127.0.0.1:1/0", credentials="env:BROKER_VALKEY")
    with pytest.raises(Unreachable) as raised, connections.open(broker, "dead"):
        pytest.fail("It was opened.")
    assert str(raised.value) == "The client of Redis Streams fails with ValueError. See the log for details."
    assert "ValueError while connecting to" in caplog.text
    assert "horse" not in caplog.text
    assert not connections.check_connection(broker, "dead", by=ada).is_reached


def test_callers_error_passes_through_an_open_connection(production: Environment) -> None:
    with pytest.raises(ZeroDivisionError), connections.open(_create_socket_broker(production, ""), "dead"):
        raise ZeroDivisionError


def test_credentials_cannot_refer_to_other_secrets(production: Environment, ada: Person) -> None:
    for credentials in (
        "env:SECRET_KEY",
        "file:/etc/passwd",
        f"file:{settings.BROKER_SECRETS}/../secret_key",
        "hunter2",
    ):
        assert get_save_problem(production, ada, credentials=credentials)[0] == "credentials"
    for broker in (
        letters.create_broker(production, credentials="env:SECRET_KEY"),
        letters.create_broker(production, credentials="file:/etc/passwd"),
    ):
        with (
            pytest.raises(Unreachable, match="is not an allowed folder for broker passwords"),
            connections.open(broker, "x"),
        ):
            pytest.fail("It was opened.")


def test_broker_slug_is_unique_per_environment(production: Environment, ada: Person) -> None:
    save_broker(production, ada)
    assert get_save_problem(production, ada) == ("slug", "already exists in Production")


def test_blocked_network_error_names_the_setting_to_add(production: Environment, settings: Any) -> None:
    settings.BROKER_NETWORKS = [(ipaddress.ip_network("10.0.0.0/8"), 5672)]
    broker = letters.create_broker(production, kind="rabbitmq", url="amqp://localhost:5672")
    with pytest.raises(BrokerError) as raised, connections.open(broker, "dead", "quorum"):
        pytest.fail("It was opened.")
    assert "Connections there are not allowed: add " in str(raised.value)
    assert ":5672 to BROKER_NETWORKS." in str(raised.value)
    assert set(connections.list_missing_networks(broker)) <= {"127.0.0.1/32:5672", "[::1/128]:5672"}


def test_allowed_networks_check_the_port_and_unwrap_mapped_addresses(production: Environment, settings: Any) -> None:
    settings.BROKER_NETWORKS = [(ipaddress.ip_network("127.0.0.1/32"), 5672)]
    blocked_by_url = {
        "amqp://127.0.0.1": [],
        "amqp://[::ffff:127.0.0.1]:5672": [],
        "amqp://127.0.0.1:5673": ["127.0.0.1/32:5673"],
        "amqps://127.0.0.1": ["127.0.0.1/32:5671"],
    }
    for url, missing in blocked_by_url.items():
        assert connections.list_missing_networks(letters.create_broker(production, kind="rabbitmq", url=url)) == missing
    kafka = letters.create_broker(production, kind="kafka", url="kafka://127.0.0.1:5672,10.0.0.1")
    assert connections.list_missing_networks(kafka) == ["10.0.0.1/32:9092"]


def test_unlisted_sockets_are_refused(production: Environment, settings: Any) -> None:
    settings.BROKER_SOCKETS = []
    broker = letters.create_broker(production, url=settings.REDIS_URL)
    with pytest.raises(BlockedConnectionError), connections.open(broker, "dead"):
        pytest.fail("It was opened.")


def test_errors_never_contain_the_password(
    production: Environment, settings: Any, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    settings.BROKER_SECRETS = str(tmp_path)
    (tmp_path / "valkey").write_text(f"registry:{PASSWORD}\n")
    broker = letters.create_broker(production, url="redis://127.0.0.1:1/0", credentials=f"file:{tmp_path}/valkey")
    with pytest.raises(Unreachable) as raised, connections.open(broker, "dead"):
        pytest.fail("It was opened.")
    output = f"{raised.value}{raised.value.__cause__}{caplog.text}"
    assert "horse" not in output
    with (
        pytest.raises(BrokerError) as repeated,
        connections.open(_create_socket_broker(production, broker.credentials), "dead"),
    ):
        raise BrokerError(f"The server was told {PASSWORD} and correct%2Fhorse%3Abattery%40staple.")
    assert str(repeated.value) == "The server was told … and …."


def _create_socket_broker(production: Environment, credentials: str) -> Broker:
    return letters.create_broker(production, url=settings.REDIS_URL, credentials=credentials)


def test_missing_password_is_reported(production: Environment) -> None:
    broker = letters.create_broker(production, credentials="env:BROKER_NOT_THERE")
    with pytest.raises(Unreachable, match="BROKER_NOT_THERE is not set"), connections.open(broker, "dead"):
        pytest.fail("It was opened.")
