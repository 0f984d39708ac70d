"""Identifies the database, to detect a restored copy."""

from django.db import models
from django.db.models import Q


class DatabaseMark(models.Model):
    """The identity of this database at the last check, in a single row."""

    mark = models.CharField(max_length=200)
    """The server, timeline, database and table, by PostgreSQL's internal IDs, which differ in a restored copy."""
    since = models.DateTimeField()

    class Meta:
        constraints = (models.CheckConstraint(condition=Q(pk=1), name="one_mark"),)
