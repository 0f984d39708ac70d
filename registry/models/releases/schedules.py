"""Scheduled releases. Each is stored as a row, which a periodic task reads."""

from datetime import datetime
from typing import Self

from django.contrib.postgres.fields import ArrayField
from django.db import models
from django.db.models import F, Q

from ..accounts.people import Person
from ..authoring.integrations import Integration
from ..authoring.revisions import Revision
from ..catalog import Environment
from ..checks import set_exactly_when
from .releases import Release


class ScheduledReleaseQuerySet(models.QuerySet["ScheduledRelease"]):
    def waiting(self) -> Self:
        """Select pending releases."""
        return self.filter(state=ScheduledRelease.State.WAITING)

    def due(self, at: datetime) -> Self:
        """Select pending releases whose time has come."""
        return self.waiting().filter(due_at__lte=at)


class ScheduledRelease(models.Model):
    """An approved version that will be served in an environment from a given time on."""

    class State(models.TextChoices):
        WAITING = "waiting", "Waiting"
        RELEASED = "released", "Released"
        CANCELLED = "cancelled", "Cancelled"
        REFUSED = "refused", "Refused"

    integration = models.ForeignKey(Integration, on_delete=models.PROTECT, related_name="scheduled")
    environment = models.ForeignKey(Environment, on_delete=models.PROTECT, related_name="scheduled")
    revision = models.ForeignKey(Revision, on_delete=models.PROTECT, related_name="scheduled")
    due_at = models.DateTimeField()
    reason = models.CharField(max_length=500, blank=True)
    scheduled_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    scheduled_at = models.DateTimeField()
    confirmed_contracts = ArrayField(models.TextField(), default=list, db_default=[])
    """The contracts in use that the version may drop, because a person confirmed it."""
    state = models.CharField(max_length=10, choices=State, default=State.WAITING)
    ended_at = models.DateTimeField(null=True)
    ended_by = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")
    release = models.OneToOneField(Release, on_delete=models.PROTECT, null=True, related_name="scheduled")
    outcome_note = models.CharField(max_length=500, blank=True)

    objects = ScheduledReleaseQuerySet.as_manager()

    class Meta:
        ordering = ("due_at", "id")
        constraints = (
            models.UniqueConstraint(
                fields=("integration", "environment"), condition=Q(state="waiting"), name="scheduled_one_at_a_time"
            ),
            models.CheckConstraint(
                condition=Q(state__in=["waiting", "released", "cancelled", "refused"]), name="scheduled_state_known"
            ),
            models.CheckConstraint(
                condition=set_exactly_when("ended_at", ~Q(state="waiting")), name="scheduled_ended_has_moment"
            ),
            models.CheckConstraint(
                condition=set_exactly_when("release", Q(state="released")), name="scheduled_released_has_release"
            ),
            models.CheckConstraint(condition=Q(due_at__gt=F("scheduled_at")), name="scheduled_for_later"),
        )
        indexes = (models.Index(fields=("due_at", "id"), condition=Q(state="waiting"), name="scheduled_waiting"),)
