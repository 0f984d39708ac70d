"""The layout of the topology diagram: boxes in rows and columns, connected by straight or right-angled lines."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Literal

from .svg_text import Text, escape_xml, format_coord, format_coords, render_path, render_rect

Shape = Literal["box", "store", "queue", "files", "pill"]
Point = tuple[float, float]

# All in pixels. The first three are font sizes, and LINE is the height of a line of text.
TITLE = 13.0
DETAIL = 12.0
LABEL = 11.0
LINE = 15.0
PAD = 11.0
ROW_GAP = 26.0
COLUMN_GAP = 24.0
ZONE_PAD = 15.0
HEADER = 40.0
MARGIN = 2.0
ROW_HEIGHT = 62.0
TRACK = 9.0
"""The distance between lines that turn beside the same box."""
CORNER_RADIUS = 6.0


@dataclass(frozen=True, slots=True)
class Node:
    """A box without a position."""

    key: str
    css: str
    title: str
    details: tuple[str, ...] = ()
    shape: Shape = "box"

    @property
    def texts(self) -> list[Text]:
        """The lines of text, starting with the title."""
        facts = (Text(detail, "topo-fact", DETAIL) for detail in self.details)
        return [Text(self.title, "topo-name", TITLE, bold=True), *facts]

    @property
    def preferred_width(self) -> float:
        extra = 18.0 if self.shape in ("queue", "files") else 0.0
        return max(text.width for text in self.texts) + 2 * PAD + extra


@dataclass(frozen=True, slots=True)
class Box:
    """A node with its position."""

    node: Node
    x: float
    y: float
    width: float
    height: float

    @property
    def right(self) -> float:
        return self.x + self.width

    @property
    def bottom(self) -> float:
        return self.y + self.height

    @property
    def center(self) -> Point:
        return self.x + self.width / 2, self.y + self.height / 2

    def svg(self) -> str:
        """Return the shape with its text in the center."""
        room = self.width - (32 if self.node.shape in ("queue", "files") else 16)
        texts = self._wrap_texts(room)
        x, middle = self.center
        x -= 6 if self.node.shape == "queue" else 0
        shift = 6.0 if self.node.shape == "store" else 0.0
        first = middle - (len(texts) - 1) * LINE / 2 + 4.5 + shift
        lines = "".join(text.render_at(x, first + index * LINE, room) for index, text in enumerate(texts))
        return (
            f'<g class="topo-node {self.node.css}" '
            f'data-node="{escape_xml(self.node.key)}">{self._render_shape()}{lines}</g>'
        )

    def _wrap_texts(self, room: float) -> list[Text]:
        """Wrap each text that then fits whole. The others are cut off."""
        spare_count = int((self.height - PAD) // LINE) - len(self.node.texts)
        texts = []
        for text in self.node.texts:
            lines = text.wrap(room)
            if len(lines) - 1 > spare_count or any(line.width > room for line in lines):
                lines = [text]
            spare_count -= len(lines) - 1
            texts += lines
        return texts

    def _render_shape(self) -> str:
        x, y, w, h = self.x, self.y, self.width, self.height
        if self.node.shape == "store":
            start, arc = f"M{format_coords(x, y + 7)}", f"a{format_coord(w / 2)} 7 0 0"
            body = f"{start}{arc} 0 {format_coord(w)} 0v{format_coord(h - 14)}{arc} 1 {format_coord(-w)} 0z"
            top = f"{start}{arc} 1 {format_coord(w)} 0"
            return render_path(body, "topo-shape") + render_path(top, "topo-shape")
        if self.node.shape == "queue":
            tall = f"{format_coord(h / 2)}"
            over, back = (
                f"h{format_coord(sign * (w - 14))}a7 {tall} 0 0 1 0 {format_coord(sign * h)}" for sign in (1, -1)
            )
            body = f"M{format_coord(x + 7)} {format_coord(y)}{over}{back}z"
            end = f"M{format_coord(self.right - 7)} {format_coord(y)}a7 {tall} 0 0 0 0 {format_coord(h)}"
            return render_path(body, "topo-shape") + render_path(end, "topo-line")
        if self.node.shape == "files":
            body = f"M{format_coords(x, y)}h{format_coord(w - 14)}l14 14v{format_coord(h - 14)}h{format_coord(-w)}z"
            fold = f"M{format_coord(self.right - 14)} {format_coord(y)}v14h14"
            return render_path(body, "topo-shape") + render_path(fold, "topo-line")
        return render_rect("topo-shape", x, y, w, h, radius=h / 2 if self.node.shape == "pill" else 8)


@dataclass(frozen=True, slots=True)
class Edge:
    """A line with an arrowhead at its end."""

    points: tuple[Point, ...]
    css: str = ""

    def svg(self) -> str:
        """Return the line, shortened to make room for its arrowhead."""
        (x0, y0), (x1, y1) = self.points[-2], self.points[-1]
        dx, dy = (x1 > x0) - (x1 < x0), (y1 > y0) - (y1 < y0)
        tip = f"{format_coord(x1)},{format_coord(y1)}"
        x, y = x1 - dx * 8, y1 - dy * 8
        wings = " ".join(f"{format_coord(x + side * dy)},{format_coord(y + side * dx)}" for side in (-4, 4))
        arrow = f'<polygon class="topo-arrow" points="{tip} {wings}" fill="currentColor"/>'
        line = render_path(build_rounded_path([*self.points[:-1], (x, y)]), "topo-line")
        return f'<g class="{f"topo-edge {self.css}".strip()}">{line}{arrow}</g>'


def build_rounded_path(points: list[Point]) -> str:
    """Return an SVG path through right-angled `points` with rounded corners."""
    parts = [f"M{format_coords(*points[0])}"]
    for before, (x, y), after in zip(points, points[1:], points[2:], strict=False):
        r_in = min(CORNER_RADIUS, (abs(x - before[0]) + abs(y - before[1])) / 2)
        r_out = min(CORNER_RADIUS, (abs(after[0] - x) + abs(after[1] - y)) / 2)
        r = min(r_in, r_out)
        near, far = _step_towards((x, y), before, r), _step_towards((x, y), after, r)
        parts.append(f"L{format_coords(*near)}Q{format_coords(x, y, *far)}")
    parts.append(f"L{format_coords(*points[-1])}")
    return "".join(parts)


def _step_towards(start: Point, end: Point, length: float) -> Point:
    dx, dy = end[0] - start[0], end[1] - start[1]
    distance = abs(dx) + abs(dy) or 1
    return start[0] + dx / distance * length, start[1] + dy / distance * length


@dataclass
class Column:
    """One column of boxes. With `spans`, a box may cover rows in which it has no edge."""

    min_width: float
    max_width: float
    spans: bool = False
    nodes: dict[str, Node] = field(default_factory=dict)
    rows: dict[str, list[int]] = field(default_factory=dict)

    def place(self, node: Node, row: int) -> None:
        """Put `node` into `row`. A node in several rows becomes one tall box."""
        self.nodes.setdefault(node.key, node)
        rows = self.rows.setdefault(node.key, [])
        if row not in rows:
            rows.append(row)

    def is_occupied(self, row: int) -> bool:
        return any(first <= row <= last for first, last in (self.run(key) for key in self.nodes))

    def run(self, key: str) -> tuple[int, int]:
        """Return the first and last row of a node's box, which ends before a row with another node."""
        rows = sorted(self.rows[key])
        if len(rows) == 1:
            return rows[0], rows[0]
        others = {row for other, used in self.rows.items() if other != key for row in used}
        last = rows[0]
        for row in rows[1:]:
            if any(between in others for between in range(last + 1, row)) or (row != last + 1 and not self.spans):
                break
            last = row
        return rows[0], last

    @property
    def width(self) -> float:
        """The width of the widest node, within limits, or 0 if the column is empty."""
        return max(
            (min(max(node.preferred_width, self.min_width), self.max_width) for node in self.nodes.values()),
            default=0.0,
        )


class Grid:
    """The columns in three zones, and the heights of the rows."""

    def __init__(self, columns: dict[str, Column], zones: dict[str, tuple[str, ...]]) -> None:
        self.columns = columns
        self.zones = zones
        self.heights: list[float] = []
        self.boxes: dict[str, Box] = {}
        self.zone_bounds: dict[str, tuple[float, float]] = {}

    def add_row(self, height: float = ROW_HEIGHT) -> int:
        """Add a row at the bottom, and return its number."""
        self.heights.append(height)
        return len(self.heights) - 1

    def get_top(self, row: int) -> float:
        return MARGIN + HEADER + sum(self.heights[:row]) + ROW_GAP * row

    def get_middle(self, row: int) -> float:
        """Return the vertical center of `row`, where its edges are."""
        return self.get_top(row) + self.heights[row] / 2

    @property
    def bottom(self) -> float:
        """The lower edge of the zones."""
        return self.get_top(len(self.heights) - 1) + self.heights[-1] + ZONE_PAD if self.heights else MARGIN + HEADER

    @property
    def right(self) -> float:
        """The right edge of the last zone."""
        return max((right for _, right in self.zone_bounds.values()), default=MARGIN)

    def lay_out(self, gaps: Iterable[float], titles: dict[str, float]) -> None:
        """Calculate the position of every box. `gaps` are the widths between zones, which are at least as wide as their
        titles.
        """
        x = MARGIN
        gap_widths = iter(gaps)
        for zone, names in self.zones.items():
            used = [name for name in names if self.columns[name].nodes]
            if not used:
                continue
            if self.zone_bounds:
                x += next(gap_widths)
            inner = sum(self.columns[name].width for name in used) + COLUMN_GAP * (len(used) - 1)
            slack = max(0.0, titles.get(zone, 0.0) - inner) / 2
            zone_left, x = x, x + ZONE_PAD + slack
            for name in used:
                self._lay_out_column(name, x)
                x += self.columns[name].width + COLUMN_GAP
            x += ZONE_PAD + slack - COLUMN_GAP
            self.zone_bounds[zone] = (zone_left, x)

    def _lay_out_column(self, name: str, x: float) -> None:
        column = self.columns[name]
        width = column.width
        for key, node in column.nodes.items():
            first, last = column.run(key)
            y = self.get_top(first)
            height = self.get_top(last) + self.heights[last] - y
            self.boxes[key] = Box(node, x, y, width, height)
