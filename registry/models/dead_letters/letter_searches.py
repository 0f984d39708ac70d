"""Searches through the encrypted content of dead letters."""

from django.contrib.postgres.fields import ArrayField
from django.db import models
from django.db.models import Q

from .sources import DeadLetterSource


class LetterSearch(models.Model):
    """The progress and the matches of one search, from the newest message to the oldest. It is shared by everyone who
    searches the source for the same text, and deleted after a day.
    """

    class State(models.TextChoices):
        RUNNING = "running", "Running"
        DONE = "done", "Done"
        STOPPED = "stopped", "Stopped"
        FULL = "full", "Stopped at the limit of matches"

    class Kind(models.TextChoices):
        TEXT = "text", "One text, as the API takes it"
        TERMS = "terms", "Terms, in messages that aren't closed"
        ALL_TERMS = "all_terms", "Terms, in all messages"

    kind = models.CharField(max_length=10, choices=Kind, default=Kind.TEXT, db_default=Kind.TEXT)
    source = models.ForeignKey(DeadLetterSource, on_delete=models.CASCADE, related_name="searches", db_index=False)
    digest = models.CharField(max_length=64)
    sealed_text = models.BinaryField()
    created_at = models.DateTimeField()
    advanced_at = models.DateTimeField()
    state = models.CharField(max_length=10, choices=State, default=State.DONE)
    newest_id = models.BigIntegerField(default=0)
    """The newest message that the search includes."""
    after_id = models.BigIntegerField(default=0)
    before_id = models.BigIntegerField(default=0)
    """The messages between these two IDs are still to be read."""
    remaining = models.PositiveBigIntegerField(default=0)
    examined = models.PositiveBigIntegerField(default=0)
    unreadable = models.PositiveBigIntegerField(default=0)
    """Messages without a match whose body is deleted, can't be decoded, or is hidden as a whole."""
    matches = ArrayField(models.BigIntegerField(), default=list)
    doubtful_matches = ArrayField(models.BigIntegerField(), default=list, db_default=[])
    """The matches in which a mask may hide what the search excludes. Actions leave them out."""
    excluded = models.JSONField(default=dict, db_default={})
    """The first messages that each exclusion kept out, by the exclusion's position."""
    seen_fields = models.JSONField(default=list, db_default=[])
    """The positions of the search's field names that at least one message visibly has."""

    class Meta:
        constraints = (models.UniqueConstraint(fields=("source", "digest"), name="search_once_per_text"),)
        indexes = (models.Index(fields=("advanced_at",), condition=Q(state="running"), name="search_running"),)

    @property
    def total(self) -> int:
        return self.finished_count + self.remaining

    @property
    def finished_count(self) -> int:
        return self.examined + self.unreadable

    @property
    def not_examined(self) -> int:
        return self.unreadable + self.remaining
