"""Users and teams."""

from functools import cached_property

from django.contrib.auth.models import AbstractUser, Permission
from django.db import models
from django.db.models import Q

from .checks import SLUG

INTERNAL_ONLY = ("manage_catalog", "write_any_record")
"""Permissions that have no effect for external users, because they reach beyond their own teams."""


def granted(codename: str) -> Q:
    """Select users with this permission of the registry, granted directly or through a group. May return duplicates."""
    wanted = {"codename": codename, "content_type__app_label": "registry"}
    by_name = Q(**{f"user_permissions__{name}": value for name, value in wanted.items()})
    return by_name | Q(**{f"groups__permissions__{name}": value for name, value in wanted.items()})


class Person(AbstractUser):
    """A user."""

    must_change_password = models.BooleanField(default=False, db_default=False)
    """Whether someone else has set the password."""
    wants_mail = models.BooleanField(default=True)
    is_external = models.BooleanField(
        "external", default=False, db_default=False, help_text="Sees only the integrations of their own teams."
    )

    class Meta:
        verbose_name_plural = "people"

    @property
    def name(self) -> str:
        """The user's display name."""
        return self.get_full_name() or self.username

    @cached_property
    def is_restricted(self) -> bool:
        """Whether the user sees only their own teams' integrations. An auditor from another company sees all."""
        return self.is_external and not self.grants("audit").exists()

    def granted(self) -> models.QuerySet[Permission]:
        """The user's permissions of the registry, granted directly or through a group. Superusers have none."""
        found = Permission.objects.filter(Q(user=self) | Q(group__user=self), content_type__app_label="registry")
        return found.exclude(codename__in=INTERNAL_ONLY) if self.is_external else found

    def grants(self, codename: str) -> models.QuerySet[Permission]:
        """Select this permission of the registry if the user has it."""
        return self.granted().filter(codename=codename)


class Team(models.Model):
    """A team that owns systems. Its leads sign for it."""

    slug = models.CharField(max_length=100, unique=True)
    name = models.CharField(max_length=200)
    contact = models.CharField(max_length=300, blank=True)
    is_platform = models.BooleanField(default=False)

    class Meta:
        ordering = ("name", "id")
        constraints = (models.CheckConstraint(condition=Q(slug__regex=SLUG), name="team_slug_is_plain"),)

    def __str__(self) -> str:
        return self.name


class Membership(models.Model):
    """A person in a team."""

    team = models.ForeignKey(Team, on_delete=models.CASCADE, related_name="memberships")
    person = models.ForeignKey(Person, on_delete=models.CASCADE, related_name="memberships")
    is_lead = models.BooleanField(default=False)

    class Meta:
        ordering = ("-is_lead", "person__username")
        constraints = (models.UniqueConstraint(fields=("team", "person"), name="membership_once_per_team"),)

    def __str__(self) -> str:
        return f"{self.person} in {self.team}"
