"""Says by team what a reorganisation does. It only reads, so that looking at one never makes an override wait."""

import hashlib
from dataclasses import dataclass

from django.db.models import Q

from registry.access import permissions
from registry.models import DeadLetterSource, Person, Review, Revision

from .kinds import Change, Effects, Transfer


@dataclass(frozen=True, slots=True)
class Preview:
    title: str
    transfers: list[Transfer]
    reviews: list[Review]
    effects: Effects
    may_need_second_person: bool

    @property
    def fingerprint(self) -> str:
        return hashlib.sha256(
            repr((self.title, self.transfers, self.effects, self.external_gainers)).encode()
        ).hexdigest()

    @property
    def external_gainers(self) -> list[str]:
        return sorted(person.name for person in _find_gainers(self.transfers) if person.is_external)


def build(change: Change, *, by: Person) -> Preview:
    permissions.require_catalog_editor(by)
    integrations = change.select_integrations()
    sources = DeadLetterSource.objects.filter(Q(integration__in=integrations) | Q(team__in=change.select_teams()))
    drafts = integrations.filter(current__state=Revision.State.DRAFT)
    effects = change.list_effects() | {
        "Drafts, which stay as they are": sorted(drafts.values_list("name", flat=True)),
        "Dead-letter sources of these teams and integrations": sorted(sources.values_list("place", flat=True)),
    }
    effects = {title: names for title, names in effects.items() if names}
    reviews = Review.objects.open().filter(integration__in=integrations).select_related("integration").defer("document")
    transfers = change.list_transfers()
    gains = any(by.pk in (person.pk, person.owner_id) for person in _find_gainers(transfers))
    return Preview(change.title, transfers, list(reviews), effects, gains and not permissions.works_alone(by))


def _find_gainers(transfers: list[Transfer]) -> set[Person]:
    return set[Person]().union(*(transfer.people for transfer in transfers if transfer.is_gain))
