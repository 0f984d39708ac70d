"""Fields that an organisation defines for its integrations and systems."""

from django.contrib.postgres.fields import ArrayField
from django.db import models
from django.db.models import Q

from registry.design.custom_values import KINDS, MAX_LENGTH, Definition

from .checks import SLUG


class CustomField(models.Model):
    """The definition of one field.

    An integration's values are part of its design record, and a system's are in its row.
    """

    class Subject(models.TextChoices):
        INTEGRATION = "integration", "Integrations"
        SYSTEM = "system", "Systems"

    slug = models.CharField(max_length=30, unique=True)
    name = models.CharField(max_length=100)
    subject = models.CharField(max_length=20, choices=Subject)
    kind = models.CharField(max_length=10, choices=KINDS)
    choices = ArrayField(models.CharField(max_length=MAX_LENGTH), default=list, blank=True)
    is_required = models.BooleanField(default=False)
    description = models.CharField(max_length=300, blank=True)

    class Meta:
        ordering = ("name", "id")
        constraints = (
            models.CheckConstraint(condition=Q(slug__regex=SLUG), name="custom_field_slug_is_plain"),
            models.CheckConstraint(
                condition=Q(subject__in=["integration", "system"]), name="custom_field_subject_known"
            ),
            models.CheckConstraint(condition=Q(kind__in=list(KINDS)), name="custom_field_kind_known"),
        )

    def __str__(self) -> str:
        return self.name

    @property
    def definition(self) -> Definition:
        return Definition(self.slug, self.name, self.kind, self.choices, self.is_required, self.description)

    @classmethod
    def load(cls, subject: str) -> tuple[Definition, ...]:
        return tuple(field.definition for field in cls.objects.filter(subject=subject))
