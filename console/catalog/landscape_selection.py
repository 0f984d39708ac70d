"""What the map's panel says about a selected box or line."""

from dataclasses import dataclass
from itertools import chain

from django.urls import reverse

from console.catalog.landscape_map import build_url
from console.integration import status
from registry.formats.exporters.landscape import Agreement, Graph, Link, MapNode
from registry.models import Integration


@dataclass(frozen=True, slots=True)
class Selection:
    title: str
    facts: str
    integrations: list[tuple[Agreement, status.Status]]
    uses: list[str]
    """The lines without a design."""
    links: list[tuple[str, str]]


def describe(graph: Graph, key: str, environment: str) -> Selection | None:
    """Describe the box or line with this key, if it is on the map."""
    if place := graph.places.get(key):
        lines = [link for link in graph.links if key in (link.start, link.end)]
        title, facts, links = place.title, _describe_place(graph, place), _list_links(place)
    elif lines := [link for link in graph.links if link.key == key]:
        ends = [graph.places[lines[0].start], graph.places[lines[0].end]]
        joint = "and" if lines[0].kind == "undirected" else "→"
        title, facts = f"{ends[0].title} {joint} {ends[1].title}", lines[0].words
        links = [(end.title, url) for end in ends if (url := build_url(end))]
    else:
        return None
    if any(link.observed_load for link in lines):
        links.append(("Calls without a design", reverse("problems", query={"source": "undesigned"})))
    uses = [
        f"{graph.places[link.start].title} → {graph.places[link.end].title}: {link.words}"
        for link in lines
        if not link.agreements
    ]
    return Selection(title, facts, _list_integrations(lines, environment), uses, links)


def _describe_place(graph: Graph, place: MapNode) -> str:
    facts = [place.kind.capitalize(), graph.teams.get(place.team, place.team), place.criticality]
    return " · ".join(filter(None, facts))


def _list_links(place: MapNode) -> list[tuple[str, str]]:
    url = build_url(place)
    links = [(f"Open the {place.kind}", url)] if url else []
    if place.kind == "system" and place.slug:
        links.append(("What depends on it", reverse("landscape", query={"system": place.slug})))
    return links


def _list_integrations(lines: list[Link], environment: str) -> list[tuple[Agreement, status.Status]]:
    agreements = list(chain.from_iterable(link.agreements for link in lines))
    integrations = Integration.objects.filter(slug__in={agreement.slug for agreement in agreements})
    rows = status.annotate(integrations, environment).values_list("slug", *status.FIELDS, named=True)
    rows_by_slug = {row.slug: row for row in rows}
    pairs_by_slug: dict[str, tuple[Agreement, status.Status]] = {}
    for agreement in agreements:
        row = rows_by_slug.get(agreement.slug)
        if row and agreement.is_planned and row.is_live:
            pairs_by_slug.setdefault(agreement.slug, (agreement, status.Status("quiet", "outline", "Planned")))
        elif row:
            pairs_by_slug[agreement.slug] = agreement, status.decide(row)
    return sorted(pairs_by_slug.values(), key=lambda pair: (status.TONES.index(pair[1].tone), pair[0].name))
