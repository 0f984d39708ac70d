"""Synthetic checks: requests that the registry sends to providers at intervals, and their results."""

from datetime import datetime, timedelta
from typing import Self

from django.db import models
from django.db.models import F, Q

from ..accounts.people import Person
from ..authoring.integrations import Integration
from ..catalog import Environment
from ..checks import both_or_neither

MAX_DELAY = timedelta(minutes=5)
"""How late a run may be before the last result is stale."""


class SyntheticCheckQuerySet(models.QuerySet["SyntheticCheck"]):
    def running_or_paused(self) -> Self:
        """Select checks that were not stopped, of integrations with settings in force."""
        retired = Q(integration__state=Integration.State.RETIRED)
        return self.filter(due_at__isnull=False, integration__in_force__isnull=False).exclude(retired)

    def running(self) -> Self:
        return self.running_or_paused().filter(is_paused=False)

    def due(self, at: datetime) -> Self:
        """Select checks whose time has come."""
        return self.running_or_paused().filter(due_at__lte=at)


class SyntheticCheck(models.Model):
    """A request to one contract in one environment, and its last result."""

    class Outcome(models.TextChoices):
        PASSED = "passed", "Passed"
        FAILED = "failed", "Failed"

    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="synthetic_checks")
    environment = models.ForeignKey(Environment, on_delete=models.CASCADE, related_name="+")
    contract = models.CharField(max_length=100)
    path = models.CharField(max_length=2_000, blank=True)
    """The path and query below the contract's base URL, or the gRPC service, the broker or the folder."""
    secret = models.CharField(max_length=100, blank=True)
    """The name of the file that contains the credential."""
    token_endpoint = models.CharField(max_length=2_000, blank=True, default="", db_default="")
    """Where the check fetches its token. It doesn't follow the record."""
    is_endpoint_signed = models.BooleanField(default=False, db_default=False)
    """Whether the record named that server when it was chosen."""
    client_secret = models.CharField(max_length=100, blank=True, default="", db_default="")
    """The file with the client's credentials. Unlike `secret`, it is never sent to the provider."""
    started_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    started_at = models.DateTimeField()
    due_at = models.DateTimeField(null=True)
    """When it runs next. Null if it was stopped."""
    outcome = models.CharField(max_length=10, choices=Outcome, blank=True)
    detail = models.CharField(max_length=500, blank=True)
    duration_ms = models.PositiveIntegerField(null=True)
    checked_at = models.DateTimeField(null=True)
    stale_at = models.DateTimeField(null=True)
    """When the last result stops being evidence. Unlike `due_at`, a run that never ends doesn't move it."""
    is_paused = models.BooleanField(default=False, db_default=False)
    """Whether the served version lacks the contract."""
    target_hash = models.CharField(max_length=64, blank=True, default="", db_default="")
    """The hash of where and when the served version is checked."""

    objects = SyntheticCheckQuerySet.as_manager()

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("integration", "environment", "contract"), name="synthetic_check_once"),
            models.CheckConstraint(condition=Q(outcome__in=["", "passed", "failed"]), name="synthetic_check_outcome"),
            models.CheckConstraint(condition=both_or_neither("duration_ms", "checked_at"), name="synthetic_check_run"),
            models.CheckConstraint(
                condition=Q(token_endpoint="", client_secret="") | (~Q(token_endpoint="") & ~Q(client_secret="")),
                name="synthetic_check_client",
            ),
        )
        indexes = (models.Index(fields=("due_at",), condition=Q(due_at__isnull=False), name="synthetic_check_due"),)

    @property
    def secret_name(self) -> str:
        return self.client_secret or self.secret

    @property
    def lacks_credentials(self) -> bool:
        """Whether the last run couldn't ask the provider. `detail` says why."""
        return bool(self.token_endpoint and self.due_at and self.detail and not self.outcome)

    def has_run_lately(self, now: datetime) -> bool:
        """Whether the last result is about what is served, and no run was missed since."""
        if self.due_at is None or self.is_paused or not self.outcome:
            return False
        return now < self.due_at + MAX_DELAY and (self.stale_at is None or now < self.stale_at)


class SyntheticCheckHour(models.Model):
    """How many runs of a check passed and failed in one hour."""

    synthetic_check = models.ForeignKey(SyntheticCheck, on_delete=models.CASCADE, related_name="hours", db_index=False)
    hour = models.DateTimeField()
    passed = models.PositiveIntegerField()
    failed = models.PositiveIntegerField()

    class Meta:
        constraints = (models.UniqueConstraint(fields=("synthetic_check", "hour"), name="synthetic_check_hour_once"),)
        indexes = (models.Index(fields=("hour",), name="synthetic_check_hour_by_time"),)


class SyntheticCheckOutage(models.Model):
    """A period in which a check failed."""

    synthetic_check = models.ForeignKey(
        SyntheticCheck, on_delete=models.CASCADE, related_name="outages", db_index=False
    )
    started_at = models.DateTimeField()
    ended_at = models.DateTimeField(null=True)
    detail = models.CharField(max_length=500)
    """Why the first run failed."""

    class Meta:
        ordering = ("-started_at", "-id")
        constraints = (
            models.UniqueConstraint(
                fields=("synthetic_check",), condition=Q(ended_at__isnull=True), name="synthetic_check_one_outage"
            ),
            models.CheckConstraint(
                condition=Q(ended_at__isnull=True) | Q(ended_at__gte=F("started_at")),
                name="synthetic_outage_ends_after",
            ),
        )
        indexes = (
            models.Index(fields=("synthetic_check", "-started_at"), name="synthetic_outage_of_check"),
            models.Index(fields=("ended_at",), name="synthetic_outage_by_end"),
        )
