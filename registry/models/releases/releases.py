"""Releases: the settings of an integration as they are served in one environment."""

import json
from functools import cached_property
from typing import Any

from django.db import models
from django.db.models import BinaryField, Exists, F, Func, OuterRef, Q, Value
from django.db.models.functions import Concat

from registry.delivery import features
from registry.delivery.served_operations import list_served_operations
from registry.design.record.message_retries import find_readers, list_retried_topics

from ..accounts.people import Person
from ..audit import Event
from ..authoring.integrations import Integration
from ..authoring.revisions import Revision
from ..catalog import Environment
from ..checks import SHA256
from .overrides import Override

MAX_BODY_SIZE = 1_000_000


BODY_SHA256 = Func(F("body"), template="encode(sha256(%(expressions)s), 'hex')", output_field=models.TextField())


class ReleaseQuerySet(models.QuerySet["Release"]):
    def in_force(self) -> ReleaseQuerySet:
        """Select the newest release of each integration in each environment."""
        return self.order_by("integration_id", "environment_id", "-number").distinct("integration_id", "environment_id")

    def with_actor(self) -> ReleaseQuerySet:
        """Add `is_automatic`: whether the registry made the release. `released_by` is then only responsible for it."""
        slash = Value("/")
        path = (OuterRef("integration__slug"), slash, OuterRef("environment__slug"), slash, OuterRef("number"))
        subject = Concat(Value("integration/"), *path, output_field=models.TextField())
        kinds = ("release.rolled_back", "release.published", "override.ended")
        events = Event.objects.filter(subject=subject, kind__in=kinds, actor__isnull=True)
        return self.annotate(is_automatic=Exists(events))


class Release(models.Model):
    """An immutable release. Its number increases within an environment."""

    class Kind(models.TextChoices):
        APPROVAL = "approval", "Approved"
        PUBLISHED = "published", "Published"
        SCHEDULED = "scheduled", "Released as scheduled"
        PROMOTED = "promoted", "Promoted"
        ROLLED_BACK = "rolled_back", "Rolled back"
        OVERRIDDEN = "overridden", "Override started"
        OVERRIDE_ENDED = "override_ended", "Override ended"
        RESTORED = "restored", "Released again after a restore"
        ROLLOUT = "rollout", "Rollout started"

    integration = models.ForeignKey(Integration, on_delete=models.PROTECT, related_name="releases")
    environment = models.ForeignKey(Environment, on_delete=models.PROTECT, related_name="releases")
    number = models.PositiveBigIntegerField()
    body = BinaryField()
    sha256 = models.CharField(max_length=64)
    revision = models.ForeignKey(Revision, on_delete=models.PROTECT, related_name="releases")
    content_hash = models.CharField(max_length=64)
    epoch = models.PositiveIntegerField()
    released_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    released_at = models.DateTimeField()
    signature = models.CharField(max_length=88)
    key_id = models.CharField(max_length=16)
    kind = models.CharField(max_length=15, choices=Kind, default=Kind.PUBLISHED)
    """The reason for the release. For early releases without a kind, see the audit log."""
    reason = models.CharField(max_length=500, blank=True)
    override = models.ForeignKey(Override, on_delete=models.PROTECT, null=True, related_name="releases")
    """The override whose values the body contains."""
    override_patch = models.JSONField(null=True)
    """What remains of the override's patch, if a part of it didn't fit a version, or an operation was renamed."""

    objects = ReleaseQuerySet.as_manager()

    class Meta:
        ordering = ("environment", "-number")
        constraints = (
            models.UniqueConstraint(fields=("environment", "number"), name="release_number_once"),
            models.CheckConstraint(condition=Q(sha256=BODY_SHA256), name="release_sha256_is_of_body"),
            models.CheckConstraint(condition=Q(content_hash__regex=SHA256), name="release_content_hash_is_sha256"),
            models.CheckConstraint(
                condition=Q(number__gt=0) & Q(epoch__gt=0), name="release_number_and_epoch_positive"
            ),
        )
        indexes = (
            models.Index(fields=("integration", "environment", "-number"), name="release_newest_of_integration"),
            models.Index(fields=("sha256",), opclasses=("varchar_pattern_ops",), name="release_by_hash"),
            models.Index(fields=("content_hash",), name="release_by_content"),
            models.Index(fields=("integration",), condition=Q(kind="rolled_back"), name="release_rolled_back"),
        )

    def __str__(self) -> str:
        return f"release {self.number}"

    @property
    def etag(self) -> str:
        """The strong ETag of the body."""
        return f'"{self.number}-{self.sha256}"'

    @property
    def patch(self) -> dict[str, Any] | None:
        """The values of the override that the body contains."""
        if self.override is None:
            return None
        patch: dict[str, Any] = self.override_patch or self.override.patch
        return patch

    @property
    def is_extension(self) -> bool:
        """Whether it only moves the end of an override."""
        return self.kind == self.Kind.OVERRIDDEN and bool(self.override and self.override.original_id)

    @property
    def has_partial_override(self) -> bool:
        """Whether values of the override have ended. Those of a renamed operation have only moved."""
        if self.override_patch is None or self.override is None:
            return False
        return _count_values(self.override_patch) < _count_values(self.override.patch)

    @cached_property
    def settings(self) -> dict[str, Any]:
        return dict(json.loads(bytes(self.body)))

    @cached_property
    def retrying_systems(self) -> set[str]:
        """The systems that read a topic with retries."""
        if not any("retry" in topic for topic in self.settings.get("topics", {}).values()):
            return set()
        record = self.revision.record
        return set().union(*(find_readers(record, topic) for topic in list_retried_topics(record)))

    def list_ignored(self, system: str, known_features: list[str]) -> list[str]:
        """Return the settings that the system ignores if its SDK only has these features."""
        return features.list_ignored(self.settings, system, known_features, self.retrying_systems)

    @property
    def may_have_breaker(self) -> bool:
        """An SDK can force one open for any call, but a file only has one if that was signed."""
        contracts = self.settings["contracts"].values()
        return any(contract.get("protocol") != "file" or "circuit_breaker" in contract for contract in contracts)

    @property
    def has_timeouts(self) -> bool:
        return any(contract.get("timeouts") for contract in self.settings["contracts"].values())

    @property
    def has_retries(self) -> bool:
        contracts = self.settings["contracts"].values()
        policies = (policy for contract in contracts for policy in (contract, *list_served_operations(contract)))
        return any(policy.get("retry", {}).get("max_retries") for policy in policies)


class ReleasedVersion(models.Model):
    """What became of a version in an environment. Only a trigger on releases writes this table."""

    integration = models.ForeignKey(Integration, on_delete=models.PROTECT, related_name="+")
    environment = models.ForeignKey(Environment, on_delete=models.PROTECT, related_name="+")
    revision = models.ForeignKey(Revision, on_delete=models.PROTECT, related_name="+", db_index=False)
    last_number = models.PositiveBigIntegerField()
    """The last release that served it, or 0 if only a rollout had it."""
    withdrawal_number = models.PositiveBigIntegerField()
    """The last release in which an older version replaced it, or 0."""

    class Meta:
        constraints = (models.UniqueConstraint(fields=("revision", "environment"), name="released_version_once"),)


class ReleaseCounter(models.Model):
    """The last release number of an environment. The row is locked while releasing, so that numbers are committed in
    order.
    """

    environment = models.OneToOneField(Environment, on_delete=models.CASCADE, primary_key=True, related_name="counter")
    number = models.PositiveBigIntegerField(default=0)
    epoch = models.PositiveIntegerField(default=1)


def _count_values(patch: object) -> int:
    return sum(map(_count_values, patch.values())) if isinstance(patch, dict) else 1
