"""Results of the test scenarios of a design record.

A `Revision` is the row of a version, whose text changes while it is a draft. A `Version` is one text of it: the present
one, or one that was reviewed.
"""

from datetime import datetime, timedelta
from typing import Self

from django.db import models
from django.db.models import Q

from ..accounts.people import Person
from ..authoring.revisions import Revision
from ..catalog import System
from ..checks import SHA256
from ..review.versions import Version

RETENTION = timedelta(days=90)


class ScenarioResultQuerySet(models.QuerySet["ScenarioResult"]):
    def outdated(self, at: datetime) -> Self:
        """Select results that are old enough to be deleted."""
        return self.filter(reported_at__lt=at - RETENTION)


class ScenarioResult(models.Model):
    """The last result of one scenario of a version."""

    class Outcome(models.TextChoices):
        PASSED = "passed", "Passed"
        FAILED = "failed", "Failed"

    revision = models.ForeignKey(Revision, on_delete=models.CASCADE, related_name="scenario_results", db_index=False)
    """The version, which names the integration and the version number."""
    content_hash = models.CharField(max_length=64)
    """The hash of the record's whole text when it was tested."""
    scenario = models.CharField(max_length=300)
    """The title of the scenario."""
    outcome = models.CharField(max_length=10, choices=Outcome)
    detail = models.CharField(max_length=500, blank=True)
    url = models.CharField(max_length=2_000, blank=True)
    """The CI run."""
    system = models.ForeignKey(System, on_delete=models.PROTECT, null=True, related_name="+")
    """The system that reported the result, unless a user did."""
    person = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")
    """The user who reported the result, unless a system did."""
    reported_at = models.DateTimeField()
    verified_at = models.DateTimeField(null=True)
    """The Pact broker's date. Null if the result is not from a broker."""
    tested_hash = models.CharField(max_length=64, blank=True, default="", db_default="")
    """The hash of just the scenario, the contracts and the events, so that other edits don't outdate the result."""
    removed_in = models.PositiveIntegerField(null=True)
    """The `number` of the first approved version that lacks the scenario."""
    is_withdrawn = models.BooleanField(default=False, db_default=False)
    """Whether it was dismissed, or an unverified pact replaced it. The row stays, so that no older result returns."""

    objects = ScenarioResultQuerySet.as_manager()

    class Meta:
        constraints = (
            models.UniqueConstraint(
                fields=("revision", "content_hash", "scenario"), name="scenario_result_once_per_text"
            ),
            models.CheckConstraint(condition=Q(content_hash__regex=SHA256), name="scenario_result_hash_is_sha256"),
            models.CheckConstraint(condition=Q(outcome__in=["passed", "failed"]), name="scenario_result_outcome_known"),
            models.CheckConstraint(
                condition=Q(system__isnull=False, person__isnull=True) | Q(system__isnull=True, person__isnull=False),
                name="scenario_result_has_reporter",
            ),
        )
        indexes = (models.Index(fields=("reported_at",), name="scenario_result_by_time"),)

    @property
    def has_failed(self) -> bool:
        return self.outcome == self.Outcome.FAILED and not self.is_withdrawn

    def is_of(self, version: Version) -> bool:
        """Whether it was reported for exactly this text."""
        return (self.revision_id, self.content_hash) == (version.revision.pk, version.content_hash)


class FailedTest(models.Model):
    """A test that failed for a version, and that hasn't passed for that version since."""

    revision = models.ForeignKey(Revision, on_delete=models.CASCADE, related_name="+")
    scenario = models.CharField(max_length=300, blank=True)
    """The title. Empty if a whole class, module, package or file has crashed. 0.10.0 also stored tests without one."""
    key = models.CharField(max_length=64)
    """The hash of the test's whole name, or of the name of the class, module, package or file that crashed."""
    detail = models.CharField(max_length=300)
    url = models.CharField(max_length=2_000, blank=True)
    system = models.ForeignKey(System, on_delete=models.PROTECT, null=True, related_name="+")
    person = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")
    reported_at = models.DateTimeField()
    passed_in = models.ForeignKey(Revision, on_delete=models.SET_NULL, null=True, related_name="+")
    """The first later version for which it passed, or has a row of its own."""
    removed_in = models.PositiveIntegerField(null=True)
    """The `number` of the first approved version that lacks the scenario."""

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("revision", "scenario", "key", "system"), name="failed_test_of_system"),
            models.UniqueConstraint(fields=("revision", "scenario", "key", "person"), name="failed_test_of_person"),
            models.CheckConstraint(
                condition=Q(system__isnull=False, person__isnull=True) | Q(system__isnull=True, person__isnull=False),
                name="failed_test_has_reporter",
            ),
        )

    @property
    def reporter_name(self) -> str:
        reporter = self.system or self.person
        return reporter.name if reporter else "Another system"

    def counts_for(self, revision: Revision) -> bool:
        """Whether the failure still stands against this version."""
        if self.removed_in is not None and self.removed_in <= revision.number:
            return False
        if self.passed_in and _carries_over(self.passed_in, revision):
            return False
        return _carries_over(self.revision, revision)


def _carries_over(tested: Revision, revision: Revision) -> bool:
    """Whether a result for `tested` counts for `revision`: it is that version, or an earlier approved one."""
    return tested.pk == revision.pk or (tested.approved_at is not None and tested.number < revision.number)
