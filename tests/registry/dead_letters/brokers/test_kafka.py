"""Behaviour that is specific to Kafka: offsets without a message, forbidden consumer groups, and messages without their
record.
"""

import subprocess
from collections.abc import Iterator
from datetime import UTC, datetime
from functools import partial
from typing import Any

import confluent_kafka.admin
import pytest
from confluent_kafka import Producer

from registry.dead_letters import failure_headers
from registry.dead_letters.brokers import (
    ATTEMPT,
    ELSEWHERE,
    Broker,
    OutgoingMessage,
    QueueAddress,
    SendStatus,
    connect,
    kafka,
)
from registry.dead_letters.brokers.receipts import Evidence, SentMessage
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.worlds import KafkaWorld, wait_until

pytestmark = pytest.mark.brokers


@pytest.fixture
def place(urls: dict[object, str]) -> QueueAddress:
    return KafkaWorld(urls[servers.run_mock_kafka]).place()


def test_read_ends_when_the_last_offset_is_a_transaction_marker(
    place: QueueAddress, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(kafka, "QUIET_S", 3_600)  # a read that waits would reach the time limit of the test
    producer = Producer({"bootstrap.servers": place.url, "transactional.id": place.name})
    producer.init_transactions(10)
    for body in (b"1", b"2"):
        producer.begin_transaction()
        producer.produce(place.name, body, partition=0)
        producer.commit_transaction(10)
    broker = connect("kafka", place)
    page = broker.peek("", 10)
    assert [message.body for message in page.messages] == [b"1", b"2"]
    assert broker.peek(page.cursor, 10).messages == ()
    broker.close()


@pytest.fixture(scope="module")
def itself(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[str, str]]:
    with servers.run_real_kafka(tmp_path_factory.mktemp("kafka")) as addresses:
        yield addresses


def test_reading_a_topic_needs_no_consumer_group_permission(itself: tuple[str, str]) -> None:
    """For this user, Kafka refuses to return the coordinator of the consumer group, which its client always
    requests.
    """
    server, guarded = itself
    KafkaWorld(server).put(QueueAddress(server, "guarded"), (b"1", (), None, ""))
    admin: Any = confluent_kafka.admin
    client = admin.AdminClient({"bootstrap.servers": server, "log_level": 0})
    for operation in (admin.AclOperation.READ, admin.AclOperation.DESCRIBE):
        resource = (admin.ResourceType.TOPIC, "guarded", admin.ResourcePatternType.LITERAL)
        granted = admin.AclBinding(*resource, "User:reader", "*", operation, admin.AclPermissionType.ALLOW)
        [future.result(10) for future in client.create_acls([granted]).values()]
    broker = connect("kafka", QueueAddress(guarded, "guarded"))
    assert [message.body for message in broker.peek("", 10).messages] == [b"1"]
    outcome = broker.send(OutgoingMessage(b"2"))
    assert outcome.sent == SendStatus.REFUSED, outcome
    broker.close()


@pytest.mark.long("brokers")
def test_a_group_without_members_may_still_listen(itself: tuple[str, str]) -> None:
    place = QueueAddress(itself[0], "assigned")
    KafkaWorld(place.url).put(place, (b"1", (), None, ""))
    consumer = confluent_kafka.Consumer({"bootstrap.servers": place.url, "group.id": "flink"})
    consumer.assign([confluent_kafka.TopicPartition(place.name, 0, 0)])
    assert consumer.poll(30) is not None
    consumer.commit(asynchronous=False)
    broker = connect("kafka", place)
    assert (broker.list_readers(), broker.has_listener("flink")) == (["flink"], None)
    broker.close()
    consumer.close()


@pytest.mark.parametrize("policy", ["delete", "compact", "compact,delete"])
def test_a_topic_says_whether_it_is_compacted(itself: tuple[str, str], policy: str) -> None:
    place = QueueAddress(itself[0], policy.replace(",", "-"))
    admin: Any = confluent_kafka.admin
    client = admin.AdminClient({"bootstrap.servers": place.url, "log_level": 0})
    client.create_topics([admin.NewTopic(place.name, 1, config={"cleanup.policy": policy})])[place.name].result(30)
    wait_until(lambda: client.list_topics(timeout=10).topics.get(place.name) is not None)
    broker = connect("kafka", place)
    assert broker.assess_replacement().answer == ("no" if policy == "delete" else "yes")
    broker.close()


@pytest.mark.long("brokers")
def test_a_user_who_may_only_write_is_told_nothing_reassuring(itself: tuple[str, str]) -> None:
    server, guarded = itself
    KafkaWorld(server).put(QueueAddress(server, "written"), (b"1", (), None, ""))
    admin: Any = confluent_kafka.admin
    client = admin.AdminClient({"bootstrap.servers": server, "log_level": 0})
    resource = (admin.ResourceType.TOPIC, "written", admin.ResourcePatternType.LITERAL)
    granted = admin.AclBinding(*resource, "User:reader", "*", admin.AclOperation.WRITE, admin.AclPermissionType.ALLOW)
    client.create_acls([granted])[granted].result(10)
    broker = kafka.Kafka(QueueAddress(guarded, "written"))
    message = OutgoingMessage(b"2", ((ATTEMPT, "7"),))
    sent = SentMessage(broker.send(message).position, datetime.now(UTC), "7")
    assert (broker.assess_removal(message).answer, broker.assess_replacement().answer) == ("unknown", "unknown")
    assert "may not read written" in broker.explain_missing_receipts()
    assert [receipt.evidence for _, receipt in broker.confirm_passed("billing", [sent])] == [Evidence.UNTRACEABLE]
    broker.close()


def has_one_message(broker: Broker) -> bool:
    return broker.measure_depth().messages == 1


@pytest.mark.long("brokers")
def test_share_group_letters_report_failure_details_and_omissions(itself: tuple[str, str]) -> None:
    server, _ = itself
    KafkaWorld(server).put(QueueAddress(server, "orders"), (b"first", (("ce_id", "1"),), b"key", ""))
    arguments = ("dlq.whole", "true", "dlq.empty", "false")
    program = servers.build_java_command(str(servers.KAFKA / "ShareGroup.java"), server, "orders", *arguments)
    subprocess.run(program, check=True, capture_output=True, timeout=100)
    for topic, body in (("dlq.whole", b"first"), ("dlq.empty", b"")):
        broker = connect("kafka", QueueAddress(server, topic))
        wait_until(partial(has_one_message, broker))
        [message] = broker.peek("", 10).messages
        broker.close()
        failure = failure_headers.parse(message.headers)
        assert (message.body, ELSEWHERE in dict(message.headers)) == (body, not body)
        assert (failure.origin, failure.origin_position, failure.consumer) == ("orders", "partition 0, offset 0", topic)
        assert failure.attempts == 1


@pytest.mark.long("brokers")
def test_letter_without_a_copied_record_is_marked(place: QueueAddress) -> None:
    headers = [("__dlq.errors.topic", b"orders"), ("__dlq.errors.offset", b"12")]
    KafkaWorld(place.url).put_values(place, (None, headers), (b"copied", headers), (None, []))
    broker = connect("kafka", place)
    assert [ELSEWHERE in dict(message.headers) for message in broker.peek("", 10).messages] == [True, False, False]
    broker.close()
