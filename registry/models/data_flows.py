"""Where data of a classification goes, according to the versions in force."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

from django.db.models import Exists, OuterRef, Q, QuerySet

from .authoring.index import IndexedContract, IndexedEvent
from .authoring.integrations import Integration
from .catalog import System
from .review.reviews import Role, SignOff

INTEGRATION_FIELDS = (
    *("slug", "name", "review_due_on", "confirmed_at", "in_force__major", "in_force__minor", "in_force__approved_at"),
    *("confirmed_by__first_name", "confirmed_by__last_name", "confirmed_by__username"),
)


@dataclass(frozen=True, slots=True)
class Flow:
    """A contract, whose data may go both ways, or an event, which goes from its publisher to its consumers."""

    kind: str
    name: str
    classification: str
    source: System
    targets: list[System]


@dataclass(frozen=True, slots=True)
class Approval:
    """The flows of one integration, who approved them, and when that was last checked."""

    integration: Integration
    flows: list[Flow]
    sign_offs: list[SignOff]

    @property
    def is_confirmed(self) -> bool:
        """Whether someone confirmed the version in force after its approval."""
        return self.integration.confirmed_at == self.checked_at

    @property
    def checked_at(self) -> datetime:
        assert self.integration.in_force is not None
        return max(filter(None, (self.integration.in_force.approved_at, self.integration.confirmed_at)))


def select_integrations(classifications: Sequence[str]) -> QuerySet[Integration]:
    """Select the integrations in use that have such data. An empty text stands for no classification."""
    rows = {"revision": OuterRef("in_force"), "classification__in": classifications}
    has_data = Q(Exists(IndexedContract.objects.filter(**rows))) | Exists(IndexedEvent.objects.filter(**rows))
    integrations = Integration.objects.filter(has_data).exclude(state=Integration.State.RETIRED)
    return integrations.select_related("in_force", "confirmed_by").only(*INTEGRATION_FIELDS)


def load_approvals(integrations: Iterable[Integration], classifications: Sequence[str]) -> list[Approval]:
    approvals = {integration.in_force_id: Approval(integration, [], []) for integration in integrations}
    for revision, flow in _load_flows([key for key in approvals if key], classifications):
        approvals[revision].flows.append(flow)
    sign_offs = SignOff.objects.filter(
        review__revision__in=approvals, review__state="approved", voided_at__isnull=True
    ).filter(Q(role__in=(Role.PRIVACY, Role.SECURITY, Role.APPROVER)) | Q(saw__has_key="alone"))
    for sign_off in sign_offs.select_related("review").only(
        "review__revision", "role", "printed_name", "on_behalf_of", "saw"
    ):
        approvals[sign_off.review.revision_id].sign_offs.append(sign_off)
    return list(approvals.values())


def _load_flows(revisions: list[int], classifications: Sequence[str]) -> Iterator[tuple[int, Flow]]:
    rows = {"revision__in": revisions, "classification__in": classifications}
    columns = ("revision", "name", "classification")
    contracts = (
        IndexedContract.objects.filter(**rows).order_by("id").values_list(*columns, "consumer_slug", "provider_slug")
    )
    events = (
        IndexedEvent.objects.filter(**rows).order_by("id").values_list(*columns, "publisher_slug", "consumer_slugs")
    )
    flows = [("contract", *row[:-1], [row[-1]]) for row in contracts] + [("event", *row) for row in events]
    slugs = {slug for *_, source, targets in flows for slug in (source, *targets)}
    systems = {slug: System(slug=slug, name=slug) for slug in slugs} | System.objects.in_bulk(slugs, field_name="slug")
    for kind, revision, name, classification, source, targets in flows:
        yield revision, Flow(kind, name, classification, systems[source], [systems[slug] for slug in targets])
