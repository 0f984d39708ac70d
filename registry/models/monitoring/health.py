"""The current readings of integrations: from the reports of SDKs as they arrive, or else from telemetry."""

from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Any, Self

from django.db import models
from django.db.models import Q, Value
from django.utils import timezone

from registry.telemetry import reported
from registry.telemetry.current import SDK, WINDOW_S, Doubt, Reading, add_up, choose_source

from ..authoring.integrations import REPORTING_WINDOW, Integration
from ..catalog import Environment
from ..releases.instances import IS_COUNTED_BREAKER, REPORT_EVERY_SECONDS
from ..sql import Sql
from .health_points import round_down

ALL_ENVIRONMENTS = "*"
SAMPLED_WITHIN = timedelta(seconds=150)
_ENVIRONMENTS = """
    SELECT id FROM registry_environment
    WHERE CASE {} WHEN '' THEN is_production WHEN '*' THEN true ELSE slug = {} END"""
_OWN_ROWS = "integration_id = asked.integration AND environment_id = ANY(asked.environments)"
SIGNED_PERCENT = """(
    SELECT (document #>> ARRAY['sla', 'error_rate_percent'])::float FROM registry_revision WHERE id = (
        SELECT revision_id FROM registry_release
        WHERE (integration_id, environment_id) = (place.integration_id, place.environment_id)
        ORDER BY number DESC LIMIT 1))"""
"""The error rate that is served at a row `place`. It reads the whole document, so only ask where calls fail."""
_HEALTH = f"""
    SELECT jsonb_build_object(
        'starts_s', extract(epoch FROM asked.starts_at),
        'observed', ARRAY(
            SELECT jsonb_build_array(environment_id, contract, extract(epoch FROM read_at), reading)
            FROM registry_observedreading WHERE {_OWN_ROWS}),
        'minutes', ARRAY(
            SELECT jsonb_build_array(
                environment_id, contract, extract(epoch FROM minute),
                calls, failures, rejected, timeouts, retries, refused, credential_failures, not_found, declined)
            FROM registry_trafficminute WHERE {_OWN_ROWS} AND minute >= asked.starts_at ORDER BY minute DESC),
        'reports', ARRAY(
            SELECT jsonb_build_array(
                environment_id, breaker.key, extract(epoch FROM max(reported_at)),
                count(*) FILTER (WHERE reported_at >= asked.reported_since AND {IS_COUNTED_BREAKER}),
                count(*) FILTER (WHERE reported_at >= asked.reported_since
                    AND breaker.value ->> 'state' IN ('open', 'half_open', 'forced_open')),
                min(coalesce(breaker.value ->> 'opened_at', breaker.value ->> 'since'))
                    FILTER (WHERE breaker.value ->> 'state' IN ('open', 'half_open', 'forced_open')),
                bool_or(reported_at >= asked.reported_since AND breaker.value ? 'caller_timeout_ms'),
                count(*) FILTER (WHERE reported_at >= asked.reported_since AND breaker.value ->> 'state' = 'half_open'))
            FROM registry_instancereport LEFT JOIN LATERAL jsonb_each(breakers) breaker ON true
            WHERE {_OWN_ROWS} AND reported_at >= least(asked.starts_at, asked.reported_since)
            GROUP BY environment_id, breaker.key),
        'signed_percents', ARRAY(
            SELECT jsonb_build_array(environment_id, {SIGNED_PERCENT}) FROM (
                SELECT integration_id, environment_id FROM registry_trafficminute
                WHERE {_OWN_ROWS} AND minute >= asked.starts_at AND failures + rejected > 0
                UNION SELECT integration_id, environment_id FROM registry_observedreading
                WHERE {_OWN_ROWS} AND reading ? 'failed') place))
    FROM (SELECT {{}}, ARRAY{{}}, {{}}::timestamptz, {{}}::timestamptz)
        AS asked (integration, environments, starts_at, reported_since)"""  # noqa: S608
Place = tuple[int, str]
"""The ID of an environment, and the name of a contract."""


class ObservedReading(models.Model):
    """What telemetry last showed about a contract in force."""

    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="+", db_index=False)
    environment = models.ForeignKey(Environment, on_delete=models.CASCADE, related_name="+", db_index=False)
    contract = models.CharField(max_length=100)
    read_at = models.DateTimeField()
    reading = models.JSONField()
    """Fields of a `registry.telemetry.current.Reading`."""
    concern = models.CharField(max_length=10, blank=True)
    """failing, unknown, some (calls fail), or empty if *Problems* needn't look at it."""

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("integration", "environment", "contract"), name="observed_reading_once"),
        )
        indexes = (models.Index(fields=("concern",), condition=~Q(concern=""), name="observed_reading_of_concern"),)


@dataclass(frozen=True, slots=True)
class Health:
    readings: list[Reading]
    """One for each contract and environment about which anything is known, the worst first."""

    @classmethod
    def parse(cls, selected: Mapping[str, Any]) -> Self:
        """Read the annotation `health` of `select_health`."""
        readings = _choose_readings(selected)
        signed_percents = dict(selected["signed_percents"])
        for (environment_id, contract), reading in readings.items():
            reading.signed_percent = signed_percents.get(environment_id)
            reading.environment_id, reading.contract = environment_id, contract
        by_name = [readings[place] for place in sorted(readings)]
        return cls(sorted(by_name, key=lambda reading: reading.rank, reverse=True))

    @property
    def total(self) -> Reading | None:
        # Contracts with the same pair in telemetry share their calls, which must only count once.
        distinct = {(reading.environment_id, reading.pair or reading.contract): reading for reading in self.readings}
        return add_up(list(distinct.values())) if distinct else None

    @property
    def headline(self) -> Reading | None:
        """The worst reading if it is failing, or else the total, so that healthy contracts can't hide a failing one."""
        if self.readings and self.readings[0].is_failing:
            return self.readings[0]
        return self.total


def _choose_readings(selected: Mapping[str, Any]) -> dict[Place, Reading]:
    """Return a reading for each place, from SDKs or telemetry. `_HEALTH` has the columns of the rows in `selected`."""
    # The first reports of the window have calls from before it, on average of half their interval.
    starts_s = selected["starts_s"] - REPORT_EVERY_SECONDS / 2
    observed_readings = _parse_observed(selected["observed"])
    readings = dict(observed_readings)
    reported_s: dict[int, float] = {}
    for environment_id, _, at_s, *_ in selected["reports"]:
        reported_s[environment_id] = max(at_s, reported_s.get(environment_id, 0))
    minutes_by_place = defaultdict(list)
    for environment_id, contract, *counts in selected["minutes"]:
        minutes_by_place[environment_id, contract].append(reported.Minute(*counts))
    for place, minutes in minutes_by_place.items():
        reading = reported.read_minutes(minutes, starts_s, reported_s.get(place[0], minutes[0].starts_s + 60))
        readings[place] = choose_source(reading, readings.get(place), sum(minute.retries for minute in minutes))
    for environment_id, contract, at_s, count, open_count, opened_at, ends_calls_early, half_open in selected[
        "reports"
    ]:
        if contract and count:
            place = environment_id, contract
            reading = readings.setdefault(place, reported.read_minutes((), starts_s, at_s))
            if ends_calls_early and reading.source == SDK and not reading.is_broken:
                has_success = reported.has_recent_success(minutes_by_place[place], at_s)
                reading = readings[place] = _question(reading, observed_readings.get(place), has_success=has_success)
            reading.breakers, reading.open_breakers = count, open_count
            if not reading.failed:
                reading.idle_breakers, reading.open_breakers = half_open, open_count - half_open
            if reading.open_breakers and not (reading.has_many_failures and reading.failing_since_s):
                reading.failing_since_s = min(datetime.fromisoformat(opened_at).timestamp(), at_s)
    return readings


def _question(reading: Reading, observed: Reading | None, *, has_success: bool) -> Reading:
    """Cross-check a healthy reading of an SDK, which doesn't count the calls that its service cancels early.

    Prefer telemetry if it shows an outage. Otherwise mark the reading as doubtful, unless a call succeeded recently.
    """
    if observed and observed.is_broken:
        return observed
    if has_success:
        return reading
    return replace(reading, doubt=Doubt.CANCELLED)


def _parse_observed(rows: list[Any]) -> dict[Place, Reading]:
    readings = {}
    for environment_id, contract, read_s, fields in rows:
        reading = Reading.parse(fields)
        is_counted = reading.calls or reading.doubt != Doubt.SAMPLED
        if is_counted and read_s < timezone.now().timestamp() - WINDOW_S:
            reading = reading.drop_counts(Doubt.UNREAD)
        readings[environment_id, contract] = reading
    return readings


def find_window_start() -> datetime:
    """Reports are added up by the minute, so the window begins with a whole one."""
    return round_down(timezone.now() - timedelta(seconds=WINDOW_S), 60)


def select_environment_ids(environment: str) -> Sql:
    """Select the environment with this slug, or else all production environments."""
    return Sql(_ENVIRONMENTS, Value(environment), Value(environment), output_field=models.IntegerField())


def select_health(environment: str = "") -> Sql:
    """Return an annotation of integrations, for `Health.parse`."""
    times = (find_window_start(), timezone.now() - REPORTING_WINDOW)
    return Sql(_HEALTH, "pk", select_environment_ids(environment), *times, output_field=models.JSONField())
