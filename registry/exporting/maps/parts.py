"""Readable parts of a large map: around a system, around a team, or only teams."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping

from registry.design.flows import FlowKind
from registry.design.phrases import format_count

from .graph import Graph, Link, MapNode
from .reach import filter_systems, find_blast_radius


def select_around(graph: Graph, key: str) -> Graph:
    """Return a system with those it needs, all that need it, and those where it isn't known who needs whom."""
    affected = [reach.place.key for reach in filter_systems(find_blast_radius(graph, key))]
    needed = [
        reach.place.key for reach in filter_systems(find_blast_radius(graph, key, backwards=True)) if reach.steps == 1
    ]
    systems = {key, *affected, *needed}
    used = Counter(
        end
        for link in graph.links
        for end, other in ((link.start, link.end), (link.end, link.start))
        if other in systems
    )
    topics = {place.key for place in graph.places.values() if place.kind == "topic" and used[place.key] > 1}
    passed_places = set()
    for link in graph.links:
        is_sideless = key in (link.start, link.end) and not link.needs
        if is_sideless or any({need.dependent, need.needed} <= systems for need in link.needs):
            passed_places |= {link.start, link.end}
    return graph.restrict_to(systems | topics | passed_places)


def focus_on_team(graph: Graph, team: str) -> Graph:
    """Return the systems and topics of one team, with every other team as a single box."""

    def collapse(place: MapNode) -> MapNode:
        return place if place.team == team else _build_team_place(place.team, graph.teams)

    representatives = {key: collapse(place) for key, place in graph.places.items()}
    merged: dict[tuple[str, str, FlowKind], list[Link]] = defaultdict(list)
    for link in graph.links:
        start, end = representatives[link.start], representatives[link.end]
        if start != end and team in (start.team, end.team):
            merged[start.key, end.key, link.kind].append(link)
    links = tuple(_merge_links(*key, group) for key, group in sorted(merged.items()))
    used = {key for link in links for key in (link.start, link.end)}
    places = {place.key: place for place in representatives.values() if place.key in used}
    return Graph(dict(sorted(places.items())), links, graph.teams)


def _merge_links(start: str, end: str, kind: FlowKind, links: list[Link]) -> Link:
    protocols = {protocol for link in links for protocol in link.protocols}
    agreements = {agreement.slug: agreement for link in links for agreement in link.agreements}
    return Link(
        start,
        end,
        kind,
        tuple(sorted(protocols)),
        tuple(sorted(agreements.values(), key=lambda agreement: agreement.name)),
    )


def build_teams_graph(counts: Iterable[tuple[str, str, int]], names: Mapping[str, str]) -> Graph:
    """Return the map of teams, with the number of contracts and events that each team uses from another."""
    rows = [row for row in counts if row[0] != row[1]]
    slugs = sorted({slug for row in rows for slug in row[:2]})
    places = [_build_team_place(slug, names) for slug in slugs]
    links = (
        Link(f"team {start}", f"team {end}", "call", (format_count(count, "use"),), ()) for start, end, count in rows
    )
    return Graph({place.key: place for place in places}, tuple(links))


def _build_team_place(slug: str, names: Mapping[str, str]) -> MapNode:
    return MapNode(f"team {slug}", "team", names.get(slug, slug) or "No team", slug=slug)
