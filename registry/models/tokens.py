"""API tokens. Only their digests are stored."""

from datetime import datetime

from django.db import models
from django.db.models import Q
from django.utils import timezone

from .accounts.people import Person
from .catalog import Environment, System
from .checks import SHA256


class Token(models.Model):
    """An API token. A service token belongs to a system in one environment, a personal token to a user."""

    class Kind(models.TextChoices):
        SERVICE = "service", "Service"
        PERSONAL = "personal", "Personal"

    kind = models.CharField(max_length=10, choices=Kind)
    name = models.CharField(max_length=100)
    prefix = models.CharField(max_length=12)
    digest = models.CharField(max_length=64, unique=True)
    system = models.ForeignKey(System, on_delete=models.PROTECT, null=True, related_name="tokens")
    environment = models.ForeignKey(Environment, on_delete=models.PROTECT, null=True, related_name="tokens")
    person = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="tokens")
    created_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    created_at = models.DateTimeField()
    expires_at = models.DateTimeField(null=True)
    revoked_at = models.DateTimeField(null=True)
    last_used_at = models.DateTimeField(null=True)
    is_read_only = models.BooleanField(default=False, db_default=False)
    rotated_at = models.DateTimeField(null=True)
    expiry_announced_at = models.DateTimeField(null=True)
    pinned_release = models.CharField(max_length=20, blank=True, default="", db_default="")
    """The release whose API description its answers follow. Empty without a pin."""

    class Meta:
        ordering = ("-created_at", "-id")
        constraints = (
            models.CheckConstraint(condition=Q(digest__regex=SHA256), name="token_digest_is_sha256"),
            models.CheckConstraint(
                condition=Q(kind="service", system__isnull=False, environment__isnull=False, person__isnull=True)
                | Q(kind="personal", system__isnull=True, environment__isnull=True, person__isnull=False),
                name="token_kind_has_its_fields",
            ),
        )

    def __str__(self) -> str:
        return f"{self.name} (reg_{self.prefix}_…)"

    @property
    def scope(self) -> str:
        """What the token may do: `settings` of its system, or `read` or `write` as its user."""
        if self.kind == self.Kind.SERVICE:
            return "settings"
        return "read" if self.is_read_only else "write"

    @property
    def can_be_rotated(self) -> bool:
        return self.rotated_at is None and self.is_valid_at(timezone.now())

    @property
    def can_be_pinned(self) -> bool:
        return self.is_valid_at(timezone.now())

    @staticmethod
    def is_valid_now() -> Q:
        """`is_valid_at` as the condition of a query."""
        return Q(revoked_at=None) & (Q(expires_at=None) | Q(expires_at__gt=timezone.now()))

    def is_valid_at(self, at: datetime) -> bool:
        return self.revoked_at is None and (self.expires_at is None or at < self.expires_at)
