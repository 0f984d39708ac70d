"""Reports of an instance of the order service, as its SDK sends them."""

from datetime import timedelta

from django.utils import timezone

from registry.models import Environment, System
from registry.releases import instances
from registry.releases.instances import Breaker, Counters, IntegrationReport

SLUG = "orders-to-payments"
STARTED_AT = timezone.now() - timedelta(hours=1)


def send_report(name="a", *, at=None, environment="production", started_at=STARTED_AT, features=(), **fields):
    instances.report(
        system=System.objects.get(slug="order-service"),
        environment=Environment.objects.get(slug=environment),
        instance=name,
        sdk="x",
        started_at=started_at,
        integrations={SLUG: IntegrationReport(**{"release": 1, **fields})},
        features=frozenset(features),
        now=at or timezone.now(),
    )


def report_minutes(*minutes, environment="production", until=None, timeouts=0):
    """Report once a minute. Each has the totals of calls and failures, and the breaker's state."""
    until = until or timezone.now()
    for index, (calls, failures, state) in enumerate(minutes):
        at = until - timedelta(minutes=len(minutes) - 1 - index)
        counters = {"payments-api": Counters(calls, failures, timeouts=timeouts)}
        send_report(at=at, environment=environment, counters=counters, breakers={"payments-api": Breaker(state, at)})
    return until.replace(second=0, microsecond=0)
