"""How close each environment is to raising an alert, by the tables from which the registry exports its metrics."""

from collections.abc import Callable, Iterator
from datetime import timedelta
from functools import partial
from itertools import zip_longest

from django.utils import timezone

from registry.design.alerts.listing import Alert
from registry.design.alerts.signals import (
    LATENCY_BUCKETS_MS,
    MISSING_FILE,
    REFUSED_CALLS,
    SIGNALS,
    SYNTHETIC_CHECK,
    Signal,
)
from registry.models import FileFeed, HealthPoint, Integration, SyntheticCheck, TrafficTotal, sql
from registry.models.monitoring import history
from registry.models.monitoring.health import ALL_ENVIRONMENTS, Health, select_health
from registry.services.file_deliveries.metric import iter_samples
from registry.services.monitoring.waiting_letters import WAITING
from registry.telemetry.current import SDK, WINDOW_S, Reading
from registry.telemetry.percentiles import estimate_percentile

Levels = Iterator[tuple[int, float]]
"""IDs of environments, each with REACHED, NEAR or 0."""
REACHED, NEAR = 1.0, 0.5
_DEAD_LETTERS = f"""
    SELECT environment_id, coalesce(sum({WAITING}), 0) FROM registry_deadlettersource source
    JOIN registry_broker broker ON broker.id = broker_id
    WHERE integration_id = %(key)s AND source.is_active AND broker.is_active GROUP BY 1"""  # noqa: S608
_LAG = """
    SELECT environment_id, coalesce(sum(messages), 0) FROM registry_consumerlag lag
    JOIN registry_broker broker ON broker.id = broker_id
    JOIN registry_indexedtopic topic ON topic.name = lag.topic AND topic.broker = broker.slug
        AND consumer_group = ANY(consumer_groups)
    WHERE revision_id = (SELECT in_force_id FROM registry_integration WHERE id = %(key)s) GROUP BY 1"""


def measure(integration_id: int, alert: Alert) -> Levels:
    """Yield nothing for an alert that the trouble of another environment can't raise."""
    is_about_excess = alert.condition == "above" or alert.signal.most == 1
    if alert.signal in MEASURES and is_about_excess:
        yield from MEASURES[alert.signal](integration_id, alert)


def _compare(amount: float, alert: Alert) -> float:
    if amount > alert.threshold:
        return REACHED
    return NEAR if amount > alert.threshold / 2 else 0


def _measure_readings(rate: Callable[[Reading, Alert], float], integration_id: int, alert: Alert) -> Levels:
    [selected] = Integration.objects.filter(pk=integration_id).values_list(select_health(ALL_ENVIRONMENTS)).get()
    for reading in Health.parse(selected, counts_idle_breakers=True).readings:
        yield reading.environment_id, rate(reading, alert)


def _rate_breaker(reading: Reading, alert: Alert) -> float:
    if reading.open_breakers:
        return REACHED
    # It may have closed while its alert was on the way.
    return NEAR if reading.rejected or reading.has_many_failures else 0


def _rate_failures(reading: Reading, alert: Alert) -> float:
    level = _compare(reading.share * (1 if alert.is_about_budget else 100), alert)
    return level if reading.has_enough_failures else min(level, NEAR)


def _rate_refusals(reading: Reading, alert: Alert) -> float:
    return _compare(100 * (reading.refused or 0) / max(reading.calls, 1), alert)


def _rate_requests(reading: Reading, alert: Alert) -> float:
    return _compare(reading.calls_per_minute, alert)


def _measure_latency(integration_id: int, alert: Alert) -> Levels:
    """The last point of the history can be older than the alert, so SDKs' calls are counted up to their totals."""
    start = timezone.now() - timedelta(seconds=WINDOW_S)
    observed = history.load_calls(integration_id, start, timezone.now())
    buckets = {key: calls.buckets for key, calls in observed.items() if calls and calls.source != SDK}
    totals = TrafficTotal.objects.filter(integration=integration_id).exclude(environment__in=list(buckets))
    points = HealthPoint.objects.filter(integration=integration_id, source="", sampled_at__lte=start, calls__gt=0)
    for key in {total.environment_id for total in totals}:
        before = points.filter(environment=key).order_by("sampled_at").values_list("latency", flat=True).last()
        own = [total.latency for total in totals if total.environment_id == key]
        columns = zip_longest(before or (), *own, fillvalue=0)
        buckets[key] = [max(sum(counts) - earlier, 0) for earlier, *counts in columns][:-1]
    for key, counts in buckets.items():
        if p99 := estimate_percentile(LATENCY_BUCKETS_MS, counts, 99):
            yield key, _compare(p99.high, alert)


def _measure_messages(statement: str, integration_id: int, alert: Alert) -> Levels:
    for environment_id, count in sql.select(statement, key=integration_id):
        yield environment_id, _compare(count, alert)


def _measure_checks(integration_id: int, alert: Alert) -> Levels:
    for check in SyntheticCheck.objects.running().filter(integration=integration_id):
        yield check.environment_id, REACHED if check.outcome == SyntheticCheck.Outcome.FAILED else 0


def _measure_files(integration_id: int, alert: Alert) -> Levels:
    for feed, is_missing in iter_samples(FileFeed.objects.filter(integration=integration_id)):
        yield feed.environment_id, REACHED if is_missing else 0


MEASURES: dict[Signal, Callable[[int, Alert], Levels]] = {
    SIGNALS["requests_total"]: partial(_measure_readings, _rate_requests),
    SIGNALS["error_rate"]: partial(_measure_readings, _rate_failures),
    SIGNALS["latency_p99_ms"]: _measure_latency,
    SIGNALS["circuit_open"]: partial(_measure_readings, _rate_breaker),
    SIGNALS["dlq_depth"]: partial(_measure_messages, _DEAD_LETTERS),
    SIGNALS["consumer_lag"]: partial(_measure_messages, _LAG),
    REFUSED_CALLS: partial(_measure_readings, _rate_refusals),
    SYNTHETIC_CHECK: _measure_checks,
    MISSING_FILE: _measure_files,
}
