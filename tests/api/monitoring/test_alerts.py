"""Alerts from Alertmanager's webhook: stored, listed, shown, and considered before a release."""

from datetime import timedelta
from typing import Any

import pytest
from django.urls import reverse
from django.utils import timezone

from registry.models import Alert, Environment, Integration, Person
from registry.services.live import release_checks
from registry.services.monitoring import alerts
from tests.api.conftest import Speak
from tests.console.browsing import browse, text

WEBHOOK = "/api/v1/alerts"
LIST = "/api/v1/integrations/orders-to-payments/alerts"
NEVER = "0001-01-01T00:00:00Z"


def alert(**changes: Any) -> dict[str, Any]:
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


def message(*alerts: dict[str, Any]) -> dict[str, Any]:
    return {"version": "4", "groupKey": "{}", "status": "firing", "receiver": "registry", "alerts": list(alerts)}


def checked(integration: Integration) -> str:
    assert integration.in_force is not None
    place = Environment.objects.select_related("promoted_from").get(slug="production")
    checks = release_checks.check_release(integration, integration.in_force, place)
    return next(each.state for each in checks if each.name == "alerts")


def test_an_alert_is_shown_until_it_is_resolved(approved: Integration, speak: Speak, oncall: Person) -> None:
    client, firing = speak(oncall), alert()
    assert checked(approved) == "not_checked"

    def send(*alerts: dict[str, Any]) -> dict[str, Any]:
        answer = client.post(WEBHOOK, message(*alerts), content_type="application/json")
        assert answer.status_code == 200, answer.json()
        found: dict[str, Any] = answer.json()
        return found

    other = alert(labels={"integration": "unknown"}, fingerprint="7")
    assert send(firing, other) == {"stored": 1, "ignored": 1}
    assert send(firing) == {"stored": 1, "ignored": 0}
    [listed] = client.get(LIST).json()["items"]
    assert (listed["name"], listed["severity"], listed["environment"]) == ("HighErrorRate", "high", "production")
    assert listed["is_firing"] and checked(approved) == "failed"
    page = browse(oncall).get(reverse("live", args=[approved.slug]))
    assert "HighErrorRate (high) in Production, firing since just now" in text(page)
    assert "&lt;b&gt;fail&lt;/b&gt;" in page.content.decode()

    send(firing | {"status": "resolved", "endsAt": (timezone.now() + timedelta(seconds=1)).isoformat()})
    [listed] = client.get(LIST).json()["items"]
    assert not listed["is_firing"] and listed["ended_at"] and checked(approved) == "passed"


def test_alerts_that_are_not_repeated_end_and_old_ones_are_deleted(
    approved: Integration, speak: Speak, oncall: Person
) -> None:
    speak(oncall).post(WEBHOOK, message(alert()), content_type="application/json")
    Alert.objects.update(seen_at=timezone.now() - timedelta(hours=25))
    assert checked(approved) == "passed"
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
def test_what_is_no_alert_is_refused_with_its_place(
    approved: Integration, speak: Speak, oncall: Person, changes: dict[str, Any]
) -> None:
    answer = speak(oncall).post(WEBHOOK, message(alert(**changes)), content_type="application/json")
    assert answer.status_code == 422
    assert answer.json()["errors"][0]["pointer"].startswith("alerts")
    assert not Alert.objects.exists()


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
    approved: Integration, speak: Speak, oncall: Person, messages: list[tuple[int, int | None]], expected: list[bool]
) -> None:
    client, now = speak(oncall), timezone.now()
    unrelated = alert(fingerprint="other", startsAt=(now - timedelta(minutes=20)).isoformat())
    for started_minutes_ago, ended_minutes_ago in messages:
        sent = alert(startsAt=(now - timedelta(minutes=started_minutes_ago)).isoformat())
        if ended_minutes_ago is not None:
            sent |= {"status": "resolved", "endsAt": (now - timedelta(minutes=ended_minutes_ago)).isoformat()}
        client.post(WEBHOOK, message(sent, unrelated), content_type="application/json")
    assert [item["is_firing"] for item in client.get(LIST).json()["items"]] == [*expected, True]
