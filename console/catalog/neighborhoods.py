"""The picture and the table of a system, a team or a topic: who uses it, what it uses, and whether that works."""

from collections import defaultdict
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from django.db.models import Q, QuerySet
from django.urls import reverse

from console.catalog.dependencies import Dependency, list_dependencies
from console.catalog.states import NOT_MEASURED, PLANNED, State, States, list_failing_callers
from registry.design.quantities.plurals import join_words
from registry.design.record.base import is_slug
from registry.formats.exporters.landscape import Agreement, System
from registry.formats.exporters.landscape.graph import max_criticality
from registry.models import IndexedParty, IndexedSystem, IndexedTopic, landscape
from registry.models.landscape import MapFilters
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


@dataclass(frozen=True, slots=True)
class Row:
    agreement: Agreement
    sentences: list[str]
    channels: list[Dependency]
    criticality: str
    state: State
    expected_load: int = 0


class Neighborhood:
    """`is_own` says whether a system of a version is in the middle of the picture."""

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
        for agreement in agreements:
            for dependency in list_dependencies(agreement):
                is_on_topic = (dependency.kind, dependency.name) == ("topic", topic)
                provides, consumes = is_own(agreement, dependency.provider), is_own(agreement, dependency.consumer)
                if not (provides or consumes or is_on_topic):
                    continue
                self.dependencies.append(dependency)
                slugs |= {dependency.flow.source, dependency.flow.through, dependency.flow.target}
                if not consumes:
                    self.provided.append(dependency)
                if not provides:
                    self.consumed.append(dependency)
        self.systems = {slug: System(slug, slug or "an unnamed system") for slug in slugs}
        self.systems |= {system.slug: system for system in landscape.list_catalog_systems(slugs)}
        self.is_complete = "integrations" not in shortening.get_omissions().nouns

    @cached_property
    def consumers(self) -> Side:
        return self._build_side((dependency.consumer, dependency) for dependency in self.provided)

    @cached_property
    def providers(self) -> Side:
        return self._build_side((dependency.provider, dependency) for dependency in self.consumed)

    @cached_property
    def state(self) -> State | None:
        """The state of the box in the centre. It has no error rate, because one caller's rate isn't that of all."""
        if not self.dependencies:
            return None
        state = self.states.decide(self.dependencies)
        received = self.states.decide(self.provided)
        load = received.calls_per_minute if self.is_complete else 0
        if received.is_outage and not received.lacks_credentials:
            return State("bad", "Calls to it fail", load)
        if received.lacks_credentials and not self.states.decide(self.consumed).is_outage:
            return State("warn", "A caller has no credentials", load)
        if state.is_outage:
            return State("bad", "Its own calls fail", load)
        if state.level == "bad":
            return State("bad", state.text, load)
        if state.level == "warn":
            return State("warn", "Needs attention", load)
        return State(state.level, state.text, load) if self.is_complete else None

    @property
    def is_unmeasured(self) -> bool:
        return self.state == NOT_MEASURED

    @cached_property
    def common_state(self) -> State | None:
        """The state "unknown" of the box in the centre, which the other boxes and rows then don't repeat."""
        return self.state if self.state and self.state.level == "unknown" else None

    @cached_property
    def has_own_states(self) -> bool:
        return any(row.state != self.common_state for row in self.rows)

    @property
    def expected_load(self) -> int:
        return self.states.sum_expected_load(self.provided) if self.is_complete else 0

    @cached_property
    def rows(self) -> list[Row]:
        """One for each integration, the most urgent first."""
        by_slug = defaultdict(list)
        for dependency in self.dependencies:
            by_slug[dependency.agreement.slug].append(dependency)
        rows = {slug: self._build_row(dependencies) for slug, dependencies in by_slug.items()}
        for agreement in self.agreements:
            # A party may have no role yet.
            state = PLANNED if agreement.is_planned else NOT_MEASURED
            rows.setdefault(agreement.slug, Row(agreement, [], [], agreement.criticality, state))
        return sorted(rows.values(), key=lambda row: (row.state.rank, row.agreement.name))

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
                any(use.is_stated or use.consumer != slug for use in own),
            )
            for slug, own in by_system.items()
        ]
        boxes.sort(key=lambda box: (box.state.rank, -box.expected_load, box.system.name))
        drawn_boxes = boxes[: shortening.widen(MAX_BOXES)]
        return Side(drawn_boxes, len(boxes) - len(drawn_boxes))

    def _build_row(self, dependencies: list[Dependency]) -> Row:
        current = [dependency for dependency in dependencies if not dependency.agreement.is_planned] or dependencies
        channels = {(dependency.kind, dependency.name): dependency for dependency in current if dependency.name}
        criticality = max_criticality(dependency.agreement.criticality for dependency in current)
        state = self.states.decide(current)
        load = self.states.sum_expected_load(current)
        return Row(
            current[0].agreement, self._describe(dependencies), list(channels.values()), criticality, state, load
        )

    def _describe(self, dependencies: list[Dependency]) -> list[str]:
        """Say who uses whom. If the versions differ in that, also say where."""
        complete = [dependency for dependency in dependencies if dependency.consumer and dependency.provider]
        places: dict[str, set[str]] = defaultdict(set)
        stated = {(dependency.consumer, dependency.provider) for dependency in complete if dependency.is_stated}
        for dependency in complete or dependencies:
            if not dependency.is_stated and (dependency.consumer, dependency.provider) in stated:
                continue
            sentence = self._describe_flow(dependency)
            places[sentence] |= {environment.name for environment in dependency.agreement.environments}
        everywhere = set().union(*places.values())
        sentences = []
        for sentence, names in places.items():
            if names == everywhere:
                sentences.append(sentence)
            elif names:
                sentences.append(f"{sentence} in {join_words(sorted(names))}")
            else:
                sentences.append(f"Planned: {sentence}")
        return sentences

    def _describe_flow(self, dependency: Dependency) -> str:
        flow = dependency.flow
        first, verb, second = flow.consumer, "uses", flow.provider
        if flow.kind == "undirected":
            verb = "exchanges files with"
        elif not dependency.is_stated:
            verb = "may read from"
        elif dependency.kind == "saga":
            verb = "has a saga that needs"
        elif dependency.is_file:
            first, verb, second = flow.source, "sends files to", flow.target
        sentence = f"{self.systems[first].name} {verb} {self.systems[second].name}"
        return f"{sentence} through {self.systems[flow.through].name}" if flow.through else sentence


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
    revisions = parties.values("revision").union(involvements.values("revision"))
    return Neighborhood(_list_agreements(revisions, filters), is_own, environment=filters.environment)


def load_for_topic(name: str) -> Neighborhood:
    revisions = IndexedTopic.objects.filter(name=name).values("revision")
    return Neighborhood(_list_agreements(revisions, MapFilters()), lambda *_: False, topic=name)


def _list_agreements(revisions: QuerySet[Any, Any], filters: MapFilters) -> list[Agreement]:
    """If there are too many, those that fail are never the ones left out."""
    versions = filters.select_versions().filter(pk__in=revisions)
    order = ("-is_live", "integration__name", "pk")
    agreements = landscape.list_first_agreements(versions.order_by(*order), MAX_VERSIONS)
    if len(agreements) >= MAX_VERSIONS and (failing := list_failing_callers(filters.environment)):
        versions = versions.alias(is_failing=Q(integration__in=[caller.integration.pk for caller in failing]))
        return landscape.list_first_agreements(versions.order_by("-is_failing", *order), MAX_VERSIONS)
    return agreements
