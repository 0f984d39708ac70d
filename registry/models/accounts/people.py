"""Users and teams."""

from collections.abc import Sequence
from functools import cached_property
from typing import Any

from django.contrib.auth.models import AbstractUser
from django.db import connection, models
from django.db.models import Q
from django.db.models.expressions import RawSQL

from ..checks import SLUG, set_exactly_when
from ..sql import Sql

AUDIT = "audit"
"""Whoever has this permission changes nothing, whatever other roles they have."""
INTERNAL_ONLY = ("manage_catalog", "write_any_record")
"""Permissions that have no effect for external users, because they reach beyond their own teams."""
NAME_SQL = "coalesce(nullif(trim(first_name || ' ' || last_name), ''), username)"
"""`Person.name` in SQL."""
# Almost every request asks this, and the ORM takes longer to write it than PostgreSQL to answer it.
_GRANTED = """
    SELECT codename FROM auth_permission WHERE id = ANY(ARRAY(
        SELECT permission_id FROM registry_person_user_permissions WHERE person_id = %s
        UNION ALL SELECT permission_id FROM auth_group_permissions
        WHERE group_id = ANY(ARRAY(SELECT group_id FROM registry_person_groups WHERE person_id = %s))))
    AND (SELECT app_label FROM django_content_type WHERE id = content_type_id) = 'registry' AND codename <> ALL(%s)
"""
_PERMISSION = """SELECT id FROM auth_permission WHERE codename = %s
    AND (SELECT app_label FROM django_content_type WHERE id = content_type_id) = 'registry'"""
_GRANTEES = f"""
    SELECT person_id FROM registry_person_user_permissions WHERE permission_id IN ({_PERMISSION})
    UNION ALL SELECT person_id FROM registry_person_groups JOIN auth_group_permissions USING (group_id)
    WHERE permission_id IN ({_PERMISSION})
"""  # noqa: S608 - made of constants


def select_display_name(field: str) -> Sql:
    """Select the name of the user that a field refers to, without loading the user."""
    sql = f"SELECT {NAME_SQL} FROM registry_person named WHERE named.id = {{}}"  # noqa: S608 - made of constants
    return Sql(sql, field, output_field=models.CharField())


def filter_by_permission(codename: str) -> Q:
    """Select the users who can use this permission now, by the rules of `keep_effective`."""
    condition = filter_by_grant(codename) & filter_acting()
    if codename in INTERNAL_ONLY:
        condition &= Q(is_external=False)
    return condition


def filter_acting(field: str = "") -> Q:
    """Select the users who may change anything, or the rows whose `field` is such a user."""
    prefix = field and f"{field}__"
    return Q((f"{prefix}is_active", True)) & ~Q((f"{prefix}pk__in", _select_grantees(AUDIT)))


def filter_by_grant(codename: str) -> Q:
    """Select the users who were given this permission, whether or not it has an effect."""
    return Q(pk__in=_select_grantees(codename))


def _select_grantees(codename: str) -> RawSQL:
    return RawSQL(_GRANTEES, (codename, codename))  # noqa: S611


def keep_effective(granted: frozenset[str], *, is_external: bool) -> frozenset[str]:
    """Return those of a user's permissions that have an effect."""
    if AUDIT in granted:
        return frozenset({AUDIT})
    if is_external:
        return granted.difference(INTERNAL_ONLY)
    return granted


class Person(AbstractUser):
    """A user."""

    class NewsMail(models.TextChoices):
        AT_ONCE = "at_once", "At once"
        DAILY = "daily", "Daily"
        NEVER = "never", "Never"

    must_change_password = models.BooleanField(default=False, db_default=False)
    """Whether someone else has set the password."""
    sso_signed_in_at = models.DateTimeField(null=True, editable=False)
    """When the identity provider last let the user in."""
    wants_mail = models.BooleanField(default=True)
    news_mail = models.CharField(max_length=10, choices=NewsMail, default="at_once", db_default="at_once")
    is_external = models.BooleanField(
        "external", default=False, db_default=False, help_text="Sees only the integrations of their own teams."
    )
    is_machine = models.BooleanField(default=False, db_default=False, editable=False)
    """Whether the account belongs to a pipeline. It only uses tokens, and never signs."""
    owner = models.ForeignKey(
        "self",
        on_delete=models.PROTECT,
        null=True,
        editable=False,
        related_name="machines",
        db_column="machine_owner_id",
    )
    """The user who answers for a machine account."""

    is_only_reading = False
    """Set during a token's request that saves nothing. An auditor's other roles then count, so that it can plan."""

    class Meta:
        verbose_name_plural = "people"
        constraints = (
            models.CheckConstraint(
                condition=set_exactly_when("owner", Q(is_machine=True)), name="person_has_owner_if_machine"
            ),
        )

    @property
    def name(self) -> str:
        """The user's display name."""
        return self.get_full_name() or self.username

    @cached_property
    def is_restricted(self) -> bool:
        """Whether the user sees only their own teams' integrations. An auditor from another company sees all."""
        return self.is_external and AUDIT not in self.get_granted_codenames()

    def get_granted_codenames(self) -> frozenset[str]:
        """The user's effective permissions, granted directly or through a group. Superusers have none."""
        with connection.cursor() as cursor:
            cursor.execute(_GRANTED, self._build_granted_params())
            granted = frozenset(codename for (codename,) in cursor.fetchall())
        if self.is_only_reading:
            return granted
        return keep_effective(granted, is_external=self.is_external)

    def has_any(self, *codenames: str) -> Q:
        """The condition that the user has one of these permissions, as a part of another query."""
        if self.is_only_reading or AUDIT in codenames:
            return self._was_granted(*codenames)
        return self._was_granted(*codenames) & ~self._was_granted(AUDIT)

    def _was_granted(self, *codenames: str) -> Q:
        parameters = (*self._build_granted_params(), list(codenames))
        return Q(RawSQL(f"EXISTS ({_GRANTED} AND codename = ANY(%s))", parameters, models.BooleanField()))  # noqa: S611

    def _build_granted_params(self) -> tuple[Any, ...]:
        return self.pk, self.pk, list(INTERNAL_ONLY) if self.is_external else []


class Team(models.Model):
    """A team that owns systems. Its leads sign for it."""

    slug = models.CharField(max_length=100, unique=True)
    name = models.CharField(max_length=200)
    contact = models.CharField(max_length=300, blank=True)
    is_platform = models.BooleanField(default=False)
    is_privacy = models.BooleanField(default=False, db_default=False)
    is_security = models.BooleanField(default=False, db_default=False)
    merged_teams = models.JSONField(default=dict, db_default={})
    """The slugs of the teams that were merged into this one, each with the ID of the newest review at that time."""

    class Meta:
        ordering = ("name", "id")
        constraints = (models.CheckConstraint(condition=Q(slug__regex=SLUG), name="team_slug_is_plain"),)
        indexes = (models.Index(fields=("name", "id"), name="team_by_name"),)

    def __str__(self) -> str:
        return self.name

    @classmethod
    def load_names(cls, slugs: Sequence[str]) -> list[str]:
        """Return the name of each team. One that isn't in the catalog keeps its slug."""
        names = dict(cls.objects.filter(slug__in=slugs).values_list("slug", "name"))
        return [names.get(slug, slug) for slug in slugs]

    def list_signed_slugs(self, review_id: int | None) -> list[str]:
        """Return the teams that its leads sign for: itself, and those that joined it while this review was open."""
        merged_slugs = [slug for slug, last_id in self.merged_teams.items() if review_id and review_id <= last_id]
        return [self.slug, *merged_slugs]


class Membership(models.Model):
    """A person in a team."""

    team = models.ForeignKey(Team, on_delete=models.CASCADE, related_name="memberships")
    person = models.ForeignKey(Person, on_delete=models.CASCADE, related_name="memberships")
    is_lead = models.BooleanField(default=False)

    class Meta:
        ordering = ("-is_lead", "person__username")
        constraints = (models.UniqueConstraint(fields=("team", "person"), name="membership_once_per_team"),)
