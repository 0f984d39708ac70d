"""The files that have arrived, as a job has reported them or a folder check has seen them."""

from django.db import models

from ..authoring.integrations import Integration
from ..catalog import Environment
from ..checks import both_or_neither


class FileFeed(models.Model):
    """A contract's files in one environment, and since when a missing one would be noticed."""

    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="+", db_index=False)
    environment = models.ForeignKey(Environment, on_delete=models.CASCADE, related_name="+")
    contract = models.CharField(max_length=100)
    reported_since = models.DateTimeField(null=True)
    listed_since = models.DateTimeField(null=True)
    listed_at = models.DateTimeField(null=True)
    """When the last complete listing of the folder began."""
    folder_hash = models.CharField(max_length=64, blank=True)
    """The hash of that folder's address and of the pattern of names."""

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("integration", "environment", "contract"), name="file_feed_once"),
            models.CheckConstraint(condition=both_or_neither("listed_since", "listed_at"), name="file_feed_listing"),
        )


class FileDelivery(models.Model):
    feed = models.ForeignKey(FileFeed, on_delete=models.CASCADE, related_name="deliveries", db_index=False)
    name = models.CharField(max_length=300, blank=True)
    stated_at = models.DateTimeField()
    """The time that the job or the folder gave."""
    arrived_at = models.DateTimeField()
    source = models.CharField(max_length=100)
    """The slug of the reporting system, or "Folder check"."""

    class Meta:
        constraints = (models.UniqueConstraint(fields=("feed", "stated_at", "name"), name="file_delivery_once"),)
        indexes = (models.Index(fields=("feed", "arrived_at"), name="file_delivery_by_time"),)
