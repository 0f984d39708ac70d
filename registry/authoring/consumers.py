"""Finds the other integrations that use what a provider changes in an API description."""

import re
from dataclasses import dataclass, field, replace

from django.contrib.postgres.expressions import ArraySubquery
from django.db.models import OuterRef

from registry.access import scoping
from registry.access.scoping.statements import get_restricted_user
from registry.design.compatibility.effects import VERDICTS, Effect, VerdictName, find_worst, to_key
from registry.design.diff import Verdict
from registry.design.diff.breaking import apply_modes, format_operation
from registry.design.record import DesignRecord, documents
from registry.design.record.contracts import Contract
from registry.models import IndexedParty, Integration, Revision

MAX_INTEGRATIONS = 500
_SECTIONS = ("parties", "contracts", "events", "topics")


@dataclass(frozen=True, slots=True)
class Consumer:
    """An integration that uses changed operations or events. One that the user can't see has no slug."""

    slug: str
    name: str
    teams: tuple[str, ...]
    effects: list[Effect]
    uses: tuple[str, ...] = ()
    """The changed operations and events that it may use. A contract that lists no operations may use all."""
    stated_uses: tuple[str, ...] = ()
    stated_effects: tuple[Effect, ...] = ()
    """The effects that reach it for certain, because it lists their operations, or they concern the whole API."""

    @property
    def verdict(self) -> VerdictName:
        return find_worst(self.effects)

    @property
    def worst_effects(self) -> list[Effect]:
        """Empty if the verdict only rests on operations that it may use."""
        verdict = self.verdict
        return [effect for effect in self.stated_effects if effect.verdict == verdict]


@dataclass(frozen=True, slots=True)
class Consumers:
    affected: list[Consumer] = field(default_factory=list)
    is_complete: bool = True
    """False if the provider has more integrations than are checked."""


def find_visible(revision: Revision, record: DesignRecord, verdict: Verdict) -> Consumers | None:
    """Like `find`, without the names of integrations that an external user can't see."""
    consumers = find(revision, record, verdict)
    if consumers is None or get_restricted_user() is None:
        return consumers
    slugs = [consumer.slug for consumer in consumers.affected]
    visible = set(Integration.objects.filter(slug__in=slugs).values_list("slug", flat=True))
    affected = []
    for consumer in consumers.affected:
        unnamed = Consumer("", "Another integration", (), consumer.effects, stated_effects=consumer.stated_effects)
        affected.append(consumer if consumer.slug in visible else unnamed)
    return replace(consumers, affected=affected)


def find(revision: Revision, record: DesignRecord, verdict: Verdict) -> Consumers | None:
    """Return the affected integrations, the worst first, or None if no API description has changes."""
    changes = [
        _ProviderChange(record, name, described) for name, described in verdict.described_effects.items() if described
    ]
    if not changes:
        return None
    providers = {system for change in changes for system in change.systems if system}
    parties = IndexedParty.objects.compared().filter(system_slug__in=providers)
    others = Revision.objects.filter(pk__in=parties.values("revision")).exclude(integration=revision.integration_id)
    own_parties = IndexedParty.objects.filter(revision=OuterRef("pk")).exclude(system_slug__in=providers)
    team_slugs = ArraySubquery(own_parties.exclude(team_slug="").values("team_slug"))
    columns = ("integration__slug", "integration__name", *(f"document__{section}" for section in _SECTIONS))
    with scoping.lift_limits():
        rows = list(others.order_by("integration__slug").values_list(team_slugs, *columns)[: MAX_INTEGRATIONS + 1])
    by_slug: dict[str, Consumer] = {}
    for teams, slug, name, *sections in rows[:MAX_INTEGRATIONS]:
        other = documents.parse_stored(dict(zip(_SECTIONS, sections, strict=True)))
        if consumer := _build_consumer(slug, name, other, changes):
            # Several versions of one integration may be live.
            earlier = by_slug.get(slug, consumer)
            by_slug[slug] = replace(min(earlier, consumer, key=_rank), teams=tuple(sorted({*earlier.teams, *teams})))
    affected = sorted(by_slug.values(), key=_rank)
    return Consumers(affected, len(rows) <= MAX_INTEGRATIONS)


def _rank(consumer: Consumer) -> int:
    return VERDICTS.index(consumer.verdict)


class _ProviderChange:
    """The changes of one API description, and the systems that offer it."""

    def __init__(self, record: DesignRecord, name: str, described: list[Effect]) -> None:
        self.effects = described
        self.contract = next((contract for contract in record.contracts if contract.name == name), None)
        providers = {party.system for party in record.parties if party.role == "provider"}
        publishers = {event.published_by for event in record.events}
        self.systems = ({_get_owner(self.contract)} if self.contract else publishers) - {None} or providers
        self.names_by_type = {event.type: event.name for event in record.events if event.type}
        self.keys = {name: to_key(name) for reaches in {effect.reaches for effect in described} for name in reaches}

    def may_use_all(self, other: DesignRecord) -> bool:
        """Whether the record uses this API without listing any operation."""
        return any(self._is_same_api(contract) and not contract.operations for contract in other.contracts)

    def list_effects(self, names: set[str]) -> list[Effect]:
        return [effect for effect in self.effects if not effect.reaches or not names.isdisjoint(effect.reaches)]

    def find_used_names(self, other: DesignRecord) -> set[str] | None:
        """Return the changed names that a record lists, or None if it doesn't use this API at all."""
        contracts = [contract for contract in other.contracts if self._is_same_api(contract)]
        events = [
            event for event in other.events if event.published_by in self.systems or event.type in self.names_by_type
        ]
        names = [name for contract in contracts for name in _list_operations(contract)]
        names += [self.names_by_type.get(event.type or "") or event.name or "" for event in events]
        names += [topic.name or "" for topic in other.topics if topic.producer in self.systems and not events]
        keys = set(map(to_key, names))
        used = {name for name, key in self.keys.items() if key in keys}
        return used if used or contracts or (events and self.contract is None) else None

    def _is_same_api(self, contract: Contract) -> bool:
        is_same_protocol = self.contract is not None and contract.protocol == self.contract.protocol
        return is_same_protocol and _get_owner(contract) in self.systems


def _get_owner(contract: Contract) -> str | None:
    """Return the system that publishes the API description: the provider, or for webhooks the caller."""
    has_webhooks = any(operation.webhook for operation in contract.operations)
    return contract.consumer if has_webhooks else contract.provider


def _list_operations(contract: Contract) -> list[str]:
    """Written-out GraphQL queries have names of their own, so each word in them may be an operation of the schema."""
    source = contract.definition.graphql or ""
    words = [] if re.search(r"\btype\s+\w+", source) else re.findall(r"\w+", source)
    return [*map(format_operation, contract.operations), *words]


def _build_consumer(slug: str, name: str, other: DesignRecord, changes: list[_ProviderChange]) -> Consumer | None:
    reached: list[Effect] = []
    uses: set[str] = set()
    certain: list[Effect] = []
    stated_uses: set[str] = set()
    for change in changes:
        if (listed := change.find_used_names(other)) is not None:
            used = set(change.keys) if change.may_use_all(other) else listed
            reached += change.list_effects(used)
            uses |= used
            certain += change.list_effects(listed)
            stated_uses |= listed
    if not reached:
        return None
    return Consumer(
        slug,
        name,
        (),
        apply_modes(reached, other),
        tuple(sorted(uses)),
        stated_uses=tuple(sorted(stated_uses)),
        stated_effects=tuple(apply_modes(certain, other)),
    )
