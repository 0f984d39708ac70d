"""Integrations between systems."""

from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from typing import Any, Self

from django.apps import apps
from django.conf import settings
from django.contrib.postgres.expressions import ArraySubquery
from django.contrib.postgres.fields import ArrayField
from django.contrib.postgres.indexes import GinIndex
from django.db import models
from django.db.models import Exists, OuterRef, Q, Subquery
from django.utils import timezone

from ..accounts.people import Person
from ..checks import SLUG, both_or_neither
from ..sql import Sql

NEVER = datetime(1970, 1, 1, tzinfo=UTC)
NOBODY = "~nobody"
"""Filter value for integrations without an owner. Usernames can't contain a tilde."""
ME = "~me"
"""Filter value for the current user's integrations, so that a URL can be shared."""
REPORTING_WINDOW = timedelta(seconds=3 * settings.REPORT_EVERY_SECONDS)
"""After three missed reports, an instance counts as silent."""
REVIEW_NOTICE = timedelta(days=30)
"""How long before its review date an integration is in its owner's inbox."""
DOCUMENTS = ("current__document", "in_force__document")

_TAGS = """ARRAY(
    SELECT (SELECT slug FROM registry_tag WHERE id = tag_id) FROM registry_tagging tagging
    WHERE tagging.integration_id = {} ORDER BY 1)"""
_OVERRIDDEN = """
    SELECT expires_at FROM registry_override override
    WHERE override.integration_id = {} AND ended_at IS NULL ORDER BY 1 DESC LIMIT 1"""
_SERVED = """ARRAY(
    SELECT jsonb_build_object('environment', environment.name, 'slug', environment.slug,
        'is_rolled_back', newest.revision_id <> {} AND EXISTS(
            SELECT FROM registry_release earlier
            WHERE earlier.integration_id = newest.integration_id AND environment_id = environment.id
                AND (revision_id > newest.revision_id OR (revision_id = newest.revision_id AND kind = 'rolled_back'))),
        'version', (SELECT major || '.' || minor FROM registry_revision WHERE id = newest.revision_id))
    FROM registry_environment environment, LATERAL (
        SELECT integration_id, revision_id FROM registry_release release
        WHERE release.integration_id = {} AND environment_id = environment.id ORDER BY number DESC LIMIT 1) newest
    ORDER BY environment.id)"""
_REPORTING = "SELECT count(*) FROM registry_instancereport report WHERE report.integration_id = {} AND reported_at > {}"
_PARTY_SYSTEMS = """ARRAY(
    SELECT ARRAY[role, coalesce((SELECT name FROM registry_system WHERE slug = system_slug), system_slug)]
    FROM registry_indexedparty party WHERE party.revision_id = {} AND system_slug <> '' ORDER BY id)"""


def get_manager(model: str) -> Any:
    """Return the default manager of a model that refers to integrations, without a circular import."""
    return apps.get_model("registry", model)._default_manager


class IntegrationQuerySet(models.QuerySet["Integration"]):
    """Queries for integrations. Lists never load the documents, which can be large."""

    def listing(
        self,
        *,
        search: str = "",
        state: str = "",
        revision_state: str = "",
        type: str = "",  # noqa: A002 - the field's own name
        criticality: str = "",
        team: str = "",
        system: str = "",
        role: str = "",
        tag: str = "",
        owner: str = "",
        findings: str = "",
        finding: str = "",
        custom_values: Mapping[str, str] | None = None,
    ) -> Self:
        """Select integrations that match all filters, by slug or value; "" means no filter. Both versions are loaded
        too.

        `role` limits `team` and `system` to parties with this role. `owner` is a username or NOBODY. `findings` is a
        severity or "none", and `finding` the code of a rule.
        """
        integrations = self.select_related("current", "in_force", "owner").defer(*DOCUMENTS)
        filters = {"state": state, "current__state": revision_state, "type": type, "criticality": criticality}
        integrations = integrations.filter(**{field: value for field, value in filters.items() if value})
        side = {"role": role} if role else {}
        if team:
            integrations = integrations.with_party(team_slug=team, **side)
        if system:
            integrations = integrations.with_party(system_slug=system, **side)
        if tag:
            integrations = integrations.with_tag(tag)
        if owner:
            integrations = (
                integrations.filter(owner__isnull=True)
                if owner == NOBODY
                else integrations.filter(owner__username=owner)
            )
        if custom_values:
            integrations = integrations.filter(custom_fields__contains=dict(custom_values))
        if finding:
            integrations = integrations.with_finding(finding)
        return integrations.with_findings_level(findings).mentioning(search)

    def with_party(self, **party: str) -> Self:
        """Select integrations whose newest version has such a party."""
        return self.filter(Exists(get_manager("IndexedParty").filter(revision=OuterRef("current"), **party)))

    def with_tags(self) -> Self:
        """Add `tag_slugs`, in the same query."""
        return self.annotate(tag_slugs=Sql(_TAGS, "pk", output_field=ArrayField(models.CharField())))

    def with_override(self) -> Self:
        """Add `overridden`, the time until which an override is active, or None. Uses the same query."""
        return self.annotate(overridden=Sql(_OVERRIDDEN, "pk", output_field=models.DateTimeField()))

    def with_served(self) -> Self:
        """Add `served`, the release in each environment, and `reporting`, the number of active instances."""
        return self.annotate(
            served=Sql(_SERVED, "in_force", "pk", output_field=ArrayField(models.JSONField())),
            reporting=Sql(_REPORTING, "pk", timezone.now() - REPORTING_WINDOW, output_field=models.IntegerField()),
        )

    def with_sides(self) -> Self:
        """Add the systems of the newest version as `consumers` and `providers`, and the `teams` that sign."""
        parties = get_manager("IndexedParty").filter(revision=OuterRef("current")).order_by()

        def build_subquery(column: str, **party: str) -> ArraySubquery:
            column_values = parties.filter(**party).exclude(**{column: ""}).values(column).distinct()
            return ArraySubquery(column_values.order_by(column))

        return self.annotate(
            consumers=build_subquery("system_slug", role="consumer"),
            providers=build_subquery("system_slug", role="provider"),
            teams=build_subquery("team_slug"),
        )

    def with_party_systems(self) -> Self:
        """Add `party_systems`, the role and the system's name of each party of the newest version, in order."""
        pairs = ArrayField(ArrayField(models.CharField()))
        return self.annotate(party_systems=Sql(_PARTY_SYSTEMS, "current", output_field=pairs))

    def with_tag(self, slug: str) -> Self:
        tag = Subquery(get_manager("Tag").filter(slug=slug).values("pk"))
        return self.filter(Exists(get_manager("Tagging").filter(integration=OuterRef("pk"), tag=tag)))

    def with_finding(self, code: str) -> Self:
        """Select integrations whose newest version had a finding of this rule at the last check."""
        return self.filter(Exists(get_manager("IndexedFinding").filter(revision=OuterRef("current"), code=code)))

    def with_findings_level(self, findings: str) -> Self:
        """Select integrations whose newest version has errors, warnings, or "none" of either. Unknown values match
        nothing.
        """
        if not findings:
            return self
        conditions = {"error": Q(errors__gt=0), "warning": Q(warnings__gt=0), "none": Q(findings_rank=0)}
        return self.filter(conditions[findings]) if findings in conditions else self.none()

    def mentioning(self, words: str) -> Self:
        """Select integrations whose name, purpose, systems, contracts, events or topics contain every word."""
        condition = Q()
        for word in words.replace("\x00", "").lower().split()[:8]:
            condition &= Q(search_text__contains=word)
        return self.filter(condition)

    def awaiting_confirmation(self, person: Person) -> Self:
        """Select the user's integrations whose review date is near or past, the oldest first. Those without an owner
        belong to their creator.
        """
        is_own = Q(owner=person) | Q(owner__isnull=True, created_by=person)
        due = self.filter(is_own, review_due_on__lte=(timezone.now() + REVIEW_NOTICE).date())
        return due.order_by("review_due_on", "id")

    def awaiting_retirement(self, person: Person) -> Self:
        """Select integrations that another user asked to retire, the oldest request first."""
        requested = self.filter(retirement_requested_at__isnull=False).exclude(retirement_requested_by=person)
        return (
            requested.select_related("retirement_requested_by").defer("search_text").order_by("retirement_requested_at")
        )


class Integration(models.Model):
    """An integration between systems. Its versions contain the design record."""

    class State(models.TextChoices):
        PROPOSED = "proposed", "Not live yet"
        ACTIVE = "active", "Live"
        DEPRECATED = "deprecated", "Deprecated"
        RETIRED = "retired", "Retired"

    slug = models.CharField(max_length=100, unique=True)
    name = models.CharField(max_length=200)
    state = models.CharField(max_length=10, choices=State, default=State.PROPOSED)
    created_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    created_at = models.DateTimeField()
    updated_at = models.DateTimeField()
    current = models.ForeignKey("Revision", on_delete=models.PROTECT, null=True, related_name="+")
    in_force = models.ForeignKey("Revision", on_delete=models.PROTECT, null=True, related_name="+")

    # Owner and tags aren't part of the design record, so changing them doesn't affect signatures.
    owner = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="owned", db_index=False)
    tags: "models.ManyToManyField[Any, Any]" = models.ManyToManyField(
        "Tag", through="Tagging", related_name="integrations"
    )
    tag_slugs: list[str]
    """Set by `with_tags`."""
    served: list[dict[str, Any]]
    """Set by `with_served`: the name and slug of an `environment`, the served `version`, and `is_rolled_back`."""
    reporting: int
    """Set by `with_served`."""
    overridden: datetime | None
    """Set by `with_override`."""

    # When a user asked to retire the integration, which a second user has to confirm.
    retirement_requested_at = models.DateTimeField(null=True)
    retirement_requested_by = models.ForeignKey(
        Person, on_delete=models.PROTECT, null=True, related_name="+", db_index=False
    )
    retirement_reason = models.TextField(blank=True, db_default="")

    ends_on = models.DateField(null=True)
    """The last day of a deprecated integration."""
    next_end_reminder_on = models.DateField(null=True)

    # When someone last confirmed that the version in force is still correct, and when that is due again.
    confirmed_at = models.DateTimeField(null=True)
    confirmed_by = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+", db_index=False)
    review_due_on = models.DateField(null=True)
    announced_review_due_on = models.DateField(null=True)
    are_keyless_writes_announced = models.BooleanField(default=False, db_default=False)

    # Copied from the newest version at each save, for lists and filters.
    project = models.CharField(max_length=300, blank=True)
    type = models.CharField(max_length=20, blank=True)
    criticality = models.CharField(max_length=20, blank=True)
    purpose = models.TextField(blank=True)
    search_text = models.TextField(blank=True)
    custom_fields = models.JSONField(default=dict, db_default={})
    criticality_rank = models.PositiveSmallIntegerField(default=0)

    # The number of findings at the last check.
    errors = models.PositiveIntegerField(default=0)
    warnings = models.PositiveIntegerField(default=0)
    findings_rank = models.PositiveIntegerField(default=0)
    checked_at = models.DateTimeField(default=NEVER)

    objects = IntegrationQuerySet.as_manager()

    class Meta:
        ordering = ("name", "id")
        permissions = (("write_record", "Can write design records"),)
        constraints = (
            models.CheckConstraint(condition=Q(slug__regex=SLUG), name="integration_slug_is_plain"),
            models.CheckConstraint(
                condition=Q(state__in=["proposed", "active", "deprecated", "retired"]), name="integration_state_known"
            ),
            models.CheckConstraint(
                condition=Q(state__in=["proposed", "retired"]) | Q(in_force__isnull=False),
                name="integration_active_has_revision_in_force",
            ),
            models.CheckConstraint(
                condition=both_or_neither("retirement_requested_at", "retirement_requested_by"),
                name="integration_retirement_request_paired",
            ),
            models.CheckConstraint(
                condition=both_or_neither("confirmed_at", "confirmed_by"), name="integration_confirmation_paired"
            ),
        )
        indexes = (
            models.Index(fields=("name", "id"), name="integration_by_name"),
            models.Index(fields=("updated_at", "id"), name="integration_by_change"),
            models.Index(fields=("created_at", "id"), name="integration_by_beginning"),
            models.Index(fields=("criticality_rank", "id"), name="integration_by_criticality"),
            models.Index(fields=("-criticality_rank", "id"), name="integration_most_critical"),
            models.Index(fields=("findings_rank", "id"), name="integration_by_findings"),
            models.Index(fields=("checked_at", "id"), name="integration_by_check"),
            # One index per filter, each in the order of the list.
            models.Index(fields=("state", "name", "id"), name="integration_of_state"),
            models.Index(fields=("type", "name", "id"), name="integration_of_type"),
            models.Index(fields=("criticality", "name", "id"), name="integration_of_criticality"),
            models.Index(fields=("owner", "name", "id"), name="integration_of_owner"),
            models.Index(fields=("name", "id"), name="integration_with_errors", condition=Q(errors__gt=0)),
            models.Index(fields=("name", "id"), name="integration_with_warnings", condition=Q(warnings__gt=0)),
            models.Index(
                fields=("retirement_requested_at",),
                name="integration_to_retire",
                condition=Q(retirement_requested_at__isnull=False),
            ),
            models.Index(
                fields=("review_due_on",), name="integration_by_review_date", condition=Q(review_due_on__isnull=False)
            ),
            models.Index(
                fields=("next_end_reminder_on",),
                name="integration_by_end_reminder",
                condition=Q(next_end_reminder_on__isnull=False),
            ),
            GinIndex(fields=("custom_fields",), opclasses=("jsonb_path_ops",), name="integration_by_custom_field"),
            GinIndex(fields=("search_text",), opclasses=("gin_trgm_ops",), name="integration_by_words"),
        )

    def __str__(self) -> str:
        return self.name

    @property
    def is_critical(self) -> bool:
        """Whether the newest version or the one in force is critical, so that a draft can't lower any requirement."""
        if self.criticality == "critical":
            return True
        if self.in_force_id == self.current_id or self.in_force is None:
            return False
        return self.in_force.record.overview.criticality == "critical"
