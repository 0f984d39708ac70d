"""One change for many records, and the work that waits for each of them (ADR 48)."""

from typing import Any

from django.db import models
from django.db.models import Q

from registry.design.change_sets.stored import Preview, Recipe

from .accounts.people import Person
from .authoring.integrations import Integration
from .review.reviews import Review


class ChangeSet(models.Model):
    """A title and a reason for ordinary reviews. Until it is submitted it is a preview, and changes no record."""

    title = models.CharField(max_length=200)
    reason = models.TextField(blank=True)
    recipe: models.JSONField[Recipe, Recipe] = models.JSONField(default=dict)
    created_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    author = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    """Its creator, or the architect to whom it was handed over."""
    created_at = models.DateTimeField()
    submitted_at = models.DateTimeField(null=True)

    def __str__(self) -> str:
        return self.title

    @property
    def submits_drafts(self) -> bool:
        """Whether it submits existing drafts as they are, instead of making a change."""
        return self.recipe.get("kind") == "drafts"


class ChangeSetEntry(models.Model):
    """One record of a change set."""

    change_set = models.ForeignKey(ChangeSet, on_delete=models.CASCADE, related_name="entries")
    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="+")
    review = models.OneToOneField(Review, on_delete=models.PROTECT, null=True, related_name="change_set_entry")
    edits = models.JSONField(default=list)
    summary = models.JSONField(default=dict)
    """What changes, in words."""
    preview: models.JSONField[Preview, Preview] = models.JSONField(default=dict)
    obstacle = models.TextField(blank=True)
    """Why the record is left out."""

    class Meta:
        constraints = (models.UniqueConstraint(fields=("change_set", "integration"), name="change_set_entry_once"),)

    @property
    def doubts(self) -> list[str]:
        """The reasons why a person has to decide whether the copied change applies to this record."""
        return list(self.preview.get("doubts", ()))

    @property
    def short_summary(self) -> dict[str, Any]:
        """The summary by which records are grouped: of a list, it has only the added and removed items."""
        return {**self.summary, "lines": self.preview.get("short_lines", self.summary.get("lines", ()))}

    @property
    def notes_on_edits(self) -> Preview:
        """The part of the preview that lasts as long as the edits."""
        if "edited_hash" not in self.preview:
            return {}
        questions = self.preview.get("questions", {})
        return {"edited_hash": self.preview["edited_hash"], "doubts": self.doubts, "questions": questions}

    @property
    def decision_key(self) -> str:
        """Identifies the author's decision on its doubts, which only holds for the version that it was made about."""
        return f"{self.pk}:{self.preview.get('edited_hash')}"


class ChangeSetRun(models.Model):
    """One action that a person has asked for, on some records of a change set."""

    class Action(models.TextChoices):
        PREVIEW = "preview", "checked"
        SUBMIT = "submit", "submitted"
        SIGN = "sign", "signed"
        WITHDRAW = "withdraw", "withdrawn"
        PROMOTE = "promote", "promoted"
        ROLL_BACK = "roll_back", "rolled back"

    change_set = models.ForeignKey(ChangeSet, on_delete=models.CASCADE, related_name="runs")
    action = models.CharField(max_length=20, choices=Action)
    by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    origin = models.JSONField(default=dict)
    """The address and the ID of the request, for the audit log."""
    token_prefix = models.CharField(max_length=12, blank=True, db_default="")
    """The token of that request."""
    requested_at = models.DateTimeField()
    finished_at = models.DateTimeField(null=True)

    class Meta:
        indexes = (models.Index(fields=("id",), condition=Q(finished_at=None), name="change_set_run_unfinished"),)


class ChangeSetStep(models.Model):
    """The part of a run that concerns one record. It is marked as done in the transaction that does it."""

    run = models.ForeignKey(ChangeSetRun, on_delete=models.CASCADE, related_name="steps")
    entry = models.ForeignKey(ChangeSetEntry, on_delete=models.CASCADE, related_name="steps")
    signed_arguments = models.TextField(blank=True)
    """The step's arguments, signed so that nobody can forge them in the database. Emptied once it is done."""
    done_at = models.DateTimeField(null=True)
    refusal = models.TextField(blank=True)

    class Meta:
        indexes = (models.Index(fields=("run", "id"), condition=Q(done_at=None), name="change_set_step_waiting"),)


class AnnouncedDeprecation(models.Model):
    """A team was told that an operation ends on this day, and isn't told again."""

    team_slug = models.CharField(max_length=100)
    provider_slug = models.CharField(max_length=100)
    route = models.CharField(max_length=320)
    sunset = models.CharField(max_length=10, blank=True)

    class Meta:
        constraints = (
            models.UniqueConstraint(
                fields=("provider_slug", "route", "sunset", "team_slug"), name="deprecation_announced_once"
            ),
        )
