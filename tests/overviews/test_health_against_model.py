"""A seeded mix of traffic and trouble in two environments. The gate, the API and each page say what a model says."""

import random
from collections import Counter
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any

import pytest
from django.test import Client
from django.utils import timezone

from registry.accounts import tokens
from registry.catalog import entries
from registry.dead_letters import ledger
from registry.models import (
    Alert,
    DeadLetter,
    DeadLetterSource,
    Environment,
    Integration,
    SyntheticCheck,
    System,
    to_version,
)
from registry.monitoring import call_results, sampling, scenario_results
from registry.monitoring.promises import storing
from registry.releases import checked_versions
from tests import letters
from tests.api.conftest import make_token_client
from tests.console.browsing import sign_in
from tests.console.marks import read, select
from tests.overviews.company import Company
from tests.overviews.transfers import build_contract, build_document, go_live

SLUG, CONTRACT = "orders", "alpha-beta"
API, OVERVIEW = f"/api/v1/integrations/{SLUG}", f"/integrations/{SLUG}/"
ROWS = f'.problem-rows li a[href^="{OVERVIEW}"]'
STEP_TIME = timedelta(minutes=7)
"""Longer than pages remember calls, so that only the calls of the last step count."""
TRAFFIC = {
    "working": {"calls": 200},
    "working, older SDK": {"calls": 200},
    "3 % fail": {"calls": 200, "failures": 6},
    "15 % fail": {"calls": 200, "failures": 30},
    "2 of 3 fail": {"calls": 3, "failures": 2},
    "half refused": {"calls": 200, "refused": 100},
    "all refused": {"calls": 200, "refused": 200},
    "half not found": {"calls": 200, "not_found": 100},
    "all not found": {"calls": 200, "not_found": 200},
    "all declined": {"calls": 200, "declined": 200},
    "most declined": {"calls": 200, "declined": 180},
    "silent": {},
}
STEPS = {"recover": 8, "open_breaker": 1, "fire_alert": 1, "fail_check": 1, "miss_check": 1}
STEPS |= {"fail_test": 1, "fail_message": 1, "stop_reading": 1}
SUBJECTS = ("observed_errors", "circuit_breakers", "alerts", "synthetic_checks", "tests", "dead_letters")


@dataclass
class Place:
    """What really happens in one environment."""

    signed_percent: int | None
    traffic: str = "working"
    is_breaker_open: bool = False
    is_alert_firing: bool = False
    does_check_fail: bool = False
    does_check_run: bool = True
    does_test_fail: bool = False
    is_queue_read: bool = True
    do_messages_wait: bool = False
    failed_messages: list[datetime] = field(default_factory=list)
    totals: Counter[str] = field(default_factory=Counter)
    past_traffic: list[str] = field(default_factory=list)
    """That of each step with calls."""

    @property
    def call_state(self):
        if self.traffic == "3 % fail":
            return "attention" if self.signed_percent == 1 else "good"
        states = {
            "15 % fail": "broken",
            "all refused": "broken",
            "all not found": "attention",
            "all declined": "attention",
        }
        states |= dict.fromkeys(("2 of 3 fail", "half refused", "most declined", "silent"), "unproven")
        return states.get(self.traffic, "good")

    @property
    def mark(self):
        is_check_broken = self.does_check_fail and self.does_check_run
        if self.call_state == "broken" or self.is_breaker_open or self.is_alert_firing or is_check_broken:
            return "broken"
        has_queue_trouble = self.do_messages_wait or not self.is_queue_read
        if self.call_state == "attention" or self.does_check_fail or self.does_test_fail or has_queue_trouble:
            return "attention"
        return "quiet"

    @property
    def works(self):
        """An older SDK can't tell a lost route from a working one."""
        return self.mark == "quiet" and self.call_state == "good" and self.traffic != "working, older SDK"

    @property
    def last_telling_state(self):
        """The gate remembers a failure until calls work. Unlike the pages, it takes two failures of three for one."""
        remembered = "unproven"
        for traffic in self.past_traffic:
            state = "broken" if traffic == "2 of 3 fail" else Place(self.signed_percent, traffic).call_state
            if state != "unproven" or remembered == "good":
                remembered = state
        return remembered

    def predict_gate(self, now):
        previous_hour = now.replace(minute=0, second=0) - timedelta(hours=1)
        gate = {
            "observed_errors": {"good": "passed", "unproven": "not_checked"}.get(self.last_telling_state, "failed"),
            "circuit_breakers": "failed" if self.is_breaker_open else "passed",
            "alerts": "failed" if self.is_alert_firing else "passed",
            "synthetic_checks": "passed" if self.does_check_run else "not_checked",
            "tests": "failed" if self.does_test_fail else "passed",
            "dead_letters": "passed" if self.is_queue_read else "not_checked",
        }
        if self.does_check_fail:
            gate["synthetic_checks"] = "failed"
        if any(at >= previous_hour for at in self.failed_messages):
            gate["dead_letters"] = "failed"
        return gate

    def predict_promises(self):
        """Return the kinds that fail. A signed error rate is about 30 days too, so the model only knows its present."""
        kinds = {"scenario"} if self.does_test_fail else set()
        if self.does_check_fail and self.does_check_run:
            kinds.add("synthetic_check")
        return kinds


class Story:
    """Takes each step in the registry, and notes it in the model."""

    def __init__(self, seed, company, monkeypatch):
        self.random, self.company = random.Random(seed), company
        self.now = self.started_at = timezone.now().replace(second=0, microsecond=0)
        signed_percent = (None, 1, 20)[seed % 3]
        scenarios = [{"title": title, "kind": "happy", "expected": "An order"} for title in ("One", "Two", "Three")]
        sections = {"sla": {"error_rate_percent": signed_percent}, "testing": {"scenarios": scenarios}}
        go_live(company, SLUG, build_document(build_contract("rest", "alpha", "beta"), **sections))
        # The gate then judges each environment alone.
        entries.save_environment(slug="production", name="Production", position=1, is_production=True, by=company.ada)
        monkeypatch.setattr(timezone, "now", lambda: self.now)
        self.integration = Integration.objects.get()
        self.revision = self.integration.revisions.get()
        self.environments = {environment.slug: environment for environment in Environment.objects.order_by("slug")}
        self.places = {slug: Place(signed_percent) for slug in self.environments}
        self.sources, self.services = {}, {}
        self.system = System.objects.get(slug="alpha")
        for slug, environment in self.environments.items():
            broker = letters.create_broker(environment)
            self.sources[slug] = letters.create_source(self.integration, broker, by=company.ada)
            _, secret = tokens.issue_service(name="a", system=self.system, environment=environment, by=company.ada)
            self.services[slug] = Client(headers={"Authorization": f"Bearer {secret}"})
            self.fire_alert(slug)
            self.recover(slug)
        self.browser = sign_in(company.ada)
        self.pipeline = make_token_client(tokens.issue_personal(name="CI", person=company.ann, by=company.ann)[1])

    def take_step(self):
        [step] = self.random.choices(list(STEPS), list(STEPS.values()))
        slug = self.random.choice(["production", "production", "staging"])
        self.now += STEP_TIME
        getattr(self, step)(slug)
        for own_slug, place in self.places.items():
            place.traffic = self.random.choice(list(TRAFFIC))
            if place.traffic != "silent":
                place.past_traffic.append(place.traffic)
            self.report(own_slug)
            self.run_check(own_slug)
            self.read_queue(own_slug)
        sampling.sample()
        storing.refresh()
        call_results.remember()

    def report(self, slug):
        """Like an SDK, first ask which counters the registry takes."""
        place = self.places[slug]
        names = ["calls", "failures", "refused"]
        if self.send(slug, {}).get("accepts_not_found") and place.traffic != "working, older SDK":
            names.append("not_found")
        place.totals.update(TRAFFIC[place.traffic])
        breaker = {"state": "open" if place.is_breaker_open else "closed", "since": self.now.isoformat()}
        counters = {name: place.totals[name] for name in names}
        if "not_found" in names:
            others = sum(place.totals[name] for name in ("failures", "refused", "not_found", "declined"))
            counters["succeeded"] = place.totals["calls"] - others
        self.send(slug, {SLUG: {"release": 1, "counters": {CONTRACT: counters}, "breakers": {CONTRACT: breaker}}})

    def send(self, slug, integrations):
        body = {"instance": "a", "sdk": "x", "started_at": self.started_at.isoformat(), "integrations": integrations}
        headers = {"X-Settings-Features": "refused-calls, not-found-calls"}
        response = self.services[slug].post("/api/v1/instances", body, "application/json", headers=headers)
        assert response.status_code == 200
        return response.json()

    def run_check(self, slug):
        place = self.places[slug]
        due_at = self.now + (STEP_TIME if place.does_check_run else -timedelta(hours=1))
        run: dict[str, Any] = {
            "outcome": "failed" if place.does_check_fail else "passed",
            "checked_at": due_at - STEP_TIME,
        }
        run["target_hash"] = checked_versions.hash_target(self.revision.record, CONTRACT, slug)
        run |= {"duration_ms": 5, "started_by": self.company.ada, "started_at": self.started_at, "due_at": due_at}
        place_fields: dict[str, Any] = {
            "integration": self.integration,
            "environment": self.environments[slug],
            "contract": CONTRACT,
        }
        SyntheticCheck.objects.update_or_create(**place_fields, defaults=run)

    def read_queue(self, slug):
        read_at = self.now if self.places[slug].is_queue_read else self.now - STEP_TIME
        DeadLetterSource.objects.filter(pk=self.sources[slug].pk).update(looked_at=read_at, read_through_at=read_at)

    def open_breaker(self, slug):
        self.places[slug].is_breaker_open = True

    def fire_alert(self, slug):
        if not self.places[slug].is_alert_firing:
            place = {"integration": self.integration, "environment": self.environments[slug], "fingerprint": slug}
            Alert.objects.create(**place, name="Slow", severity="high", started_at=self.now, seen_at=self.now)
        self.places[slug].is_alert_firing = True

    def fail_check(self, slug):
        self.places[slug].does_check_fail = True

    def miss_check(self, slug):
        self.places[slug].does_check_run = False
        self.places[slug].does_check_fail = self.random.choice([True, False])

    def fail_test(self, slug, outcome="failed"):
        outcomes = {"One": outcome, "Two": "passed", "Three": "passed"}
        results = [scenario_results.ReportedResult(*entry) for entry in outcomes.items()]
        scenario_results.report(self.integration, to_version(self.revision), results, by=self.system)
        for place in self.places.values():
            place.does_test_fail = outcome == "failed"

    def fail_message(self, slug):
        self.places[slug].failed_messages.append(self.now)
        self.places[slug].do_messages_wait = True
        letter = letters.create_letter(self.sources[slug])
        letter.group.last_at = self.now
        letter.group.save(update_fields=["last_at"])
        DeadLetterSource.objects.filter(pk=letter.source_id).update(open_since=self.now)

    def stop_reading(self, slug):
        self.places[slug].is_queue_read = False

    def recover(self, slug):
        place = self.places[slug]
        place.is_breaker_open = place.is_alert_firing = place.does_check_fail = place.do_messages_wait = False
        place.does_check_run = place.is_queue_read = True
        Alert.objects.filter(environment=self.environments[slug], ended_at=None).update(ended_at=self.now)
        self.fail_test(slug, "passed")
        keys = list(DeadLetter.objects.filter(source=self.sources[slug]).values_list("pk", flat=True))
        ledger.move_all(keys, "open", "archived", by=self.company.ada, reason="Done by hand", at=self.now)

    def compare(self, slug):
        """Yield each question, with its answer and that of the model."""
        place, query = self.places[slug], {"environment": slug}
        checks = self.pipeline.get(f"{API}/can-release", query).json()["checks"]
        gate = dict.fromkeys(SUBJECTS, "not_checked") | {check["name"]: check["state"] for check in checks}
        for subject, state in place.predict_gate(self.now).items():
            yield f"can-release {subject}", gate[subject], state
        promises = self.pipeline.get(f"{API}/promises", query).json()["items"]
        failed_kinds = {promise["kind"] for promise in promises if promise["state"] == "fails"}
        yield "promises", failed_kinds & {"scenario", "synthetic_check"}, place.predict_promises()
        if place.signed_percent and place.traffic in ("all refused", "all not found"):
            yield "service level", "service_level" in failed_kinds, True
        overview = self.browser.get(OVERVIEW, query)
        # Production's outage stands on the overview of each environment.
        if slug == "production" or self.places["production"].mark != "broken":
            yield "overview", read_mark(overview, ".outage, #problems [data-state=broken]", "#problems li"), place.mark
        yield "header works", bool(select(overview, "#current-status .is-good")), place.works
        all_passed = any("Test scenarios" in row for row in read(overview, "#promise-list [data-state=met]"))
        yield "all tests passed", all_passed, not place.does_test_fail
        problems = self.browser.get("/problems/", {} if slug == "production" else {"in": "others"})
        yield "problems", read_mark(problems, ".outage, .problem-rows [data-state=broken]", ROWS), place.mark
        if slug == "production":
            yield from self.compare_lists(place)

    def compare_lists(self, place):
        listed, system = self.browser.get("/integrations/"), self.browser.get("/systems/beta/")
        yield "list", read_mark(listed, "td .badge.is-outage", "td .badge.is-warn"), place.mark
        yield "system", read_mark(system, ".use-state.is-bad", ".use-state.is-warn"), place.mark
        words = read(system, ".use-state")
        yield "system works", "Works" in words, place.works
        for label in read(listed, "td .badge.is-outage, td .badge.is-warn"):
            yield "system has the list's word", label in words, True


def read_mark(page, broken, attention):
    if select(page, broken):
        return "broken"
    return "attention" if select(page, attention) else "quiet"


@pytest.mark.long("sweeps")
@pytest.mark.parametrize(
    "seed", [*range(3), *(pytest.param(seed, marks=pytest.mark.long("sweeps")) for seed in range(3, 12))]
)
def test_the_gate_the_api_and_the_pages_answer_as_the_model_does(ada, ann, zoe, monkeypatch, seed):
    story = Story(seed, Company(ada, ann, zoe), monkeypatch)
    disagreements = []
    for _ in range(12):
        story.take_step()
        for slug, place in story.places.items():
            for question, answer, expected in story.compare(slug):
                if answer != expected:
                    disagreements.append(f"{question}: {answer}, not {expected} | {place.traffic} | {slug} {place}")
    assert not disagreements, "\n".join(disagreements)
