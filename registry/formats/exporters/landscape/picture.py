"""Draws the landscape map as SVG, using the layout from Graphviz, and as Mermaid text."""

import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from ..grid import LINE, Box, Node, Point, Shape
from ..mermaid import Mermaid
from ..svg_text import Text, escape_xml, format_attributes, format_coord, format_coords
from .graph import LEVELS, Graph, Link, MapNode
from .graphviz import Layout

MAX_TEAM_LENGTH = 16
"""A longer name of a team takes two lines, so that the map stays narrow."""
MIN_WIDTH, MAX_WIDTH = 104.0, 220.0
MAX_LABEL_WIDTH = 150.0
MAX_UNWRAPPED_LENGTH = 12
LABEL_SIZE = 12
LABEL_LINE = 15
STATUS_WIDTHS = {"call": 98, "message": 106, "undirected": 106}
"""The width reserved for any live state, so that the layout doesn't depend on the state."""
MERMAID_LINES = {"call": "-->", "message": "-.->", "undirected": "-.-"}
MARGIN = 4.0
SHAPES: dict[str, Shape] = {"system": "box", "topic": "queue", "team": "box"}
Address = Callable[[MapNode | Link], str]
"""Returns the link of a box or line, or an empty string."""


@dataclass(frozen=True, slots=True)
class LineStatus:
    level: str
    text: str
    is_outage: bool = False


def build_layout_request(graph: Graph) -> str:
    """Return the input for Graphviz, with only sizes and numbers. The same map always has the same input."""
    ids = {key: f"n{index}" for index, key in enumerate(graph.places)}
    nodes = [
        {"id": ids[place.key], "width": _measure_width(graph, place), "height": _measure_height(graph, place)}
        for place in graph.places.values()
    ]
    lines = []
    for index, link in enumerate(graph.links):
        width, height = _measure_label(graph, link)
        label = {"label": (width, height)} if height else {}
        lines.append({"id": f"e{index}", "start": ids[link.start], "end": ids[link.end], **label})
    return json.dumps({"nodes": nodes, "lines": lines}, sort_keys=True)


def render_landscape_svg(
    graph: Graph,
    layout: Layout,
    *,
    address: Address,
    focus: str = "",
    affected: frozenset[str] = frozenset(),
    statuses: Mapping[str, LineStatus | None] | None = None,
) -> str:
    """Draw the map. With a `focus`, highlight that place and everything it affects."""
    width, height = layout.size[0] + 2 * MARGIN, layout.size[1] + 2 * MARGIN
    highlighted = affected | {focus} if focus else frozenset(graph.places)
    body = []
    for index, link in enumerate(graph.links):
        is_highlighted = not focus or any(
            need.dependent in affected and need.needed in highlighted for need in link.needs
        )
        status = (statuses or {}).get(link.key)
        label = _render_label(graph, link, layout.labels.get(f"e{index}"), status)
        curve = layout.lines[f"e{index}"]
        body.append(_render_line(link, curve, label, status, address(link), is_highlighted=is_highlighted))
    for index, place in enumerate(graph.places.values()):
        if place.key == focus:
            role = "is-focus"
        elif place.key in highlighted:
            role = ""
        else:
            role = "is-dim"
        body.append(_render_box(graph, place, layout.nodes[f"n{index}"], address(place), role))
    size = f'viewBox="{format_coords(-MARGIN, -MARGIN, width, height)}"'
    start = (
        f'<svg xmlns="http://www.w3.org/2000/svg" class="map" role="group" aria-labelledby="map-title" {size} '
        f'width="{format_coord(width)}" height="{format_coord(height)}" fill="currentColor">'
    )
    return f'{start}<title id="map-title">{escape_xml(_describe_map(graph))}</title>{"".join(body)}</svg>'


def _describe_map(graph: Graph) -> str:
    kinds = [place.kind for place in graph.places.values()]
    counts = ((kinds.count("system"), "system"), (kinds.count("topic"), "topic"), (kinds.count("team"), "team"))
    phrases = [f"{count} {word}{'' if count == 1 else 's'}" for count, word in counts if count]
    return f"Map of {' and '.join(phrases)}" if phrases else "An empty map"


def _build_node(graph: Graph, place: MapNode) -> Node:
    level = f" is-{place.criticality}" if place.criticality and place.kind == "system" else ""
    unknown = "" if place.is_known else " is-unknown"
    team = graph.teams.get(place.team, place.team) or "No team"
    team_lines = _wrap_name(team) if len(team) > MAX_TEAM_LENGTH else [team]
    if not place.is_known:
        team_lines = ["not in the catalog"]
    facts = {
        "system": (*team_lines, place.criticality or "criticality not stated"),
        "topic": ("topic",),
        "team": ("team",),
    }
    return Node(place.key, f"is-{place.kind}{level}{unknown}", place.title, facts[place.kind], SHAPES[place.kind])


def _measure_width(graph: Graph, place: MapNode) -> float:
    return round(min(max(_build_node(graph, place).preferred_width, MIN_WIDTH), MAX_WIDTH))


def _measure_height(graph: Graph, place: MapNode) -> float:
    return LINE * len(_build_node(graph, place).texts) + 10


def _describe_line(link: Link) -> str:
    state = link.state if link.state != "active" else ""
    return ": ".join(filter(None, (state, link.words)))


def _list_label_texts(graph: Graph, link: Link) -> list[Text]:
    """Return the lines of a label above its live state. Dots mark what isn't live, and the title has the protocols."""
    names = [agreement.name for agreement in link.agreements if _find_named_line(graph, agreement.slug) is link]
    if link.observed_load:
        # The load is left to the title, because the layout is cached by the sizes of the labels.
        texts = ["no design"]
    else:
        texts = _wrap_name(names[0]) if names else []
    if len(names) > 1:
        texts.append(f"and {len(names) - 1:,} more")
    if link.state in ("deprecated", "retired"):
        texts.append(link.state)
    return [Text(words, "map-label", LABEL_SIZE) for words in texts if words]


def _find_named_line(graph: Graph, slug: str) -> Link:
    """Return the one line of an integration that has its name: the one into its topic, or else the first."""
    lines = [link for link in graph.links if any(agreement.slug == slug for agreement in link.agreements)]
    return min(lines, key=lambda link: graph.places[link.end].kind != "topic")


def _wrap_name(name: str) -> list[str]:
    """Break a name at the space nearest to its middle, so that the map stays narrow."""
    spaces = [index for index, character in enumerate(name) if character == " "]
    if len(name) <= MAX_UNWRAPPED_LENGTH or not spaces:
        return [name]
    middle = min(spaces, key=lambda index: abs(index - len(name) / 2))
    return [name[:middle], name[middle + 1 :]]


def _has_status_label(graph: Graph, link: Link) -> bool:
    """Whether the line shows a live state. A topic's state is only shown on the lines to its readers."""
    return link.is_in_force and graph.places[link.end].kind != "topic"


def _measure_label(graph: Graph, link: Link) -> tuple[int, int]:
    widths = [round(min(text.width, MAX_LABEL_WIDTH)) + 2 for text in _list_label_texts(graph, link)]
    if _has_status_label(graph, link):
        widths.append(STATUS_WIDTHS[link.kind])
    return max(widths, default=0), LABEL_LINE * len(widths)


def _render_label(graph: Graph, link: Link, center: Point | None, status: LineStatus | None) -> str:
    if center is None:
        return ""
    texts = _list_label_texts(graph, link)
    if status and status.text and _has_status_label(graph, link):
        texts.append(Text(status.text, "map-label map-status", LABEL_SIZE))
    width, height = _measure_label(graph, link)
    baseline = center[1] - height / 2 + LABEL_SIZE
    return "".join(text.render_at(center[0], baseline + index * LABEL_LINE, width) for index, text in enumerate(texts))


def _list_teams(graph: Graph) -> list[str]:
    return list(dict.fromkeys(place.team for place in graph.places.values() if place.team))


def _render_box(graph: Graph, place: MapNode, middle: Point, address: str, role: str) -> str:
    width, height = _measure_width(graph, place), _measure_height(graph, place)
    box = Box(_build_node(graph, place), middle[0] - width / 2, middle[1] - height / 2, width, height)
    svg = box.svg() + (_render_bars(place.criticality, box) if place.kind == "system" else "")
    return _wrap_in_link(svg, address, f"map-place {role}".strip(), f'data-place="{escape_xml(place.key)}"')


def _render_bars(level: str, box: Box) -> str:
    """Draw four bars before the name of the level, which determines how many are filled."""
    if level not in LEVELS:
        return ""
    x = box.center[0] - box.node.texts[-1].width / 2 - 20
    bottom = box.center[1] + LINE * len(box.node.details) / 2 + 4.5
    bars = (
        f"<rect {format_attributes(x=x + index * 4, y=bottom - height, width=3, height=height)} "
        f'fill="currentColor" opacity="{1 if index <= LEVELS.index(level) else 0.25}"/>'
        for index, height in enumerate((2.5, 4.5, 6.5, 8.5))
    )
    return f'<g class="map-bars is-{level}">{"".join(bars)}</g>'


def _render_line(
    link: Link, curve: list[Point], label: str, status: LineStatus | None, address: str, *, is_highlighted: bool
) -> str:
    *points, tip = curve
    first, *rest = (format_coords(x, y) for x, y in points)
    names = ", ".join(agreement.name for agreement in link.agreements)
    state = {"active": "", "proposed": "not live yet"}.get(link.state, link.state)
    title = ": ".join(filter(None, (state, link.words, names, status.text if status else "")))
    svg = f"<title>{escape_xml(title)}</title>"
    last_piece = f"L{format_coords(*tip)}" if link.kind == "undirected" else ""
    path = f'd="M{first}C{" ".join(rest)}{last_piece}" fill="none"'
    svg += f'<path class="map-target" {path}/><path class="topo-line" {path} stroke="currentColor"/>'
    if link.kind != "undirected":
        svg += _render_arrow(points[-1], tip)
    svg += label
    css = f"map-line topo-edge is-{link.kind} is-{link.state}{'' if is_highlighted else ' is-dim'}"
    css += f" is-{status.level}" if status else ""
    ends = f'data-from="{escape_xml(link.start)}" data-to="{escape_xml(link.end)}"'
    return _wrap_in_link(svg, address, css, f'{ends} data-line="{escape_xml(link.key)}"')


def _wrap_in_link(svg: str, address: str, css: str, data: str) -> str:
    inside = f'<a href="{escape_xml(address)}">{svg}</a>' if address else svg
    return f'<g class="{css}" {data}>{inside}</g>'


def _render_arrow(base: Point, tip: Point) -> str:
    """Return the arrowhead between the end of the curve and the box."""
    dx, dy = tip[0] - base[0], tip[1] - base[1]
    length = (dx * dx + dy * dy) ** 0.5 or 1.0
    across = (-dy / length * 4, dx / length * 4)
    corners = (tip, (base[0] + across[0], base[1] + across[1]), (base[0] - across[0], base[1] - across[1]))
    points = " ".join(f"{format_coord(x)},{format_coord(y)}" for x, y in corners)
    return f'<polygon class="topo-arrow" points="{points}" fill="currentColor"/>'


def write_landscape_mermaid(graph: Graph) -> str:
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
