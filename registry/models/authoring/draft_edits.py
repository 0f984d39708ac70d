"""The history of a draft."""

from django.db import models
from django.db.models import Q

from ..accounts.people import Person
from .revisions import Revision


class DraftEdit(models.Model):
    """One save of a draft, with only what it changed. It is kept until its version is approved or discarded."""

    class Kind(models.TextChoices):
        EDIT = "edit", "Edited"
        UNDO = "undo", "Undone"
        REDO = "redo", "Redone"
        RESTORE = "restore", "Restored"
        IMPORT = "import", "Imported a file"
        SAVE = "save", "Saved outside the document"

    class State(models.TextChoices):
        IN_EFFECT = "in_effect"
        TAKEN_BACK = "taken_back"
        PASSED_OVER = "passed_over"
        """It couldn't be undone, because a colleague has built on it."""

    revision = models.ForeignKey(Revision, on_delete=models.CASCADE, related_name="edits", db_index=False)
    number = models.PositiveIntegerField()
    by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    at = models.DateTimeField()
    kind = models.CharField(max_length=10, choices=Kind, default=Kind.EDIT)
    state = models.CharField(max_length=12, choices=State, default=State.IN_EFFECT)
    changes = models.JSONField(default=list)
    """See `Change` in registry/design/writing/drafts.py."""
    place = models.TextField(blank=True)
    """The place in the record that the author edited. Changes there come first in `changes`."""
    key = models.CharField(max_length=40, blank=True)
    """Chosen by the browser, so that an edit whose answer got lost is applied only once."""
    answer = models.TextField(blank=True)
    """What the browser is told if it sends the edit again."""
    window = models.CharField(max_length=40, blank=True)
    """The page that sent it. Edits of one page never clash with each other."""
    turn = models.CharField(max_length=40, blank=True)
    """Shared by the saves made while a field has the focus, so that they are undone together."""

    class Meta:
        ordering = ("-number",)
        constraints = (
            models.UniqueConstraint(fields=("revision", "number"), name="draft_edit_number_once"),
            models.UniqueConstraint(fields=("revision", "key"), condition=~Q(key=""), name="draft_edit_key_once"),
        )
