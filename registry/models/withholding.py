"""Texts that an administrator has hidden wherever they are stored (ADR 49)."""

from django.db import models

from .accounts.people import Person
from .checks import both_or_neither
from .sql import Sql

STATE_SQL = """
    SELECT coalesce(count(*) + count(reversed_at) || '-' || extract(epoch FROM max(at)), '') AS state
    FROM registry_withholding
"""
"""A text that changes with every withholding and reversal. It is empty if there never was one."""


def select_withholding_state() -> Sql:
    return Sql(STATE_SQL, output_field=models.CharField())


class Withholding(models.Model):
    text = models.TextField()
    reason = models.CharField(max_length=100)
    by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    at = models.DateTimeField()
    reversed_by = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")
    reversed_at = models.DateTimeField(null=True)

    class Meta:
        constraints = (
            models.CheckConstraint(
                condition=both_or_neither("reversed_at", "reversed_by"), name="withholding_reversed_paired"
            ),
        )
