"""Metrics of each integration."""

from datetime import timedelta

import pytest
from django.test import Client
from django.utils import timezone

from registry.delivery.reports import LATENCY_BUCKETS_MS
from registry.models import Integration
from registry.releases import instances
from registry.releases.instances import Breaker, BreakerState, Counters, IntegrationReport
from tests.api.monitoring.scraping import scrape_metrics
from tests.sample_data import Catalog

PLACE = "contract=payments-api,environment=production,integration=orders-to-payments"


def report(catalog: Catalog, state: BreakerState, instance: str = "one", **counted: int) -> None:
    now = timezone.now()
    latency = (4, *[0] * (len(LATENCY_BUCKETS_MS) - 1), 1, 40_000)
    reported = IntegrationReport(
        release=1,
        breakers={name: Breaker(state, now) for name in ("payments-api", "invented")},
        counters={"payments-api": Counters(**counted, latency=latency, whole_calls=None)},
    )
    instances.report(
        system=catalog.systems["order-service"],
        environment=catalog.environments["production"],
        instance=instance,
        sdk="python 0.1",
        started_at=now - timedelta(seconds=30),
        integrations={"orders-to-payments": reported},
    )


def test_metrics_report_calls_breakers_and_latency(approved: Integration, catalog: Catalog, client: Client) -> None:
    report(catalog, "open", calls=5, failures=4, retries=3, rejected=2, timeouts=1, attempts=8, failed_attempts=7)
    report(catalog, "half_open", "two", calls=5)
    samples = {
        name: value for name, value in scrape_metrics(client).items() if name.startswith("registry_integration_")
    }
    buckets = {name: samples.pop(name) for name in [*samples] if "_bucket" in name}
    assert samples == {
        "registry_integration_instances{environment=production,integration=orders-to-payments}": 2,
        f"registry_integration_requests_total{{{PLACE}}}": 10,
        f"registry_integration_failures_total{{{PLACE}}}": 4,
        f"registry_integration_attempts_total{{{PLACE}}}": 13,
        f"registry_integration_failed_attempts_total{{{PLACE}}}": 7,
        f"registry_integration_retries_total{{{PLACE}}}": 3,
        f"registry_integration_rejected_total{{{PLACE}}}": 2,
        f"registry_integration_timeouts_total{{{PLACE}}}": 1,
        f"registry_integration_circuit_open{{{PLACE}}}": 2,
        f"registry_integration_latency_ms_count{{{PLACE}}}": 10,
        f"registry_integration_latency_ms_sum{{{PLACE}}}": 80_000,
    }
    assert len(buckets) == len(LATENCY_BUCKETS_MS) + 1
    assert buckets[f"registry_integration_latency_ms_bucket{{{PLACE},le=30000}}"] == 8


@pytest.mark.slow
@pytest.mark.parametrize("state", ["retired", "active"])
def test_retired_integrations_have_no_traffic_metrics(
    approved: Integration, catalog: Catalog, client: Client, state: str
) -> None:
    report(catalog, "closed", calls=5)
    Integration.objects.update(state=state)
    assert any("orders-to-payments" in name and "_integration_" in name for name in scrape_metrics(client)) == (
        state == "active"
    )
