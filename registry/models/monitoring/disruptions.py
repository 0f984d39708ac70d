"""What the owners have been told is wrong in production. Rows name their subjects by keys, and block no deletion."""

from django.contrib.postgres.fields import ArrayField
from django.db import models


class DisruptionWatch(models.Model):
    """When one kind of disruption was last checked."""

    kind = models.CharField(max_length=30, unique=True)
    looked_at = models.DateTimeField()
    counts = models.JSONField(default=dict)
    """What the next check compares with, such as the number of dead letters of each source."""


class Disruption(models.Model):
    """A contract, check or queue, from its first failure until its owners have heard of its recovery."""

    kind = models.CharField(max_length=30)
    key = models.TextField()
    group = models.TextField()
    """The provider or the queue, in its environment."""
    outage_started_at = models.DateTimeField()
    """The rows of a group with the same start are one outage."""
    failed_at = models.DateTimeField()
    """When it was last seen failing."""
    calm_since = models.DateTimeField(null=True)
    has_recovered = models.BooleanField(default=False)
    is_backlog = models.BooleanField(default=False)
    """Whether it was already failing at the very first check of its kind. Nobody is notified then."""
    notified_ids = ArrayField(models.BigIntegerField(), default=list)
    """Its owners who know of the outage, and not yet of its end."""

    class Meta:
        constraints = (models.UniqueConstraint(fields=("kind", "key"), name="disruption_once"),)
