"""The releases that an outage names are judged by those that the test made, in each order of events."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.models import Release
from registry.releases import releases
from registry.releases.instances import Breaker, Counters
from tests.console.browsing import sign_in, text
from tests.registry.releases.live_steps import approve_next
from tests.reporting import SLUG, send_report

pytestmark = pytest.mark.long("monitoring")


class Story:
    """One instance that reports every ten seconds, and follows the live release."""

    def __init__(self):
        self.now = timezone.now().replace(second=0) + timedelta(hours=1)
        self.calls = self.failures = 0

    def get_release(self):
        return Release.objects.in_force().get(environment__slug="production")

    def call(self, seconds, *, failing):
        for _ in range(seconds // 10):
            self.now += timedelta(seconds=10)
            self.calls += 20
            self.failures += 20 if failing else 0
            counters = {"payments-api": Counters(self.calls, self.failures)}
            send_report(release=self.get_release().number, counters=counters)


@pytest.fixture
def story(approved, monkeypatch):
    story = Story()
    monkeypatch.setattr(timezone, "now", lambda: story.now)
    return story


@pytest.mark.parametrize(
    "events",
    [
        "release fail",
        "release fail roll-back",
        "release fail fail fail roll-back fail",
        "fail fail fail work release fail",
        "release fail fail fail roll-back work publish fail",
        "release fail roll-back work publish fail",
    ],
)
def test_an_outage_names_each_release_since_the_last_one_before_it(story, approved, ann, zoe, sign, events):
    first = story.get_release()
    story.call(120, failing=False)
    history: list[Release] = []
    for event in events.split():
        if event in ("fail", "work"):
            story.call(30, failing=event == "fail")
            continue
        story.now += timedelta(seconds=1)
        if event == "release":
            approve_next(approved, ann, sign, lambda policy: policy["timeouts"].update(total_ms=9_000))
        elif event == "roll-back":
            releases.roll_back(first, reason="It fails", by=zoe)
        else:
            releases.publish(history[0].revision, first.environment, reason="Once more", by=zoe)
        history.append(story.get_release())

    response = sign_in(zoe).get("/problems/")

    for release in history:
        kind = release.get_kind_display().lower().replace("rolled back", "returned by a rollback")
        named = f"{release.revision.version} {kind} at {release.released_at:%H:%M}"
        assert named in text(response)
    is_new_version_live = history[-1].revision != first.revision
    assert ("Roll back to 1.0" in text(response)) == is_new_version_live


def test_a_version_that_no_failing_call_has_used_is_not_offered_for_rollback(story, approved, ann, zoe, sign):
    story.call(180, failing=True)
    approve_next(approved, ann, sign, lambda policy: policy["timeouts"].update(total_ms=9_000))

    response = sign_in(zoe).get("/problems/")

    assert f"{approved.name} 1.1" in text(response)
    assert "Roll back" not in text(response)


@pytest.mark.parametrize("others_have_ended", [False, True])
def test_only_running_instances_are_said_to_work(story, oncall, others_have_ended):
    def report(name, failures, state, features=()):
        counters, breakers = Counters(20, failures), Breaker(state, story.now)
        fields = {"counters": {"payments-api": counters}, "breakers": {"payments-api": breakers}}
        send_report(name, started_at=story.now - timedelta(seconds=20), features=features, **fields)

    for name in ("job-1", "job-2"):
        report(name, 0, "closed", ["last-report"] if others_have_ended else [])
    for name in ("web-1", "web-2"):
        report(name, 20, "open")
    browser = sign_in(oncall)

    overview = text(browser.get(f"/integrations/{SLUG}/"))

    assert ("2 other instances work" in overview) != others_have_ended
    assert ("open in 2 of 2" if others_have_ended else "open in 2 of 4") in overview
    assert f"Open in 2 of {2 if others_have_ended else 4} instances" in text(browser.get("/problems/"))
    assert ("Up to date , ended" in text(browser.get(f"/integrations/{SLUG}/live/"))) == others_have_ended
