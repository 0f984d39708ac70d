"""The judges' last answers, for pages about many integrations. A worker keeps them current (ADR 69)."""

from django.contrib.postgres.fields import ArrayField
from django.db import models
from django.db.models import Q

from ..authoring.integrations import Integration
from ..catalog import Environment


class Level(models.IntegerChoices):
    """The worst comes first."""

    BROKEN = 0
    ATTENTION = 1
    NOT_KNOWN = 2
    NOT_SET_UP = 3
    UNTIDY = 4
    """A level that was missed, although calls no longer fail."""


class Judgement(models.Model):
    """When what an environment serves of an integration was last judged."""

    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="+", db_index=False)
    environment = models.ForeignKey(Environment, on_delete=models.CASCADE, related_name="+", db_index=False)
    judged_at = models.DateTimeField(db_index=True)
    punctual_contracts = ArrayField(models.TextField(), default=list, db_default=[])
    """The contracts whose files are proven to be in time."""
    fingerprint = models.BigIntegerField()
    """Of the evidence. When it changes, the next judgement doesn't wait for its turn."""
    due_at = models.DateTimeField(null=True)
    """When time alone may break a promise, such as at a file's deadline."""

    class Meta:
        constraints = (models.UniqueConstraint(fields=("integration", "environment"), name="judgement_once"),)


class StoredCondition(models.Model):
    """The fields of a `Condition`. What is met has no row."""

    integration = models.ForeignKey(Integration, on_delete=models.CASCADE, related_name="+")
    environment = models.ForeignKey(Environment, on_delete=models.CASCADE, related_name="+", db_index=False)
    kind = models.CharField(max_length=30)
    level = models.PositiveSmallIntegerField(choices=Level)
    label = models.TextField(blank=True)
    title = models.TextField()
    detail = models.TextField(blank=True)
    step = models.JSONField()
    subject = models.TextField(blank=True)
    since = models.DateTimeField()
    is_internal = models.BooleanField()
    is_installation_wide = models.BooleanField()

    class Meta:
        indexes = (
            models.Index(fields=("environment", "level", "kind", "id"), name="condition_by_level"),
            models.Index(
                fields=("environment", "level"),
                condition=Q(level__lt=Level.NOT_SET_UP, is_installation_wide=False),
                name="condition_is_problem",
            ),
            models.Index(
                fields=("environment", "level"), condition=Q(is_installation_wide=True), name="condition_is_shared"
            ),
        )
