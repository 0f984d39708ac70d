"""Each kind of broker has one description, and other code asks that instead of the broker's name."""

import re

import pytest

from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.brokers.rabbitmq_management import read_setting
from registry.dead_letters.connecting import addresses
from registry.models import Broker
from server.places import PROJECT


def test_each_kind_is_described_with_a_valid_example() -> None:
    assert {kind: description.label for kind, description in BROKERS.items()} == dict(Broker.Kind.choices)
    for kind, description in BROKERS.items():
        assert addresses.parse(kind, description.address.example).is_tls


def test_no_other_code_names_a_kind_of_broker() -> None:
    name = re.compile(rf"""Broker\.Kind\.[A-Z]|["']({"|".join(BROKERS)})["']""")
    folders = ("registry/dead_letters", "console/dead_letters", "api/dead_letters", "templates/console/dead_letters")
    files = [file for folder in folders for file in (PROJECT / folder).rglob("*") if file.suffix in (".py", ".html")]
    files = [file for file in files if file.parent != PROJECT / "registry/dead_letters/brokers"]
    assert len(files) > 50
    assert [str(file) for file in files if name.search(file.read_text())] == []


@pytest.mark.parametrize(("argument", "policy"), [(5_000, 60_000), (60_000, 5_000)])
def test_rabbitmq_takes_the_shorter_ttl(argument, policy):
    queue = {"arguments": {"x-message-ttl": argument}, "effective_policy_definition": {"message-ttl": policy}}
    assert read_setting(queue, "message-ttl") == 5_000
