"""The calls that SDKs report."""

from django.contrib.postgres.fields import ArrayField
from django.db import models

from ..authoring.integrations import Integration
from ..catalog import Environment, System


class ProcessTotal(models.Model):
    """The totals that one process last reported about one integration, as in `InstanceReport`."""

    instance_id = models.BigIntegerField()
    """No foreign key: these rows are pruned by their own age, and not with their instance."""
    started_at = models.DateTimeField()
    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="+")
    reported_at = models.DateTimeField()
    release_number = models.PositiveBigIntegerField(null=True)
    counters = models.JSONField()
    shares = models.JSONField()
    last_calls = models.JSONField(default=dict, db_default={})
    """What its last report added, by contract: the number of calls, and how many of them failed or were rejected."""
    messages = models.JSONField(default=list, db_default=[])
    postponements = models.JSONField(default=list, db_default=[])
    """For both, see `registry.delivery.message_store`."""

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("instance_id", "started_at", "integration"), name="total_once_per_process"),
        )


class TrafficMinute(models.Model):
    """The calls of one contract in one minute, summed over all instances. Used for charts, deleted after two hours."""

    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="traffic")
    environment = models.ForeignKey(Environment, on_delete=models.CASCADE, related_name="+")
    contract = models.CharField(max_length=300)
    minute = models.DateTimeField()
    calls = models.PositiveBigIntegerField(default=0)
    failures = models.PositiveBigIntegerField(default=0)
    retries = models.PositiveBigIntegerField(default=0)
    rejected = models.PositiveBigIntegerField(default=0)
    timeouts = models.PositiveBigIntegerField(default=0)
    refused = models.PositiveBigIntegerField(null=True)
    """Null if no instance counts the answers 401, 403 and 429."""
    credential_failures = models.PositiveBigIntegerField(default=0, db_default=0)
    """The failures that weren't sent. An SDK may name their cause a report later, so they can exceed `failures`."""
    not_found = models.PositiveBigIntegerField(null=True)
    """Null if no instance counts the answer 404."""
    declined = models.PositiveBigIntegerField(null=True)
    """The calls that are nothing of these, and no successes. Null if no instance counts successes.

    Unlike successes, these add up over instances of which only some count them.
    """

    class Meta:
        constraints = (
            models.UniqueConstraint(
                fields=("integration", "environment", "contract", "minute"), name="traffic_once_per_minute"
            ),
        )
        indexes = (models.Index(fields=("minute",), name="traffic_by_minute"),)


class DayOfCalls(models.Model):
    """The calls of one contract on one day in UTC, summed over all instances. Deleted after a week."""

    environment = models.ForeignKey(Environment, on_delete=models.CASCADE, related_name="+")
    contract = models.CharField(max_length=300)
    day = models.DateField()
    calls = models.PositiveBigIntegerField(default=0)
    failures = models.PositiveBigIntegerField(default=0)
    retries = models.PositiveBigIntegerField(default=0)
    timeouts = models.PositiveBigIntegerField(default=0)
    latency = ArrayField(models.BigIntegerField(), default=list)
    """As in `TrafficTotal`, but only from clients that don't report whole calls."""
    whole_calls = models.PositiveBigIntegerField(default=0, db_default=0)
    """The calls of the other clients. The next fields are about those, as in `registry.delivery.reports.WholeCalls`."""
    success_latency = ArrayField(models.BigIntegerField(), default=list, db_default=[])
    failure_latency = ArrayField(models.BigIntegerField(), default=list, db_default=[])
    slowest_success_ms = models.PositiveBigIntegerField(default=0, db_default=0)
    longest_open_ms = models.PositiveBigIntegerField(default=0, db_default=0)
    rescued = models.PositiveBigIntegerField(default=0, db_default=0)
    cancelled = models.PositiveBigIntegerField(default=0, db_default=0)
    own_timeout_ms = models.PositiveBigIntegerField(null=True)
    first_minute = models.DateTimeField()
    last_minute = models.DateTimeField()
    active_minutes = models.PositiveIntegerField(default=1)
    """The number of minutes with reported calls, from `first_minute` to `last_minute`."""
    last_minute_attempts = models.PositiveBigIntegerField(default=0)
    busiest_minute_attempts = models.PositiveBigIntegerField(default=0)

    class Meta:
        abstract = True


class TrafficDay(DayOfCalls):
    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="+", db_index=False)

    class Meta:
        constraints = (
            models.UniqueConstraint(
                fields=("integration", "environment", "contract", "day"), name="traffic_once_per_day"
            ),
        )


class UnservedDay(DayOfCalls):
    """Calls for which a service had no settings: those of a draft, or with a mistyped name. Only pages read them."""

    system = models.ForeignKey(System, on_delete=models.CASCADE, related_name="+", db_index=False)
    integration_name = models.CharField(max_length=100, db_index=True)

    class Meta:
        constraints = (
            models.UniqueConstraint(
                fields=("system", "integration_name", "environment", "contract", "day"), name="unserved_once_per_day"
            ),
        )


class UnservedTotal(models.Model):
    """The totals that one process last reported about its calls without settings, as in `ProcessTotal`."""

    instance_id = models.BigIntegerField()
    started_at = models.DateTimeField()
    reported_at = models.DateTimeField()
    counters = models.JSONField()

    class Meta:
        constraints = (models.UniqueConstraint(fields=("instance_id", "started_at"), name="unserved_once_per_process"),)


class ReviewedCalls(models.Model):
    """The calls that a review showed when it was approved. They are no part of what is signed."""

    review = models.ForeignKey("Review", on_delete=models.CASCADE, related_name="+")
    system_slug = models.CharField(max_length=100, blank=True)
    """If external users only see these calls as members of a system's team: that system."""
    counts = models.JSONField()
    """A list of `registry.telemetry.counted_calls.CountedCalls`."""

    class Meta:
        constraints = (models.UniqueConstraint(fields=("review", "system_slug"), name="reviewed_calls_once"),)


class TrafficTotal(models.Model):
    """All calls of one contract since its first report, summed over all instances. Published as metrics, which need
    totals that only increase.
    """

    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="traffic_totals")
    environment = models.ForeignKey(Environment, on_delete=models.CASCADE, related_name="+")
    contract = models.CharField(max_length=300)
    calls = models.PositiveBigIntegerField(default=0)
    failures = models.PositiveBigIntegerField(default=0)
    retries = models.PositiveBigIntegerField(default=0)
    rejected = models.PositiveBigIntegerField(default=0)
    timeouts = models.PositiveBigIntegerField(default=0)
    refused = models.PositiveBigIntegerField(null=True)
    """Null if no instance counts the answers 401, 403 and 429."""
    attempts = models.PositiveBigIntegerField(default=0, db_default=0)
    failed_attempts = models.PositiveBigIntegerField(default=0, db_default=0)
    latency = ArrayField(models.BigIntegerField(), default=list)
    """The number of calls in each bucket of LATENCY_BUCKETS_MS, the number of slower calls, and the sum in
    milliseconds. Empty if no instance reports it.
    """

    class Meta:
        constraints = (
            models.UniqueConstraint(
                fields=("integration", "environment", "contract"), name="traffic_total_once_per_contract"
            ),
        )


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
