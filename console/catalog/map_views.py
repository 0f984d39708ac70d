"""Selects the part of the landscape that fits on the page, lays it out, and finds the systems that are affected.

A place is a box, and a link a line. An agreement is one version of an integration, reduced to its names. A reach is a
place with its distance from the system in focus, in `steps`.
"""

import logging
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from django.core.cache import cache
from django.urls import reverse

from registry.access import scoping
from registry.catalog import map_rows as rows
from registry.catalog.map_rows import MapFilters
from registry.design.attached_files import compute_digest
from registry.design.record.base import is_slug
from registry.exporting.maps import (
    Agreement,
    Graph,
    Layout,
    LayoutError,
    LayoutTimeout,
    Link,
    MapNode,
    Reach,
    Status,
    System,
    arrange,
    build_graph,
    build_layout_request,
    build_teams_graph,
    filter_systems,
    find_blast_radius,
    focus_on_team,
    render_map_svg,
    select_around,
)
from registry.support.shortening import shorten

log = logging.getLogger(__name__)
MAX_DRAWN_SYSTEMS = 60
MAX_EXPORTED_SYSTEMS = 90
MAX_LINKS = 400
"""With more lines, the layout could time out on a busy server."""
MAX_AGREEMENTS = 400
MAX_EXPORTED_TEAM_AGREEMENTS = 600
"""No more integrations are read for one map."""
MAX_LISTED = 150
DAY_SECONDS = 86_400
MINUTE_SECONDS = 60


@dataclass(frozen=True, slots=True)
class MapView:
    """A map, and the systems that the text next to it lists."""

    graph: Graph = field(default_factory=lambda: Graph({}, ()))
    focus: MapNode | None = None
    dependents: tuple[Reach, ...] = ()
    """The systems that depend on the one in focus, the nearest first."""
    dependencies: tuple[Reach, ...] = ()
    affected: frozenset[str] = frozenset()
    """The keys of the places that depend on the system in focus, without what is only planned."""
    is_complete: bool = True
    by_team: bool = False
    """Whether the boxes are teams, because the systems are too many."""
    planned: tuple[Reach, ...] = ()
    """The further systems that would depend on it if everything planned were live."""
    undrawn: tuple[Agreement, ...] = ()
    """The integrations that name several systems, but have no line."""

    @property
    def is_drawn(self) -> bool:
        return not self.by_team and _fits(self.graph, MAX_DRAWN_SYSTEMS)

    @property
    def direct(self) -> list[Reach]:
        return [reach for reach in self.dependents if reach.steps == 1]

    @property
    def indirect(self) -> list[Reach]:
        return [reach for reach in self.dependents if reach.steps > 1]


def build_view(filters: MapFilters, system: str) -> MapView:
    """Return the map around a system, or else of all systems if they are few, or else of teams."""
    if system:
        return _build_view_around(system, filters)
    agreements = rows.list_agreements(filters, MAX_AGREEMENTS)
    if agreements and (filters.team or _fits(build_graph(agreements), MAX_DRAWN_SYSTEMS)):
        graph = _build_graph(agreements)
        return MapView(graph, undrawn=_list_undrawn(agreements, graph))
    counts, names, is_complete = count_team_uses(filters)
    graph = build_teams_graph(shorten(counts, MAX_LISTED, "lines"), names)
    return MapView(graph, is_complete=is_complete, by_team=bool(counts) or filters.select_versions().exists())


def build_exported_view(filters: MapFilters, system: str) -> MapView:
    """Like `build_view`, for a download. A file has room for more systems than a screen."""
    if system:
        return _build_view_around(system, filters)
    agreements = rows.list_agreements(filters, MAX_EXPORTED_TEAM_AGREEMENTS if filters.team else MAX_AGREEMENTS)
    graph = _build_graph(agreements) if agreements else Graph({}, ())
    if agreements and _fits(graph, MAX_EXPORTED_SYSTEMS):
        return MapView(graph)
    if agreements and filters.team and _fits(graph := focus_on_team(graph, filters.team), MAX_EXPORTED_SYSTEMS):
        return MapView(graph)
    counts, names, is_complete = count_team_uses(filters)
    return MapView(build_teams_graph(counts, names), is_complete=is_complete, by_team=True)


def _list_undrawn(agreements: list[Agreement], graph: Graph) -> tuple[Agreement, ...]:
    drawn = {agreement.slug for link in graph.links for agreement in link.agreements}
    undrawn = {}
    for agreement in agreements:
        if agreement.slug not in drawn and len({party.system for party in agreement.parties} - {""}) > 1:
            undrawn[agreement.slug] = agreement
    return tuple(undrawn.values())


def _fits(graph: Graph, max_systems: int) -> bool:
    system_count = sum(place.kind != "topic" for place in graph.places.values())
    return system_count <= max_systems and len(graph.links) <= MAX_LINKS


def _build_view_around(system: str, filters: MapFilters) -> MapView:
    agreements, is_complete = rows.list_agreements_near(system, filters)
    graph = _build_graph(agreements)
    if system not in graph.places:
        return MapView()
    live_links = build_graph(agreement for agreement in agreements if not agreement.is_planned).links
    affected = find_blast_radius(Graph(graph.places, live_links), system)
    planned = [reach for reach in filter_systems(find_blast_radius(graph, system)) if reach.place.key not in affected]
    dependencies = filter_systems(find_blast_radius(graph, system, backwards=True))
    return MapView(
        select_around(graph, system),
        graph.places[system],
        tuple(filter_systems(affected)),
        tuple(reach for reach in dependencies if reach.steps == 1),
        frozenset(affected),
        is_complete,
        planned=tuple(planned),
    )


def _build_graph(agreements: Sequence[Agreement]) -> Graph:
    """Return the graph of these integrations, with the catalog's entry of every system that they name."""
    slugs = [party.system for agreement in agreements for party in agreement.parties]
    slugs += [
        side
        for agreement in agreements
        for contract in agreement.contracts
        for side in (contract.consumer, contract.through, contract.provider)
    ]
    for agreement in agreements:
        for topic in agreement.topics:
            slugs += [topic.producer, *topic.readers]
        for need in agreement.saga:
            slugs += [need.system, need.needed]
    slugs += [
        slug for agreement in agreements for event in agreement.events for slug in (event.publisher, *event.consumers)
    ]
    # An external user can't tell a hidden system from an unknown one.
    hidden = [System(slug, slug) for slug in set(slugs) if is_slug(slug)] if scoping.get_restricted_user() else []
    return build_graph(agreements, hidden + rows.list_catalog_systems(set(slugs) - {""}))


def count_team_uses(filters: MapFilters) -> tuple[list[tuple[str, str, int]], dict[str, str], bool]:
    """Count uses between teams. The result is cached for a minute, because the query reads many rows."""
    key = scoping.build_cache_key(f"map:all-uses:{compute_digest(repr(filters).encode())}")
    cached = cache.get(key)
    if cached is None:
        cached = rows.count_uses_between_teams(filters)
        cache.set(key, cached, MINUTE_SECONDS)
    counts, names, is_complete = cached
    return counts, names, is_complete


def draw(view: MapView, statuses: dict[str, Status]) -> str:
    """Return the SVG. Raises LayoutError if Graphviz failed, and LayoutTimeout if it found no layout in time."""
    layout = _find_layout(build_layout_request(view.graph))
    focus = view.focus.key if view.focus else ""
    return render_map_svg(
        view.graph, Layout.read(layout), address=build_url, focus=focus, affected=view.affected, statuses=statuses
    )


def _find_layout(graph_json: str) -> dict[str, Any]:
    """Return the layout, which is cached for a day. A timeout is cached for a minute, as an empty layout."""
    key = f"map:column-layout:{compute_digest(graph_json.encode())}"
    layout: dict[str, Any] | None = cache.get(key)
    if layout == {}:
        raise LayoutTimeout("took too long a moment ago")
    if layout is not None:
        return layout
    try:
        layout = arrange(graph_json)
    except LayoutTimeout as error:
        log.warning("The map was not arranged: it %s", error)
        cache.set(key, {}, MINUTE_SECONDS)
        raise
    except LayoutError as error:
        log.error("The map was not arranged: it %s", error)
        raise
    cache.set(key, layout, DAY_SECONDS)
    return layout


def build_url(element: MapNode | Link) -> str:
    """Return the link of a box or line: a page, or the list entry of a line with several integrations."""
    if isinstance(element, Link):
        if element.observed_load:
            return f"{reverse('problems')}?source=undesigned"
        if len(element.agreements) == 1:
            return reverse("integration", args=[element.agreements[0].slug])
        return f"#{build_line_id(element)}"
    if element.kind == "topic":
        return reverse("topic", args=[element.title])
    # A topic's producer is free text.
    return reverse("system", args=[element.slug]) if is_slug(element.slug) else ""


def build_line_id(link: Link) -> str:
    """Return the anchor of the list entry for a line."""
    return f"line-{compute_digest(link.key.encode())[:12]}"
