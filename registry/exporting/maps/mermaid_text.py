"""Writes the map as Mermaid text."""

from ..mermaid import Mermaid
from .graph import Graph, Link, MapNode

MERMAID_LINES = {"call": "-->", "message": "-.->", "undirected": "-.-"}


def write_map_mermaid(graph: Graph) -> str:
    """Return the same map as a Mermaid flowchart."""
    chart = Mermaid()
    lines = ["flowchart LR"]
    for team in [*_list_teams(graph), ""]:
        team_places = [place for place in graph.places.values() if (place.team if place.kind != "team" else "") == team]
        nodes = [_write_mermaid_node(chart, place) for place in team_places]
        if team and nodes:
            inside = [f"        {node}" for node in nodes]
            lines += [
                f'    subgraph {chart.get_id("Team " + team)}["{chart.escape_text(graph.teams.get(team, team))}"]',
                *inside,
                "    end",
            ]
        else:
            lines += [f"    {node}" for node in nodes]
    for link in graph.links:
        text = chart.escape_text(_describe_line(link))
        label = f'|"{text}"|' if text else ""
        arrow = MERMAID_LINES[link.kind]
        lines.append(f"    {chart.get_id('place ' + link.start)} {arrow}{label} {chart.get_id('place ' + link.end)}")
    return "\n".join(lines) + "\n"


def _write_mermaid_node(chart: Mermaid, place: MapNode) -> str:
    shape = ("[[", "]]") if place.kind == "topic" else ("[", "]")
    lines = [place.title, *([place.criticality] if place.criticality and place.kind == "system" else [])]
    return chart.write_node(f"place {place.key}", *lines, shape=shape)


def _list_teams(graph: Graph) -> list[str]:
    return list(dict.fromkeys(place.team for place in graph.places.values() if place.team))


def _describe_line(link: Link) -> str:
    state = link.state if link.state != "active" else ""
    return ": ".join(filter(None, (state, link.words)))
