"""Compares what the registry says with the calls that were really made. It shares no calculation with the registry."""

import re
import time
from collections import defaultdict
from datetime import UTC, datetime

import pytest
from django.urls import reverse
from django.utils import timezone

from registry.models import Environment, Measurement
from registry.monitoring.gates import release_checks
from registry.monitoring.gates.checks import is_possible
from tests import telemetry
from tests.console.browsing import sign_in, text
from tests.monitoring.traffic.recording import ALWAYS_HEALTHY, GRPC_PROVIDERS, PHASES
from tests.monitoring.traffic.shop import FAILING_PROVIDERS

FIGURE = re.compile(r"(([\d.]+)( %)? of ([\d,]+) calls failed) in Production (?:on \d+ \w+ )?from (\S+) to (\S+) UTC")
CAUSES = {
    "failing": ("The service returned status 500.", "The service returned status UNIMPLEMENTED."),
    "hanging": ("Calls hit the read timeout of 500 ms.",) * 2,
    "gone": ("The service couldn't be reached.", "Its calls have stopped, while calls of the same consumer fail"),
}
"""How the stated cause of an outage must begin in each phase: first for HTTP, then for gRPC."""


class Judge:
    def __init__(self, recording, integrations, monkeypatch):
        self.recording = recording
        self.integrations = integrations
        self.monkeypatch = monkeypatch
        self.start_s = (time.time() // 86_400 - 1) * 86_400
        """The recording is played from a midnight on, so that the time of day is its own time."""
        self.minute = 0
        self.deviations = []
        telemetry.backdate_releases()

    def list_samples(self, *, every=1, until_minute=100):
        """With `every=4`, the targets are scraped once a minute."""
        by_series: dict[str, list[list[float]]] = defaultdict(list)
        for name, samples in self.recording["series"].items():
            by_series[re.sub(r',\w+=""', "", name)] += samples
        for name, samples in sorted(by_series.items()):
            for at_s, total in samples:
                if not at_s // 15 % every and at_s <= 60 * until_minute:
                    yield f"{name} {total} {self.start_s + at_s:.3f}"

    def read(self, minute):
        self.minute = minute
        now = datetime.fromtimestamp(self.start_s + 60 * minute - 5, UTC)
        self.monkeypatch.setattr(timezone, "now", lambda: now)
        telemetry.run_worker(now)

    def count(self, pair, from_s, to_s):
        calls = self.recording["calls"][pair[0]][self.recording["addresses"][pair[1]]]
        outcomes = [is_good for at_s, is_good in calls if from_s < at_s <= to_s]
        return len(outcomes), outcomes.count(False)

    def check_figure(self, pair):
        """Judge what `can-release` says, and return its figure, or "" if it has none."""
        integration = self.integrations[pair]
        production = Environment.objects.get(slug="production")
        checks = release_checks.check_release(integration, integration.in_force, production)
        [check] = [check for check in checks if check.name == "observed_errors"]
        place = (self.minute, pair, check.text)
        match = FIGURE.search(check.text)
        if match is None:
            recent_phases = {find_phase(self.minute - age)[0] for age in range(8)}
            assert pair[1] in {*GRPC_PROVIDERS} - {ALWAYS_HEALTHY} and "gone" in recent_phases, place
            assert check.state == "failed", place
            return ""
        sentence, number, is_percent, calls_text, *period = match.groups()
        calls = int(calls_text.replace(",", ""))
        percent = float(number) if is_percent else 100 * int(number) / calls
        true_calls, true_failures = self.count(pair, *map(parse_seconds, period))
        true_percent = 100 * true_failures / true_calls
        self.deviations.append((abs(percent - true_percent), 100 * abs(calls / true_calls - 1)))
        assert percent == pytest.approx(true_percent, abs=5), place
        assert calls == pytest.approx(true_calls, rel=0.1), place
        if not 2 < true_percent < 8:
            assert is_possible(checks) == (true_percent <= 2), place
        return sentence

    def check_pages(self, person, pairs):
        """Call this some minutes into a phase."""
        phase, first_minute = find_phase(self.minute)
        browser = sign_in(person)
        problems = browser.get("/problems/")
        outages = [card.outage for card in problems.context["cards"]]
        if phase == "healthy":
            assert outages == []
            return
        assert sorted(outage.system.slug for outage in outages) == FAILING_PROVIDERS
        other_problems = {row.name for row in problems.context["rows"]}
        assert other_problems <= self.list_possible_problems()
        for outage in outages:
            assert outage.causes[0].startswith(CAUSES[phase][outage.system.slug in GRPC_PROVIDERS]), outage
            if find_phase(first_minute)[0] == "healthy":
                assert outage.since.timestamp() - self.start_s == pytest.approx(60 * first_minute, abs=70)
        for pair in pairs:
            sentence = self.check_figure(pair) or "It isn't known how many calls failed"
            overview = text(browser.get(f"/integrations/{self.integrations[pair].slug}/?show=observed"))
            assert sentence in overview and sentence in text(problems) and "calls match" not in overview
            current_part = overview.partition("The settings against the measured calls")[0]
            # The signed availability is judged over 30 days, and says so.
            current_part = re.sub(r"[\d.]+ % (available|failed in 30 days|failed since)", "", current_part)
            # What was signed is no measurement.
            current_part = re.sub(r"signed: [\d.]+ %|In 30 days, [\d.]+ % of calls may fail", "", current_part)
            assert set(re.findall(r"[\d.]+ %", current_part)) == set(re.findall(r"[\d.]+ %", sentence))

    def list_possible_problems(self):
        """On a busy machine, some calls of the healthy provider really time out."""
        _, failures = self.count(("go", ALWAYS_HEALTHY), 0, 60 * self.minute)
        if failures:
            return {f"go-to-{ALWAYS_HEALTHY}"}
        return set()

    def check_chart(self, person, pair):
        """Judge the hour's chart, except in the minutes around a change."""
        url = reverse("chart-data", args=[self.integrations[pair].slug], query={"format": "json"})
        chart = sign_in(person).get(url).json()
        for minute in range(8, self.minute):
            if minute not in PHASES and minute - 1 not in PHASES:
                index = chart["times"].index(self.start_s + 60 * minute)
                calls, failures = self.count(pair, 60 * minute, 60 * minute + 60)
                assert chart["series"]["calls"][index] == pytest.approx(calls, rel=0.1), minute
                assert chart["series"]["error_percent"][index] == pytest.approx(100 * failures / calls, abs=5), minute

    def check_totals(self, first_minute):
        """Judge the summaries of the week. Calls without a provider's name are not among them."""
        for pair in self.integrations:
            summary = Measurement.objects.get(consumer=pair[0], provider=pair[1]).summary
            calls, failures = self.count(pair, 60 * (first_minute - 5), 60 * self.minute - 15)
            slow_calls = sum(count for low_ms, _, count in summary["buckets"] if low_ms >= 500)
            assert slow_calls < calls / 100, "a call without an answer is no latency"
            if pair[1] not in GRPC_PROVIDERS:
                assert (summary["calls"], summary["failed"]) == pytest.approx((calls, failures), rel=0.1), pair


def find_phase(minute):
    """Return the phase just before a minute, and the minute in which it began."""
    first_minute = max((start for start in PHASES if start < minute), default=0)
    return PHASES[first_minute], first_minute


def parse_seconds(time_of_day):
    hours, minutes, seconds = map(int, time_of_day.split(":"))
    return 3_600 * hours + 60 * minutes + seconds
