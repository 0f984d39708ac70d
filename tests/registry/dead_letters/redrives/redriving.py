"""Shared test data for redrives: a stream in the tests' Valkey, its dead letters, and redrives that are under way."""

import itertools
import os
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any, NoReturn

import redis
from django.conf import settings
from django.db.models import F
from django.utils import timezone
from model_bakery import baker

from registry.dead_letters.redrives import consumption, jobs, recovery, results, sending
from registry.models import (
    DeadLetter,
    DeadLetterSource,
    Environment,
    Instance,
    InstanceReport,
    Integration,
    Person,
    RedriveJob,
    System,
)
from tests import database, letters, sample_data

DEDUPLICATION = {"strategy": "processed_events", "window": "P14D"}
_numbers = itertools.count(1)


def build_document(topic: str, **sections: Any) -> dict[str, Any]:
    """Return a document with a topic that allows redrives."""
    main_topic = {
        "name": topic,
        "kind": "topic",
        "retention": "P7D",
        "key": "orderId",
        "producer": "order-service",
        "consumer_groups": ["payment-workers"],
        "dead_letter": f"{topic}.dead",
    }
    dead = {"name": f"{topic}.dead", "kind": "topic", "retention": "P14D", "producer": "payment-service"}
    return sample_data.build_document(**{"topics": [main_topic, dead], "deduplication": DEDUPLICATION} | sections)


@dataclass
class Stream:
    """The topic as its consumer sees it."""

    client: redis.Redis
    name: str

    def messages(self) -> list[dict[str, str]]:
        entries: Any = self.client.xrange(self.name)
        return [{name.decode(): value.decode() for name, value in fields.items()} for _, fields in entries]

    def consume(self, group: str = "payment-workers", *, count: int = 1_000) -> None:
        self.client.xreadgroup(group, "worker", {self.name: ">"}, count=count, noack=True)

    def remove_groups(self) -> None:
        """XGROUP DESTROY would put the redrives of all tests on this server in doubt."""
        self.client.delete(self.name)
        self.client.xadd(self.name, {"body": "{}"}, maxlen=0, approximate=False)

    def read_ids(self) -> list[str]:
        return [message["message-id"] for message in self.messages()]


def create_stream() -> Stream:
    client = redis.Redis.from_url(settings.REDIS_URL)
    name = f"orders.events.{os.getpid()}"
    client.xgroup_create(name, "payment-workers", mkstream=True)
    return Stream(client, name)


def create_source(integration: Integration, topic: str, *, by: Person, **overrides: Any) -> DeadLetterSource:
    """Create a source whose topic is this stream."""
    production = Environment.objects.get(slug="production")
    broker = letters.create_broker(production, url=settings.REDIS_URL)
    return letters.create_source(integration, broker, by=by, topic=topic, **overrides)


def start_redrive(of: DeadLetterSource, *chosen: DeadLetter, by: Person, key: str = "", **more: Any) -> RedriveJob:
    """Start a redrive of these messages, or of all messages if none are given."""
    selector = {"letters": [letter.pk for letter in chosen]}
    defaults = {"reason": "The provider is back", "idempotency_key": key or f"key-{next(_numbers)}"}
    return jobs.start(jobs.create_draft(of, selector, by=by, **{**defaults, **more}), by=by)


StartRedrive = Callable[..., RedriveJob]


def list_states(source: DeadLetterSource) -> list[str]:
    """Return the states of the source's messages, oldest first."""
    return list(source.letters.order_by("pk").values_list("state", flat=True))


def get_future_time(days: int = 1) -> datetime:
    """Return a time at which all current leases have expired."""
    return timezone.now() + timedelta(days=days)


def release_lease(job: RedriveJob) -> RedriveJob:
    """Release the redrive, as if its worker had been killed long ago."""
    RedriveJob.objects.filter(pk=job.pk).update(lease_until=None, next_send_at=None)
    recovery.expire_attempts(at=get_future_time())
    return job


def mark_read() -> None:
    """Let each message count as read at the time it was sent."""
    consumption.select_unread().update(read_at=F("settled_at"))


def drive(job: RedriveJob, *, limit: int = 60) -> RedriveJob:
    """Advance the redrive until it ends or waits for something. Sent messages immediately count as processed."""
    idle_rounds = 0
    for _ in range(limit):
        RedriveJob.objects.filter(pk=job.pk).update(next_send_at=None, rate_per_minute=60_000)
        idle_rounds = 0 if sending.advance(job.pk, seconds=1) else idle_rounds + 1
        mark_read()
        results.decide_results(at=get_future_time())
        job.refresh_from_db()
        if job not in RedriveJob.objects.needing_worker() or idle_rounds == 8:
            break
    return job


class WorkerKilled(BaseException):
    """Simulates a worker that is killed."""


def kill_worker(*_: Any, **__: Any) -> NoReturn:
    raise WorkerKilled


def create_breaker_report(source: DeadLetterSource, breaker: str) -> InstanceReport:
    """Create a report in which an instance of the consumer has a circuit breaker in this state."""
    system, now = System.objects.get(slug="order-service"), timezone.now()
    environment = source.broker.environment
    instance = baker.make(Instance, system=system, environment=environment, seen_at=now)
    breakers = {"payments-api": {"state": breaker, "since": now.isoformat()}}
    return InstanceReport.objects.create(
        instance=instance,
        integration=letters.get_integration(source),
        environment=environment,
        reported_at=now,
        breakers=breakers,
    )


def execute_without_triggers(statements: str) -> None:
    """Change rows directly, to reach a state that would otherwise take long."""
    with database.without_triggers() as cursor:
        cursor.execute(statements)
