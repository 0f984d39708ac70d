"""What the settings and rights that only one broker has mean for a redrive."""

from contextlib import closing
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

import pytest
import redis
from nats.js.api import ConsumerConfig, StreamConfig

from registry.dead_letters.brokers import BrokerBusy, OutgoingMessage, QueueAddress, connect, rabbitmq_limits
from registry.dead_letters.brokers.rabbitmq_management import Management
from registry.dead_letters.brokers.rabbitmq_receipts import QueueState, record_counts, record_run
from registry.dead_letters.brokers.receipts import Evidence, SentMessage
from tests.registry.dead_letters.brokers import servers, worlds

pytestmark = pytest.mark.brokers
MESSAGE = OutgoingMessage(b"{}")


@pytest.fixture
def create_stream(urls):
    """Return the client of a stream with two messages of the subject `a`, which the consumers may have finished."""
    world, name = worlds.NatsWorld(urls[servers.run_nats]), worlds.generate_name().replace(".", "-")

    def create(consumers, **settings):
        async def add(js):
            await js.add_stream(StreamConfig(name=name, subjects=[f"{name}.*"], **settings))
            for _ in range(2):
                await js.publish(f"{name}.a", b"{}")
            for consumer, (subject, finished_count) in consumers.items():
                await js.add_consumer(name, ConsumerConfig(durable_name=consumer, filter_subject=f"{name}.{subject}"))
                subscription = await js.pull_subscribe_bind(consumer, name)
                for message in await subscription.fetch(finished_count) if finished_count else ():
                    await message.ack_sync()

        world.query(add)
        return closing(connect("nats", QueueAddress(world.url, f"{name}.a")))

    return create


@pytest.mark.parametrize(
    ("settings", "consumers", "waits_for"),
    [
        ({"max_msgs": 2}, {}, ""),
        ({"max_msgs": 2}, {"billing": ("*", 1)}, ""),
        ({"max_msgs": 2}, {"billing": ("b", 0)}, ""),
        ({"max_msgs": 2}, {"billing": ("*", 2), "mailer": ("a", 0)}, "mailer"),
        ({"max_msgs": 2, "retention": "workqueue"}, {"billing": ("b", 0)}, "its next consumer"),
        ({"max_msgs_per_subject": 2}, {"billing": ("a", 0)}, "billing"),
        ({"max_msgs_per_subject": 3}, {"billing": ("a", 0)}, ""),
        ({"max_bytes": 200}, {"billing": ("a", 0)}, "billing"),
        ({"max_bytes": 200}, {"billing": ("a", 2)}, ""),
    ],
)
def test_nats_only_waits_for_what_a_consumer_waits_for(create_stream, settings, consumers, waits_for):
    with create_stream(consumers, **settings) as client:
        assert client.assess_removal(MESSAGE).answer == "yes"
        if waits_for:
            with pytest.raises(BrokerBusy, match=f"that {waits_for} still waits for"):
                client.send(MESSAGE)
        else:
            assert client.send(MESSAGE).sent == "confirmed"


@pytest.mark.parametrize(("count", "answer"), [(-1, "no"), (1, "yes"), (2, "unknown")])
def test_nats_says_whether_subjects_have_values(create_stream, count, answer):
    with create_stream({}, max_msgs_per_subject=count) as client:
        assert client.assess_replacement().answer == answer
        assert not client.has_newer_value(MESSAGE)
        assert client.has_newer_value(OutgoingMessage(b"older"))


@pytest.mark.parametrize(
    ("queue", "answer", "is_full"),
    [
        ({"effective_policy_definition": {}}, "no", False),
        ({}, "unknown", False),
        ({"arguments": {"x-max-length": 3, "x-overflow": "reject-publish"}}, "yes", True),
        ({"arguments": {"x-max-length": 9}, "effective_policy_definition": {"max-length": 3}}, "yes", True),
        ({"arguments": {"x-max-length-bytes": 1_000}}, "yes", False),
        ({"arguments": {"x-max-length-bytes": 1_000}, "messages_ready": 1, "message_bytes_ready": 300}, "yes", True),
    ],
)
def test_rabbitmq_reads_arguments_and_policies(queue, answer, is_full):
    assert rabbitmq_limits.assess_removal("orders", queue).answer == answer
    assert rabbitmq_limits.has_room(queue, ready_count=3, size=10) != is_full


@pytest.mark.parametrize(
    ("reductions", "evidence"),
    [([0, 7, 7, 9], Evidence.TAKEN), ([0, 0, 0, 9], Evidence.GONE), ([], Evidence.TOO_EARLY)],
)
def test_rabbitmq_has_forgotten_the_time_before_a_restart(reductions, evidence):
    def describe(samples, acknowledged):
        details = {"samples": [{"timestamp": 5_000 * step, "sample": count} for step, count in enumerate(samples)]}
        queue = {"type": "classic", "messages": 0, "message_stats": {"ack": acknowledged}}
        return Management(lambda _: queue | {"reductions_details": details})

    before = describe([0, 7], acknowledged=0)
    position, run = record_counts(before, ["orders"]), record_run(before, ["orders"])
    state = QueueState("orders", 0, 1, describe(reductions, acknowledged=5))
    assert state.build_receipts([SentMessage(position, datetime.now(UTC), "7", run)])[0].evidence is evidence


def test_redis_needs_info_to_tell_a_deletion_from_a_loss(tmp_path):
    with servers.run_valkey(tmp_path) as url, redis.Redis.from_url(url) as server:
        admin: Any = server
        admin.xgroup_create("orders", "billing", mkstream=True)
        admin.execute_command("ACL", "SETUSER", "limited", "on", ">secret", "~*", "+@all", "-info")
        place = QueueAddress(url, "orders")
        limited_place = replace(place, url=url.replace("//", "//limited:secret@"))
        with closing(connect("redis-streams", limited_place)) as client:
            assert "may not run INFO" in client.assess_removal(MESSAGE).reason
            sent = [SentMessage(client.send(MESSAGE).position, datetime.now(UTC)) for _ in range(2)]
            admin.xreadgroup("billing", "one", {"orders": ">"}, noack=True)
            admin.xdel("orders", sent[1].position)
            kept, deleted = client.fetch_receipts("billing", sent)
        assert (kept.evidence, deleted.evidence) == (Evidence.TAKEN, Evidence.GONE)
        assert "may not run INFO" in deleted.note

        admin.config_set("maxmemory", "1gb", "maxmemory-policy", "allkeys-lru")
        with closing(connect("redis-streams", place)) as client:
            assert client.assess_removal(MESSAGE).answer == "unknown"
