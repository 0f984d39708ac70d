"""Temporary overrides of live settings: with a time limit and a reason, and reviewed afterwards by another user.

Extending an override adds a row. The original and its extensions are a chain.
"""

from datetime import datetime, timedelta
from typing import Any, Self

from django.db import models
from django.db.models import Exists, F, OuterRef, Q
from django.db.models.functions import Coalesce

from ..accounts.people import Person
from ..authoring.integrations import Integration
from ..catalog import Environment
from ..checks import both_or_neither

MAX_OVERRIDE = timedelta(hours=8)


class OverrideQuerySet(models.QuerySet["Override"]):
    def running(self) -> Self:
        """Select active overrides."""
        return self.filter(ended_at__isnull=True)

    def to_review(self) -> Self:
        """Select overrides that have ended and weren't reviewed yet. The last extension stands for its chain."""
        return self.filter(ended_at__isnull=False, reviewed_at__isnull=True).not_extended()

    def not_extended(self) -> Self:
        original = Coalesce(OuterRef("original"), OuterRef("pk"), output_field=models.BigIntegerField())
        return self.filter(~Exists(Override.objects.filter(original=original, pk__gt=OuterRef("pk"))))

    def in_chain_of(self, override: Override) -> Self:
        """Select the original override and all its extensions, in their order."""
        return self.filter(Q(pk=override.chain_key) | Q(original=override.chain_key)).order_by("id")

    def with_own(self, person: Person) -> Self:
        """Add `is_own`: whether the person began or extended it. For the last override of each chain."""
        chain = Q(pk=OuterRef("pk")) | Q(pk=OuterRef("original")) | Q(original=OuterRef("original"))
        return self.annotate(is_own=Exists(Override.objects.filter(chain, begun_by=person)))

    def due(self, at: datetime) -> Self:
        """Select active overrides whose time is over."""
        return self.running().filter(expires_at__lte=at)


class Override(models.Model):
    """Values that temporarily replace the design's in one environment."""

    integration = models.ForeignKey(Integration, on_delete=models.PROTECT, related_name="overrides")
    environment = models.ForeignKey(Environment, on_delete=models.PROTECT, related_name="overrides")
    patch = models.JSONField()
    """A JSON merge patch of {"contracts": {name: {"retry": …, "circuit_breaker": {"forced": …}, …}}}."""
    reason = models.CharField(max_length=500)
    begun_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    begun_at = models.DateTimeField()
    expires_at = models.DateTimeField()
    original = models.ForeignKey("self", on_delete=models.PROTECT, null=True, related_name="+")
    """For an extension, the first override of its chain. Each has a row of its own, so the limit applies to each."""
    reminded_at = models.DateTimeField(null=True)
    ended_at = models.DateTimeField(null=True)
    ended_by = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")
    """The user who ended the override early; null if it expired."""
    end_note = models.CharField(max_length=500, blank=True)
    reviewed_at = models.DateTimeField(null=True)
    reviewed_by = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")
    is_reviewed_alone = models.BooleanField(default=False, db_default=False)
    """Whether its creator reviewed it, while working alone."""
    review_note = models.CharField(max_length=500, blank=True)

    objects = OverrideQuerySet.as_manager()

    class Meta:
        ordering = ("-begun_at", "-id")
        permissions = (("override_settings", "Can override live settings temporarily"),)
        constraints = (
            models.UniqueConstraint(
                fields=("integration", "environment"), condition=Q(ended_at__isnull=True), name="override_one_at_a_time"
            ),
            models.CheckConstraint(
                condition=Q(expires_at__gt=F("begun_at")) & Q(expires_at__lte=F("begun_at") + MAX_OVERRIDE),
                name="override_ends_within_eight_hours",
            ),
            models.CheckConstraint(condition=~Q(reason=""), name="override_has_reason"),
            models.CheckConstraint(
                condition=Q(ended_by__isnull=True) | Q(ended_at__isnull=False), name="override_ended_by_has_moment"
            ),
            models.CheckConstraint(
                condition=both_or_neither("reviewed_at", "reviewed_by"), name="override_reviewed_paired"
            ),
            models.CheckConstraint(
                condition=Q(reviewed_by__isnull=True)
                | ((~Q(reviewed_by=F("begun_by")) | Q(is_reviewed_alone=True)) & Q(ended_at__isnull=False)),
                name="override_reviewed_by_another_afterwards",
            ),
        )
        indexes = (
            models.Index(fields=("expires_at",), condition=Q(ended_at__isnull=True), name="override_running"),
            models.Index(
                fields=("ended_at",),
                condition=Q(ended_at__isnull=False, reviewed_at__isnull=True),
                name="override_to_review",
            ),
            models.Index(fields=("integration", "-begun_at"), name="override_of_integration"),
        )

    @property
    def has_values(self) -> bool:
        """Whether it does more than force breakers, which a design can't."""
        contracts = self.patch["contracts"].values()
        return any(values.keys() - {"forced"} for parts in contracts for values in parts.values())

    @property
    def chain_key(self) -> int:
        return self.original_id or self.pk

    @property
    def is_running(self) -> bool:
        return self.ended_at is None

    @property
    def served(self) -> dict[str, Any]:
        """The override's data in the body of a release."""
        return {"id": self.pk, "reason": self.reason, "expires_at": self.expires_at.isoformat(timespec="microseconds")}
