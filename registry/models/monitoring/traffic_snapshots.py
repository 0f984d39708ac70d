"""Earlier values of the traffic totals, from which the traffic of a period follows."""

from django.contrib.postgres.fields import ArrayField
from django.db import models

from ..live.instances import TrafficTotal


class TrafficSnapshot(models.Model):
    """The total of one contract at one time: every hour for two days, and every day for a month."""

    total = models.ForeignKey(TrafficTotal, on_delete=models.CASCADE, related_name="snapshots", db_index=False)
    at = models.DateTimeField()
    calls = models.PositiveBigIntegerField()
    failures = models.PositiveBigIntegerField()
    rejected = models.PositiveBigIntegerField()
    latency = ArrayField(models.BigIntegerField(), default=list)

    class Meta:
        constraints = (models.UniqueConstraint(fields=("total", "at"), name="traffic_snapshot_once"),)
        indexes = (models.Index(fields=("at",), name="traffic_snapshot_by_time"),)
