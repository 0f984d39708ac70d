"""The scenario of `test_set_ups.py` on Kafka, SQS, NATS and Redis. It mostly waits, so it runs beside that file."""

from datetime import timedelta

import pytest

from registry.models import DeadLetter
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.on_call import founder as founder
from tests.registry.dead_letters.brokers.set_ups import (
    ORDERS,
    build_java_command,
    build_node_command,
    build_python_command,
)
from tests.registry.dead_letters.brokers.set_ups import scenario as scenario
from tests.registry.dead_letters.brokers.topics import create_topics

pytestmark = [pytest.mark.brokers, pytest.mark.long("brokers")]


@pytest.mark.parametrize("ending", ["", ".fifo"])
def test_sqs(scenario, urls, monkeypatch, ending):
    monkeypatch.setattr("registry.dead_letters.brokers.sqs_receipts.COUNT_DELAY", timedelta(seconds=1))
    monkeypatch.setattr("registry.dead_letters.redrives.results.STEADY_TIME", timedelta(seconds=1))
    monkeypatch.setenv("LIVE_PER_SECOND", "1")
    with scenario.run_consumers(build_python_command("with_boto3"), urls[servers.run_sqs], ending):
        scenario.connect(f":{scenario.name}-dlq{ending}", kind="sqs", url=urls[servers.run_sqs])
        assert "What the consumer rejects comes back here" in scenario.play()


def test_spring_kafka(scenario, urls, tmp_path):
    server, _ = urls[servers.run_real_kafka]
    with scenario.run_consumers(
        build_java_command("spring-kafka", "RetryTopics", tmp_path), server, has_two_threads=True
    ):
        scenario.connect(f":{scenario.name}-dlq", kind="kafka", url=f"kafka://{server}")
        dialog = scenario.play()
        assert f"3 to {scenario.name}-retry-500" in dialog and "Only the consumer that failed" in dialog


@pytest.mark.parametrize("variant", ["headers", "envelope"])
def test_kafkajs(scenario, urls, variant):
    server, _ = urls[servers.run_real_kafka]
    create_topics(server, scenario.name, f"{scenario.name}-dlq", partitions=2)
    with scenario.run_consumers(build_node_command("with-kafkajs.mjs"), server, variant):
        scenario.connect(f":{scenario.name}-dlq", kind="kafka", url=f"kafka://{server}")
        scenario.accept_mapping()
        scenario.play()
    assert {letter.ordering_key for letter in DeadLetter.objects.all()} == set(ORDERS)


def test_nats(scenario, urls):
    url = urls[servers.run_nats]
    with scenario.run_consumers(build_python_command("with_nats"), url):
        scenario.connect(f":{scenario.name}-dlq", kind="nats", url=url)
        scenario.play()


def test_redis(scenario, urls):
    with scenario.run_consumers(build_python_command("with_redis"), urls[None]):
        scenario.connect(f":{scenario.name}-dlq", kind="redis-streams", url=urls[None])
        scenario.accept_mapping(removed_headers="error, original_id")
        dialog = scenario.play()
    assert "The field error is removed" in dialog and "envelope" not in dialog


def test_confluent_kafka(scenario, urls):
    server, _ = urls[servers.run_real_kafka]
    create_topics(server, scenario.name, f"{scenario.name}-dlq", partitions=2)
    with scenario.run_consumers(build_python_command("with_confluent"), server):
        scenario.connect(f":{scenario.name}-dlq", kind="kafka", url=f"kafka://{server}")
        scenario.accept_mapping()
        dialog = scenario.play(commits_early=True)
    assert "A hung consumer then can't be detected" in dialog and "partition is unknown" not in dialog
