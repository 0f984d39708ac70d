"""Settings of a broker that aren't saved, and who may test and delete it."""

import pytest
from model_bakery import baker

from registry.dead_letters import removal
from registry.dead_letters.connecting import connections
from registry.models import Broker, Withholding
from registry.support.errors import Invalid, NotAllowed

PLAIN, SECURED = "kafka://kafka.example.test", "kafkas://kafka.example.test"


@pytest.mark.parametrize(
    ("url", "fields", "problem"),
    [
        ("//[::1", {}, "url: is not a URL$"),
        (PLAIN, {"authority": "{secrets}/ca.pem"}, "url: doesn't use TLS"),
        (SECURED, {"authority": "{secrets}/../ca.pem"}, "authority: is not an allowed file"),
        (SECURED, {"client_key": "{secrets}/key.pem"}, "client_certificate: is missing"),
        (SECURED, {"credentials": "aws:default"}, "credentials: are for AWS"),
        (SECURED, {"token_url": "https://example.test/token"}, "token_url: is not used"),
        (f"{SECURED}?sasl=OAUTHBEARER", {"token_scope": "kafka"}, "token_scope: is not used"),
        (f"{SECURED}?sasl=AWS_MSK_IAM", {}, "url: needs TLS and a region for IAM"),
        (f"{PLAIN}?sasl=AWS_MSK_IAM&region=eu-west-1", {}, "url: needs TLS and a region for IAM"),
        (PLAIN, {"management_url": "https://example.test"}, "management_url: is only for RabbitMQ"),
        (PLAIN, {"schema_registry_url": "https://example.test?a=1"}, "schema_registry_url: is not a plain URL"),
        (PLAIN, {"credentials": "env:BROKER_MAIN", "password": "word"}, "credentials: can't be used together"),
        (PLAIN, {"username": "registry:word", "password": "word"}, "username: contains a colon"),
        (PLAIN, {"password": "two\nlines"}, "password: is too long, or has a line break"),
        (PLAIN, {"password": "x" * 4_001}, "password: is too long"),
        (PLAIN, {"username": "registry"}, "password: is missing"),
    ],
)
def test_unusable_settings_are_refused(save, tmp_path, url, fields, problem):
    with pytest.raises(Invalid, match=f"^{problem}") as refusal:
        save("kafka", url, **{name: text.format(secrets=tmp_path) for name, text in fields.items()})
    assert len(refusal.value.problems) == 1
    assert not Broker.objects.exists()


def test_a_socket_has_no_host(save):
    with pytest.raises(Invalid, match="url: names a host"):
        save("redis-streams", "unix://folder/valkey.sock")


def test_withheld_text_is_refused(save, ada):
    baker.make(Withholding, text="Northwind", reason="A customer", by=ada)
    with pytest.raises(Invalid, match="url: contains text that was withheld"):
        save("kafka", "kafka://northwind.example.test")


@pytest.mark.parametrize("action", [connections.check_connection, removal.delete_broker])
def test_only_administrators_test_and_delete_brokers(save, closed_port, paul, action):
    broker = save("redis-streams", f"redis://127.0.0.1:{closed_port}")
    with pytest.raises(NotAllowed, match="Only administrators can add and change brokers"):
        action(broker, by=paul)
