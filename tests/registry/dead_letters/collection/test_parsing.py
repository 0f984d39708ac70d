"""The ID of a message, if its broker assigns another one each time it is sent."""

import pytest

from registry.brokers import BrokerMessage
from registry.dead_letters.collection import parsing
from registry.models import DeadLetterSource, Environment, Integration, Person
from tests import letters

OURS, ANOTHER = ("message-id", "evt-7"), ("ce_id", "evt-8")


@pytest.mark.parametrize(
    ("kind", "headers", "known_as"),
    [
        ("sqs", (), ""),
        ("sqs", (OURS,), "evt-7"),
        ("sqs", (OURS, ANOTHER), "evt-8"),
        ("rabbitmq", (OURS, ANOTHER), "broker-1"),
    ],
)
def test_message_id_is_the_id_that_consumers_see(
    approved: Integration, ops: Person, kind: str, headers: tuple[tuple[str, str], ...], known_as: str
) -> None:
    broker = letters.create_broker(Environment.objects.get(slug="production"), kind=kind)
    source: DeadLetterSource = letters.create_source(approved, broker, by=ops, place="orders-dead")
    message = BrokerMessage("1", b'{"order": 1}', headers, message_id="broker-1")
    assert parsing.get_message_id(source, message) == known_as
