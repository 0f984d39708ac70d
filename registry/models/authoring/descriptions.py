"""API descriptions that are kept with a version, their reference pages, and the sources that they are read from."""

from typing import Self

from django.db import models
from django.db.models import Q

from ..accounts.people import Person
from ..checks import SHA256, SLUG, set_exactly_when
from .integrations import Integration
from .revisions import Revision


class DescriptionQuerySet(models.QuerySet["Description"]):
    def for_revision(self, revision: Revision) -> Self:
        """Select the descriptions of a version without their content: its own, and those that it inherits."""
        earlier = Description.objects.filter(integration=revision.integration_id, revision__number__lte=revision.number)
        newest = earlier.order_by("name", "-revision__number").distinct("name").values("pk")
        return self.filter(pk__in=newest, is_removed=False).defer("content", "document", "comparison").order_by("name")


class Description(models.Model):
    """The files that a contract or events were imported from. A trigger only allows changes in a draft."""

    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="descriptions")
    revision = models.ForeignKey(Revision, on_delete=models.CASCADE, related_name="+", db_index=False)
    name = models.CharField(max_length=100)
    is_removed = models.BooleanField(default=False)
    """Marks that the version doesn't inherit the description with this name."""
    title = models.CharField(max_length=200, blank=True)
    format = models.CharField(max_length=40)
    paths = models.JSONField(default=list)
    """The files, the main one first."""
    content = models.BinaryField()
    """The only file, or a zip archive of several."""
    size = models.PositiveIntegerField(default=0)
    sha256 = models.CharField(max_length=64)
    document = models.JSONField(default=dict)
    """What was imported, to tell later changes of the description from edits of the record."""
    options = models.JSONField(default=dict)
    """How it was imported, such as the selected operations. `registry.authoring.descriptions.save` has the keys."""
    notes = models.JSONField(default=list)
    """What was not imported, and conflicts with the record."""
    comparison = models.JSONField(null=True)
    """The changes since the description before it. Null for the first one, and if an earlier release saved it."""
    saved_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    saved_at = models.DateTimeField()

    objects = DescriptionQuerySet.as_manager()

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("revision", "name"), name="description_once"),
            models.CheckConstraint(condition=Q(name__regex=SLUG), name="description_name_is_plain"),
            models.CheckConstraint(condition=Q(sha256__regex=SHA256), name="description_sha256_is_one"),
        )

    def __str__(self) -> str:
        return self.name


class ReferenceEntry(models.Model):
    """An operation, a channel or a type of a description. Ids are in the order of the page."""

    description = models.ForeignKey(Description, on_delete=models.CASCADE, related_name="entries", db_index=False)
    kind = models.CharField(max_length=20)
    name = models.TextField()
    summary = models.TextField(blank=True)
    text = models.TextField(blank=True)
    tags = models.JSONField(default=list)
    tables = models.JSONField(default=list)
    """Pairs of a title and its rows."""
    words = models.TextField()

    class Meta:
        indexes = (models.Index(fields=("description", "id"), name="reference_entry_in_order"),)


class FollowedSource(models.Model):
    """An address that is read again and again, with the permissions of the user who entered it."""

    class Schedule(models.TextChoices):
        HOURLY = "hourly", "Every hour"
        DAILY = "daily", "Every day"
        MANUAL = "manual", "Only on request"

    class Outcome(models.TextChoices):
        UNCHANGED = "unchanged", "Up to date"
        CHANGED = "changed", "Changed"
        WAITING = "waiting", "Waiting"
        FAILED = "failed", "Failed"

    integration = models.ForeignKey(
        Integration, on_delete=models.CASCADE, related_name="followed_sources", db_index=False
    )
    url = models.CharField(max_length=2_000)
    sealed_credential = models.BinaryField(null=True)
    contract = models.CharField(max_length=100, blank=True)
    only = models.JSONField(default=list)
    """The operations, tags or channels to import. Empty for all."""
    main_file = models.CharField(max_length=300, blank=True)
    schedule = models.CharField(max_length=10, choices=Schedule)
    due_at = models.DateTimeField(null=True)
    followed_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    read_at = models.DateTimeField()
    outcome = models.CharField(max_length=10, choices=Outcome)
    detail = models.TextField(blank=True)

    class Meta:
        ordering = ("id",)
        constraints = (
            models.UniqueConstraint(fields=("integration", "url"), name="followed_source_once"),
            models.UniqueConstraint(
                fields=("integration", "contract"), condition=~Q(contract=""), name="followed_source_one_per_contract"
            ),
            models.CheckConstraint(
                condition=Q(schedule__in=["hourly", "daily", "manual"]), name="followed_source_schedule"
            ),
            models.CheckConstraint(
                condition=Q(outcome__in=["unchanged", "changed", "waiting", "failed"]), name="followed_source_outcome"
            ),
            models.CheckConstraint(
                condition=set_exactly_when("due_at", ~Q(schedule="manual")), name="followed_source_due"
            ),
        )
        indexes = (models.Index(fields=("due_at",), name="followed_source_by_due_time"),)

    def __str__(self) -> str:
        return self.url
