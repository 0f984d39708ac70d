"""The made-up traffic of the demo's past, which the reports of its running services continue."""

import math
import random
from bisect import bisect_right
from dataclasses import replace
from datetime import datetime, timedelta
from itertools import pairwise
from statistics import NormalDist

from django.db import transaction
from django.utils import timezone

from registry.delivery.reports import LATENCY_BUCKETS_MS
from registry.demo import letters, services
from registry.demo.dead_letters import INTEGRATION as LOYALTY
from registry.demo.results import load_test_results
from registry.demo.services import LATENCY_SIGMA, Deployment, Incident, Traffic
from registry.models import Person, Release
from registry.models.monitoring.health_points import BUDGET_WINDOW, RETENTION_BY_STEP, round_down
from registry.monitoring import alerts, backfill, sampling
from registry.monitoring.backfill import Sample

RETRIES_PER_FAILURE = 3
MAX_DRAWS = 200
"""Up to this many calls get a random latency each. More are spread by their expected shares."""


@transaction.atomic
def load_past_traffic() -> None:
    if backfill.has_reported_calls():
        return
    by = Person.objects.get(username="ivy")
    now, incidents = timezone.now(), services.load_incidents()
    for deployment in services.load_deployments():
        for traffic in deployment.traffic:
            _load_contract(deployment, traffic, incidents, now)
    sampling.take_snapshot(at=now)
    alerts.receive([_build_alert(incident, now) for incident in incidents if incident.alert], by=by)
    load_test_results()


def _load_contract(deployment: Deployment, traffic: Traffic, incidents: list[Incident], now: datetime) -> None:
    releases = Release.objects.filter(integration__slug=traffic.integration, environment__slug=deployment.environment)
    first_release = releases.earliest("released_at")
    is_production = deployment.environment == "production"
    own_incidents = [
        incident for incident in incidents if is_production and incident.integration == traffic.integration
    ]
    times = _list_sample_times(max(first_release.released_at, now - 2 * BUDGET_WINDOW), now)
    samples = _simulate(deployment, traffic, own_incidents, times)
    if first_release.settings["contracts"][traffic.contract].get("retry", {}).get("max_retries"):
        samples = [replace(sample, retries=RETRIES_PER_FAILURE * sample.failures) for sample in samples]
    has_letters = is_production and traffic.integration == LOYALTY
    failure_times = [letter.died_at for letter in letters.generate_letters(now)] if has_letters else None
    backfill.store(first_release, traffic.contract, samples, failure_times)


def _list_sample_times(start: datetime, now: datetime) -> list[datetime]:
    """Return the end of every interval that a chart shows, and of the longest intervals before those."""
    times = {start, now}
    for step_seconds, retention in RETENTION_BY_STEP.items():
        at = round_down(now, step_seconds)
        oldest = start if retention > BUDGET_WINDOW else max(start, now - retention)
        while at > oldest:
            times.add(at)
            at -= timedelta(seconds=step_seconds)
    return sorted(times)


def _simulate(
    deployment: Deployment, traffic: Traffic, incidents: list[Incident], times: list[datetime]
) -> list[Sample]:
    rng = random.Random(f"{deployment.key}/{traffic.contract}")  # noqa: S311 - made-up traffic
    samples = [Sample(times[0])]
    for start, end in pairwise(times):
        rate = services.compute_rate(traffic, start + (end - start) / 2) * deployment.instance_count
        calls = _round_randomly(rate * (end - start) / timedelta(minutes=1) * rng.uniform(0.94, 1.06), rng)
        sample = replace(samples[-1], at=end, open_breakers=0)
        for incident in incidents:
            began_at, ended_at = _find_period(incident, times[-1])
            share = (min(end, ended_at) - max(start, began_at)) / (end - start)
            if share <= 0:
                continue
            affected_calls = round(calls * share)
            calls -= affected_calls
            sample = _add_calls(
                sample, affected_calls, incident.failure_share, traffic.median_ms * incident.slowdown, rng
            )
            sample = replace(sample, open_breakers=deployment.instance_count if incident.opens_breakers else 0)
        samples.append(
            _add_calls(sample, calls, traffic.failure_share, traffic.median_ms * rng.uniform(0.93, 1.07), rng)
        )
    return samples


def _find_period(incident: Incident, now: datetime) -> tuple[datetime, datetime]:
    began_at = now - timedelta(hours=incident.hours_ago)
    return began_at, began_at + timedelta(minutes=incident.minutes)


def _round_randomly(number: float, rng: random.Random) -> int:
    return math.floor(number + rng.random())


def _add_calls(sample: Sample, calls: int, failure_share: float, median_ms: float, rng: random.Random) -> Sample:
    """Return the totals with further calls, whose latencies are log-normal. `latency` ends with their sum."""
    distribution = NormalDist(math.log(median_ms), LATENCY_SIGMA)
    shares_below = [*(distribution.cdf(math.log(limit)) for limit in LATENCY_BUCKETS_MS), 1.0]
    if calls <= MAX_DRAWS:
        draws = sorted(rng.random() for _ in range(calls))
        calls_below = [bisect_right(draws, share) for share in shares_below]
    else:
        calls_below = [round(calls * share) for share in shares_below]
    buckets = [upper - lower for lower, upper in pairwise([0, *calls_below])]
    duration_ms = round(calls * median_ms * math.exp(LATENCY_SIGMA**2 / 2))
    return replace(
        sample,
        calls=sample.calls + calls,
        failures=sample.failures + _round_randomly(calls * failure_share, rng),
        latency=tuple(old + new for old, new in zip(sample.latency, [*buckets, duration_ms], strict=True)),
    )


def _build_alert(incident: Incident, now: datetime) -> alerts.AlertReport:
    began_at, ended_at = _find_period(incident, now)
    return alerts.AlertReport(
        integration=incident.integration,
        environment="production",
        fingerprint=f"demo-{incident.hours_ago}",
        name=incident.alert,
        severity="critical" if incident.opens_breakers else "high",
        summary=incident.alert,
        started_at=began_at,
        ended_at=ended_at,
    )
