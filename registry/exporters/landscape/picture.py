"""Draws the landscape map as SVG, using the layout from Graphviz, and as Mermaid text."""

import json
from collections.abc import Callable, Iterator

from ..grid import LINE, Box, Node, Point, Shape
from ..mermaid import Mermaid
from ..svg_text import Text, escape_xml, format_coord
from .graph import LEVELS, Graph, Link, Place
from .graphviz import Layout

__all__ = ["build_layout_request", "render_landscape_svg", "write_landscape_mermaid"]

HEIGHTS = {"system": 46.0, "topic": 40.0, "team": 46.0}
MIN_WIDTH, MAX_WIDTH = 104.0, 220.0
MAX_LABEL_WIDTH = 150.0
MARGIN = 4.0
LABEL_POSITIONS = (0.5, 0.42, 0.58, 0.34, 0.66, 0.26, 0.74, 0.18, 0.82)
"""Possible positions of a label along its line, the preferred ones first."""
SHAPES: dict[str, Shape] = {"system": "box", "topic": "queue", "team": "box"}
Rectangle = tuple[float, float, float, float]
Address = Callable[[Place | Link], str]
"""Returns the link of a box or line, or an empty string."""


def build_layout_request(graph: Graph) -> str:
    """Return the input for Graphviz, with only sizes and numbers. The same map always has the same input."""
    nodes = [
        {
            "id": f"n{index}",
            "width": _measure_width(place),
            "height": HEIGHTS[place.kind],
            "group": _get_group_id(graph, place),
        }
        for index, place in enumerate(graph.places.values())
    ]
    ids = {key: f"n{index}" for index, key in enumerate(graph.places)}
    lines = [
        {"id": f"e{index}", "start": ids[link.start], "end": ids[link.end]} for index, link in enumerate(graph.links)
    ]
    groups = {
        f"g{index}": round(min(_build_team_title(graph, team).width, MAX_WIDTH)) + 26
        for index, team in enumerate(_list_teams(graph))
    }
    return json.dumps({"nodes": nodes, "lines": lines, "groups": groups}, sort_keys=True)


def render_landscape_svg(
    graph: Graph, layout: Layout, *, address: Address, focus: str = "", affected: frozenset[str] = frozenset()
) -> str:
    """Draw the map. With a `focus`, highlight that place and everything it affects."""
    width, height = layout.size[0] + 2 * MARGIN, layout.size[1] + 2 * MARGIN
    highlighted = affected | {focus} if focus else frozenset(graph.places)
    body = [*_render_frames(graph, layout)]
    labels = _place_labels(graph, layout)
    for index, link in enumerate(graph.links):
        dependent, dependency = link.dependency
        is_highlighted = not focus or (dependent in affected and dependency in highlighted)
        body.append(
            _render_line(
                link, layout.lines[f"e{index}"], labels.get(f"e{index}"), address(link), is_highlighted=is_highlighted
            )
        )
    for index, place in enumerate(graph.places.values()):
        if place.key == focus:
            role = "is-focus"
        elif place.key in highlighted:
            role = ""
        else:
            role = "is-dim"
        body.append(_render_box(place, layout.nodes[f"n{index}"], address(place), role))
    size = f'viewBox="{format_coord(-MARGIN)} {format_coord(-MARGIN)} {format_coord(width)} {format_coord(height)}"'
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


def _build_node(place: Place) -> Node:
    level = f" is-{place.criticality}" if place.criticality and place.kind == "system" else ""
    unknown = "" if place.is_known else " is-unknown"
    facts = {
        "system": (place.criticality or "criticality not stated") + ("" if place.is_known else ", not in the catalog"),
        "topic": "topic",
        "team": "team",
    }
    return Node(place.key, f"is-{place.kind}{level}{unknown}", place.title, (facts[place.kind],), SHAPES[place.kind])


def _measure_width(place: Place) -> float:
    return round(min(max(_build_node(place).preferred_width, MIN_WIDTH), MAX_WIDTH))


def _build_label(link: Link) -> Text:
    state = link.state if link.state != "active" else ""
    return Text(": ".join(filter(None, (state, link.words))), "map-label", 10.5)


def _place_labels(graph: Graph, layout: Layout) -> dict[str, Point]:
    """Return the positions of labels: near the middle of their line, and if possible without overlaps."""
    occupied = []
    for index, place in enumerate(graph.places.values()):
        (x, y), width, height = layout.nodes[f"n{index}"], _measure_width(place), HEIGHTS[place.kind]
        occupied.append((x - width / 2, y - height / 2, x + width / 2, y + height / 2))
    occupied += [(x, top, x + 120, top + 26) for x, top, _, _ in layout.groups.values()]
    positions = {}
    for link_index, link in enumerate(graph.links):
        label = _build_label(link)
        if label.text:
            half = min(label.width, MAX_LABEL_WIDTH) / 2 + 2
            points = [_find_curve_point(layout.lines[f"e{link_index}"], share) for share in LABEL_POSITIONS]
            rectangles = [(x - half, y - 8, x + half, y + 8) for x, y in points]
            free = (
                index
                for index, rectangle in enumerate(rectangles)
                if not any(_overlaps(rectangle, other) for other in occupied)
            )
            best = next(free, 0)
            occupied.append(rectangles[best])
            positions[f"e{link_index}"] = points[best]
    return positions


def _overlaps(first: Rectangle, second: Rectangle) -> bool:
    return first[0] < second[2] and second[0] < first[2] and first[1] < second[3] and second[1] < first[3]


def _find_curve_point(curve: list[Point], share: float) -> Point:
    """Return the point at this share of a chain of Bézier curves."""
    count = (len(curve) - 2) // 3
    index = min(int(share * count), count - 1)
    t = share * count - index
    a, b, c, d = curve[index * 3 : index * 3 + 4]
    weights = ((1 - t) ** 3, 3 * t * (1 - t) ** 2, 3 * t * t * (1 - t), t**3)
    x, y = (sum(weight * point[axis] for weight, point in zip(weights, (a, b, c, d), strict=True)) for axis in (0, 1))
    return x, y


def _get_group_id(graph: Graph, place: Place) -> str:
    """Return the number of a team's group. Groups are numbered, because Graphviz gets no names."""
    teams = _list_teams(graph)
    return f"g{teams.index(place.team)}" if place.team and place.kind != "team" else ""


def _list_teams(graph: Graph) -> list[str]:
    return list(dict.fromkeys(place.team for place in graph.places.values() if place.team))


def _build_team_title(graph: Graph, team: str) -> Text:
    return Text(graph.teams.get(team, team), "topo-zone-name", 11, bold=True)


def _render_frames(graph: Graph, layout: Layout) -> Iterator[str]:
    for name, (left, top, right, bottom) in layout.groups.items():
        team = _list_teams(graph)[int(name[1:])]
        title = _build_team_title(graph, team)
        place = (
            f'x="{format_coord(left)}" y="{format_coord(top)}" width="{format_coord(right - left)}" '
            f'height="{format_coord(bottom - top)}"'
        )
        frame = f'<rect class="topo-frame" {place} rx="10" fill="none" stroke="currentColor"/>'
        yield f'<g class="topo-zone">{frame}{title.render_at(left + 12, top + 19, right - left - 24, "start")}</g>'


def _render_box(place: Place, middle: Point, address: str, role: str) -> str:
    width, height = _measure_width(place), HEIGHTS[place.kind]
    box = Box(_build_node(place), middle[0] - width / 2, middle[1] - height / 2, width, height)
    svg = box.svg() + (_render_bars(place.criticality, box) if place.kind == "system" else "")
    return _wrap_in_link(svg, address, f"map-place {role}".strip(), f'data-place="{escape_xml(place.key)}"')


def _render_bars(level: str, box: Box) -> str:
    """Draw four bars before the name of the level, which determines how many are filled."""
    if level not in LEVELS:
        return ""
    x, bottom = box.center[0] - box.node.texts[1].width / 2 - 20, box.center[1] + LINE / 2 + 4.5
    bars = (
        f'<rect x="{format_coord(x + index * 4)}" y="{format_coord(bottom - height)}" width="3" '
        f'height="{format_coord(height)}" '
        f'fill="currentColor" opacity="{1 if index <= LEVELS.index(level) else 0.25}"/>'
        for index, height in enumerate((2.5, 4.5, 6.5, 8.5))
    )
    return f'<g class="map-bars is-{level}">{"".join(bars)}</g>'


def _render_line(link: Link, curve: list[Point], label: Point | None, address: str, *, is_highlighted: bool) -> str:
    *points, tip = curve
    first, *rest = (f"{format_coord(x)} {format_coord(y)}" for x, y in points)
    text = _build_label(link)
    names = ", ".join(agreement.name for agreement in link.agreements)
    svg = f"<title>{escape_xml(': '.join(filter(None, (text.text, names))))}</title>"
    svg += f'<path class="topo-line" d="M{first}C{" ".join(rest)}" fill="none" stroke="currentColor"/>'
    svg += _render_arrow(points[-1], tip)
    if label:
        svg += text.render_at(label[0], label[1] + 3.5, max(MAX_LABEL_WIDTH, text.width))
    css = f"map-line topo-edge is-{link.kind} is-{link.state}{'' if is_highlighted else ' is-dim'}"
    return _wrap_in_link(svg, address, css, f'data-from="{escape_xml(link.start)}" data-to="{escape_xml(link.end)}"')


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
        text = chart.escape_text(_build_label(link).text)
        label = f'|"{text}"|' if text else ""
        arrow = "-->" if link.kind == "call" else "-.->"
        lines.append(f"    {chart.get_id('place ' + link.start)} {arrow}{label} {chart.get_id('place ' + link.end)}")
    return "\n".join(lines) + "\n"


def _write_mermaid_node(chart: Mermaid, place: Place) -> str:
    shape = ("[[", "]]") if place.kind == "topic" else ("[", "]")
    lines = [place.title, *([place.criticality] if place.criticality and place.kind == "system" else [])]
    return chart.write_node(f"place {place.key}", *lines, shape=shape)
