"""The history of an integration's health, for charts."""

from datetime import UTC, datetime, timedelta
from decimal import Decimal

from django.contrib.postgres.fields import ArrayField
from django.db import models

from ..authoring.integrations import Integration
from ..catalog import Environment

RETENTION_BY_STEP = {60: timedelta(hours=2), 900: timedelta(hours=26), 7_200: timedelta(days=31)}
"""The lengths of intervals in seconds, and how long each is kept."""
BUDGET_WINDOW = timedelta(days=30)


def round_down(at: datetime, step_seconds: int) -> datetime:
    return datetime.fromtimestamp(at.timestamp() // step_seconds * step_seconds, UTC)


class HealthPoint(models.Model):
    """One interval of an integration in one environment, over all instances. Values that nothing reports are null."""

    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="+", db_index=False)
    environment = models.ForeignKey(Environment, on_delete=models.CASCADE, related_name="+", db_index=False)
    step_seconds = models.PositiveIntegerField()
    starts_at = models.DateTimeField()
    sampled_at = models.DateTimeField()
    """The last sample in the interval."""
    calls = models.PositiveBigIntegerField(null=True)
    failed = models.PositiveBigIntegerField(null=True)
    latency = ArrayField(models.BigIntegerField(), null=True)
    """As in `TrafficTotal`. Like `calls` and `failed`, a running total at `sampled_at`, with rejected calls."""
    month_calls = models.PositiveBigIntegerField(null=True)
    month_failed = models.PositiveBigIntegerField(null=True)
    """The calls of the 30 days before, for the error budget."""
    open_breakers = models.PositiveIntegerField(null=True)
    consumer_lag = models.PositiveBigIntegerField(null=True)
    dead_letters = models.PositiveBigIntegerField(null=True)
    """Like `open_breakers` and `consumer_lag`, the highest value among the interval's samples."""
    source = models.CharField(max_length=200, blank=True, db_default="")
    """The telemetry that the calls were read from. Empty for the reports of SDKs."""
    is_uncertain = models.BooleanField(default=False, db_default=False)
    """Whether calls may have failed that `failed` doesn't have."""

    class Meta:
        constraints = (
            models.UniqueConstraint(
                fields=("integration", "environment", "step_seconds", "starts_at"), name="health_point_once"
            ),
        )
        indexes = (models.Index(fields=("step_seconds", "starts_at"), name="health_point_by_age"),)

    def compute_budget_left(self, allowed_share: Decimal | None) -> int | None:
        """Return the percentage of the error budget that is left. It is negative if too many calls failed."""
        if not allowed_share or not self.month_calls or self.is_uncertain:
            return None
        return round(100 * (1 - Decimal(self.month_failed or 0) / self.month_calls / allowed_share))
