"""Reports of instances: which are accepted, and how errors are explained."""

from typing import Any

import pytest

from registry.delivery.reports import LATENCY_BUCKETS_MS
from registry.models import InstanceReport, Integration
from tests.api.checked import CheckedClient
from tests.api.conftest import TokenFactory, make_token_client

ADDRESS = "/api/v1/instances"
SLUG = "orders-to-payments"


@pytest.fixture
def service(issue_service_token: TokenFactory) -> CheckedClient:
    return make_token_client(issue_service_token("order-service", "production")[1])


def build_report(**told: Any) -> dict[str, Any]:
    return {
        "instance": "order-service-1",
        "sdk": "python 0.1.0",
        "started_at": "2026-11-24T10:00:00+01:00",
        "integrations": {SLUG: {"release": 1}},
    } | told


@pytest.mark.long("releases")
def test_report_is_stored_and_returns_the_reporting_interval(approved: Integration, service: CheckedClient) -> None:
    integration_report = {
        "release": 1,
        "content_hash": "0" * 64,
        "applied_at": "2026-11-24T10:00:00Z",
        "refused": {"release": 2, "reason": "The hash is wrong"},
        "breakers": {
            "payments-api": {"state": "half_open", "since": "2026-11-24T10:00:00.123456Z", "caller_timeout_ms": 300}
        },
        "counters": {
            "payments-api": {
                "calls": 5,
                "failures": 1,
                "retries": 2,
                "rejected": 0,
                "timeouts": 1,
                "latency": {"buckets": [5, *[0] * len(LATENCY_BUCKETS_MS)], "sum_ms": 12},
            }
        },
    }
    response = service.post(
        ADDRESS, build_report(integrations={SLUG: integration_report}), content_type="application/json"
    )
    assert (response.status_code, response.json()) == (
        200,
        {
            "report_every_seconds": 30,
            "latency_buckets_ms": [*LATENCY_BUCKETS_MS],
            "accepts_attempts": True,
            "accepts_caller_timeouts": True,
        },
    )
    report = InstanceReport.objects.select_related("instance__system", "environment").get()
    assert (report.instance.system.slug, report.environment.slug) == ("order-service", "production")
    assert report.counters["payments-api"]["retries"] == 2
    assert report.breakers["payments-api"]["caller_timeout_ms"] == 300


@pytest.mark.slow
@pytest.mark.parametrize(
    ("overrides", "pointer"),
    [
        ({"instance": "x" * 201}, "instance"),
        ({"instance": "\ud800"}, ""),
        ({"started_at": "2026-11-24T10:00:00"}, "started_at"),
        ({"started_at": "0001-01-01T00:00:00+14:00"}, "started_at"),
        ({"started_at": 10**400}, ""),
        ({"integrations": {"elsewhere": {}}}, "integrations.elsewhere"),
        ({"integrations": {SLUG: {"release": 0}}}, f"integrations.{SLUG}.release"),
        ({"integrations": {SLUG: {"release": 2**63}}}, ""),
        ({"integrations": {SLUG: {"content_hash": "x"}}}, f"integrations.{SLUG}.content_hash"),
        ({"integrations": {SLUG: {"counters": {"c": {"calls": -1}}}}}, f"integrations.{SLUG}.counters.c.calls"),
        (
            {"integrations": {SLUG: {"counters": {"c": {"latency": {"buckets": [1], "sum_ms": 1}}}}}},
            f"integrations.{SLUG}.counters.c.latency.buckets",
        ),
        ({"integrations": {SLUG: {"breakers": {"c": {"state": "ajar"}}}}}, f"integrations.{SLUG}.breakers.c.state"),
        ({"integrations": {SLUG: {"more": 1}}}, f"integrations.{SLUG}.more"),
        ({"integrations": {f"n{number}": {} for number in range(201)}}, "integrations"),
    ],
)
def test_invalid_report_names_the_field(
    approved: Integration, service: CheckedClient, overrides: dict[str, Any], pointer: str
) -> None:
    response = service.post(ADDRESS, build_report(**overrides), content_type="application/json")
    assert response.status_code in (400, 422), response.content
    assert response.json()["errors"][0]["pointer"] == pointer
    assert not InstanceReport.objects.exists()


def test_answer_has_a_share_for_each_request(approved: Integration, service: CheckedClient) -> None:
    shares = {"payments-api": {"calls_per_minute": 600, "demand": 0, "sent": 0}}
    body = build_report(integrations={SLUG: {"release": 1, "shares": shares}})
    answer = service.post(ADDRESS, body, content_type="application/json").json()
    share = answer["shares"][SLUG]["payments-api"]
    assert (share["share_ppm"], share["daily_calls"], share["calls"]) == (930_000, None, None)
    assert answer["report_every_seconds"] == 2
