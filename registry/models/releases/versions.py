"""Versions with where and when they were live, and who signed them."""

from dataclasses import dataclass, field

from django.db.models import QuerySet

from ..authoring.index import IndexedParty
from ..authoring.integration_columns import select_links
from ..authoring.revisions import Revision
from ..live_periods import LivePeriod
from ..review.reviews import Review, SignOff

_FIELDS = (
    "integration__slug",
    "integration__name",
    "integration__state",
    "major",
    "minor",
    "state",
    "approved_at",
    "content_hash",
)


@dataclass(frozen=True, slots=True)
class SignedVersion:
    revision: Revision
    periods: list[LivePeriod] = field(default_factory=list)
    """Empty if the version is only planned."""
    sign_offs: list[SignOff] = field(default_factory=list)
    parties: list[IndexedParty] = field(default_factory=list)

    @property
    def environments(self) -> list[str]:
        return list(dict.fromkeys(period.environment.slug for period in self.periods))

    @property
    def live_in(self) -> list[str]:
        return list(dict.fromkeys(period.environment.name for period in self.periods))

    @property
    def signed_by(self) -> str:
        return "; ".join(f"{sign_off.signed_name} ({sign_off.role})" for sign_off in self.sign_offs)

    def list_systems(self, role: str) -> list[str]:
        return sorted({party.system_slug for party in self.parties if party.role == role} - {""})


def load_versions(revisions: QuerySet[Revision], periods: QuerySet[LivePeriod]) -> list[SignedVersion]:
    """Return these versions by the names of their integrations, each with its own among the periods."""
    rows = revisions.select_related("integration").only(*_FIELDS).annotate(links=select_links("pk"))
    versions = {row.pk: SignedVersion(row) for row in rows.order_by("integration__name", "integration_id", "number")}
    own_periods = periods.filter(revision__in=versions).select_related("environment")
    for period in own_periods.order_by("environment__position", "started_at"):
        versions[period.revision_id].periods.append(period)
    for party in IndexedParty.objects.filter(revision__in=versions):
        versions[party.revision_id].parties.append(party)
    sign_offs = SignOff.objects.filter(
        review__revision__in=versions, review__state=Review.State.APPROVED, voided_at=None
    )
    fields = ("review__revision", "role", "username", "printed_name", "on_behalf_of", "saw", "signed_at")
    for sign_off in sign_offs.select_related("review").only(*fields):
        versions[sign_off.review.revision_id].sign_offs.append(sign_off)
    return list(versions.values())


def load_live_versions(integration_ids: list[int], periods: QuerySet[LivePeriod]) -> list[SignedVersion]:
    own_periods = periods.filter(integration__in=integration_ids)
    return load_versions(Revision.objects.filter(pk__in=own_periods.values("revision")), periods)
