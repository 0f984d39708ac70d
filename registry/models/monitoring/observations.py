"""What comparing designs with telemetry and brokers resulted in. The worker keeps these rows up to date."""

from typing import Self

from django.db import models
from django.db.models import Exists, OuterRef, Q
from django.utils import timezone

from ..authoring.integrations import Integration
from ..catalog import Environment
from .telemetry import MAX_NAME_LENGTH

DETOUR = "detour"
"""The kind of entry for a contract whose calls may run where no source counts them."""
SYMPTOMS = ("errors", "cut_off", "latency", "timeout")
"""The kinds of difference that an outage causes. They aren't listed beside it."""


class Measurement(models.Model):
    """The last week of calls between two systems, from the best source. A name that matches no system is kept as is."""

    environment = models.ForeignKey(Environment, on_delete=models.CASCADE, related_name="+", db_index=False)
    consumer = models.CharField(max_length=MAX_NAME_LENGTH)
    provider = models.CharField(max_length=MAX_NAME_LENGTH)
    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, null=True, related_name="+")
    """Set if exactly one integration in force has calls between the two."""
    contract = models.CharField(max_length=100, blank=True)
    """Set if exactly one contract in force has calls between the two."""
    source = models.CharField(max_length=30)
    parts = models.JSONField(default=dict, db_default={})
    """By source, for each pair that is included: the client's label and name, and the server's label and name."""
    counted_parts = models.JSONField(default=dict, db_default={})
    """The same for the sources whose counts are exact. Charts, alerts and checks of releases only use these."""
    protocol = models.CharField(max_length=20, blank=True, db_default="")
    summary = models.JSONField()
    """A `registry.telemetry.summary.Summary`."""
    settled_per_minute = models.PositiveBigIntegerField(null=True)
    """The usual load, once it was measured long enough for rules to use it."""
    called_at = models.DateTimeField(null=True)

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("consumer", "provider", "environment"), name="measurement_once"),
        )


class ObservationQuerySet(models.QuerySet["Observation"]):
    def current(self) -> Self:
        return self.filter(ended_at__isnull=True)

    def unaccepted(self) -> Self:
        return self.current().exclude(accepted_until__gt=timezone.now())

    def with_other_traffic(self) -> Self:
        """Add `has_other_traffic`: whether the integration had calls in production since the entry is listed."""
        calls = Measurement.objects.filter(
            integration=OuterRef("integration"), environment__is_production=True, called_at__gte=OuterRef("started_at")
        )
        return self.annotate(has_other_traffic=Exists(calls))

    def with_related(self) -> Self:
        return self.select_related("environment", "integration").defer("integration__search_text")


class Observation(models.Model):
    """One entry of the lists. It is kept for a while after its end, so that its return isn't announced again."""

    class State(models.TextChoices):
        UNDESIGNED = "undesigned", "Without a design"
        SILENT = "silent", "Silent"
        DIFFERENT = "different", "Different"
        NOT_OBSERVED = "not_observed", "Not observed"

    key = models.CharField(max_length=64, unique=True)
    """A hash of what the entry is about."""
    state = models.CharField(max_length=12, choices=State)
    kind = models.CharField(max_length=30)
    environment = models.ForeignKey(Environment, on_delete=models.CASCADE, related_name="+", db_index=False)
    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, null=True, related_name="+")
    consumer = models.CharField(max_length=MAX_NAME_LENGTH, blank=True)
    provider = models.CharField(max_length=MAX_NAME_LENGTH, blank=True)
    subject = models.CharField(max_length=MAX_NAME_LENGTH, blank=True)
    """The name of the contract or topic."""
    title = models.CharField(max_length=500)
    designed = models.TextField(blank=True)
    observed = models.TextField(blank=True)
    evidence = models.TextField(blank=True)
    """The source, and how much was measured."""
    fix = models.JSONField(default=dict)
    """The proposed values by their pointers in the record."""
    unknown_names = models.JSONField(default=dict)
    """The names that match no system, each with the slug of a similar one, or ""."""
    calls_per_minute = models.FloatField(default=0)
    draft_slug = models.CharField(max_length=100, blank=True, db_default="")
    """The integration whose draft describes calls that have no design in force."""
    accepted_until = models.DateTimeField(null=True)
    accepted_because = models.TextField(blank=True, db_default="")
    started_at = models.DateTimeField()
    ended_at = models.DateTimeField(null=True)

    objects = ObservationQuerySet.as_manager()

    class Meta:
        constraints = (
            models.CheckConstraint(
                condition=Q(state="undesigned", integration__isnull=True)
                | Q(state__in=["silent", "different", "not_observed"], integration__isnull=False),
                name="observation_state_fits_integration",
            ),
        )
        indexes = (
            models.Index(
                fields=("state", "calls_per_minute", "id"),
                condition=Q(ended_at__isnull=True),
                name="observation_by_traffic",
            ),
        )

    @property
    def is_accepted(self) -> bool:
        return self.accepted_until is not None and self.accepted_until > timezone.now()

    @property
    def query(self) -> dict[str, str | int]:
        """The URL parameters that identify the entry's measurement."""
        return {"environment": self.environment_id, "consumer": self.consumer, "provider": self.provider}
