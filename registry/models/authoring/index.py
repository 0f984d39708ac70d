"""The index: one row for each item that a version mentions, for filters, the map and usage queries.

The rows are replaced in the transaction that saves the version. They can always be rebuilt from the records.
"""

from datetime import timedelta
from typing import Any, Self

from django.contrib.postgres.fields import ArrayField
from django.contrib.postgres.indexes import GinIndex, OpClass
from django.db import models
from django.db.models import Count, F, Q
from django.db.models.functions import Coalesce, Upper
from django.utils import timezone

from registry.design.record.findings import Severity
from registry.design.record.protocols import list_protocols

from ..catalog import System
from ..live_periods import LivePeriod, is_live, select_environment_names
from .integrations import Integration
from .revisions import Revision
from .stages import is_unsigned_version

NEWEST_STATES = (Revision.State.DRAFT, Revision.State.IN_REVIEW, Revision.State.APPROVED)
"""A version in one of these states is planned unless it is live."""
FLOW_COLUMNS = ("protocol", "consumer_slug", "provider_slug", "written_by", "through_slug")
"""The arguments of `trace_flow` in a contract's row."""
JUST_ENDED = timedelta(seconds=30)
_IS_UNMATCHED = ~Q(spellings=[])
_IS_CALL = Q(is_compared=True, protocol__in=list_protocols(lambda traits: traits.is_call))


class IndexQuerySet(models.QuerySet[Any]):
    """Queries for all tables of the index."""

    def live(self, environment: str = "") -> Self:
        """Select the rows of the versions that are live, in the environment with this slug or else in any."""
        return self.filter(is_live(environment=environment))

    def running(self) -> Self:
        """Select the rows of the versions that are live anywhere, or stand for an integration that runs unsigned."""
        return self.filter(Q(is_live()) | is_unsigned_version())

    def with_live_in(self) -> Self:
        """Add `live_in`, the names of the environments that serve the row's version, and `is_unsigned`."""
        return self.annotate(live_in=select_environment_names(), is_unsigned=is_unsigned_version())

    def compared(self) -> Self:
        """Select the rows used for comparison: those of the version in force, or else the newest, and of older versions
        that are still live. Retired integrations are excluded.
        """
        revision = Coalesce("revision__integration__in_force", "revision__integration__current")
        rows = self.filter(Q(revision=revision) | is_live())
        return rows.exclude(revision__integration__state=Integration.State.RETIRED)

    def in_force(self) -> Self:
        """Select the rows of the versions in force, without retired integrations."""
        rows = self.filter(revision__integration__in_force=F("revision"))
        return rows.exclude(revision__integration__state=Integration.State.RETIRED)

    def described_by_several(self, name: str) -> Self:
        """Select compared topics or events that more than one integration describes, by the field `name`."""
        compared = self.compared().exclude(**{name: ""})
        several = compared.values(name).annotate(n=Count("revision__integration", distinct=True)).filter(n__gt=1)
        return compared.filter(**{f"{name}__in": several.values(name)}).order_by("id")

    def standing(self) -> Self:
        """Select the rows of each integration's newest version, of the version in force, and of the live ones."""
        return self.filter(Q(revision__state__in=NEWEST_STATES) | is_live())

    def concerned_with(self, integration: Integration) -> Self:
        """Select an integration's standing rows, and those that were live a moment ago.

        The teams that a rollback or a retirement has just removed have to hear of it.
        """
        is_recent = Q(ended_at=None) | Q(ended_at__gte=timezone.now() - JUST_ENDED)
        periods = LivePeriod.objects.filter(is_recent, integration=integration.pk)
        is_concerned = Q(revision__state__in=NEWEST_STATES) | Q(revision__in=periods.values("revision"))
        return self.filter(is_concerned, revision__integration=integration.pk)

    def not_retired(self) -> Self:
        """Select the rows of what is live or planned."""
        return self.standing().exclude(revision__integration__state=Integration.State.RETIRED)


class IndexedParty(models.Model):
    """A party of the record. `system` is set if the catalog contains the system."""

    revision = models.ForeignKey(Revision, on_delete=models.CASCADE, related_name="indexed_parties")
    role = models.CharField(max_length=10, blank=True)
    system_slug = models.CharField(max_length=100, blank=True)
    system = models.ForeignKey(System, on_delete=models.SET_NULL, null=True, related_name="indexed_parties")
    team_slug = models.CharField(max_length=100, blank=True)
    """The team that has the party's rights: the one that the record names, unless it was handed over."""
    named_team_slug = models.CharField(max_length=100, null=True)
    """After a handover, the team that the record names."""
    contact = models.CharField(max_length=300, blank=True)

    objects = IndexQuerySet.as_manager()

    class Meta:
        indexes = (
            models.Index(fields=("system_slug", "revision"), name="indexed_party_by_system"),
            models.Index(fields=("team_slug", "revision"), name="indexed_party_by_team"),
        )

    @property
    def team_in_record(self) -> str:
        if self.named_team_slug is None:
            return self.team_slug
        return self.named_team_slug


class IndexedSystemQuerySet(IndexQuerySet):
    def unmatched(self) -> Self:
        """Select the names that match no system."""
        return self.filter(_IS_UNMATCHED)

    def spelled_like(self, system: System) -> Self:
        """Select the names that matched no system, or several, and may mean this one."""
        return self.unmatched().filter(spellings__overlap=[system.slug, system.name.lower()])


class IndexedSystem(models.Model):
    """An `Involvement` of a system, as a party or otherwise. Unlike `IndexedParty`, it gives nobody a right."""

    revision = models.ForeignKey(Revision, on_delete=models.CASCADE, related_name="indexed_systems")
    section = models.CharField(max_length=20)
    role = models.CharField(max_length=20)
    system = models.CharField(max_length=300, blank=True)
    needed = models.CharField(max_length=300, blank=True)
    """The system on which `system` depends here, if any."""
    subject = models.CharField(max_length=300, blank=True)
    spellings = ArrayField(models.TextField(), default=list)
    """For a name in free text that matches no system: what a new one would have to be called."""

    objects = IndexedSystemQuerySet.as_manager()

    class Meta:
        indexes = (
            models.Index(fields=("system", "revision"), name="indexed_system_by_system"),
            models.Index(fields=("needed", "revision"), name="indexed_system_by_needed"),
            models.Index(fields=("revision",), condition=_IS_UNMATCHED, name="indexed_system_unmatched"),
            GinIndex(fields=("spellings",), condition=_IS_UNMATCHED, name="indexed_system_by_spelling"),
        )


class IndexedContract(models.Model):
    """A contract of the record, with the numbers that are compared between integrations."""

    revision = models.ForeignKey(Revision, on_delete=models.CASCADE, related_name="indexed_contracts")
    name = models.CharField(max_length=100, blank=True)
    protocol = models.CharField(max_length=20, blank=True)
    consumer_slug = models.CharField(max_length=100, blank=True)
    provider_slug = models.CharField(max_length=100, blank=True)
    through_slug = models.CharField(max_length=100, blank=True, default="", db_default="")
    written_by = models.CharField(max_length=10, blank=True, default="", db_default="")
    protocol_name = models.CharField(max_length=300, blank=True, default="", db_default="")
    criticality = models.CharField(max_length=20, blank=True)
    classification = models.CharField(max_length=20, blank=True, default="", db_default="")
    attempts = models.PositiveIntegerField(null=True)
    longest_ms = models.PositiveBigIntegerField(null=True)
    total_ms = models.PositiveIntegerField(null=True)
    requests_per_minute = models.PositiveIntegerField(null=True)
    provider_requests_per_minute = models.PositiveIntegerField(null=True)
    provider_limit_is_shared = models.BooleanField(null=True)
    environments = models.JSONField(default=dict)
    """The numbers that differ in single environments."""
    # Whether the row is selected by IndexQuerySet.compared. Stored here so that call chains can be followed with an
    # index.
    is_compared = models.BooleanField(default=False)

    objects = IndexQuerySet.as_manager()

    class Meta:
        indexes = (
            models.Index(fields=("consumer_slug",), name="indexed_contract_by_consumer"),
            models.Index(fields=("provider_slug",), name="indexed_contract_by_provider"),
            models.Index(fields=("through_slug",), name="indexed_contract_by_through"),
            models.Index(fields=("classification", "revision"), name="indexed_contract_by_data"),
            models.Index(
                fields=("consumer_slug",),
                include=("provider_slug",),
                condition=_IS_CALL,
                name="indexed_call_by_consumer",
            ),
            models.Index(
                fields=("provider_slug",),
                include=("consumer_slug",),
                condition=_IS_CALL,
                name="indexed_call_by_provider",
            ),
        )


class IndexedTopic(models.Model):
    """A topic or queue of the record."""

    revision = models.ForeignKey(Revision, on_delete=models.CASCADE, related_name="indexed_topics")
    name = models.CharField(max_length=300, blank=True)
    kind = models.CharField(max_length=10, blank=True)
    broker = models.CharField(max_length=300, blank=True)
    partitions = models.PositiveIntegerField(null=True)
    replication_factor = models.PositiveIntegerField(null=True)
    retention = models.CharField(max_length=40, blank=True)
    key = models.CharField(max_length=300, blank=True)
    producer = models.CharField(max_length=300, blank=True)
    consumer_groups = ArrayField(models.CharField(max_length=300), default=list)
    dead_letter = models.CharField(max_length=300, blank=True)
    # From the record's section on ordering.
    ordering = models.CharField(max_length=20, blank=True)
    ordering_scope = models.CharField(max_length=300, blank=True)
    deduplication = models.CharField(max_length=20, blank=True)
    deduplication_window = models.CharField(max_length=40, blank=True)

    objects = IndexQuerySet.as_manager()

    class Meta:
        indexes = (
            models.Index(fields=("name", "broker"), name="indexed_topic_by_name"),
            models.Index(fields=("producer",), name="indexed_topic_by_producer"),
            models.Index(fields=("dead_letter",), name="indexed_topic_by_dead_letter"),
            GinIndex(OpClass(Upper("name"), name="gin_trgm_ops"), name="indexed_topic_by_words"),
        )


class IndexedEvent(models.Model):
    """An event the record publishes."""

    revision = models.ForeignKey(Revision, on_delete=models.CASCADE, related_name="indexed_events")
    name = models.CharField(max_length=300, blank=True)
    type = models.CharField(max_length=300, blank=True)
    publisher_slug = models.CharField(max_length=100, blank=True)
    consumer_slugs = ArrayField(models.CharField(max_length=100), default=list)
    classification = models.CharField(max_length=20, blank=True, default="", db_default="")
    topic = models.CharField(max_length=300, blank=True, default="", db_default="")
    schema_hash = models.CharField(max_length=64, blank=True)

    objects = IndexQuerySet.as_manager()

    class Meta:
        indexes = (
            models.Index(fields=("type",), name="indexed_event_by_type"),
            models.Index(fields=("publisher_slug",), name="indexed_event_by_publisher"),
            models.Index(fields=("classification", "revision"), name="indexed_event_by_data"),
            GinIndex(fields=("consumer_slugs",), name="indexed_event_by_consumer"),
            GinIndex(OpClass(Upper("type"), name="gin_trgm_ops"), name="indexed_event_by_words"),
        )

    @property
    def topic_names(self) -> list[str]:
        """The topic that the event names, or else all those of its record."""
        if self.topic:
            return [self.topic]
        return [topic.name for topic in self.revision.indexed_topics.all() if topic.name]


class IndexedFinding(models.Model):
    """A rule that had findings at the last check, with their number."""

    revision = models.ForeignKey(Revision, on_delete=models.CASCADE, related_name="indexed_findings")
    code = models.CharField(max_length=60)
    severity = models.CharField(max_length=10)
    count = models.PositiveIntegerField()

    objects = IndexQuerySet.as_manager()

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("revision", "code", "severity"), name="indexed_finding_once"),
            models.CheckConstraint(
                condition=Q(severity__in=[str(severity) for severity in Severity]),
                name="indexed_finding_severity_known",
            ),
        )
        indexes = (models.Index(fields=("code", "revision"), name="indexed_finding_by_code"),)
