"""Approval rules, and delegations of the right to sign."""

from collections.abc import Iterable
from datetime import datetime, timedelta
from typing import Any, Self

from django.contrib.postgres.fields import ArrayField
from django.db import models
from django.db.models import F, Q
from django.utils import timezone

from ..accounts.people import Person, filter_acting
from ..checks import both_or_neither


class ApprovalRule(models.Model):
    """Conditions, and the signatures that a review needs if they are met. Changes apply to reviews that are started
    later.
    """

    name = models.CharField(max_length=200, unique=True)
    weight = models.PositiveIntegerField()
    """Of the rules that match, the one with the highest weight applies."""
    criticalities = ArrayField(models.CharField(max_length=20), default=list, blank=True)
    types = ArrayField(models.CharField(max_length=20), default=list, blank=True)
    touches = ArrayField(models.CharField(max_length=30), default=list, blank=True)
    within = ArrayField(models.CharField(max_length=30), default=list, blank=True)
    systems = ArrayField(models.CharField(max_length=100), default=list, db_default=[], blank=True)
    teams = ArrayField(models.CharField(max_length=100), default=list, db_default=[], blank=True)
    tags = ArrayField(models.CharField(max_length=50), default=list, db_default=[], blank=True)
    classifications = ArrayField(models.CharField(max_length=20), default=list, db_default=[], blank=True)
    has_external_party = models.BooleanField(default=False, db_default=False)
    minimums = models.JSONField()
    threads_block = models.BooleanField(default=True)
    """Whether open comment threads prevent the approval."""
    is_active = models.BooleanField(default=True)

    class Meta:
        ordering = ("-weight", "name")
        constraints = (
            models.UniqueConstraint(fields=("weight",), condition=Q(is_active=True), name="approval_rule_weight_once"),
            models.CheckConstraint(
                # Comparing a missing key gives NULL, which a check constraint accepts. So require the keys explicitly.
                condition=Q(minimums__has_keys=["author", "approver"], minimums__author=1, minimums__approver__gte=1),
                name="approval_rule_has_author_and_approver",
            ),
        )

    def __str__(self) -> str:
        return self.name

    @property
    def has_conditions(self) -> bool:
        lists = (self.criticalities, self.types, self.touches, self.within, self.systems, self.teams, self.tags)
        return any((*lists, self.classifications, self.has_external_party))

    def applies(
        self,
        *,
        criticality: str,
        type: str,  # noqa: A002
        sections: Iterable[str],
        systems: Iterable[str] = (),
        teams: Iterable[str] = (),
        tags: Iterable[str] = (),
        classifications: Iterable[str] = (),
        has_external_party: bool = False,
    ) -> bool:
        """Whether all conditions are met. Empty conditions always are. `sections` are the changed ones."""
        touched = set(sections)
        return (
            (not self.criticalities or criticality in self.criticalities)
            and (not self.types or type in self.types)
            and (not self.touches or bool(touched & set(self.touches)))
            and (not self.within or touched <= set(self.within))
            and (not self.systems or not set(self.systems).isdisjoint(systems))
            and (not self.teams or not set(self.teams).isdisjoint(teams))
            and (not self.tags or not set(self.tags).isdisjoint(tags))
            and (not self.classifications or not set(self.classifications).isdisjoint(classifications))
            and (not self.has_external_party or has_external_party)
        )


class DelegationQuerySet(models.QuerySet["Delegation"]):
    def in_force(self, at: datetime) -> Self:
        """Select the delegations that are valid at this time."""
        return self.filter(starts_at__lte=at, ends_at__gt=at, revoked_at__isnull=True)

    def usable(self, at: datetime) -> Self:
        """Leave out those of a person who may sign nothing."""
        return self.in_force(at).filter(filter_acting("holder"), filter_acting("delegate"))

    def select_away(self) -> models.QuerySet[Delegation, Any]:
        """Select the IDs of those who are away now."""
        return self.in_force(timezone.now()).values("holder")

    def not_ended(self, at: datetime) -> Self:
        return self.filter(ends_at__gt=at, revoked_at__isnull=True)


class Delegation(models.Model):
    """The right to sign for an absent user for a limited time."""

    holder = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="delegations_given")
    delegate = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="delegations_held")
    starts_at = models.DateTimeField()
    ends_at = models.DateTimeField()
    reason = models.CharField(max_length=300)
    created_at = models.DateTimeField()
    # When both users were notified that the delegation started.
    announced_at = models.DateTimeField(null=True)
    announced_obstacle = models.TextField(blank=True, db_default="", default="")
    """Why the delegate can't sign, as both users were last told."""
    revoked_at = models.DateTimeField(null=True)
    revoked_by = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")

    objects = DelegationQuerySet.as_manager()

    class Meta:
        ordering = ("-starts_at", "-id")
        constraints = (
            models.CheckConstraint(condition=Q(ends_at__gt=F("starts_at")), name="delegation_ends_after_it_starts"),
            models.CheckConstraint(condition=~Q(holder=F("delegate")), name="delegation_is_to_another"),
            models.CheckConstraint(
                condition=both_or_neither("revoked_at", "revoked_by"), name="delegation_revoked_paired"
            ),
        )
        indexes = (models.Index(fields=("delegate", "ends_at"), name="delegation_by_delegate"),)

    @property
    def last_moment(self) -> datetime:
        """The last moment of the delegation, so that a delegation until 21 December is displayed with that date."""
        return self.ends_at - timedelta(microseconds=1)
