"""Checks that a company adds to the built-in rules."""

from django.db import models
from django.db.models import Q

lazy from registry.design.rules import house

from ..checks import SLUG


class HouseRule(models.Model):
    """A rule that every design record is checked with."""

    slug = models.CharField(max_length=50, unique=True)
    definition = models.JSONField()
    """The fields of `registry.design.rules.house.HouseRule`, apart from its ID."""

    class Meta:
        ordering = ("slug",)
        constraints = (models.CheckConstraint(condition=Q(slug__regex=SLUG), name="house_rule_slug_is_plain"),)

    def __str__(self) -> str:
        return self.slug

    def parse(self) -> house.HouseRule:
        return house.parse_rule({**self.definition, "id": self.slug})
