"""Rollouts: a version that some instances use first, while the registry watches their errors."""

from typing import Self

from django.contrib.postgres.fields import ArrayField
from django.db import models
from django.db.models import F, Q

from registry.telemetry.current import Reading

from ..accounts.people import Person
from ..authoring.integrations import Integration
from ..authoring.revisions import Revision
from ..catalog import Environment
from ..checks import set_exactly_when
from .releases import Release


class RolloutQuerySet(models.QuerySet["Rollout"]):
    def running(self) -> Self:
        return self.filter(state=Rollout.State.RUNNING)

    def with_related(self) -> Self:
        related = ("integration", "environment", "revision", "release__revision", "started_by", "ended_by")
        return self.select_related(*related).defer("release__body")

    def without_documents(self) -> Self:
        return self.defer("revision__document", "release__revision__document")


class Rollout(models.Model):
    """A gradual release of an approved version in one environment."""

    class State(models.TextChoices):
        RUNNING = "running", "Running"
        COMPLETED = "completed", "Completed"
        ROLLED_BACK = "rolled_back", "Rolled back"
        REPLACED = "replaced", "Replaced"

    integration = models.ForeignKey(Integration, on_delete=models.PROTECT, related_name="rollouts")
    environment = models.ForeignKey(Environment, on_delete=models.PROTECT, related_name="+")
    revision = models.ForeignKey(Revision, on_delete=models.PROTECT, related_name="+")
    release = models.OneToOneField(Release, on_delete=models.PROTECT, related_name="rollout")
    """The release of the previous version whose body also contains the new one."""
    chosen_instances = models.PositiveIntegerField()
    total_instances = models.PositiveIntegerField()
    tolerance_percent = models.PositiveSmallIntegerField()
    """By how many percentage points the error rate may be higher with the new version."""
    started_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    started_at = models.DateTimeField()
    due_at = models.DateTimeField()
    new_calls = models.PositiveBigIntegerField(default=0)
    """The fields `new_…` count the calls with the new version, and `old_…` those with the previous one."""
    new_errors = models.PositiveBigIntegerField(default=0)
    old_calls = models.PositiveBigIntegerField(default=0)
    old_errors = models.PositiveBigIntegerField(default=0)
    new_declined = models.PositiveBigIntegerField(default=0, db_default=0)
    old_declined = models.PositiveBigIntegerField(default=0, db_default=0)
    """Both count all calls that neither failed nor succeeded."""
    source = models.CharField(max_length=200, blank=True, db_default="")
    """The telemetry that the calls are read from. Empty for the reports of SDKs."""
    confirmed_contracts = ArrayField(models.TextField(), default=list, db_default=[])
    """The contracts in use that the version may drop, because a person confirmed it."""
    state = models.CharField(max_length=11, choices=State, default=State.RUNNING)
    ended_at = models.DateTimeField(null=True)
    ended_by = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")
    end_note = models.CharField(max_length=500, blank=True)

    objects = RolloutQuerySet.as_manager()

    class Meta:
        ordering = ("-id",)
        constraints = (
            models.UniqueConstraint(
                fields=("integration", "environment"), condition=Q(state="running"), name="rollout_one_at_a_time"
            ),
            models.CheckConstraint(
                condition=Q(state__in=["running", "completed", "rolled_back", "replaced"]), name="rollout_state_known"
            ),
            models.CheckConstraint(
                condition=set_exactly_when("ended_at", ~Q(state="running")), name="rollout_ended_has_moment"
            ),
            models.CheckConstraint(
                condition=Q(chosen_instances__gt=0, chosen_instances__lt=F("total_instances")),
                name="rollout_to_some_instances",
            ),
            models.CheckConstraint(condition=Q(due_at__gt=F("started_at")), name="rollout_due_after_start"),
        )

    @property
    def is_running(self) -> bool:
        return self.state == self.State.RUNNING

    @property
    def other_instances(self) -> int:
        return self.total_instances - self.chosen_instances

    # An attempt that started before the rollout and failed during it only counts as an error, hence the maximum.
    @property
    def new(self) -> Reading:
        return Reading(calls=max(self.new_calls, self.new_errors), failed=self.new_errors, declined=self.new_declined)

    @property
    def old(self) -> Reading:
        return Reading(calls=max(self.old_calls, self.old_errors), failed=self.old_errors, declined=self.old_declined)
