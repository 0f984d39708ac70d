"""Approved versions that wait for someone to release them."""

from typing import Self

from django.db import models
from django.db.models import Exists, F, OuterRef

from ..authoring.integrations import Integration
from ..authoring.revisions import Revision
from ..catalog import Environment
from ..live_periods import LivePeriod
from .schedules import ScheduledRelease


class PendingPromotionQuerySet(models.QuerySet["PendingPromotion"]):
    def waiting(self) -> Self:
        """Select those that nobody has released, started to roll out or scheduled, the oldest first."""
        same_place = {"revision": OuterRef("revision"), "environment": OuterRef("environment")}
        promotions = self.filter(
            ~Exists(LivePeriod.objects.filter(**same_place)),
            ~Exists(ScheduledRelease.objects.waiting().filter(**same_place)),
            integration__in_force=F("revision"),
        )
        return promotions.exclude(integration__state=Integration.State.RETIRED).order_by("id")

    def with_rollback_flag(self) -> Self:
        """Add `had_rollback`: whether any environment serves an older version of the integration than it once did."""
        periods = LivePeriod.objects.filter(integration=OuterRef("integration"))
        older = periods.now().filter(
            environment=OuterRef("environment"), revision__number__lt=OuterRef("revision__number")
        )
        return self.annotate(had_rollback=Exists(periods.exclude(ended_at=None).filter(Exists(older))))


class PendingPromotion(models.Model):
    """An environment that an approval didn't reach."""

    environment = models.ForeignKey(Environment, on_delete=models.CASCADE, related_name="+")
    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="+")
    revision = models.ForeignKey(Revision, on_delete=models.CASCADE, related_name="+")

    objects = PendingPromotionQuerySet.as_manager()

    class Meta:
        constraints = (models.UniqueConstraint(fields=("integration", "environment"), name="pending_promotion_once"),)
