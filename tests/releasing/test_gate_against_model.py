"""A seeded mix of versions, traffic and trouble in two environments. A plain model says what `can-release` answers."""

import random
from dataclasses import dataclass, field
from datetime import datetime, timedelta

import pytest
from django.utils import timezone

from registry.models import Alert, DeadLetterGroup, Environment, Integration, SyntheticCheck
from registry.models.live.instances import REPORT_EVERY_SECONDS
from registry.services.live import checked_versions, releases
from registry.services.live.instances import Breaker, Counters
from tests import letters
from tests.registry.services.monitoring.pipeline import API, Pipeline, fix_typo, hold_production
from tests.reporting import send_report

MINUTE = timedelta(minutes=1)
SUBJECTS = {"observed_errors", "circuit_breakers", "alerts", "synthetic_checks", "dead_letters"}
STEPS = {"wait": 8, "call": 8, "approve": 3, "promote": 1, "go_back": 1}
STEPS |= {"switch_breaker": 1, "switch_alert": 1, "run_check": 1, "fail_message": 1, "recover": 3}
LONG_AGO = datetime.fromisoformat("2000-01-01T00:00Z")


@dataclass
class Place:
    """What really happened in one environment."""

    version: str = "1.0"
    live_since: datetime = LONG_AGO
    calls: list[tuple[datetime, int]] = field(default_factory=list)
    """When a hundred calls were made, and how many of them failed."""
    failed_messages: list[datetime] = field(default_factory=list)
    is_breaker_open: bool = False
    is_alert_firing: bool = False
    check_outcome: str = ""
    checked_at: datetime = LONG_AGO

    def list_failure_counts(self, now, since):
        """Calls are counted by the minute, for five minutes."""
        first_minute = max(now - 5 * MINUTE, since).replace(second=0)
        return [failures for at, failures in self.calls if at >= first_minute]

    def list_own_failure_counts(self, now, since):
        """Only the minutes in which no report can have calls of the version before."""
        return self.list_failure_counts(now, since + timedelta(seconds=REPORT_EVERY_SECONDS) + MINUTE)

    def list_trouble(self, now, live_since=None):
        is_own, since = live_since is not None, live_since or LONG_AGO
        windows: tuple[list[int], ...] = (
            self.list_failure_counts(now, since),
            self.list_own_failure_counts(now, since),
        )
        if is_own and not windows[0]:
            first_minute = max(now - 120 * MINUTE, since).replace(second=0)
            last_minute = max((at for at, _ in self.calls), default=LONG_AGO).replace(second=0)
            windows += ([failures for at, failures in self.calls if at >= max(first_minute, last_minute)],)
        previous_hour = now.replace(minute=0, second=0) - 60 * MINUTE
        is_bad = {
            "observed_errors": any(sum(counts) > 5 * len(counts) for counts in windows),
            "circuit_breakers": self.is_breaker_open,
            "alerts": self.is_alert_firing,
            "synthetic_checks": self.check_outcome == "failed",
            "dead_letters": any(at >= max(previous_hour, since) for at in self.failed_messages),
        }
        return {subject for subject in SUBJECTS if is_bad[subject]}

    def has_evidence(self, now):
        has_calls = self.list_own_failure_counts(now, self.live_since)
        return bool(has_calls or self.checked_at > self.live_since or self.list_trouble(now, self.live_since))


def predict(version, staging, production, now):
    """Return the subjects that stop the release, the number of warnings, and whether the version has evidence."""
    own_places = [place for place in (staging, production) if place.version == version]
    if not any(place.has_evidence(now) for place in own_places):
        return production.list_trouble(now), 0, False
    stops = set()
    for place in own_places:
        stops |= place.list_trouble(now, place.live_since)
    warning_count = 0 if production.version == version else len(production.list_trouble(now))
    return stops, warning_count, True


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
        slug = self.random.choice(list(self.places))
        self.now += timedelta(seconds=7)
        getattr(self, step)(slug)
        self.report()
        return f"{self.now:%H:%M:%S} {step} {slug}"

    def report(self):
        for slug, place in self.places.items():
            counters = Counters(100 * len(place.calls), sum(failures for _, failures in place.calls))
            breaker = Breaker("open" if place.is_breaker_open else "closed", self.now)
            send_report(slug, environment=slug, counters={"payments-api": counters}, breakers={"payments-api": breaker})

    def wait(self, slug):
        self.now += self.random.choice([1, 1, 2, 4, 50]) * MINUTE

    def call(self, slug):
        self.places[slug].calls.append((self.now, self.random.choice([0, 0, 2, 80])))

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
        self.places[slug].version = version
        self.places[slug].live_since = self.now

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
        place.checked_at = self.now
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
        other_version = f"{self.places['production'].version} has trouble in Production."
        warning_count = sum(warning.startswith(other_version) for warning in answer["warnings"])
        return stops, warning_count, "observed_calls" not in states


@pytest.mark.slow
@pytest.mark.parametrize(
    "seed", [*range(6), *(pytest.param(seed, marks=pytest.mark.long("sweeps")) for seed in range(6, 20))]
)
def test_the_gate_answers_as_the_model_does(approved, ann, zoe, sign, monkeypatch, seed):
    hold_production()
    story = Story(seed, Pipeline(ann, sign, ann), zoe, monkeypatch)
    steps = []
    for _ in range(30):
        steps.append(story.take_step())
        for version in sorted({story.places["staging"].version, story.random.choice(story.versions)}):
            stops, warning_count, has_evidence = story.ask(version)
            expected = predict(version, story.places["staging"], story.places["production"], story.now)
            assert (stops, warning_count, has_evidence) == expected, (version, steps)
