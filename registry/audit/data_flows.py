"""Where data of a classification goes, now or on a given day."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import date, datetime

from django.db.models import OuterRef, Q, QuerySet

from registry.design.flows import FlowKind, trace_flow
from registry.design.record.classification import PERSONAL, UNCLASSIFIED
from registry.models.authoring.index import FLOW_COLUMNS, NEWEST_STATES, IndexedContract, IndexedEvent
from registry.models.authoring.integrations import Integration
from registry.models.authoring.revisions import Revision
from registry.models.authoring.stages import is_unsigned_version, runs_unsigned
from registry.models.catalog import System
from registry.models.live_periods import LivePeriod
from registry.models.releases.versions import SignedVersion, load_versions
from registry.models.review.reviews import Role, SignOff
from registry.models.sql import ExistsForRow

INTEGRATION_FIELDS = (
    *("slug", "name", "review_due_on", "confirmed_at", "in_force"),
    *("confirmed_by__first_name", "confirmed_by__last_name", "confirmed_by__username"),
)


@dataclass(frozen=True, slots=True)
class Flow:
    """A contract or an event. The data of a call goes both ways."""

    kind: str
    name: str
    classification: str
    source: System
    targets: list[System]
    direction: FlowKind = "message"
    through: System | None = None
    is_from_provider: bool = False


@dataclass(frozen=True, slots=True)
class Approval:
    """The flows of one version, who approved them, and when that was last checked."""

    integration: Integration
    version: SignedVersion
    flows: list[Flow]
    day: date | None

    @property
    def is_unsigned(self) -> bool:
        """Whether the integration runs without a signed version in production, and this version describes what runs."""
        is_standing = self.integration.in_force_id in (None, self.version.revision.pk)
        return is_standing and bool(vars(self.integration).get("runs_unsigned"))

    @property
    def sign_offs(self) -> list[SignOff]:
        roles = (Role.PRIVACY, Role.SECURITY, Role.APPROVER)
        return [sign_off for sign_off in self.version.sign_offs if sign_off.role in roles or sign_off.is_alone]

    @property
    def is_confirmed(self) -> bool:
        """Whether someone confirmed this version after its approval. Only the last confirmation is known."""
        revision, confirmed_at = self.version.revision, self.integration.confirmed_at
        if revision.pk != self.integration.in_force_id or not confirmed_at or not revision.approved_at:
            return False
        return confirmed_at >= revision.approved_at and confirmed_at.date() <= (self.day or date.max)

    @property
    def checked_at(self) -> datetime | None:
        if self.is_confirmed:
            return self.integration.confirmed_at
        return self.version.revision.approved_at


@dataclass(frozen=True, slots=True)
class FlowQuery:
    """Asks for the live, approved and unsigned flows, or for those that were live in production on a day."""

    classifications: Sequence[str]
    """An empty text stands for no classification."""
    day: date | None = None
    with_drafts: bool = False

    def select_integrations(self) -> QuerySet[Integration]:
        integrations = Integration.objects.filter(
            ExistsForRow(self._select_versions().filter(integration=OuterRef("pk")))
        )
        if self.day is None:
            integrations = integrations.exclude(state=Integration.State.RETIRED)
            integrations = integrations.annotate(runs_unsigned=runs_unsigned())
        return integrations.select_related("confirmed_by").only(*INTEGRATION_FIELDS)

    def load_approvals(self, integrations: Iterable[Integration]) -> list[Approval]:
        """A draft is left out if it has the same flows as the version before it."""
        by_id = {integration.pk: integration for integration in integrations}
        versions = load_versions(self._select_versions().filter(integration__in=by_id), self._select_periods())
        flows = load_flows([version.revision.pk for version in versions], self.classifications)
        approvals = []
        earlier_flows: dict[int, list[Flow]] = {}
        for version in versions:
            revision = version.revision
            if revision.approved_at or flows[revision.pk] != earlier_flows.get(revision.integration_id):
                approvals.append(Approval(by_id[revision.integration_id], version, flows[revision.pk], self.day))
            earlier_flows[revision.integration_id] = flows[revision.pk]
        return approvals

    def _select_periods(self) -> QuerySet[LivePeriod]:
        if self.day:
            return LivePeriod.objects.on(self.day)
        return LivePeriod.objects.now()

    def _select_versions(self) -> QuerySet[Revision]:
        is_listed = Q(ExistsForRow(self._select_periods().filter(revision=OuterRef("pk"))))
        if self.day is None:
            is_listed = Q(state__in=NEWEST_STATES if self.with_drafts else [Revision.State.APPROVED]) | is_listed
            is_listed |= is_unsigned_version("pk")
        return Revision.objects.filter(is_listed, has_data("pk", self.classifications))


def expand_classification(name: str) -> list[str]:
    """Return the stored values that a filter stands for."""
    return {"personal": list(PERSONAL), UNCLASSIFIED: [""]}.get(name, [name])


def has_data(revision: str, classifications: Sequence[str]) -> Q:
    """Return the condition that the version in this field has a flow of such data."""
    rows = {"revision": OuterRef(revision), "classification__in": classifications}
    return Q(ExistsForRow(IndexedContract.objects.filter(**rows))) | Q(
        ExistsForRow(IndexedEvent.objects.filter(**rows))
    )


def load_flows(revisions: list[int], classifications: Sequence[str]) -> dict[int, list[Flow]]:
    rows = {"revision__in": revisions, "classification__in": classifications}
    columns = ("revision", "name", "classification")
    contracts = IndexedContract.objects.filter(**rows).order_by("id").values_list(*columns, *FLOW_COLUMNS)
    events = (
        IndexedEvent.objects.filter(**rows).order_by("id").values_list(*columns, "publisher_slug", "consumer_slugs")
    )
    traces = [(revision, name, level, trace_flow(*rest)) for revision, name, level, *rest in contracts]
    slugs = set()
    for *_, trace in traces:
        slugs |= {trace.source, trace.through, trace.target}
    for *_, publisher, readers in events:
        slugs |= {publisher, *readers}
    systems = {slug: System(slug=slug, name=slug) for slug in slugs} | System.objects.in_bulk(slugs, field_name="slug")
    by_revision = defaultdict(list)
    for revision, name, level, trace in traces:
        ends = systems[trace.source], [systems[trace.target]]
        through = systems[trace.through] if trace.through else None
        by_revision[revision].append(Flow("contract", name, level, *ends, trace.kind, through, trace.is_from_provider))
    for revision, name, level, publisher, readers in events:
        by_revision[revision].append(
            Flow("event", name, level, systems[publisher], [systems[slug] for slug in readers])
        )
    return by_revision
