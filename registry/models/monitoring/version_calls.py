"""How the calls of each version went. `registry.monitoring.call_results` judges and remembers them."""

from django.db import models

from ..authoring.integrations import Integration
from ..catalog import Environment

KEY = ("integration", "environment", "contract", "release_number", "revision_number")


class CallsOfVersion(models.Model):
    """The calls of one contract that were made with one release."""

    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="+", db_index=False)
    environment = models.ForeignKey(Environment, on_delete=models.CASCADE, related_name="+", db_index=False)
    contract = models.CharField(max_length=300)
    release_number = models.PositiveBigIntegerField()
    """0 if the caller names none."""
    revision_number = models.PositiveIntegerField()
    """0 unless all of them were made with that version's values. An override or a release in between rules that out."""
    has_called_url = models.BooleanField(default=False)
    """False if all callers have reported that they call another URL than the signed one."""

    class Meta:
        abstract = True


class VersionMinute(CallsOfVersion):
    """The counters of a `TrafficMinute`, apart for each version. Deleted some minutes after they were judged."""

    minute = models.DateTimeField()
    called_at = models.DateTimeField()
    """When the last of them was reported."""
    calls = models.PositiveBigIntegerField()
    failures = models.PositiveBigIntegerField()
    retries = models.PositiveBigIntegerField()
    rejected = models.PositiveBigIntegerField()
    timeouts = models.PositiveBigIntegerField()
    refused = models.PositiveBigIntegerField(null=True)
    not_found = models.PositiveBigIntegerField(null=True)
    declined = models.PositiveBigIntegerField(null=True)
    credential_failures = models.PositiveBigIntegerField()

    class Meta:
        constraints = (models.UniqueConstraint(fields=(*KEY, "minute"), name="version_minute_once"),)


class CallResult(CallsOfVersion):
    """Whether the calls of one version last worked or failed. Silence changes nothing, so the row is kept."""

    judged_until = models.DateTimeField(null=True)
    """The last `VersionMinute` that it includes."""
    found_at = models.DateTimeField()
    """When the calls of `reading` were reported, or when its telemetry was last the current reading."""
    works = models.BooleanField(null=True)
    """Null if the last calls show neither, and none has failed since they worked."""
    has_worked = models.BooleanField(default=False)
    reading = models.JSONField(default=dict)
    """The `registry.telemetry.current.Reading` that showed it."""

    class Meta:
        constraints = (models.UniqueConstraint(fields=KEY, name="call_result_once"),)
