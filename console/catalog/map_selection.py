"""What the map's panel says about a selected box or line.

A place is a box, and a link a line. Its agreements are the versions of integrations that the line stands for.
"""

from dataclasses import dataclass
from itertools import chain

from django.urls import reverse

from console.catalog.integration_rows import Row, build_rows
from console.catalog.map_states import MapStates
from console.catalog.map_views import build_url
from registry.design.flow_sentences import FlowSentence
from registry.exporting.maps import Graph, MapNode


@dataclass(frozen=True, slots=True)
class Selection:
    title: str
    facts: str
    rows: list[Row]
    undesigned: list[FlowSentence]
    links: list[tuple[str, str]]


def describe(states: MapStates, key: str) -> Selection | None:
    """Describe the box or line with this key, if it is on the map."""
    graph = states.graph
    if place := graph.places.get(key):
        lines = states.list_lines_at(place)
        title, facts, links = place.title, _describe_place(graph, place), _list_links(place)
    elif lines := [link for link in states.links if link.key == key]:
        title, facts = graph.describe_link(lines[0])
        links = []
    else:
        return None
    names = {key: place.title for key, place in graph.places.items()}
    agreements = chain.from_iterable(link.agreements for link in lines)
    rows = build_rows(agreements, states.list_dependencies(lines), states.states, names)
    undesigned = [graph.describe_link(link) for link in lines if link.observed_load]
    return Selection(title, facts, rows, undesigned, links)


def _describe_place(graph: Graph, place: MapNode) -> str:
    kind = place.kind.capitalize() if place.is_known else "Not in the catalog"
    facts = [kind, graph.teams.get(place.team, place.team), place.criticality.capitalize()]
    return " · ".join(filter(None, facts))


def _list_links(place: MapNode) -> list[tuple[str, str]]:
    url = build_url(place)
    links = [(f"Open the {place.kind}", url)] if url else []
    if place.kind == "system" and place.slug:
        links.append(("What depends on it", reverse("map", query={"system": place.slug})))
    return links
