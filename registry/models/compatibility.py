"""Which release's behaviour programs get where two releases contradict each other (ADR 44)."""

from django.db import models
from django.db.models import Q


class Compatibility(models.Model):
    """Has at most one row. It isn't part of the organisation, whose row means that the registry was set up."""

    follows_0_4 = models.BooleanField(default=False)
    follows_0_6 = models.BooleanField(default=False, db_default=False)
    """Whether a request that doesn't choose gets 0.6.0's sides for a sheet, and its verdict on a base URL."""
    has_binding_wider_checks = models.BooleanField(default=False, db_default=False)
    """Whether findings about what is really served have their rule's severity. Otherwise they are hints (ADR 47)."""

    class Meta:
        constraints = (models.CheckConstraint(condition=Q(id=1), name="compatibility_once"),)

    def __str__(self) -> str:
        return "Compatibility"

    @classmethod
    def is_on(cls) -> bool:
        return cls.objects.filter(follows_0_4=True).exists()

    @classmethod
    def has_defaults_of_0_6(cls) -> bool:
        return cls.objects.filter(follows_0_6=True).exists()

    @classmethod
    def are_wider_checks_binding(cls) -> bool:
        return cls.objects.filter(has_binding_wider_checks=True).exists()
