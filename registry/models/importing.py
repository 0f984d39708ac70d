"""Imports that a person has confirmed in the console."""

import json
from typing import Any

from django.db import models

from .accounts.people import Person
from .authoring.uploads import Upload


class ImportRun(models.Model):
    """The latest import of an upload. Its JSON is text, because files and forms may hold what `jsonb` refuses."""

    upload = models.OneToOneField(Upload, on_delete=models.CASCADE, related_name="+")
    kind = models.CharField(max_length=40)
    answers_json = models.TextField()
    total = models.PositiveIntegerField()
    """The number of documents or rows."""
    origin = models.JSONField(default=dict)
    """The address and the ID of the request, for the audit log."""
    requested_at = models.DateTimeField()
    finished_at = models.DateTimeField(null=True)
    outcome_json = models.TextField(default="{}")
    """What the steps have done so far. It is saved in their transactions."""
    refusal_json = models.TextField(blank=True)

    @property
    def answers(self) -> dict[str, Any]:
        return dict(json.loads(self.answers_json))

    @property
    def outcome(self) -> dict[str, Any]:
        return dict(json.loads(self.outcome_json))


class SheetChoices(models.Model):
    """What a person last answered for a spreadsheet with these headings. It outlives the upload."""

    person = models.ForeignKey(Person, on_delete=models.CASCADE, related_name="+", db_index=False)
    headings_hash = models.CharField(max_length=64)
    answers_json = models.TextField()

    class Meta:
        constraints = (models.UniqueConstraint(fields=("person", "headings_hash"), name="sheet_choices_once"),)
