"""The reasons that people give for what they do with dead letters (ADR 83)."""

from django.contrib.postgres.fields import ArrayField
from django.db import models
from django.db.models import Q

from .sources import DeadLetterSource


class LetterReason(models.Model):
    """The text of a reason, whose hash is in the audit log. It outlives its messages, and never changes."""

    class State(models.TextChoices):
        WAITING = "waiting", "Not yet compared with all of its messages"
        COMPARED = "compared", "Compared with all of its messages"
        INCOMPARABLE = "incomparable", "One of its messages couldn't be read"

    sha256 = models.CharField(max_length=64, primary_key=True)
    """The hash of the salt followed by the text. Without the salt, anyone could test a guess against the log."""
    salt = models.CharField(max_length=32)
    text = models.CharField(max_length=500)
    at = models.DateTimeField()
    source = models.ForeignKey(DeadLetterSource, on_delete=models.PROTECT, related_name="reasons", db_index=False)
    letter_ids = ArrayField(models.BigIntegerField(), default=list)
    redrive_id = models.BigIntegerField(null=True)
    """If there is one, the reason is about the messages of this redrive."""
    state = models.CharField(max_length=20, choices=State, default=State.WAITING)
    compared_up_to = models.BigIntegerField(default=0)
    """Messages are compared in the order of their IDs. This is the last one so far."""
    masked_spans = models.JSONField(default=list)
    """Where each masked value that was found in the text begins and ends."""

    class Meta:
        indexes = (
            models.Index(fields=("source", "text"), name="reason_by_text"),
            models.Index(fields=("redrive_id",), condition=Q(redrive_id__isnull=False), name="reason_of_redrive"),
            models.Index(fields=("source",), condition=Q(state="waiting"), name="reason_waiting"),
        )
