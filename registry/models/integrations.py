"""Integrations between systems."""

from datetime import UTC, datetime, timedelta
from typing import Any, Self

from django.apps import apps
from django.conf import settings
from django.contrib.postgres.expressions import ArraySubquery
from django.contrib.postgres.fields import ArrayField
from django.contrib.postgres.indexes import GinIndex
from django.db import models
from django.db.models import Count, Exists, OuterRef, Q, Subquery, Value
from django.db.models.functions import Coalesce, Concat, JSONArray, JSONObject
from django.utils import timezone

from .checks import SLUG, both_or_neither
from .people import Person

NEVER = datetime(1970, 1, 1, tzinfo=UTC)
NOBODY = "~nobody"
"""Filter value for integrations without an owner. Usernames can't contain a tilde."""
ME = "~me"
"""Filter value for the current user's integrations, so that a URL can be shared."""
HEARD_OF_WITHIN = timedelta(seconds=3 * settings.REPORT_EVERY_SECONDS)
"""After three missed reports, an instance counts as silent."""
DOCUMENTS = ("current__document", "in_force__document")


def rows(model: str) -> Any:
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
    ) -> Self:
        """Select integrations that match all filters, by slug or value; "" means no filter. Both versions are loaded
        too.

        `role` limits `team` and `system` to parties with this role. `owner` is a username or NOBODY. `findings` is a
        severity or "none", and `finding` the code of a rule.
        """
        found = self.select_related("current", "in_force", "owner").defer(*DOCUMENTS)
        asked = {"state": state, "current__state": revision_state, "type": type, "criticality": criticality}
        found = found.filter(**{field: value for field, value in asked.items() if value})
        side = {"role": role} if role else {}
        if team:
            found = found.with_party(team_slug=team, **side)
        if system:
            found = found.with_party(system_slug=system, **side)
        if tag:
            found = found.tagged(tag)
        if owner:
            found = found.filter(owner__isnull=True) if owner == NOBODY else found.filter(owner__username=owner)
        if finding:
            found = found.with_finding(finding)
        return found.found_to_have(findings).mentioning(search)

    def with_party(self, **party: str) -> Self:
        """Select integrations whose newest version has such a party."""
        return self.filter(Exists(rows("IndexedParty").filter(revision=OuterRef("current"), **party)))

    def with_tags(self) -> Self:
        """Add `tag_slugs`, in the same query."""
        borne = rows("Tagging").filter(integration=OuterRef("pk")).order_by("tag__slug")
        return self.annotate(tag_slugs=ArraySubquery(borne.values("tag__slug")))

    def with_override(self) -> Self:
        """Add `overridden`, the time until which an override is active, or None. Uses the same query."""
        running = rows("Override").running().filter(integration=OuterRef("pk")).order_by("-expires_at")
        return self.annotate(overridden=Subquery(running.values("expires_at")[:1]))

    def with_served(self) -> Self:
        """Add `served`, the release in each environment, and `reporting`, the number of active instances."""
        newest = rows("Release").filter(integration=OuterRef("pk")).order_by("environment_id", "-number")
        version = Concat("revision__major", Value("."), "revision__minor", output_field=models.CharField())
        told = JSONObject(environment="environment__name", slug="environment__slug", version=version, kind="kind")
        served = newest.distinct("environment_id").values(told=told)
        heard_of = rows("InstanceReport").filter(
            integration=OuterRef("pk"), reported_at__gt=timezone.now() - HEARD_OF_WITHIN
        )
        counted = heard_of.order_by().values("integration").annotate(count=Count("id")).values("count")
        return self.annotate(
            served=ArraySubquery(served, output_field=ArrayField(models.JSONField())),
            reporting=Coalesce(Subquery(counted), 0, output_field=models.IntegerField()),
        )

    def with_sides(self) -> Self:
        """Add the systems of the newest version as `consumers` and `providers`, and the `teams` that sign."""
        parties = rows("IndexedParty").filter(revision=OuterRef("current")).order_by()

        def named(column: str, **party: str) -> ArraySubquery:
            found = parties.filter(**party).exclude(**{column: ""}).values(column).distinct()
            return ArraySubquery(found.order_by(column))

        return self.annotate(
            consumers=named("system_slug", role="consumer"),
            providers=named("system_slug", role="provider"),
            teams=named("team_slug"),
        )

    def with_party_systems(self) -> Self:
        """Add `party_systems`, the role and system of each party of the newest version, in the record's order."""
        parties = rows("IndexedParty").filter(revision=OuterRef("current")).exclude(system_slug="").order_by("pk")
        return self.annotate(party_systems=ArraySubquery(parties.values(pair=JSONArray("role", "system_slug"))))

    def tagged(self, slug: str) -> Self:
        tag = Subquery(rows("Tag").filter(slug=slug).values("pk"))
        return self.filter(Exists(rows("Tagging").filter(integration=OuterRef("pk"), tag=tag)))

    def with_finding(self, code: str) -> Self:
        """Select integrations whose newest version had a finding of this rule at the last check."""
        return self.filter(Exists(rows("IndexedFinding").filter(revision=OuterRef("current"), code=code)))

    def found_to_have(self, findings: str) -> Self:
        """Select integrations whose newest version has errors, warnings, or "none" of either. Unknown values match
        nothing.
        """
        if not findings:
            return self
        asked = {"error": Q(errors__gt=0), "warning": Q(warnings__gt=0), "none": Q(findings_rank=0)}
        return self.filter(asked[findings]) if findings in asked else self.none()

    def mentioning(self, words: str) -> Self:
        """Select integrations whose name, purpose, systems, contracts, events or topics contain every word."""
        asked = Q()
        for word in words.replace("\x00", "").lower().split()[:8]:
            asked &= Q(search_text__contains=word)
        return self.filter(asked)

    def awaiting_retirement(self, person: Person) -> Self:
        """Select integrations that another user asked to retire, the oldest request first."""
        asked = self.filter(retirement_requested_at__isnull=False).exclude(retirement_requested_by=person)
        return asked.select_related("retirement_requested_by").defer("search_text").order_by("retirement_requested_at")

    def drafts_of(self, person: Person) -> Self:
        """Select integrations with an open draft that the user created or edited, the latest first.

        Adds `last_review`, the state of the latest review, or None if there was none.
        """
        # Two lists of keys are faster than a condition on each integration: they only contain the user's drafts.
        begun = rows("Revision").filter(state="draft", created_by=person).order_by().values("pk")
        written = rows("Contribution").filter(revision__state="draft", person=person).values("revision")
        ended = rows("Review").filter(revision=OuterRef("current")).order_by("-id").values("state")
        found = self.filter(current__in=begun.union(written)).annotate(last_review=Subquery(ended[:1]))
        found = found.select_related("current").defer("current__document", "search_text")
        return found.order_by("-updated_at", "-id")


class Integration(models.Model):
    """An integration between systems. Its versions contain the design record."""

    class State(models.TextChoices):
        PROPOSED = "proposed", "Proposed"
        ACTIVE = "active", "Active"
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
    served: list[dict[str, str]]
    """Set by `with_served`: the name and slug of an `environment`, the served `version`, and the `kind` of the release.
    """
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

    # Copied from the newest version at each save, for lists and filters.
    project = models.CharField(max_length=300, blank=True)
    type = models.CharField(max_length=20, blank=True)
    criticality = models.CharField(max_length=20, blank=True)
    purpose = models.TextField(blank=True)
    search_text = models.TextField(blank=True)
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
        )
        indexes = (
            models.Index(fields=("name", "id"), name="integration_by_name"),
            models.Index(fields=("updated_at", "id"), name="integration_by_change"),
            models.Index(fields=("created_at", "id"), name="integration_by_beginning"),
            models.Index(fields=("criticality_rank", "id"), name="integration_by_criticality"),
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
            GinIndex(fields=("search_text",), opclasses=("gin_trgm_ops",), name="integration_by_words"),
        )

    def __str__(self) -> str:
        return self.name
