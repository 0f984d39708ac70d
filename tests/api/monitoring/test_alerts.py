"""Alerts from Alertmanager's webhook: stored, listed, shown, and considered before a release."""

from datetime import timedelta
from typing import Any

import pytest
from django.urls import reverse
from django.utils import timezone

from registry.models import Alert, Environment, Integration, Person
from registry.monitoring import alerts
from registry.monitoring.gates import release_checks
from tests.api.conftest import ClientFactory
from tests.console.browsing import sign_in, text

pytestmark = pytest.mark.quick

WEBHOOK = "/api/v1/alerts"
LIST = "/api/v1/integrations/orders-to-payments/alerts"
NEVER = "0001-01-01T00:00:00Z"


def build_alert(**changes: Any) -> dict[str, Any]:
    """Return an alert as Alertmanager sends it."""
    labels = {"alertname": "HighErrorRate", "integration": "orders-to-payments", "environment": "production"}
    return {
        "status": "firing",
        "labels": labels | {"severity": "high", "instance": "10.0.0.1"} | changes.pop("labels", {}),
        "annotations": {"summary": "More than 5 % of calls <b>fail</b>", "runbook_url": "https://wiki.example.com"},
        "startsAt": timezone.now().isoformat(),
        "endsAt": NEVER,
        "generatorURL": "http://prometheus.example.com/graph",
        "fingerprint": "c0ffee",
    } | changes


def build_message(*alerts: dict[str, Any]) -> dict[str, Any]:
    return {"version": "4", "groupKey": "{}", "status": "firing", "receiver": "registry", "alerts": list(alerts)}


def get_alert_check_state(integration: Integration) -> str:
    assert integration.in_force is not None
    place = Environment.objects.select_related("promoted_from").get(slug="production")
    checks = release_checks.check_release(integration, integration.in_force, place)
    return next(check.state for check in checks if check.name == "alerts")


@pytest.mark.slow
def test_an_alert_is_shown_until_it_is_resolved(
    approved: Integration, client_for: ClientFactory, oncall: Person
) -> None:
    client, firing = client_for(oncall), build_alert()
    assert get_alert_check_state(approved) == "not_checked"

    def send(*alerts: dict[str, Any]) -> dict[str, Any]:
        response = client.post(WEBHOOK, build_message(*alerts), content_type="application/json")
        assert response.status_code == 200, response.json()
        counts: dict[str, Any] = response.json()
        return counts

    other = build_alert(labels={"integration": "unknown"}, fingerprint="7")
    assert send(firing, other) == {"stored": 1, "ignored": 1}
    assert send(firing) == {"stored": 1, "ignored": 0}
    [row] = client.get(LIST).json()["items"]
    assert (row["name"], row["severity"], row["environment"]) == ("HighErrorRate", "high", "production")
    assert row["is_firing"] and get_alert_check_state(approved) == "failed"
    page = sign_in(oncall).get(reverse("live", args=[approved.slug]))
    assert "High error rate (high) in Production, started just now" in text(page)
    assert "&lt;b&gt;fail&lt;/b&gt;" in page.content.decode()

    send(firing | {"status": "resolved", "endsAt": (timezone.now() + timedelta(seconds=1)).isoformat()})
    [row] = client.get(LIST).json()["items"]
    assert not row["is_firing"] and row["ended_at"] and get_alert_check_state(approved) == "passed"


def test_alerts_that_are_not_repeated_end_and_old_ones_are_deleted(
    approved: Integration, client_for: ClientFactory, oncall: Person
) -> None:
    client_for(oncall).post(WEBHOOK, build_message(build_alert()), content_type="application/json")
    Alert.objects.update(seen_at=timezone.now() - timedelta(hours=25))
    assert get_alert_check_state(approved) == "passed"
    assert alerts.prune() == 0
    assert alerts.prune(at=timezone.now() + timedelta(days=90)) == 1


@pytest.mark.parametrize(
    "changes",
    [
        {"fingerprint": ""},
        {"startsAt": "yesterday"},
        {"status": "odd"},
        {"labels": {"alertname": 5}},
        {"startsAt": None},
    ],
    ids=str,
)
def test_invalid_alert_is_refused_with_a_pointer(
    approved: Integration, client_for: ClientFactory, oncall: Person, changes: dict[str, Any]
) -> None:
    response = client_for(oncall).post(WEBHOOK, build_message(build_alert(**changes)), content_type="application/json")
    assert response.status_code == 422
    assert response.json()["errors"][0]["pointer"].startswith("alerts")
    assert not Alert.objects.exists()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("messages", "expected"),
    [
        ([(10, None), (6, 1)], [False, False]),
        ([(10, None), (6, None)], [True, False]),
        ([(6, None), (10, None)], [True, False]),
        ([(6, None), (10, 1)], [False, False]),
        ([(6, None), (10, 8)], [True, False]),
    ],
    ids=["resolved with a later start", "started again", "late repeat", "resolved with an earlier start", "late end"],
)
def test_only_the_last_start_of_an_alert_can_be_firing(
    approved: Integration,
    client_for: ClientFactory,
    oncall: Person,
    messages: list[tuple[int, int | None]],
    expected: list[bool],
) -> None:
    client, now = client_for(oncall), timezone.now()
    unrelated = build_alert(fingerprint="other", startsAt=(now - timedelta(minutes=20)).isoformat())
    for started_minutes_ago, ended_minutes_ago in messages:
        payload = build_alert(startsAt=(now - timedelta(minutes=started_minutes_ago)).isoformat())
        if ended_minutes_ago is not None:
            payload |= {"status": "resolved", "endsAt": (now - timedelta(minutes=ended_minutes_ago)).isoformat()}
        client.post(WEBHOOK, build_message(payload, unrelated), content_type="application/json")
    assert [item["is_firing"] for item in client.get(LIST).json()["items"]] == [*expected, True]
