"""The servers that have the telemetry of an environment, and the summaries that are read from them."""

from datetime import timedelta

from django.db import models
from django.db.models import Q
from django.utils import timezone

from ..catalog import Environment, System
from ..dead_letters.brokers import Broker

MAX_NAME_LENGTH = 300
STALE_AFTER = timedelta(minutes=10)


class ConnectedServer(models.Model):
    """The address of a monitoring server, and how to sign in to it."""

    url = models.CharField(max_length=500)
    username = models.CharField(max_length=200, blank=True)
    sealed_secret = models.TextField(blank=True)
    """The encrypted password, or without a username the bearer token."""
    tenant_header = models.CharField(max_length=100, blank=True)
    tenant = models.CharField(max_length=200, blank=True)
    authority = models.TextField(blank=True)
    """The certificates of a private authority, as PEM."""

    class Meta:
        abstract = True


class TelemetryServer(ConnectedServer):
    """A server with the query API of Prometheus."""

    environment = models.OneToOneField(Environment, on_delete=models.CASCADE, related_name="telemetry_server")
    label_filter = models.CharField(max_length=500, blank=True)
    """PromQL matchers that select this environment's series."""
    calls_query = models.TextField(blank=True)
    errors_query = models.TextField(blank=True)
    latency_query = models.TextField(blank=True)
    silent_after_minutes = models.PositiveIntegerField(default=7 * 24 * 60)
    changed_at = models.DateTimeField()
    read_at = models.DateTimeField(null=True)
    """The last reading that succeeded."""
    complete_since = models.DateTimeField(null=True)
    """Since when all sources were read without a gap. Silence only counts from then."""
    problem = models.CharField(max_length=500, blank=True)
    """Why the last reading failed."""
    sources = models.JSONField(default=list)
    """What the last reading had of each source: {"name", "label", "pairs", "problem", "remarks", "left_out"}."""
    metrics = models.JSONField(default=list, db_default=[])
    """The names under which the server has the sources' metrics."""
    past = models.JSONField(default=dict, db_default={})
    """How far the week before the connection is read; empty afterwards. See `observations.past`."""

    class Meta:
        ordering = ("environment__position", "id")
        constraints = (models.CheckConstraint(condition=~Q(url=""), name="telemetry_server_has_url"),)

    def __str__(self) -> str:
        return self.url

    @property
    def state(self) -> str:
        """One of failing, waiting, stale, incomplete, empty and working."""
        if self.problem:
            return "failing"
        if self.read_at is None:
            return "waiting"
        if self.read_at < timezone.now() - STALE_AFTER:
            return "stale"
        if any(source["problem"] for source in self.sources):
            return "incomplete"
        return "working" if any(source["pairs"] for source in self.sources) else "empty"


class ObservedPair(models.Model):
    """Two names between which one source counts calls. A name is empty if its label is missing."""

    server = models.ForeignKey(TelemetryServer, on_delete=models.CASCADE, related_name="pairs", db_index=False)
    source = models.CharField(max_length=30)
    client_name = models.CharField(max_length=MAX_NAME_LENGTH, blank=True)
    server_name = models.CharField(max_length=MAX_NAME_LENGTH, blank=True)
    client_label = models.CharField(max_length=50)
    server_label = models.CharField(max_length=50)
    first_seen_at = models.DateTimeField()
    reported_at = models.DateTimeField()
    """When the source last had series of the pair, with or without calls."""
    quiet_since = models.DateTimeField()
    """When there last were calls, or values that don't rule calls out."""
    called_at = models.DateTimeField(null=True)
    state = models.JSONField(default=list, db_default=[])
    """A `registry.telemetry.pair_states.PairState`."""

    class Meta:
        constraints = (
            models.UniqueConstraint(
                fields=("server", "source", "client_name", "server_name"), name="observed_pair_once"
            ),
        )


class ObservedDay(models.Model):
    """The calls of a pair on one day in UTC."""

    pair = models.ForeignKey(ObservedPair, on_delete=models.CASCADE, related_name="days", db_index=False)
    day = models.DateField()
    summary = models.JSONField()
    """A `registry.telemetry.summary.Summary`."""

    class Meta:
        constraints = (models.UniqueConstraint(fields=("pair", "day"), name="observed_day_once"),)
        indexes = (models.Index(fields=("day",), name="observed_day_by_age"),)


class LeftOutCalls(models.Model):
    """Current calls that a telemetry server has, and that count for no pair of systems."""

    environment = models.ForeignKey(Environment, on_delete=models.CASCADE, related_name="+", db_index=False)
    source = models.CharField(max_length=100)
    client_name = models.CharField(max_length=MAX_NAME_LENGTH, blank=True)
    server_name = models.CharField(max_length=MAX_NAME_LENGTH, blank=True)
    reason = models.CharField(max_length=300)
    calls_per_minute = models.FloatField()
    """0 if the source has no number of calls."""


class ObservedTopic(models.Model):
    """A topic or queue as its broker describes it. Values that the broker doesn't report are null."""

    class Cause(models.TextChoices):
        LOGIN_REFUSED = "login_refused"
        NOT_LOOKED_UP = "not_looked_up"

    broker = models.ForeignKey(Broker, on_delete=models.CASCADE, related_name="+", db_index=False)
    name = models.CharField(max_length=MAX_NAME_LENGTH)
    exists = models.BooleanField(null=True)
    partitions = models.PositiveIntegerField(null=True)
    retention_ms = models.BigIntegerField(null=True)
    """-1 if messages don't expire."""
    consumer_groups = models.JSONField(null=True)
    problem = models.CharField(max_length=500, blank=True)
    cause = models.CharField(max_length=20, choices=Cause, blank=True, default="", db_default="")
    """Of the problem. Empty for any other cause."""
    read_at = models.DateTimeField()

    class Meta:
        constraints = (models.UniqueConstraint(fields=("broker", "name"), name="observed_topic_once"),)


class NameRule(models.Model):
    """What people decided about a name in telemetry: it is a system, not the one it seems to be, or noise."""

    name = models.CharField(max_length=MAX_NAME_LENGTH)
    system = models.ForeignKey(System, on_delete=models.CASCADE, null=True, related_name="+")
    """Null if the traffic is ignored, or the name is separate."""
    is_separate = models.BooleanField(default=False, db_default=False)
    callee = models.CharField(max_length=MAX_NAME_LENGTH, blank=True)
    """If set, only the calls from `name` to this name are ignored."""

    class Meta:
        ordering = ("name", "callee")
        constraints = (
            models.UniqueConstraint(fields=("name", "callee"), name="name_rule_once"),
            models.CheckConstraint(condition=Q(system__isnull=True) | Q(callee=""), name="name_rule_alias_or_ignored"),
        )
