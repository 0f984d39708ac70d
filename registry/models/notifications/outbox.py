"""The transactional outbox: outgoing messages, stored in the transaction that causes them."""

from django.db import models
from django.db.models import Q
from django.utils import timezone


class OutboxQuerySet(models.QuerySet["OutboxMessage"]):
    def waiting(self) -> OutboxQuerySet:
        return self.filter(delivered_at__isnull=True, given_up_at__isnull=True)

    def due(self) -> OutboxQuerySet:
        return self.waiting().filter(next_attempt_at__lte=timezone.now())

    def given_up(self) -> OutboxQuerySet:
        return self.filter(delivered_at__isnull=True, given_up_at__isnull=False)


class OutboxMessage(models.Model):
    """An outgoing message, delivered at least once."""

    kind = models.CharField(max_length=60)
    payload = models.JSONField()
    created_at = models.DateTimeField()
    delivered_at = models.DateTimeField(null=True)
    given_up_at = models.DateTimeField(null=True)
    attempts = models.PositiveIntegerField(default=0)
    next_attempt_at = models.DateTimeField()
    last_error = models.TextField(blank=True)

    objects = OutboxQuerySet.as_manager()

    class Meta:
        ordering = ("id",)
        indexes = (
            models.Index(fields=("next_attempt_at",), condition=Q(delivered_at__isnull=True), name="outbox_waiting"),
        )

    def __str__(self) -> str:
        return f"{self.kind} {self.pk}"
