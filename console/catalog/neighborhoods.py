"""The picture and the table of a system, a team or a topic: who uses it, what it uses, and whether that works.

An agreement is one version of an integration, reduced to the names that the map needs.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from django.db.models import Q, QuerySet
from django.urls import reverse

from console.catalog.dependencies import Dependency, list_dependencies
from console.catalog.integration_rows import Row, build_rows
from console.catalog.states import NOT_MEASURED, State, States, list_failing_callers
from registry.catalog import map_rows
from registry.catalog.map_rows import MapFilters
from registry.design.record.base import is_slug
from registry.exporting.maps import Agreement, System
from registry.models import IndexedParty, IndexedSystem, IndexedTopic
from registry.support import shortening

MAX_VERSIONS = 100
MAX_BOXES = 14
"""So many fit on one side of the picture without scrolling."""


@dataclass(frozen=True, slots=True)
class Box:
    system: System
    state: State
    expected_load: int
    is_stated: bool
    """False if the system only may read a topic."""

    @property
    def url(self) -> str:
        """The system's page, or "" if its name isn't a slug, since a topic's producer is free text."""
        return reverse("system", args=[self.system.slug]) if is_slug(self.system.slug) else ""


@dataclass(frozen=True, slots=True)
class Side:
    """The boxes on one side of the picture, the most urgent first."""

    boxes: list[Box]
    hidden_count: int

    @property
    def lines(self) -> list[tuple[str, int]]:
        """The level of each line, and the height of its box in thousandths. Urgent lines are drawn last."""
        row_count = len(self.boxes) + bool(self.hidden_count)
        return [(box.state.level, (1_000 * row + 500) // row_count) for row, box in enumerate(self.boxes)][::-1]


class Neighborhood:
    """What is in the middle, with the dependencies that it has `provided` to others or `consumed` from them.

    `is_own` says whether a system of a version is in the middle of the picture.
    """

    def __init__(
        self,
        agreements: list[Agreement],
        is_own: Callable[[Agreement, str], bool],
        *,
        topic: str = "",
        environment: str = "",
    ) -> None:
        self.agreements = agreements
        self.states = States(agreements, environment)
        self.dependencies: list[Dependency] = []
        self.provided: list[Dependency] = []
        self.consumed: list[Dependency] = []
        slugs = set()
        partner_slugs = set()
        for agreement in agreements:
            dependencies = list_dependencies(agreement)
            partner_slugs |= _find_partners(agreement, dependencies, is_own)
            for dependency in dependencies:
                flow = dependency.flow
                if not flow.has_sides and (is_own(agreement, flow.source) or is_own(agreement, flow.target)):
                    self.dependencies.append(dependency)
                    slugs |= {flow.source, flow.target}
                    continue
                is_on_topic = (dependency.kind, dependency.name) == ("topic", topic)
                provides, consumes = is_own(agreement, dependency.provider), is_own(agreement, dependency.consumer)
                if not (provides or consumes or is_on_topic):
                    continue
                self.dependencies.append(dependency)
                slugs |= {flow.source, flow.through, flow.target}
                if not consumes:
                    self.provided.append(dependency)
                if not provides:
                    self.consumed.append(dependency)
        slugs |= partner_slugs
        self.systems = {slug: System(slug, slug) for slug in slugs}
        self.systems |= {system.slug: system for system in map_rows.list_catalog_systems(slugs)}
        self.partners = sorted((self.systems[slug] for slug in partner_slugs), key=lambda system: system.name)
        # Loading the agreements has noted in the request whether some were left out.
        self.is_complete = "integrations" not in shortening.get_omissions().nouns

    @cached_property
    def consumers(self) -> Side:
        return self._build_side((dependency.consumer, dependency) for dependency in self.provided)

    @cached_property
    def providers(self) -> Side:
        return self._build_side((dependency.provider, dependency) for dependency in self.consumed)

    @cached_property
    def state(self) -> State | None:
        """The state of the box in the centre. If integrations are left out, only a problem is certain."""
        if not self.dependencies:
            return None
        state = self.states.decide_for_system(self.dependencies, self.provided, self.consumed)
        if self.is_complete:
            return state
        return State(state.level, state.text) if state.level in ("bad", "warn") else None

    @property
    def is_unmeasured(self) -> bool:
        return self.state == NOT_MEASURED

    @property
    def common_state(self) -> State | None:
        """The state "unknown" of the box in the centre, which the other boxes and rows then don't repeat."""
        return self.state if self.state and self.state.level == "unknown" else None

    @property
    def expected_load(self) -> int:
        return self.states.sum_expected_load(self.provided) if self.is_complete else 0

    @cached_property
    def rows(self) -> list[Row]:
        names = {slug: system.name for slug, system in self.systems.items()}
        return build_rows(self.agreements, self.dependencies, self.states, names)

    @cached_property
    def topics(self) -> list[str]:
        return sorted({dependency.name for dependency in self.dependencies if dependency.kind == "topic"})

    @cached_property
    def events(self) -> list[tuple[str, str]]:
        """The name and the type of each."""
        return sorted({(event.name, event.event_type) for event in self.dependencies if event.event_type})

    def _build_side(self, pairs: Iterable[tuple[str, Dependency]]) -> Side:
        by_system = defaultdict(list)
        for slug, dependency in pairs:
            if slug:
                by_system[slug].append(dependency)
        boxes = [
            Box(
                self.systems[slug],
                self.states.decide(own),
                self.states.sum_expected_load(own),
                any(use.is_stated or use.kind != "topic" or use.consumer != slug for use in own),
            )
            for slug, own in by_system.items()
        ]
        boxes.sort(key=lambda box: (box.state.rank, -box.expected_load, box.system.name))
        drawn_boxes = boxes[: shortening.widen(MAX_BOXES)]
        return Side(drawn_boxes, len(boxes) - len(drawn_boxes))


def _find_partners(
    agreement: Agreement, dependencies: list[Dependency], is_own: Callable[[Agreement, str], bool]
) -> set[str]:
    """Return the other parties of which the version doesn't say whether they use the middle or are used by it."""
    systems = {party.system for party in agreement.parties} - {""}
    unplaced = {party.system for party in agreement.parties if not party.role} - {""}
    for dependency in dependencies:
        if dependency.consumer and dependency.provider:
            unplaced -= {dependency.consumer, dependency.provider}
    own = {system for system in systems if is_own(agreement, system)}
    if own & unplaced:
        return systems - own
    return unplaced if own else set()


def load_for_system(slug: str, filters: MapFilters) -> Neighborhood:
    revisions = IndexedSystem.objects.filter(system=slug).values("revision")
    agreements = _list_agreements(revisions, filters)
    return Neighborhood(agreements, lambda _, system: system == slug, environment=filters.environment)


def load_for_team(slug: str, system_slugs: set[str], filters: MapFilters) -> Neighborhood:
    """A team has its systems in the catalog, and those for which a record gives it the rights."""

    def is_own(agreement: Agreement, system: str) -> bool:
        return system in system_slugs or any(
            (party.system, party.team) == (system, slug) for party in agreement.parties
        )

    parties = IndexedParty.objects.filter(team_slug=slug)
    involvements = IndexedSystem.objects.filter(system__in=system_slugs)
    revisions = parties.values("revision").union(involvements.values("revision")).order_by()
    return Neighborhood(_list_agreements(revisions, filters), is_own, environment=filters.environment)


def load_for_topic(name: str) -> Neighborhood:
    revisions = IndexedTopic.objects.filter(name=name).values("revision")
    return Neighborhood(_list_agreements(revisions, MapFilters()), lambda *_: False, topic=name)


def _list_agreements(revisions: QuerySet[Any, Any], filters: MapFilters) -> list[Agreement]:
    """Return the versions to show. If there are too many, those that fail are never the ones left out."""
    versions = filters.select_versions().filter(pk__in=revisions)
    order = ("-is_live", "-is_unsigned", "integration__name", "pk")
    agreements = map_rows.list_first_agreements(versions.order_by(*order), MAX_VERSIONS)
    if len(agreements) >= MAX_VERSIONS and (failing := list_failing_callers(filters.environment)):
        versions = versions.alias(is_failing=Q(integration__in=[caller.integration.pk for caller in failing]))
        return map_rows.list_first_agreements(versions.order_by("-is_failing", *order), MAX_VERSIONS)
    return agreements
