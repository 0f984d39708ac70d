"""Behaviour that is specific to Kafka: offsets without a message, forbidden consumer groups, and messages without their
record.
"""

import subprocess
from collections.abc import Iterator
from functools import partial
from typing import Any

import confluent_kafka.admin
import pytest
from confluent_kafka import Producer

from registry.dead_letters import failure_headers
from registry.dead_letters.brokers import ELSEWHERE, Broker, OutgoingMessage, Place, SendStatus, connect, kafka
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.worlds import KafkaWorld, eventually

pytestmark = pytest.mark.brokers


@pytest.fixture
def place(urls: dict[object, str]) -> Place:
    return KafkaWorld(urls[servers.kafka]).place()


def test_a_topic_ends_where_its_last_offset_is_that_of_a_transaction(
    place: Place, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(kafka, "QUIET_S", 3_600)  # a read that waits would reach the time limit of the test
    producer = Producer({"bootstrap.servers": place.url, "transactional.id": place.name})
    producer.init_transactions(10)
    for body in (b"1", b"2"):
        producer.begin_transaction()
        producer.produce(place.name, body, partition=0)
        producer.commit_transaction(10)
    held = connect("kafka", place)
    looked = held.peek("", 10)
    assert [each.body for each in looked.messages] == [b"1", b"2"]
    assert held.peek(looked.cursor, 10).messages == ()
    held.close()


@pytest.fixture(scope="module")
def itself(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[str, str]]:
    with servers.kafka_itself(tmp_path_factory.mktemp("kafka")) as addresses:
        yield addresses


def test_who_may_read_a_topic_need_not_be_in_a_group(itself: tuple[str, str]) -> None:
    """For this user, Kafka refuses to return the coordinator of the consumer group, which its client always
    requests.
    """
    server, guarded = itself
    KafkaWorld(server).put(Place(server, "guarded"), (b"1", (), None, ""))
    of: Any = confluent_kafka.admin
    client = of.AdminClient({"bootstrap.servers": server, "log_level": 0})
    for act in (of.AclOperation.READ, of.AclOperation.DESCRIBE):
        of_topic = (of.ResourceType.TOPIC, "guarded", of.ResourcePatternType.LITERAL)
        granted = of.AclBinding(*of_topic, "User:reader", "*", act, of.AclPermissionType.ALLOW)
        [each.result(10) for each in client.create_acls([granted]).values()]
    held = connect("kafka", Place(guarded, "guarded"))
    assert [each.body for each in held.peek("", 10).messages] == [b"1"]
    outcome = held.send(OutgoingMessage(b"2"))
    assert outcome.sent == SendStatus.REFUSED, outcome
    held.close()


def holds_one(held: Broker) -> bool:
    return held.depth().messages == 1


def test_letters_of_a_share_group_say_how_they_died_and_what_kafka_left_out(itself: tuple[str, str]) -> None:
    server, _ = itself
    KafkaWorld(server).put(Place(server, "orders"), (b"first", (("ce_id", "1"),), b"key", ""))
    asked = ("dlq.whole", "true", "dlq.empty", "false")
    program = servers.java(str(servers.KAFKA / "ShareGroup.java"), server, "orders", *asked)
    subprocess.run(program, check=True, capture_output=True, timeout=100)
    for topic, body in (("dlq.whole", b"first"), ("dlq.empty", b"")):
        held = connect("kafka", Place(server, topic))
        eventually(partial(holds_one, held))
        [found] = held.peek("", 10).messages
        held.close()
        death = failure_headers.parse(found.headers)
        assert (found.body, ELSEWHERE in dict(found.headers)) == (body, not body)
        assert (death.origin, death.origin_position, death.consumer) == ("orders", "partition 0, offset 0", topic)
        assert (death.attempts, "Not copied" in death.details) == (1, True)


def test_a_letter_whose_record_kafka_did_not_copy_says_so(place: Place) -> None:
    told = [("__dlq.errors.topic", b"orders"), ("__dlq.errors.offset", b"12")]
    KafkaWorld(place.url).put_values(place, (None, told), (b"copied", told), (None, []))
    held = connect("kafka", place)
    assert [ELSEWHERE in dict(each.headers) for each in held.peek("", 10).messages] == [True, False, False]
    held.close()
