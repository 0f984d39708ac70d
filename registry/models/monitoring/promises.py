"""A table that only release 0.9.0 uses, which may run during an upgrade."""

from django.db import models
from django.db.models import Q

from ..authoring.integrations import Integration


class PromiseSummary(models.Model):
    integration = models.OneToOneField(Integration, on_delete=models.CASCADE, related_name="promise_summary")
    checked_at = models.DateTimeField(db_index=True)
    gaps = models.JSONField()
    rank = models.PositiveSmallIntegerField()
    missing_connections = models.JSONField()

    class Meta:
        indexes = (
            models.Index(fields=("rank", "id"), name="promise_summary_by_rank"),
            models.Index(
                fields=("-checked_at",), condition=~Q(missing_connections={}), name="promise_summary_unconnected"
            ),
        )
