"""What workers have read from Prometheus and Alertmanager about the way from a signed alert to its receivers."""

from datetime import timedelta

from django.contrib.postgres.fields import ArrayField
from django.db import models
from django.db.models import Q
from django.db.models.functions import Coalesce
from django.utils import timezone

from ..accounts.people import Person
from ..authoring.integrations import Integration
from ..catalog import Environment
from .telemetry import ConnectedServer, TelemetryServer

TEST_DURATION = timedelta(minutes=5)
"""Long enough for a scrape, an evaluation and Alertmanager's wait at their usual intervals."""


class RuleReading(models.Model):
    """The last reading of one Prometheus."""

    server = models.ForeignKey(TelemetryServer, on_delete=models.CASCADE, null=True, related_name="+", db_index=False)
    """Null for the one that PROMETHEUS_URL names."""
    read_at = models.DateTimeField(null=True)
    problem = models.CharField(max_length=500, blank=True)
    has_rules = models.BooleanField(default=False)
    scrapes_registry = models.BooleanField(default=False)
    has_alertmanager = models.BooleanField(null=True)
    """Null if the server doesn't say, as Thanos and Mimir don't."""
    external_labels = models.JSONField(default=dict, db_default={})

    class Meta:
        constraints = (models.UniqueConstraint(Coalesce("server", 0), name="rule_reading_once"),)


class LoadedRules(models.Model):
    reading = models.ForeignKey(RuleReading, on_delete=models.CASCADE, related_name="+")
    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="+", db_index=False)
    content = models.JSONField()
    """A list of `registry.monitoring.alerting.evidence.RuleSet`."""
    inputs = models.JSONField(default=list, db_default=[])
    """A list of `registry.monitoring.alerting.evidence.Input`."""

    class Meta:
        constraints = (models.UniqueConstraint(fields=("integration", "reading"), name="loaded_rules_once"),)


class Alertmanager(ConnectedServer):
    """The Alertmanager of an environment. Environments without one use production's."""

    environment = models.OneToOneField(Environment, on_delete=models.CASCADE, related_name="alertmanager")
    changed_at = models.DateTimeField()
    read_at = models.DateTimeField(null=True)
    problem = models.CharField(max_length=500, blank=True)
    common_routes = models.JSONField(default=list)
    """The routes that aren't limited to integrations."""
    silences = models.JSONField(default=list)
    """The matchers and the end of each active silence."""
    inhibitions = models.JSONField(default=list, db_default=[])
    """A list of `registry.monitoring.rendering.inhibitions.Inhibition`."""
    has_counters = models.BooleanField(default=True, db_default=True)
    """Whether the last reading included /metrics."""
    cluster_doubt = models.CharField(max_length=200, blank=True, default="", db_default="")
    """Why the last reading may not hold for all Alertmanagers of a cluster."""
    notification_counts = models.JSONField(default=list, db_default=[])
    """A list of `registry.monitoring.alerting.notifications.Count`."""
    member_counts = models.JSONField(default=list, db_default=[])
    """See `registry.monitoring.alerting.notifications.MemberCounts`."""
    hidden_webhooks = models.JSONField(default=list, db_default=[])
    own_receivers = models.JSONField(default=list, db_default=[])
    """The name, severities and environments of each receiver that can get alerts although no record names it."""

    class Meta:
        constraints = (models.CheckConstraint(condition=~Q(url=""), name="alertmanager_has_url"),)


class LoadedRoutes(models.Model):
    alertmanager = models.ForeignKey(Alertmanager, on_delete=models.CASCADE, related_name="+")
    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="+", db_index=False)
    content = models.JSONField()
    """A list of `registry.monitoring.rendering.routing_tree.LoadedRoute`."""

    class Meta:
        constraints = (models.UniqueConstraint(fields=("integration", "alertmanager"), name="loaded_routes_once"),)


class AlertingToken(models.Model):
    """The token last used to report alerts or fetch rules. Remembered, because its expiry would go unnoticed."""

    class Purpose(models.TextChoices):
        REPORTING = "reporting"
        FETCHING = "fetching"

    purpose = models.CharField(max_length=10, choices=Purpose, unique=True)
    token = models.ForeignKey("Token", on_delete=models.CASCADE, related_name="+")
    used_at = models.DateTimeField()


class AlertTest(models.Model):
    """A test alert. It never becomes an `Alert`, so that nothing acts on it."""

    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="+")
    title = models.TextField()
    labels = models.JSONField()
    receivers = ArrayField(models.TextField())
    sent_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    sent_at = models.DateTimeField(db_index=True)
    arrived_at = models.DateTimeField(null=True)
    """When Alertmanager was first known to have it."""

    @property
    def is_over(self) -> bool:
        return self.sent_at < timezone.now() - TEST_DURATION
