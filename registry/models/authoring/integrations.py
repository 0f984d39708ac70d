"""Integrations between systems."""

import re
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from typing import Any, Self

from django.conf import settings
from django.contrib.postgres.expressions import ArraySubquery
from django.contrib.postgres.fields import ArrayField
from django.contrib.postgres.indexes import GinIndex
from django.db import models
from django.db.models import Exists, OuterRef, Q, Subquery
from django.utils import timezone

from registry.support.days import parse_day

from ..accounts.people import Person
from ..checks import SLUG, both_or_neither
from ..sql import Sql
from . import integration_columns as columns
from . import stages
from .integration_filters import (
    AnyOf,
    get_manager,
    has_no_providing_team,
    has_party_named,
    has_row,
    list_conditions_now,
    list_conditions_on,
    list_provider_conditions,
    was_checked_before,
)

NEVER = datetime(1970, 1, 1, tzinfo=UTC)
NOBODY = "~nobody"
"""Filter value for integrations without an owner. Usernames can't contain a tilde."""
ME = "~me"
"""Filter value for the current user's integrations, so that a URL can be shared."""
RUNNING = "running"
"""Filter value for all stages that run in production."""
REPORTING_WINDOW = timedelta(seconds=3 * settings.REPORT_EVERY_SECONDS)
"""After three missed reports, an instance counts as silent."""
REVIEW_NOTICE = timedelta(days=30)
"""How long before its review date an integration is in its owner's inbox."""
MAX_SEARCH_WORDS = 8
DOCUMENTS = ("current__document", "in_force__document")


class IntegrationQuerySet(models.QuerySet["Integration"]):
    """Queries for integrations. Lists never load the documents, which can be large."""

    def listing(
        self,
        *,
        search: str = "",
        state: str = "",
        revision_state: str = "",
        type: AnyOf = "",  # noqa: A002 - the field's own name
        criticality: AnyOf = "",
        team: AnyOf = "",
        system: AnyOf = "",
        role: AnyOf = "",
        involving: str = "",
        stage: str = "",
        provided_by: AnyOf = "",
        tag: str = "",
        owner: str = "",
        findings: str = "",
        finding: str = "",
        keys: str = "",
        live_on: str = "",
        checked_before: str = "",
        checked_since: str = "",
        custom_values: Mapping[str, str] | None = None,
    ) -> Self:
        """Select integrations that match all filters, by slug or value; "" means no filter. Both versions are loaded
        too.

        `role` limits `team` and `system` to parties with this role. `owner` is a username or NOBODY. `findings` is a
        severity or "none", and `finding` the code of a rule. `involving` is a system that needn't be a party.
        `stage` is a `Stage` or RUNNING, and `provided_by` a team that has a provider's rights, or NOBODY.

        Parties, type and criticality are those of the newest or a live version.
        With `live_on`, all three are those of one version in production on that day.
        """
        integrations = self.select_related("current", "in_force", "owner").defer(*DOCUMENTS)
        filters = {"state": state, "current__state": revision_state}
        integrations = integrations.filter(**{field: value for field, value in filters.items() if value})
        version_filters = {"type": type, "criticality": criticality, "team": team, "system": system, "role": role}
        version_filters["involving"] = involving
        if live_on:
            conditions = list_conditions_on(parse_day("live_on", live_on), version_filters)
        else:
            conditions = list_conditions_now(version_filters)
        integrations = integrations.filter(*conditions)
        if checked_before:
            integrations = integrations.filter(was_checked_before("checked_before", checked_before))
        if checked_since:
            integrations = integrations.exclude(was_checked_before("checked_since", checked_since))
        if stage:
            chosen_stages = stages.RUNNING_STAGES if stage == RUNNING else [stage]
            integrations = integrations.alias(own_stage=stages.select_stage()).filter(own_stage__in=chosen_stages)
        if provided_by == NOBODY:
            integrations = integrations.filter(has_no_providing_team())
        elif provided_by:
            integrations = integrations.filter(*list_provider_conditions(provided_by))
        if tag:
            integrations = integrations.with_tag(tag)
        if owner == NOBODY:
            integrations = integrations.filter(owner__isnull=True)
        elif owner:
            integrations = integrations.filter(owner__username=owner)
        if custom_values:
            integrations = integrations.filter(custom_fields__contains=dict(custom_values))
        if finding:
            integrations = integrations.with_finding(finding)
        if keys:
            integrations = integrations.with_keys(keys)
        return integrations.with_findings_level(findings).mentioning(search)

    def with_live(self) -> Self:
        """Add `live`, each live version in each environment, production first."""
        return self.annotate(live=Sql(columns.LIVE, "pk", output_field=ArrayField(models.JSONField())))

    def with_stage(self) -> Self:
        return self.annotate(stage=stages.select_stage())

    def with_tags(self) -> Self:
        """Add `tag_slugs`, in the same query."""
        return self.annotate(tag_slugs=Sql(columns.TAGS, "pk", output_field=ArrayField(models.CharField())))

    def with_served(self) -> Self:
        """Add `served`, the release in each environment, and `reporting`, the number of active instances."""
        return self.with_live().annotate(
            served=Sql(columns.SERVED, "in_force", "pk", output_field=ArrayField(models.JSONField())),
            reporting=Sql(
                columns.REPORTING, "pk", timezone.now() - REPORTING_WINDOW, output_field=models.IntegerField()
            ),
        )

    def with_sides(self) -> Self:
        """Add the systems of the newest version as `consumers` and `providers`, its `teams`, and the live systems."""
        newest = get_manager("IndexedParty").filter(revision=OuterRef("current"))
        live = get_manager("IndexedParty").live().filter(revision__integration=OuterRef("pk"))

        def build_subquery(parties: Any, column: str, **party: str) -> ArraySubquery:
            column_values = parties.filter(**party).exclude(**{column: ""}).values(column).distinct()
            return ArraySubquery(column_values.order_by(column))

        return self.annotate(
            consumers=build_subquery(newest, "system_slug", role="consumer"),
            providers=build_subquery(newest, "system_slug", role="provider"),
            teams=build_subquery(newest, "team_slug"),
            live_consumers=build_subquery(live, "system_slug", role="consumer"),
            live_providers=build_subquery(live, "system_slug", role="provider"),
        )

    def with_links(self) -> Self:
        """Add `links` of the version that is live, in production if possible, and `newest_links`."""
        main_version = columns.select_main_version()
        return self.annotate(
            links=columns.select_links(main_version),
            newest_links=columns.select_links("current"),
        )

    def with_tag(self, slug: str) -> Self:
        tag = Subquery(get_manager("Tag").filter(slug=slug).values("pk")[:1])
        return self.filter(Exists(get_manager("Tagging").filter(integration=OuterRef("pk"), tag=tag)))

    def with_keys(self, ranges: str) -> Self:
        """Select by ranges of keys, such as "3-7,12-12"."""
        condition = models.Q(pk__in=[])
        for first, last in re.findall(r"([0-9]{1,18})-([0-9]{1,18})", ranges):
            condition |= models.Q(pk__range=(int(first), int(last)))
        return self.filter(condition)

    def with_finding(self, code: str) -> Self:
        """Select integrations whose newest version or a live one had a finding of this rule at the last check."""
        findings = get_manager("IndexedFinding").filter(code=code)
        return self.filter(has_row(findings))

    def with_findings_level(self, findings: str) -> Self:
        """Select integrations whose newest version has errors, warnings, or "none" of either. Unknown values match
        nothing.
        """
        if not findings:
            return self
        conditions = {"error": Q(errors__gt=0), "warning": Q(warnings__gt=0), "none": Q(findings_rank=0)}
        return self.filter(conditions[findings]) if findings in conditions else self.none()

    def mentioning(self, words: str) -> Self:
        """Select integrations whose name, purpose, systems, contracts, events or topics contain every word.

        Systems and teams are also found by the names that they have today.
        """
        condition = Q()
        for word in words.replace("\x00", "").lower().split()[:MAX_SEARCH_WORDS]:
            condition &= Q(search_text__contains=word) | has_party_named(word)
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

    # These aren't part of the design record, so changing them doesn't affect signatures.
    is_marked_running = models.BooleanField(default=False, db_default=False)
    """Whether someone says that it runs in production. That only counts while no version is live there."""
    sheet_id = models.CharField(max_length=200, blank=True, default="", db_default="")
    """The ID of the spreadsheet's row that it was imported from."""
    owner = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="owned", db_index=False)
    tags: models.ManyToManyField[Any, Any] = models.ManyToManyField(
        "Tag", through="Tagging", related_name="integrations"
    )
    stage: str
    """Set by `with_stage`."""
    tag_slugs: list[str]
    """Set by `with_tags`."""
    served: list[dict[str, Any]]
    """Set by `with_served`: the name and slug of an `environment`, the served `version`, and `is_rolled_back`."""
    live: list[dict[str, Any]]
    """Set by `with_live`: the slug of an `environment`, its `name`, the `version` and the ID of its `revision`."""
    reporting: int
    """Set by `with_served`."""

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

    # Written by a trigger: the rank of `select_main_value("criticality")`, and whether a live version has another type
    # or criticality than the newest.
    main_criticality_rank = models.PositiveSmallIntegerField(default=0, db_default=0)
    has_other_live_values = models.BooleanField(default=False, db_default=False)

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
            models.Index(fields=("main_criticality_rank", "id"), name="integration_by_main_rank"),
            models.Index(fields=("id",), name="integration_differs_from_live", condition=Q(has_other_live_values=True)),
            models.Index(fields=("id",), name="integration_marked_running", condition=Q(is_marked_running=True)),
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
