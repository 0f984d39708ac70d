"""What the settings and rights that only one broker has mean for a redrive."""

import asyncio
from contextlib import closing
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

import pytest
import redis
from nats.js.api import ConsumerConfig, RePublish, StreamConfig, StreamSource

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
        assert client.has_newer_value(OutgoingMessage(b"older")) == (answer == "yes")


@pytest.mark.parametrize(("way", "answer"), [("source", "yes"), ("other subject", "no"), ("republish", "unknown")])
def test_nats_asks_the_streams_that_get_a_copy(urls, way, answer):
    world, name = worlds.NatsWorld(urls[servers.run_nats]), worlds.generate_name().replace(".", "-")
    origin = StreamConfig(name=name, subjects=[f"{name}.*"])
    copy = StreamConfig(name=f"{name}-copy", max_msgs_per_subject=1)
    if way == "republish":
        origin.republish = RePublish(src=f"{name}.*", dest=f"{name}-copy.{{{{wildcard(1)}}}}")
        copy.subjects = [f"{name}-copy.*"]
    else:
        copy.sources = [StreamSource(name, filter_subject=f"{name}.a" if way == "source" else f"{name}.b")]
    world.query(lambda js: js.add_stream(origin))
    world.query(lambda js: js.add_stream(copy))
    with closing(connect("nats", QueueAddress(world.url, f"{name}.a"))) as client:
        assert (client.assess_removal(MESSAGE).answer, client.assess_replacement().answer) == (answer, answer)


@pytest.mark.long("brokers")
def test_nats_sends_without_the_right_to_see_other_streams_and_consumers(tmp_path):
    denied = '["$JS.API.STREAM.INFO.secret", "$JS.API.CONSUMER.>"]'
    users = (
        f"{{user: admin, password: p}}, {{user: limited, password: p, permissions: {{publish: {{deny: {denied}}}}}}}"
    )
    (tmp_path / "nats.conf").write_text(f"authorization {{ users: [{users}] }}")
    with servers.run_nats(tmp_path, "-c", str(tmp_path / "nats.conf")) as url:
        world = worlds.NatsWorld(url.replace("//", "//admin:p@"))
        world.query(lambda js: js.add_stream(name="orders", retention="workqueue"))
        world.query(lambda js: js.add_stream(name="secret"))
        with closing(connect("nats", QueueAddress(url.replace("//", "//limited:p@"), "orders"))) as client:
            assert (client.assess_removal(MESSAGE).answer, client.assess_replacement().answer) == ("unknown", "unknown")
            assert client.send(MESSAGE).sent == "confirmed"


@pytest.mark.parametrize(("settings", "evidence"), [({}, Evidence.TAKEN), ({"max_msgs": 1}, Evidence.GONE)])
def test_nats_trusts_a_connected_consumer_among_other_subjects(urls, create_stream, settings, evidence):
    async def consume(js):
        stream = client.name.removesuffix(".a")
        subscription = await js.pull_subscribe_bind("billing", stream)
        fetching = asyncio.create_task(subscription.fetch(1))
        while not (await subscription.consumer_info()).num_waiting:
            await asyncio.sleep(0.01)
        outcome = await asyncio.to_thread(client.send, MESSAGE)
        await (await fetching)[0].ack_sync()
        await js.publish(f"{stream}.b", b"{}")
        return SentMessage(outcome.position, datetime.now(UTC), "", outcome.broker_run)

    with create_stream({"billing": ("a", 0)}, retention="interest", **settings) as client:
        sent = worlds.NatsWorld(urls[servers.run_nats]).query(consume)
        assert client.fetch_receipts("billing", [sent])[0].evidence is evidence


@pytest.mark.parametrize("position", [0, 1])
def test_redis_entry_that_is_deleted_before_its_group_reads_it_is_gone(urls, position):
    with closing(worlds.RedisStreamsWorld(urls[None])) as world:
        place = world.place()
        world.client.xgroup_create(place.name, "billing", id="$")
        with closing(connect("redis-streams", place)) as client:
            sent = [SentMessage(client.send(MESSAGE).position, datetime.now(UTC)) for _ in range(3)]
            world.client.xdel(place.name, sent[position].position)
            evidences = [receipt.evidence for receipt in client.fetch_receipts("billing", sent)]
    assert evidences.pop(position) is Evidence.GONE
    assert evidences == [Evidence.WAITING] * 2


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
