"""The integrations of a system, a team or a part of the map, each with its flows and their state.

An agreement is one version of an integration, reduced to the names that the map needs.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from django.utils.safestring import SafeString

from console.catalog.dependencies import Dependency
from console.catalog.states import State, States, decide_without_flows
from console.lists.flow_lines import render_sentence
from registry.design.flow_sentences import FlowSentence, Route, describe_flows
from registry.design.phrases import join_words
from registry.exporting.maps import Agreement
from registry.exporting.maps.graph import max_criticality


@dataclass(frozen=True, slots=True)
class Row:
    agreement: Agreement
    flows: list[tuple[SafeString, str]]
    """Each sentence, with where it applies if that isn't everywhere."""
    criticality: str
    state: State
    expected_load: int = 0


def build_rows(
    agreements: Iterable[Agreement], dependencies: list[Dependency], states: States, names: Mapping[str, str]
) -> list[Row]:
    """Return one row for each integration, the most urgent first. `names` are those of the systems."""
    by_slug = defaultdict(list)
    for dependency in dependencies:
        by_slug[dependency.agreement.slug].append(dependency)
    rows = {slug: _build_row(own, states, names) for slug, own in by_slug.items()}
    for agreement in agreements:
        # A party may have no role yet.
        state = decide_without_flows([agreement])
        rows.setdefault(agreement.slug, Row(agreement, [], agreement.criticality, state))
    return sorted(rows.values(), key=lambda row: (row.state.rank, row.agreement.name))


def _build_row(dependencies: list[Dependency], states: States, names: Mapping[str, str]) -> Row:
    current = [dependency for dependency in dependencies if not dependency.agreement.is_planned] or dependencies
    criticality = max_criticality(dependency.agreement.criticality for dependency in current)
    flows = _describe(dependencies, names)
    return Row(current[0].agreement, flows, criticality, states.decide(current), states.sum_expected_load(current))


def _describe(dependencies: list[Dependency], names: Mapping[str, str]) -> list[tuple[SafeString, str]]:
    """Return the flows. If the versions differ in one, also say where it is live."""
    complete = [dependency for dependency in dependencies if dependency.consumer and dependency.provider]
    routes = defaultdict(list)
    for dependency in complete or dependencies:
        route = Route(dependency.flow.rename(names), dependency.protocol, dependency.is_stated)
        routes[dependency.agreement.revision_id, dependency.agreement.environments].append(route)
    places: dict[FlowSentence, set[str]] = defaultdict(set)
    for (_, environments), version_routes in routes.items():
        for sentence in describe_flows(version_routes):
            places[sentence] |= {environment.name for environment in environments}
    everywhere = set().union(*places.values())
    flows = []
    for sentence, environment_names in places.items():
        where = ""
        if environment_names != everywhere:
            where = f"in {join_words(sorted(environment_names))}" if environment_names else "planned"
        flows.append((render_sentence(sentence), where))
    return flows
