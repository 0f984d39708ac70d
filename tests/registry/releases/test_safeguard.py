"""Alerts soon after a release: the page offers to roll back, and the registry does so if the design record says so."""

import re
from datetime import timedelta
from typing import Any

import pytest
from django.urls import reverse
from django.utils import timezone

from registry.authoring import lifecycle, revisions
from registry.models import Alert, Environment, Event, Integration, Notice, Person, Release, TrafficMinute
from registry.releases import releases
from registry.review import submitting
from tests import sample_data
from tests.console.browsing import sign_in, text
from tests.drafts import save_section
from tests.registry.releases.safeguarded import report
from tests.states import shared_fixture
from tests.telemetry import Calls, observe

WITH_ROLL_BACK = pytest.mark.parametrize("roll_back_on_alert", [True], ids=["roll-back"])


@pytest.fixture
def roll_back_on_alert() -> bool:
    """Whether the design record asks for automatic roll-backs. Tests override this."""
    return False


@pytest.fixture
def design_document(roll_back_on_alert: bool) -> dict[str, Any]:
    latency = {"name": "integration_latency_p99_ms", "condition": "above", "threshold": "900", "lasting": "PT5M"}
    latency |= {"type": "histogram", "unit": "ms", "severity": "critical"}
    route = {"condition": "Latency", "channel": "pagerduty", "target": "on-call", "escalation": "At once"}
    return sample_data.build_document(
        monitoring={"roll_back_on_alert": roll_back_on_alert, "metrics": [latency], "alert_routes": [route]}
    )


@shared_fixture
def second(just_now: None, approved: Integration, ann: Person, sign: sample_data.Signs) -> Integration:
    """The integration, which now serves version 1.1."""
    draft = revisions.start_draft(approved, by=ann)
    draft = save_section(draft, "sla", {"rto": "PT4H"}, by=ann, if_match=draft.etag)
    sign(submitting.submit(draft, by=ann, if_match=draft.etag, change_note="x"))
    assert get_served_version() == "1.1"
    return approved


def get_served_version() -> str:
    release = releases.get_in_force(Integration.objects.get(), Environment.objects.get(slug="production"))
    assert release is not None
    return release.revision.version


@pytest.mark.long("releases")
@WITH_ROLL_BACK
def test_a_critical_alert_rolls_back_once(second: Integration, oncall: Person, zoe: Person) -> None:
    report(oncall)
    assert get_served_version() == "1.0"
    report(oncall, minutes=5)
    assert get_served_version() == "1.0"
    rollback = Release.objects.filter(kind="rolled_back").get()
    assert (rollback.environment.slug, rollback.released_by) == ("production", zoe)
    event = Event.objects.filter(kind="release.rolled_back").get()
    assert (event.actor, event.details["alert"]) == (None, "IntegrationErrorRate")
    notified = Notice.objects.filter(kind="release.rolled_back").values_list("person__username", flat=True)
    assert "zoe" in notified, "who released it did not roll it back"


@WITH_ROLL_BACK
@pytest.mark.parametrize(
    "alert",
    [{"severity": "high"}, {"minutes": 31}, {"minutes": -1}, {"environment": "nowhere"}],
    ids=["not critical", "too late", "before the release", "unknown environment"],
)
def test_other_alerts_roll_nothing_back(second: Integration, oncall: Person, alert: dict[str, Any]) -> None:
    report(oncall, **alert)
    assert get_served_version() == "1.1"


@pytest.mark.long("releases")
@WITH_ROLL_BACK
def test_first_version_is_not_rolled_back(approved: Integration, oncall: Person) -> None:
    report(oncall)
    assert get_served_version() == "1.0"


@pytest.mark.long("releases")
def test_without_agreement_the_page_offers_to_roll_back(
    second: Integration, oncall: Person, zoe: Person, mallory: Person
) -> None:
    report(oncall)
    assert get_served_version() == "1.1"
    page = reverse("live", args=[second.slug])
    link = f"{reverse('roll-back', args=[second.slug])}?environment=production&amp;to=1"
    response = sign_in(zoe).get(page)
    assert link in response.content.decode()
    assert "after 1.1 went live" in text(response)
    assert link not in sign_in(mallory).get(page).content.decode()


@WITH_ROLL_BACK
@pytest.mark.parametrize(
    ("earlier", "ended_minutes_ago", "expected"),
    [
        ({"name": "Custom"}, None, "1.1"),
        ({"name": "Custom"}, 2, "1.1"),
        ({"name": "IntegrationCircuitOpen", "severity": "high"}, None, "1.1"),
        ({"name": "Custom"}, 10, "1.0"),
        ({"name": "IntegrationDeadLetters", "severity": "high"}, None, "1.0"),
        ({"name": "Custom", "environment": "staging"}, None, "1.0"),
    ],
    ids=["firing", "paused", "open breaker", "over", "unrelated", "elsewhere"],
)
def test_a_release_during_an_outage_is_not_rolled_back(
    second: Integration, oncall: Person, earlier: dict[str, Any], ended_minutes_ago: int | None, expected: str
) -> None:
    report(oncall, minutes=-20, **earlier)
    if ended_minutes_ago:
        Alert.objects.update(ended_at=timezone.now() - timedelta(minutes=ended_minutes_ago))
    report(oncall)
    assert get_served_version() == expected


@pytest.mark.slow
@WITH_ROLL_BACK
@pytest.mark.parametrize(("minutes", "expected"), [(2, "1.1"), (6, "1.0")])
def test_alert_waiting_period_counts_as_earlier_trouble(
    second: Integration, oncall: Person, minutes: int, expected: str
) -> None:
    report(oncall, minutes=minutes, name="IntegrationLatency")
    assert get_served_version() == expected


@WITH_ROLL_BACK
@pytest.mark.parametrize(("failures", "expected"), [(60, "1.1"), (6, "1.0")])
def test_calls_that_failed_before_any_alert_count_as_trouble(
    second: Integration, oncall: Person, failures: int, expected: str
) -> None:
    release = Release.objects.filter(environment__slug="production").latest("number")
    minute = release.released_at.replace(second=0, microsecond=0) - timedelta(minutes=1)
    TrafficMinute.objects.create(
        integration=second, environment=release.environment, contract="api", minute=minute, calls=100, failures=failures
    )
    report(oncall)
    assert get_served_version() == expected


@pytest.mark.long("releases")
@WITH_ROLL_BACK
@pytest.mark.parametrize(
    ("failure_shares", "expected"),
    [((0, 0, 0.6, 0.6), "1.1"), ((0.6, 0.6, None, 0.6), "1.1"), ((0, 0, 0.06, 0.9), "1.0"), ((1, 1, 0, 0.9), "1.0")],
    ids=["failing before", "a missed reading", "failing only after", "recovered before"],
)
def test_failures_that_only_telemetry_saw_count_as_trouble(second, oncall, monkeypatch, failure_shares, expected):
    released_at = Release.objects.filter(environment__slug="production").latest("number").released_at
    # The release falls between the last two readings.
    for minute, share in enumerate((0, 0, *failure_shares), -4):
        at = released_at + timedelta(minutes=minute, seconds=-10)
        monkeypatch.setattr(timezone, "now", lambda at=at: at)
        if share is not None:
            observe(Calls(per_minute=100, failure_share=share))
    report(oncall)
    assert get_served_version() == expected


@pytest.mark.slow
@WITH_ROLL_BACK
def test_an_alert_that_arrives_after_the_30_minutes_rolls_nothing_back(
    second: Integration, oncall: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    later = timezone.now() + timedelta(minutes=31)
    monkeypatch.setattr(timezone, "now", lambda: later)
    report(oncall, minutes=-27)
    assert get_served_version() == "1.1"


@WITH_ROLL_BACK
def test_the_timeline_names_no_person_for_an_automatic_roll_back(second: Integration, oncall: Person) -> None:
    report(oncall)
    page = text(sign_in(oncall).get(reverse("integration", args=[second.slug]), {"show": "checks"}))
    assert "Rolled back: 1.0 just now in Production by the registry" in page
    assert page.count("by the registry") == 1
    changes = text(sign_in(oncall).get(reverse("changes", args=[second.slug])))
    assert "Rolled back to 1.0 in Production just now by the registry" in changes
    assert re.search(r'"By">\s*the registry\s*<', sign_in(oncall).get("/environments/production/").text)


@pytest.mark.long("releases")
@WITH_ROLL_BACK
def test_an_alert_does_not_bring_back_a_version_that_someone_replaced(
    approved: Integration, ann: Person, zoe: Person, oncall: Person, sign: sample_data.Signs
) -> None:
    for rto in ("PT4H", "PT5H"):
        draft = revisions.start_draft(approved, by=ann)
        draft = save_section(draft, "sla", {"rto": rto}, by=ann, if_match=draft.etag)
        sign(submitting.submit(draft, by=ann, if_match=draft.etag, change_note="x"))
    releases.publish(approved.revisions.get(major=1, minor=1), Environment.objects.get(slug="production"), by=zoe)
    report(oncall)
    assert get_served_version() == "1.1"


@WITH_ROLL_BACK
def test_a_retired_integration_keeps_its_alert_and_is_not_rolled_back(second, ann, oncall):
    lifecycle.retire(second, by=ann, reason="Replaced")
    report(oncall)
    assert (get_served_version(), Alert.objects.count()) == ("1.1", 1)


@WITH_ROLL_BACK
def test_a_version_that_was_published_twice_goes_back_to_the_one_before(second, catalog, zoe, oncall):
    releases.publish(second.revisions.latest("number"), catalog.environments["production"], by=zoe)
    report(oncall)
    assert get_served_version() == "1.0"
