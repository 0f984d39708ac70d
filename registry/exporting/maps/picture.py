"""Draws the map as SVG, using the layout from Graphviz. All text is inside the boxes."""

import json
import math
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace

from registry.design.phrases import format_count

from ..grid import DETAIL, TITLE, Point
from ..svg_text import Text, escape_xml, format_coord, format_coords, render_rect
from .graph import UNSIGNED, Graph, Link, MapNode
from .graphviz import Layout

MIN_TEXT_WIDTH, MAX_TEXT_WIDTH = 128.0, 190.0
"""The smallest box has room for the usual states, so that the layout doesn't depend on them."""
TEXT_LEFT, TEXT_RIGHT, TEXT_TOP = 36.0, 8.0, 5.0
LINE_HEIGHT = 17.0
MAX_NAME_LINES = 3
MARK_SIZE = 18.0
MARGIN = 4.0
Address = Callable[[MapNode | Link], str]
"""Returns the link of a box or line, or an empty string."""


@dataclass(frozen=True, slots=True)
class Status:
    """The live state of a box or line."""

    level: str
    text: str = ""
    mark: str = ""
    """SVG for a square of `MARK_SIZE`."""


NO_STATUS = Status("unknown")


def build_layout_request(graph: Graph) -> str:
    """Return the input for Graphviz, with only sizes and numbers. The same map always has the same input."""
    ids = {key: f"n{index}" for index, key in enumerate(graph.places)}
    width = _measure_width(graph)
    nodes = []
    for place in graph.places.values():
        nodes.append({"id": ids[place.key], "width": width, "height": _measure_height(place, width)})
    lines = []
    for index, link in enumerate(graph.links):
        lines.append({"id": f"e{index}", "start": ids[link.start], "end": ids[link.end], "kind": link.kind})
    return json.dumps({"nodes": nodes, "lines": lines}, sort_keys=True)


def render_map_svg(
    graph: Graph,
    layout: Layout,
    *,
    address: Address,
    statuses: Mapping[str, Status],
    focus: str = "",
    affected: frozenset[str] = frozenset(),
) -> str:
    """Draw the map. `statuses` has the keys of boxes and lines. A `focus` stands out with everything it affects."""
    width, height = layout.size[0] + 2 * MARGIN, layout.size[1] + 2 * MARGIN
    highlighted = affected | {focus} if focus else frozenset(graph.places)
    box_width = _measure_width(graph)
    unsigned = _list_ends(graph, UNSIGNED) - _list_ends(graph, "active", "deprecated")
    body = []
    for index, place in enumerate(graph.places.values()):
        if place.key == focus:
            role = "is-focus"
        elif place.key in highlighted:
            role = ""
        else:
            role = "is-dim"
        if place.key in unsigned:
            role = f"is-unsigned {role}"
        status = statuses.get(place.key, NO_STATUS)
        body.append(_render_box(place, layout.nodes[f"n{index}"], box_width, status, address(place), role))
    for index, link in enumerate(graph.links):
        is_affected = any(need.dependent in affected and need.needed in highlighted for need in link.needs)
        role = "is-dim" if focus and not is_affected else ""
        status = statuses.get(link.key, NO_STATUS)
        body.append(_render_line(graph, link, layout.lines[f"e{index}"], status, address(link), role))
    size = f'viewBox="{format_coords(-MARGIN, -MARGIN, width, height)}"'
    start = (
        f'<svg xmlns="http://www.w3.org/2000/svg" class="map" role="group" aria-labelledby="map-title" {size} '
        f'width="{format_coord(width)}" height="{format_coord(height)}" fill="currentColor">'
    )
    return f'{start}<title id="map-title">{escape_xml(_describe_map(graph))}</title>{"".join(body)}</svg>'


def _describe_map(graph: Graph) -> str:
    kinds = [place.kind for place in graph.places.values()]
    counts = ((kinds.count("system"), "system"), (kinds.count("topic"), "topic"), (kinds.count("team"), "team"))
    phrases = [format_count(count, word) for count, word in counts if count]
    return f"Map of {' and '.join(phrases)}" if phrases else "An empty map"


def _list_ends(graph: Graph, *states: str) -> set[str]:
    return {end for link in graph.links if link.state in states for end in (link.start, link.end)}


def _wrap_name(place: MapNode, text_width: float) -> list[Text]:
    """The last line takes the rest of a name that needs more, and is cut off."""
    name = Text(place.title, "map-name", TITLE, bold=True)
    lines = name.wrap(text_width)
    if len(lines) <= MAX_NAME_LINES:
        return lines
    whole_lines, rest = lines[: MAX_NAME_LINES - 1], place.title
    for line in whole_lines:
        rest = rest.removeprefix(line.text).lstrip()
    return [*whole_lines, replace(name, text=rest)]


def _measure_width(graph: Graph) -> float:
    """All boxes have the same width, with room for the longest word."""
    widths = [line.width for place in graph.places.values() for line in _wrap_name(place, MIN_TEXT_WIDTH)]
    return TEXT_LEFT + math.ceil(min(max([MIN_TEXT_WIDTH, *widths]), MAX_TEXT_WIDTH)) + TEXT_RIGHT


def _measure_height(place: MapNode, width: float) -> float:
    return 2 * TEXT_TOP + LINE_HEIGHT * (len(_wrap_name(place, width - TEXT_LEFT - TEXT_RIGHT)) + 1)


def _render_box(place: MapNode, middle: Point, width: float, status: Status, address: str, role: str) -> str:
    height, text_width = _measure_height(place, width), width - TEXT_LEFT - TEXT_RIGHT
    left, top = middle[0] - width / 2, middle[1] - height / 2
    radius = TEXT_TOP + LINE_HEIGHT if place.kind == "topic" else 8
    box = render_rect("map-box", left, top, width, height, radius=radius)
    texts = []
    for index, text in enumerate([*_wrap_name(place, text_width), Text(status.text, "map-status", DETAIL)]):
        baseline = top + TEXT_TOP + index * LINE_HEIGHT + TITLE
        texts.append(text.render_at(left + TEXT_LEFT, baseline, text_width, anchor="start"))
    mark = f'<g transform="translate({format_coords(left + 11, middle[1] - MARK_SIZE / 2)})">{status.mark}</g>'
    svg = f'<g class="is-{status.level}">{box}{mark}{"".join(texts)}</g>'
    return _wrap_in_link(svg, address, f"map-place {role}", f'data-place="{escape_xml(place.key)}"')


def _render_line(graph: Graph, link: Link, curve: list[Point], status: Status, address: str, role: str) -> str:
    *points, tip = curve
    first, *rest = (format_coords(x, y) for x, y in points)
    path = f'd="M{first}C{" ".join(rest)}L{format_coords(*tip)}" fill="none"'
    title = ": ".join(filter(None, (str(graph.describe_link(link)), status.text)))
    svg = f'<title>{escape_xml(title)}</title><path class="map-target" {path}/><path class="map-path" {path}/>'
    if link.kind != "undirected":
        svg += _render_arrow(points[-1], tip)
    ends = f'data-from="{escape_xml(link.start)}" data-to="{escape_xml(link.end)}"'
    return _wrap_in_link(
        f'<g class="is-{status.level}">{svg}</g>',
        address,
        f"map-line is-{link.kind} is-{link.state} {role}",
        f'{ends} data-line="{escape_xml(link.key)}"',
        name=title,
    )


def _wrap_in_link(svg: str, address: str, css: str, attributes: str, *, name: str = "") -> str:
    label = f' aria-label="{escape_xml(name)}"' if name else ""
    inside = f'<a href="{escape_xml(address)}"{label}>{svg}</a>' if address else svg
    return f'<g class="{css.strip()}" {attributes}>{inside}</g>'


def _render_arrow(base: Point, tip: Point) -> str:
    """Return the arrowhead between the end of the curve and the box."""
    dx, dy = tip[0] - base[0], tip[1] - base[1]
    length = (dx * dx + dy * dy) ** 0.5 or 1.0
    across = (-dy / length * 4, dx / length * 4)
    corners = (tip, (base[0] + across[0], base[1] + across[1]), (base[0] - across[0], base[1] - across[1]))
    points = " ".join(f"{format_coord(x)},{format_coord(y)}" for x, y in corners)
    return f'<polygon class="map-arrow" points="{points}"/>'
