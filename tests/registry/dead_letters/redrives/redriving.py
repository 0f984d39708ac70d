"""Shared test data for redrives: a stream in the tests' Valkey, its dead letters, and redrives that are under way."""

import itertools
import os
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any, NoReturn

import redis
from django.conf import settings
from django.utils import timezone

from registry.dead_letters.redrives import jobs, recovery, sending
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
from tests import database, landscape, letters

DEDUPLICATION = {"strategy": "processed_events", "window": "P14D"}
_numbers = itertools.count(1)


def document(topic: str, **sections: Any) -> dict[str, Any]:
    """Return a document with a topic that allows redrives."""
    stated = {
        "name": topic,
        "kind": "topic",
        "retention": "P7D",
        "key": "orderId",
        "producer": "order-service",
        "consumer_groups": ["payment-workers"],
        "dead_letter": f"{topic}.dead",
    }
    dead = {"name": f"{topic}.dead", "kind": "topic", "retention": "P14D", "producer": "payment-service"}
    return landscape.document(**{"topics": [stated, dead], "deduplication": DEDUPLICATION} | sections)


@dataclass
class Stream:
    """The topic as its consumer sees it."""

    client: redis.Redis
    name: str

    def messages(self) -> list[dict[str, str]]:
        found: Any = self.client.xrange(self.name)
        return [{name.decode(): value.decode() for name, value in fields.items()} for _, fields in found]

    def ids(self) -> list[str]:
        return [each["message-id"] for each in self.messages()]


def stream() -> Stream:
    client = redis.Redis.from_url(settings.REDIS_URL)
    name = f"orders.events.{os.getpid()}"
    client.xgroup_create(name, "payment-workers", mkstream=True)
    return Stream(client, name)


def source(of: Integration, topic: str, *, by: Person, **more: Any) -> DeadLetterSource:
    """Create a source whose topic is this stream."""
    production = Environment.objects.get(slug="production")
    at = letters.broker(production, url=settings.REDIS_URL)
    return letters.source(of, at, by=by, topic=topic, **more)


def begun(of: DeadLetterSource, *chosen: DeadLetter, by: Person, key: str = "", **more: Any) -> RedriveJob:
    """Start a redrive of these messages, or of all messages if none are given."""
    selector = {"letters": [each.pk for each in chosen]}
    given = {"reason": "The provider is back", "idempotency_key": key or f"key-{next(_numbers)}"}
    return jobs.start(jobs.create_draft(of, selector, by=by, **given | more), by=by)


Begin = Callable[..., RedriveJob]


def states(of: DeadLetterSource) -> list[str]:
    """Return the states of the source's messages, oldest first."""
    return list(of.letters.order_by("pk").values_list("state", flat=True))


def over(days: int = 1) -> datetime:
    """Return a time at which all current leases have expired."""
    return timezone.now() + timedelta(days=days)


def freed(job: RedriveJob) -> RedriveJob:
    """Release the redrive, as if its worker had been killed long ago."""
    RedriveJob.objects.filter(pk=job.pk).update(lease_until=None, next_send_at=None)
    recovery.expire_attempts(at=over())
    return job


def driven(job: RedriveJob, *, limit: int = 60) -> RedriveJob:
    """Advance the redrive until it ends or waits for something. Sent messages immediately count as processed."""
    idle_rounds = 0
    for _ in range(limit):
        RedriveJob.objects.filter(pk=job.pk).update(next_send_at=None, rate_per_minute=60_000)
        idle_rounds = 0 if sending.advance(job.pk, seconds=1) else idle_rounds + 1
        recovery.presume_resolved(at=over())
        job.refresh_from_db()
        if job not in RedriveJob.objects.needing_worker() or idle_rounds == 8:
            break
    return job


class Killed(BaseException):
    """Simulates a worker that is killed."""


def dies(*_: Any, **__: Any) -> NoReturn:
    raise Killed


def reported(of: DeadLetterSource, breaker: str) -> InstanceReport:
    """Create a report in which an instance of the consumer has a circuit breaker in this state."""
    system, now = System.objects.get(slug="order-service"), timezone.now()
    place = of.broker.environment
    instance = Instance.objects.create(
        system=system, environment=place, name="pod-1", sdk="python/7", started_at=now, seen_at=now
    )
    told = {"payments-api": {"state": breaker, "since": now.isoformat()}}
    return InstanceReport.objects.create(
        instance=instance, integration=of.integration, environment=place, reported_at=now, breakers=told
    )


def without_guards(statements: str) -> None:
    """Change rows directly, to reach a state that would otherwise take long."""
    with database.without_triggers() as cursor:
        cursor.execute(statements)
