"""The made-up traffic of the demo's past, in the tables that the reports of its running services continue."""

import math
import random
from bisect import bisect_right
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from itertools import pairwise
from statistics import NormalDist

from django.db import transaction
from django.utils import timezone

from registry.delivery.reports import LATENCY_BUCKETS_MS
from registry.demo import letters, services
from registry.demo.dead_letters import INTEGRATION as LOYALTY
from registry.demo.services import LATENCY_SIGMA, Deployment, Incident, Traffic
from registry.models import HealthPoint, Person, Release, TrafficMinute, TrafficSnapshot, TrafficTotal
from registry.models.live.instances import TRAFFIC_RETENTION
from registry.models.monitoring.health_points import BUDGET_WINDOW, RETENTION_BY_STEP
from registry.services.monitoring import alerts, sampling

MAX_DRAWS = 200
"""Up to this many calls get a random latency each. More are spread by their expected shares."""


@dataclass(frozen=True, slots=True)
class Sample:
    """The running totals at one time, and the breakers that were open since the previous sample."""

    at: datetime
    calls: int = 0
    failures: int = 0
    latency: tuple[int, ...] = (0,) * (len(LATENCY_BUCKETS_MS) + 2)
    open_breakers: int = 0


@transaction.atomic
def load_past_traffic() -> None:
    if TrafficTotal.objects.exists():
        return
    by = Person.objects.get(username="ivy")
    now, incidents = timezone.now(), services.load_incidents()
    for deployment in services.load_deployments():
        for traffic in deployment.traffic:
            _load_contract(deployment, traffic, incidents, now)
    sampling.take_snapshot(at=now)
    alerts.receive([_build_alert(incident, now) for incident in incidents if incident.alert], by=by)


def _load_contract(deployment: Deployment, traffic: Traffic, incidents: list[Incident], now: datetime) -> None:
    releases = Release.objects.filter(integration__slug=traffic.integration, environment__slug=deployment.environment)
    first_release = releases.earliest("released_at")
    is_production = deployment.environment == "production"
    own_incidents = [
        incident for incident in incidents if is_production and incident.integration == traffic.integration
    ]
    times = _list_sample_times(max(first_release.released_at, now - 2 * BUDGET_WINDOW), now)
    samples = _simulate(deployment, traffic, own_incidents, times)
    last = samples[-1]
    total = TrafficTotal.objects.create(
        integration_id=first_release.integration_id,
        environment_id=first_release.environment_id,
        contract=traffic.contract,
        calls=last.calls,
        failures=last.failures,
        attempts=last.calls,
        failed_attempts=last.failures,
        latency=list(last.latency),
    )
    has_letters = is_production and traffic.integration == LOYALTY
    failure_times = [letter.died_at for letter in letters.generate_letters(now)] if has_letters else None
    HealthPoint.objects.bulk_create(_build_points(total, samples, failure_times))
    TrafficSnapshot.objects.bulk_create(_iter_snapshots(total, samples))
    TrafficMinute.objects.bulk_create(_iter_minutes(total, samples))


def _list_sample_times(start: datetime, now: datetime) -> list[datetime]:
    """Return the end of every interval that a chart shows, and of the longest intervals before those."""
    times = {start, now}
    for step_seconds, retention in RETENTION_BY_STEP.items():
        at = _round_down(now, step_seconds)
        oldest = start if retention > BUDGET_WINDOW else max(start, now - retention)
        while at > oldest:
            times.add(at)
            at -= timedelta(seconds=step_seconds)
    return sorted(times)


def _round_down(at: datetime, step_seconds: int) -> datetime:
    return datetime.fromtimestamp(at.timestamp() // step_seconds * step_seconds, UTC)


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


def _build_points(
    total: TrafficTotal, samples: list[Sample], failure_times: list[datetime] | None
) -> list[HealthPoint]:
    times = [sample.at for sample in samples]
    points: dict[tuple[int, datetime], HealthPoint] = {}
    for sample in samples[1:]:
        month_ago = samples[max(bisect_right(times, sample.at - BUDGET_WINDOW) - 1, 0)]
        # A sample at the end of an interval still belongs to it.
        sampled_at = sample.at - timedelta(microseconds=1)
        for step_seconds, retention in RETENTION_BY_STEP.items():
            starts_at = _round_down(sampled_at, step_seconds)
            if starts_at < times[-1] - retention:
                continue
            earlier = points.get((step_seconds, starts_at))
            points[step_seconds, starts_at] = HealthPoint(
                integration_id=total.integration_id,
                environment_id=total.environment_id,
                step_seconds=step_seconds,
                starts_at=starts_at,
                sampled_at=sampled_at,
                calls=sample.calls,
                failed=sample.failures,
                latency=list(sample.latency),
                month_calls=sample.calls - month_ago.calls,
                month_failed=sample.failures - month_ago.failures,
                open_breakers=max(sample.open_breakers, (earlier and earlier.open_breakers) or 0),
                consumer_lag=None if failure_times is None else 0,
                dead_letters=None if failure_times is None else bisect_right(failure_times, sample.at),
            )
    return list(points.values())


def _iter_snapshots(total: TrafficTotal, samples: list[Sample]) -> Iterator[TrafficSnapshot]:
    oldest = samples[-1].at - BUDGET_WINDOW - timedelta(days=1)
    for sample in samples:
        if sample.at >= oldest and sample.at == _round_down(sample.at, 3_600):
            yield TrafficSnapshot(
                total=total,
                at=sample.at,
                calls=sample.calls,
                failures=sample.failures,
                rejected=0,
                latency=list(sample.latency),
            )


def _iter_minutes(total: TrafficTotal, samples: list[Sample]) -> Iterator[TrafficMinute]:
    for previous, sample in pairwise(samples):
        if previous.at >= samples[-1].at - TRAFFIC_RETENTION:
            yield TrafficMinute(
                integration_id=total.integration_id,
                environment_id=total.environment_id,
                contract=total.contract,
                minute=previous.at,
                calls=sample.calls - previous.calls,
                failures=sample.failures - previous.failures,
            )


def _build_alert(incident: Incident, now: datetime) -> alerts.AlertReport:
    began_at, ended_at = _find_period(incident, now)
    return alerts.AlertReport(
        integration=incident.integration,
        environment="production",
        fingerprint=f"demo-{incident.hours_ago}",
        name=incident.alert,
        severity="critical" if incident.opens_breakers else "high",
        summary="Demo data",
        started_at=began_at,
        ended_at=ended_at,
    )
