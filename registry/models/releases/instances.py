"""Running instances of systems, the settings they use, and the limits they share."""

from datetime import datetime, timedelta
from typing import Self

from django.conf import settings
from django.contrib.postgres.fields import ArrayField
from django.db import models
from django.db.models import Func, Q

from registry.delivery.features import LAST_REPORT

from ..authoring.integrations import REPORTING_WINDOW, Integration
from ..catalog import Environment, System

REPORT_EVERY_SECONDS: int = settings.REPORT_EVERY_SECONDS
SILENT_AFTER = REPORTING_WINDOW
"""After three missed reports, the state of an instance is considered unknown."""
TRAFFIC_RETENTION = timedelta(hours=2)
LEDGER_RETENTION = timedelta(hours=25)
"""A daily quota counts calls for this long."""


class Instance(models.Model):
    """The processes of a system in one environment that report one name. Usually there is only one."""

    system = models.ForeignKey(System, on_delete=models.PROTECT, related_name="instances")
    environment = models.ForeignKey(Environment, on_delete=models.PROTECT, related_name="instances")
    name = models.CharField(max_length=200)
    sdk = models.CharField(max_length=200)
    follows_rollouts = models.BooleanField(default=False, db_default=False)
    features = ArrayField(models.TextField(), default=list, db_default=[])
    """From `registry.delivery.features`: the settings that it obeys, and whether it has ended."""
    started_at = models.DateTimeField()
    seen_at = models.DateTimeField()
    """Up to ten minutes before its last report."""

    class Meta:
        ordering = ("name", "id")
        constraints = (
            models.UniqueConstraint(fields=("system", "environment", "name"), name="instance_once_per_place"),
            models.CheckConstraint(condition=~Q(name=""), name="instance_has_name"),
        )
        indexes = (models.Index(fields=("seen_at",), name="instance_by_sight"),)

    def __str__(self) -> str:
        return self.name


HAS_ENDED = Q(instance__features__contains=[LAST_REPORT])
"""For reports: whether their process ended normally."""
IS_COUNTED_BREAKER = f"""(
    breaker.value ->> 'state' IN ('open', 'half_open', 'forced_open') OR breaker.value ? 'caller_timeout_ms'
    OR NOT EXISTS (SELECT FROM registry_instance WHERE id = instance_id AND '{LAST_REPORT}' = ANY(features)))"""
"""For an entry `breaker` of a report. The closed breaker of a process that has ended is no sign that calls pass."""


class InstanceReportQuerySet(models.QuerySet["InstanceReport"]):
    def counting_calls(self, now: datetime) -> Self:
        """Select the current reports of instances whose calls go through an SDK."""
        has_calls = Func(
            "counters", template="%(expressions)s @? '$.*.calls ? (@ > 0)'", output_field=models.BooleanField()
        )
        return self.filter(has_calls, reported_at__gte=now - SILENT_AFTER)


class InstanceReport(models.Model):
    """The last report of an instance about one integration."""

    instance = models.ForeignKey(Instance, on_delete=models.CASCADE, related_name="reports")
    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="reports")
    environment = models.ForeignKey(Environment, on_delete=models.PROTECT, related_name="+")
    """Copied from the instance, so that the overview can use a single index."""
    reported_at = models.DateTimeField()
    release_number = models.PositiveBigIntegerField(null=True)
    content_hash = models.CharField(max_length=64, blank=True)
    applied_at = models.DateTimeField(null=True)
    refused_number = models.PositiveBigIntegerField(null=True)
    refused_reason = models.CharField(max_length=500, blank=True)
    breakers = models.JSONField(default=dict)
    """The circuit breakers by contract: {"state", "since"}."""
    counters = models.JSONField(default=dict)
    """The totals since the start of the instance, by contract."""
    shares = models.JSONField(default=dict, db_default={})
    """The use of shared limits by contract: the fields of `ShareRequest`."""
    own_urls = models.JSONField(default=dict, db_default={})
    """The URLs that don't follow the settings, by contract: the fields of `OwnUrl`."""
    observed_at = models.DateTimeField(null=True)
    """For an instance that counts no calls: when telemetry last had calls with its name."""

    objects = InstanceReportQuerySet.as_manager()

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("instance", "integration"), name="report_once_per_integration"),
            models.CheckConstraint(
                condition=Q(refused_number__isnull=True, refused_reason="") | Q(refused_number__isnull=False),
                name="report_refusal_has_number",
            ),
        )
        indexes = (models.Index(fields=("integration", "environment", "reported_at"), name="report_of_integration"),)


class SharedLimit(models.Model):
    """The ledger of one contract's limits, which the instances of a system share. See `registry.delivery.shares`."""

    system = models.ForeignKey(System, on_delete=models.CASCADE, related_name="+")
    environment = models.ForeignKey(Environment, on_delete=models.CASCADE, related_name="+")
    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="+")
    contract = models.CharField(max_length=100)
    holders = models.JSONField(default=dict)
    hourly_calls = models.JSONField(default=dict)
    recent = models.JSONField(default=dict, db_default={})
    updated_at = models.DateTimeField()

    class Meta:
        constraints = (
            models.UniqueConstraint(
                fields=("system", "environment", "integration", "contract"), name="shared_limit_once_per_contract"
            ),
        )
