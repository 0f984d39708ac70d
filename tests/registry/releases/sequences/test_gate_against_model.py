"""A seeded mix of versions, traffic, rollbacks and trouble. A plain model says what `can-release` answers."""

import random
from dataclasses import dataclass, field
from datetime import datetime, timedelta

import pytest
from django.utils import timezone

from registry.models import Alert, DeadLetterGroup, Environment, Integration, SyntheticCheck
from registry.monitoring import call_results
from registry.releases import checked_versions, releases
from registry.releases.instances import Breaker, Counters
from tests import letters
from tests.registry.monitoring.pipeline import API, Pipeline, fix_typo, hold_production
from tests.reporting import send_report

MINUTE = timedelta(minutes=1)
SUBJECTS = {"observed_errors", "circuit_breakers", "alerts", "synthetic_checks", "dead_letters"}
STEPS = {"wait": 6, "call": 12, "approve": 4, "promote": 2, "go_back": 2}
STEPS |= {"switch_breaker": 1, "switch_alert": 1, "run_check": 1, "fail_message": 1, "recover": 4}
TRAFFIC = {
    "works": Counters(100, succeeded=100),
    "two work": Counters(2, succeeded=2),
    "lookups miss": Counters(100, not_found=80, succeeded=20),
    "fails": Counters(100, 80, succeeded=20),
    "two fail": Counters(2, 2, succeeded=0),
    "declined": Counters(100, succeeded=0),
    "two are declined": Counters(2, succeeded=0),
}
WORKING, FAILING = {"works", "two work", "lookups miss"}, {"fails", "two fail", "declined"}
LONG_AGO = datetime.fromisoformat("2000-01-01T00:00Z")


@dataclass
class Place:
    """What really happened in one environment."""

    version: str = "1.0"
    live_since: datetime = LONG_AGO
    own_answers: dict[str, str] = field(default_factory=dict)
    """What the last telling calls of each version showed."""
    worked: set[str] = field(default_factory=set)
    replaced_answers: dict[str, str] = field(default_factory=dict)
    failed_at: datetime | None = None
    """When calls failed, unless they have worked since."""
    failed_messages: list[datetime] = field(default_factory=list)
    is_breaker_open: bool = False
    is_alert_firing: bool = False
    check_outcome: str = ""

    def note_calls(self, traffic, now):
        if traffic in WORKING:
            self.own_answers[self.version], self.failed_at = "works", None
            self.worked.add(self.version)
        elif traffic in FAILING:
            self.own_answers[self.version], self.failed_at = "fails", now
        elif self.own_answers.get(self.version) == "works":
            self.own_answers[self.version] = "not_proven"

    def replace_version(self, version, now):
        answer = self.judge_calls(self.version)
        self.replaced_answers[self.version] = (
            "not_proven" if answer == "fails" and self.version in self.worked else answer
        )
        self.version, self.live_since = version, now

    def judge_calls(self, version):
        if version != self.version:
            return self.replaced_answers.get(version, "not_proven")
        return self.own_answers.get(version, "fails" if self.failed_at else "not_proven")

    def list_trouble(self, now, since):
        previous_hour = now.replace(minute=0, second=0) - 60 * MINUTE
        is_bad = {
            "circuit_breakers": self.is_breaker_open,
            "alerts": self.is_alert_firing,
            "synthetic_checks": self.check_outcome == "failed",
            "dead_letters": any(at >= max(previous_hour, since) for at in self.failed_messages),
        }
        return {subject for subject, is_true in is_bad.items() if is_true}


def predict(version, staging, production, now):
    """Return the answer, the subjects that stop the release, and the number of warnings."""
    stops, answers = set(), set()
    for place in (staging, production):
        answers.add(place.judge_calls(version))
        if place.version == version:
            stops |= place.list_trouble(now, place.live_since)
    if "fails" in answers:
        stops.add("observed_errors")
    trouble = set()
    if production.version != version:
        trouble = production.list_trouble(now, LONG_AGO)
        if production.failed_at and production.failed_at > now - 120 * MINUTE:
            trouble.add("observed_errors")
    if stops:
        return "fails", stops, len(trouble)
    if "works" in answers:
        return "works", stops, len(trouble)
    return "not_proven", trouble, 0


class Story:
    """Takes each step in the registry, and notes it in the model."""

    def __init__(self, seed, pipeline, approver, monkeypatch):
        self.random = random.Random(seed)
        self.pipeline = pipeline
        self.approver = approver
        self.now = (timezone.now() + timedelta(days=1)).replace(hour=9, minute=40, second=0, microsecond=0)
        monkeypatch.setattr(timezone, "now", lambda: self.now)
        self.places = {"staging": Place(), "production": Place()}
        self.versions = ["1.0"]
        self.last_calls = {}
        self.environments = {slug: Environment.objects.get(slug=slug) for slug in self.places}
        self.sources = {
            slug: letters.create_source(self.integration, letters.create_broker(environment), by=approver)
            for slug, environment in self.environments.items()
        }

    @property
    def integration(self):
        return Integration.objects.get()

    def take_step(self):
        [step] = self.random.choices(list(STEPS), list(STEPS.values()))
        slug = self.random.choice(["staging", "staging", "production"])
        self.now += timedelta(seconds=7)
        detail = getattr(self, step)(slug) or ""
        self.report()
        if self.random.random() < 0.5:
            call_results.remember()
        return f"{self.now:%H:%M:%S} {step} {slug} {detail}"

    def report(self, calling_slug="", counters=None):
        """A service runs all the time, and a test of its own makes the calls."""
        for slug, place in self.places.items():
            release = self.integration.releases.filter(environment__slug=slug).latest("number").number
            breakers = {"payments-api": Breaker("open" if place.is_breaker_open else "closed", self.now)}
            send_report(slug, environment=slug, release=release, breakers=breakers)
            if slug == calling_slug:
                send_report("test", environment=slug, release=release, started_at=self.now, counters=counters)

    def wait(self, slug):
        self.now += self.random.choice([1, 4, 50, 130]) * MINUTE

    def call(self, slug):
        """Two runs of one version would be judged together, unless there are some minutes between them."""
        place = self.places[slug]
        if self.last_calls.get(slug) == place.live_since:
            self.now += 7 * MINUTE
        self.last_calls[slug] = place.live_since
        traffic = self.random.choice(list(TRAFFIC))
        place.note_calls(traffic, self.now)
        self.report(slug, {"payments-api": TRAFFIC[traffic]})
        return traffic

    def approve(self, slug):
        if len(self.versions) < 4:
            self.pipeline.approve(fix_typo)
            self.versions.append(f"1.{len(self.versions)}")
            self.note_release("staging", self.versions[-1])

    def promote(self, slug):
        self.publish("production", self.places["staging"].version)

    def go_back(self, slug):
        self.publish(slug, "1.0")

    def publish(self, slug, version):
        if self.places[slug].version != version:
            revision = self.integration.revisions.get(minor=self.versions.index(version))
            releases.publish(revision, self.environments[slug], by=self.approver)
            self.note_release(slug, version)

    def note_release(self, slug, version):
        self.places[slug].replace_version(version, self.now)

    def switch_breaker(self, slug):
        self.places[slug].is_breaker_open = not self.places[slug].is_breaker_open

    def switch_alert(self, slug):
        place, environment = self.places[slug], self.environments[slug]
        place.is_alert_firing = not place.is_alert_firing
        Alert.objects.filter(environment=environment, ended_at=None).update(ended_at=self.now)
        if place.is_alert_firing:
            Alert.objects.create(
                integration=self.integration,
                environment=environment,
                name="Slow",
                started_at=self.now,
                seen_at=self.now,
            )

    def run_check(self, slug, outcome=""):
        place = self.places[slug]
        place.check_outcome = outcome or self.random.choice(["passed", "failed"])
        run = {"outcome": place.check_outcome, "checked_at": self.now, "duration_ms": 5, "stale_at": None}
        run["target_hash"] = checked_versions.hash_target(self.integration.in_force.record, "payments-api", slug)
        SyntheticCheck.objects.update_or_create(
            integration=self.integration,
            environment=self.environments[slug],
            contract="payments-api",
            defaults=run | {"started_by": self.approver, "started_at": self.now, "due_at": self.now + 9_999 * MINUTE},
        )

    def fail_message(self, slug):
        self.places[slug].failed_messages.append(self.now)
        letter = letters.create_letter(self.sources[slug])
        DeadLetterGroup.objects.filter(pk=letter.group_id).update(last_at=self.now)

    def recover(self, slug):
        place = self.places[slug]
        place.is_breaker_open = False
        if place.is_alert_firing:
            self.switch_alert(slug)
        if place.check_outcome == "failed":
            self.run_check(slug, "passed")

    def ask(self, version):
        answer = self.pipeline.client.get(
            f"{API}/can-release", {"environment": "production", "version": version}
        ).json()
        states = {check["name"]: check["state"] for check in answer["checks"]}
        assert len(states) == len(answer["checks"])
        assert answer["can_release"] == ("failed" not in states.values())
        stops = {subject for subject in SUBJECTS if states.get(subject) == "failed"}
        warning_count = sum(warning.startswith("Trouble in Production.") for warning in answer["warnings"])
        assert ("observed_calls" in states) == (answer["proof"] == "not_proven")
        assert states.get("observed_errors") != "passed" or answer["proof"] != "not_proven"
        return answer["proof"], stops, warning_count


@pytest.mark.long("releases")
@pytest.mark.parametrize("seed", range(12))
def test_the_gate_answers_as_the_model_does(approved, ann, zoe, sign, monkeypatch, seed):
    hold_production()
    story = Story(seed, Pipeline(ann, sign, ann), zoe, monkeypatch)
    steps = []
    for _ in range(30):
        steps.append(story.take_step())
        for version in sorted({story.places["staging"].version, story.random.choice(story.versions)}):
            expected = predict(version, story.places["staging"], story.places["production"], story.now)
            assert story.ask(version) == expected, "\n".join([version, *steps])
