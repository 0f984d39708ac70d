"""Continues the health history with the calls that telemetry has, where it is the chosen source.

A point of the history holds running totals, and exists once for each step: the length of its interval in seconds.
"""

import json
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from typing import Any

from django.db import connection

from registry.delivery.reports import LATENCY_BUCKETS_MS
from registry.models import Environment, Measurement
from registry.models.monitoring.health_points import BUDGET_WINDOW, RETENTION_BY_STEP
from registry.monitoring.sampling import find_observed_steps
from registry.telemetry.instrumentation import LABELS
from registry.telemetry.readings import PairReading
from registry.telemetry.summary import MAX_UNKNOWN_SHARE, Summary

_CONTINUE = """
    INSERT INTO registry_healthpoint AS point (
        integration_id, environment_id, step_seconds, starts_at, sampled_at, source, calls, failed, latency,
        month_calls, month_failed, is_uncertain
    )
    SELECT growth.integration_id, %(environment)s, step, date_bin(step * interval '1 second', %(now)s, 'epoch'),
        %(now)s, growth.source, total.calls, total.failed, total.latency,
        greatest(total.calls - coalesce(before.calls, last.calls - last.month_calls, 0), 0),
        greatest(total.failed - coalesce(before.failed, last.failed - last.month_failed, 0), 0),
        growth.is_uncertain
    FROM jsonb_to_recordset(%(growths)s::jsonb)
        AS growth (integration_id bigint, source text, calls bigint, failed bigint, latency bigint[],
            is_uncertain bool, steps integer[])
    LEFT JOIN LATERAL (
        SELECT * FROM registry_healthpoint WHERE integration_id = growth.integration_id
        AND environment_id = %(environment)s AND step_seconds = %(longest)s AND source <> ''
        ORDER BY starts_at DESC LIMIT 1
    ) last ON true
    LEFT JOIN LATERAL (
        SELECT * FROM registry_healthpoint WHERE integration_id = growth.integration_id
        AND environment_id = %(environment)s AND step_seconds = %(longest)s AND source <> ''
        AND starts_at <= %(month_ago)s ORDER BY starts_at DESC LIMIT 1
    ) before ON true
    CROSS JOIN LATERAL (
        SELECT growth.calls + coalesce(last.calls, 0) AS calls, growth.failed + coalesce(last.failed, 0) AS failed,
            ARRAY(
                SELECT new + coalesce(old, 0)
                FROM unnest(growth.latency, last.latency) WITH ORDINALITY AS bucket (new, old, position)
                ORDER BY position
            ) AS latency
    ) total
    CROSS JOIN unnest(growth.steps) step
    ORDER BY 1, 2, 3
    ON CONFLICT (integration_id, environment_id, step_seconds, starts_at) DO UPDATE SET
        sampled_at = excluded.sampled_at, source = excluded.source, calls = excluded.calls, failed = excluded.failed,
        latency = excluded.latency, month_calls = excluded.month_calls, month_failed = excluded.month_failed,
        is_uncertain = point.is_uncertain OR excluded.is_uncertain
"""
_NO_COUNTS = (0,) * (len(LATENCY_BUCKETS_MS) + 3)
"""The calls, the failures, and the latency buckets, of which the last has no limit."""


class Growth:
    """The calls that one reading adds to the integrations of an environment."""

    def __init__(self, environment: Environment, now: datetime) -> None:
        self.environment_id = environment.pk
        self.now = now
        self.counts: dict[int, tuple[int, ...]] = {}
        self.sources: dict[int, set[str]] = defaultdict(set)
        self.uncertain_ids: set[int] = set()
        self.integrations: dict[tuple[str, str, str], int] = {}
        self.steps = find_observed_steps(environment, now)
        measurements = Measurement.objects.filter(environment=environment, integration__isnull=False)
        for integration_id, parts in measurements.values_list("integration", "counted_parts"):
            for source, selectors in parts.items():
                self.integrations |= {(source, client, server): integration_id for _, client, _, server in selectors}

    @contextmanager
    def track(self, key: tuple[str, str, str], summary: Summary, pair: PairReading) -> Iterator[None]:
        """Count what is added to a pair's summary. Its totals are rounded, so that fractions of calls add up."""
        integration_id = self.integrations.get(key)
        if integration_id is None:
            yield
            return
        if pair.shares_nameless_method or pair.step.unknown > MAX_UNKNOWN_SHARE * pair.step.calls:
            self.uncertain_ids.add(integration_id)
        before = _count(summary)
        yield
        columns = zip(self.counts.get(integration_id, _NO_COUNTS), _count(summary), before, strict=True)
        self.counts[integration_id] = tuple(total + new - old for total, new, old in columns)
        self.sources[integration_id].add(LABELS[key[0]])

    def store(self) -> None:
        if not self.counts:
            return
        growths = [
            {
                "integration_id": key,
                "source": ", ".join(sorted(self.sources[key])),
                "calls": calls,
                "failed": failed,
                "latency": latency,
                "is_uncertain": key in self.uncertain_ids,
                "steps": self.steps.get(key, list(RETENTION_BY_STEP)),
            }
            for key, (calls, failed, *latency) in self.counts.items()
        ]
        params: dict[str, Any] = {"environment": self.environment_id, "now": self.now}
        params |= {"month_ago": self.now - BUDGET_WINDOW, "longest": max(RETENTION_BY_STEP)}
        with connection.cursor() as cursor:
            cursor.execute(_CONTINUE, params | {"growths": json.dumps(growths)})


def _count(summary: Summary) -> tuple[int, ...]:
    # Rounded as when they are stored, so that the next reading starts from the same numbers.
    buckets = {limits: round(calls, 3) for limits, calls in summary.buckets.items()}
    stored = Summary(round(summary.calls, 3), round(summary.failed, 3), buckets)
    return round(stored.calls), round(stored.failed), *stored.count_in_buckets(LATENCY_BUCKETS_MS)
