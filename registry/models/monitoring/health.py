"""The current health of integrations, from the last minutes of their history."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import timedelta
from itertools import pairwise
from typing import NamedTuple, Self

from django.contrib.postgres.fields import ArrayField
from django.db import models
from django.db.models import Value
from django.utils import timezone

from ..sql import Sql
from .alerts import REPEATED_WITHIN

WINDOW = timedelta(minutes=5)
CURRENT_WITHIN = timedelta(seconds=90)
FAILING_PERCENT = 5
OUTAGE_PERCENT = 10
_ENVIRONMENTS = "SELECT id FROM registry_environment WHERE CASE {} WHEN '' THEN is_production ELSE slug = {} END"
_SAMPLES = """ARRAY(
    SELECT ARRAY[environment_id, floor(extract(epoch FROM sampled_at))::bigint, calls, failed, open_breakers,
        dead_letters, (source <> '')::integer]
    FROM registry_healthpoint point
    WHERE point.integration_id = {} AND environment_id = ANY(ARRAY{}) AND step_seconds = 60 AND starts_at >= {}
    ORDER BY starts_at)"""
_FIRING_ALERTS = """
    SELECT count(*) FROM registry_alert alert
    WHERE alert.integration_id = {} AND ended_at IS NULL AND seen_at >= {}
        AND (environment_id IS NULL OR environment_id IN {})"""


class Sample(NamedTuple):
    """The last sample of one minute. `calls` and `failed` are running totals."""

    environment_id: int
    timestamp: int
    calls: int | None
    failed: int | None
    open_breakers: int | None
    dead_letters: int | None
    is_from_telemetry: bool

    def continues(self, earlier: Self) -> bool:
        """Whether the totals can be subtracted. SDKs and telemetry each have their own."""
        return self.is_from_telemetry == earlier.is_from_telemetry and (self.calls or 0) >= (earlier.calls or 0)


@dataclass(slots=True)
class Health:
    """What is known about the last minutes."""

    has_traffic: bool = False
    """Whether calls are counted. That takes two samples."""
    calls_per_minute: float = 0
    failures_per_minute: float = 0
    fails_now: bool = False
    """Whether calls still failed in the newest minute, or nothing says that they work again."""
    open_breakers: int = 0
    dead_letters: int = 0

    @classmethod
    def add_up(cls, rows: Iterable[Sequence[int | None]]) -> Self:
        """Add up samples, which come in the order of time. Environments without a current one are left out."""
        by_environment = defaultdict(list)
        for sample in map(Sample._make, rows):
            by_environment[sample.environment_id].append(sample)
        stale_before = (timezone.now() - CURRENT_WITHIN).timestamp()
        health = cls()
        for samples in by_environment.values():
            if samples[-1].timestamp >= stale_before:
                health.add(samples)
        return health

    def add(self, samples: Sequence[Sample]) -> None:
        """Add the samples of one environment."""
        newest = samples[-1]
        self.open_breakers += newest.open_breakers or 0
        self.dead_letters += newest.dead_letters or 0
        counted = [sample for sample in samples if sample.calls is not None]
        steps = [(earlier, later) for earlier, later in pairwise(counted) if later.continues(earlier)]
        minutes = sum(later.timestamp - earlier.timestamp for earlier, later in steps) / 60
        if not minutes or newest.timestamp - counted[-1].timestamp > CURRENT_WITHIN.total_seconds():
            return
        calls = [(later.calls or 0) - (earlier.calls or 0) for earlier, later in steps]
        failures = [(later.failed or 0) - (earlier.failed or 0) for earlier, later in steps]
        self.has_traffic = True
        self.calls_per_minute += sum(calls) / minutes
        self.failures_per_minute += max(sum(failures), 0) / minutes
        self.fails_now |= 100 * failures[-1] >= FAILING_PERCENT * calls[-1]

    @property
    def error_percent(self) -> float:
        return 100 * self.failures_per_minute / self.calls_per_minute if self.calls_per_minute else 0

    @property
    def is_outage(self) -> bool:
        return bool(self.open_breakers) or (self.fails_now and self.error_percent >= OUTAGE_PERCENT)

    @property
    def failure(self) -> str:
        """What fails, or an empty string."""
        if self.open_breakers:
            return "Breaker open"
        return f"{self.error_percent:.0f} % errors" if self.error_percent >= FAILING_PERCENT else ""


def select_health(environment: str = "") -> dict[str, Sql]:
    """Return annotations for integrations: the recent `samples`, and the number of `firing_alerts`.

    They cover the environment with this slug, or else all production environments.
    """
    now = timezone.now()
    environments = Sql(_ENVIRONMENTS, Value(environment), Value(environment), output_field=models.IntegerField())
    samples = ArrayField(ArrayField(models.BigIntegerField(null=True)))
    return {
        "samples": Sql(_SAMPLES, "pk", environments, now - WINDOW, output_field=samples),
        "firing_alerts": Sql(
            _FIRING_ALERTS, "pk", now - REPEATED_WITHIN, environments, output_field=models.IntegerField()
        ),
    }
