"""Which circuit breakers the metric counts as open."""

from datetime import timedelta

import pytest
from django.test import Client
from django.utils import timezone

from registry.models import Integration, TrafficMinute
from registry.releases import instances
from registry.releases.instances import Breaker, BreakerState, IntegrationReport
from tests.api.monitoring.scraping import scrape_metrics
from tests.sample_data import Catalog

pytestmark = [pytest.mark.usefixtures("approved"), pytest.mark.slow]
GAUGE = "registry_integration_circuit_open{contract=payments-api,environment=production,integration=orders-to-payments}"


def report(catalog: Catalog, instance: str, state: BreakerState, *, state_minutes: int = 0, silent: int = 0) -> None:
    reported_at = timezone.now() - timedelta(minutes=silent)
    breaker = Breaker(state, reported_at - timedelta(minutes=state_minutes))
    instances.report(
        system=catalog.systems["order-service"],
        environment=catalog.environments["production"],
        instance=instance,
        sdk="python",
        started_at=breaker.since,
        integrations={"orders-to-payments": IntegrationReport(release=1, breakers={"payments-api": breaker})},
        now=reported_at,
    )


def count_calls(catalog: Catalog, *, failures: int) -> None:
    TrafficMinute.objects.create(
        integration=Integration.objects.get(),
        environment=catalog.environments["production"],
        contract="payments-api",
        minute=timezone.now(),
        calls=10,
        failures=failures,
    )


@pytest.mark.parametrize(
    ("minutes", "failures", "expected"),
    [(1, None, 1), (1, 0, 1), (60, None, 1), (60, 10, 1), (60, 1, 0), (121, None, 0)],
    ids=["trial", "trial while others succeed", "hourly job", "others fail", "others succeed", "idle"],
)
def test_a_half_open_breaker_counts_until_the_provider_is_back(
    catalog: Catalog, client: Client, minutes: int, failures: int | None, expected: int
) -> None:
    report(catalog, "one", "half_open", state_minutes=minutes)
    if failures is not None:
        count_calls(catalog, failures=failures)
    assert scrape_metrics(client)[GAUGE] == expected


@pytest.mark.long("monitoring")
def test_a_silent_open_breaker_leaves_the_value_unknown_until_calls_succeed(catalog: Catalog, client: Client) -> None:
    report(catalog, "one", "open", silent=3)
    report(catalog, "two", "closed")
    assert GAUGE not in scrape_metrics(client)
    count_calls(catalog, failures=0)
    assert scrape_metrics(client)[GAUGE] == 0


def test_an_instance_that_is_long_gone_does_not_count(catalog: Catalog, client: Client) -> None:
    report(catalog, "one", "open", silent=15)
    report(catalog, "two", "closed")
    assert scrape_metrics(client)[GAUGE] == 0
