"""Measures how fast messages are collected and redriven."""

import itertools
import time
from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from pathlib import Path
from statistics import median
from unittest.mock import patch

from django.conf import settings
from django.utils import timezone

from registry.dead_letters.brokers import QueueAddress
from registry.dead_letters.collection import collecting
from registry.dead_letters.redrives import jobs, sending
from registry.dead_letters.redrives.route import Route
from registry.design.record.topics import Topic
from registry.models import Broker, DeadLetterSource, Environment, Integration, Person, RedriveJob
from registry.support import sealing
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.worlds import (
    ClassicWorld,
    KafkaWorld,
    NatsWorld,
    QuorumWorld,
    RedisStreamsWorld,
    SqsWorld,
    StreamWorld,
    World,
)

TOO_LONG_S = 60
WORLDS: dict[str, tuple[type[World], Callable[[Path], AbstractContextManager[str]] | None, str]] = {
    "Redis Streams": (RedisStreamsWorld, None, "Valkey"),
    "NATS JetStream": (NatsWorld, servers.run_nats, ""),
    "RabbitMQ, quorum queue": (QuorumWorld, servers.run_rabbitmq, ""),
    "RabbitMQ, classic queue": (ClassicWorld, servers.run_rabbitmq, ""),
    "RabbitMQ, stream": (StreamWorld, servers.run_rabbitmq, ""),
    "Kafka": (KafkaWorld, servers.run_mock_kafka, "the mock cluster of its C client, no real broker"),
    "SQS": (SqsWorld, servers.run_sqs, "moto, which is slow; no real SQS"),
}
_numbers = itertools.count(1)


@dataclass
class Rate:
    """Messages per second in each round."""

    name: str
    note: str
    collect: list[float] = field(default_factory=list)
    redrive: list[float] = field(default_factory=list)

    def line(self) -> str:
        note = f" ({self.note})" if self.note else ""
        return f"| {self.name}{note} | {median(self.collect):,.0f} | {median(self.redrive):,.0f} |"


def measure(name: str, url: str, count: int, rounds: int) -> Rate:
    world_class, _, note = WORLDS[name]
    world, rate = world_class(url), Rate(name, note)
    try:
        for _ in range(rounds):
            measure_round(world, count, rate)
    finally:
        world.close()
    return rate


def measure_round(world: World, count: int, rate: Rate) -> None:
    messages = [(b'{"orderId": "o-%d", "total": "19.90"}' % n, (), None, f"evt-{n}") for n in range(count)]
    dead, topic = world.place(), world.place()
    world.put(dead, *messages)
    source = define(world, dead, topic)
    rate.collect.append(measure_rate(count, lambda: collecting.collect(source.pk, limit=count)))
    # Collect the remaining messages, because a redrive waits until messages that fail again would be noticed.
    collecting.collect(source.pk)
    # Each round has a new topic, which the approved design can't name.
    with patch.object(Route, "topic", Topic(name=topic.name)):
        rate.redrive.append(measure_redrive(source, count))


def measure_redrive(source: DeadLetterSource, count: int) -> float:
    ops, zoe = (Person.objects.get(username=username) for username in ("ops", "zoe"))
    job = jobs.create_draft(
        source,
        {},
        reason="Measured",
        idempotency_key=f"bench-{next(_numbers)}",
        rate_per_minute=1_000_000,
        needs_evidence=False,
        by=ops,
    )
    jobs.start(job, by=ops)
    sending.advance(job.pk)
    gathered = RedriveJob.objects.get(pk=job.pk)
    if gathered.state == RedriveJob.State.AWAITING_APPROVAL:
        jobs.approve(gathered, by=zoe)
    # Skip the first waves, which wait for messages that fail again.
    RedriveJob.objects.filter(pk=job.pk).update(state=RedriveJob.State.RUNNING, wave=2)
    return measure_rate(count, lambda: drive(job.pk))


def measure_rate(count: int, action: Callable[[], object]) -> float:
    started = time.perf_counter()
    action()
    return count / (time.perf_counter() - started)


def drive(key: int) -> None:
    """Advance the redrive until it is finished. The time spent waiting for the broker counts."""
    give_up_at = time.monotonic() + TOO_LONG_S
    while (job := RedriveJob.objects.get(pk=key)).state == RedriveJob.State.RUNNING:
        if time.monotonic() > give_up_at:
            raise RuntimeError(f"The redrive does not end: {job.trouble}")
        sending.advance(key)
    if job.state != RedriveJob.State.FINISHED:
        raise RuntimeError(f"The redrive is {job.state}: {job.paused_because}")


def define(world: World, dead: QueueAddress, topic: QueueAddress) -> DeadLetterSource:
    """Define a source for this place, as its owner would, with the topic of this round."""
    now, number = timezone.now(), next(_numbers)
    login, _, host = dead.url.rpartition("@")
    scheme, _, login = login.rpartition("://")
    secret = Path(settings.BROKER_SECRETS) / f"bench-{number}"
    if login:
        secret.parent.mkdir(exist_ok=True, mode=0o700)
        secret.write_text(login, encoding="utf-8")
    broker = Broker.objects.create(
        slug=f"bench-{number}",
        environment=Environment.objects.get(slug="production"),
        kind=world.broker,
        url=f"{scheme}://{host}" if login else dead.url,
        credentials=f"file:{secret}" if login else "",
        created_at=now,
    )
    return DeadLetterSource.objects.create(
        integration=Integration.objects.get(),
        broker=broker,
        topic=topic.name,
        topic_kind=topic.kind,
        place=dead.name,
        place_kind=dead.kind,
        mode="cursor" if world.is_log else "consume",
        consented_by=Person.objects.get(username="zoe"),
        consented_at=now,
        unknown_policy="resend",
        sealed_key=sealing.generate_key(),
        created_at=now,
    )
