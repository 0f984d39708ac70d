"""Finds a place for each label of the map where it touches no line, no box and no other label."""

import math
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import product
from typing import Any

Point = tuple[float, float]
Rectangle = tuple[float, float, float, float]
CELL = 40.0
STEP = 3.0
"""The distance between the points that stand for a line."""
CLEARANCE = 2.0
MAX_CANDIDATES = 40


class _Obstacles:
    """Rectangles in a grid, so that a search only looks at those nearby."""

    def __init__(self) -> None:
        self.cells: defaultdict[tuple[int, int], list[Rectangle]] = defaultdict(list)

    def add(self, rectangle: Rectangle) -> None:
        for cell in _iter_cells(rectangle):
            self.cells[cell].append(rectangle)

    def touch(self, rectangle: Rectangle) -> bool:
        return any(_overlaps(rectangle, other) for cell in _iter_cells(rectangle) for other in self.cells[cell])


def place_labels(request: dict[str, Any], layout: dict[str, Any]) -> dict[str, Point]:
    """Return the centers of labels by line. A label without a free place is left out.

    Graphviz reserves space for each label, but sometimes routes another line through it.
    """
    obstacles = _Obstacles()
    for node in request["nodes"]:
        obstacles.add(_build_rectangle(layout["nodes"][node["id"]], node["width"], node["height"]))
    points_by_line = {key: list(_trace(curve)) for key, curve in layout["lines"].items()}
    for key, points in points_by_line.items():
        for point in points:
            obstacles.add(_build_rectangle(point, 2 * CLEARANCE, 2 * CLEARANCE))
        obstacles.add(_build_rectangle(layout["lines"][key][-2], 10, 10))  # the base of the arrowhead
    positions = {}
    for line in request["lines"]:
        if "label" not in line:
            continue
        width, height = line["label"]
        for center in _iter_candidates(layout["labels"][line["id"]], points_by_line[line["id"]], width, height):
            rectangle = _build_rectangle(center, width, height)
            if _is_inside(rectangle, layout["size"]) and not obstacles.touch(rectangle):
                obstacles.add(rectangle)
                positions[line["id"]] = center
                break
    return positions


def _iter_candidates(reserved: Point, points: list[Point], width: float, height: float) -> Iterator[Point]:
    """Yield the reserved place, and then places beside the line, the nearest to that one first."""
    yield reserved[0], reserved[1]
    spaced_points = points[:: max(len(points) // MAX_CANDIDATES, 2)]
    for gap, (x, y) in product((4, 10), sorted(spaced_points, key=lambda point: math.dist(point, reserved))):
        across, down = width / 2 + gap, height / 2 + gap
        yield from ((x, y - down), (x, y + down), (x + across, y), (x - across, y))


def _trace(curve: Sequence[Point]) -> Iterator[Point]:
    """Yield points along a chain of Bézier curves. The last point of `curve` is the tip of the arrow."""
    for index in range(0, len(curve) - 4, 3):
        a, b, c, d = curve[index : index + 4]
        count = math.ceil((math.dist(a, b) + math.dist(b, c) + math.dist(c, d)) / STEP) + 1
        for number in range(count + 1):
            t = number / count
            wa, wb, wc, wd = (1 - t) ** 3, 3 * t * (1 - t) ** 2, 3 * t * t * (1 - t), t**3
            yield wa * a[0] + wb * b[0] + wc * c[0] + wd * d[0], wa * a[1] + wb * b[1] + wc * c[1] + wd * d[1]


def _build_rectangle(center: Point, width: float, height: float) -> Rectangle:
    return center[0] - width / 2, center[1] - height / 2, center[0] + width / 2, center[1] + height / 2


def _iter_cells(rectangle: Rectangle) -> Iterator[tuple[int, int]]:
    left, top, right, bottom = rectangle
    return product(range(int(left // CELL), int(right // CELL) + 1), range(int(top // CELL), int(bottom // CELL) + 1))


def _overlaps(first: Rectangle, second: Rectangle) -> bool:
    return first[0] < second[2] and second[0] < first[2] and first[1] < second[3] and second[1] < first[3]


def _is_inside(rectangle: Rectangle, size: Point) -> bool:
    return rectangle[0] >= 0 and rectangle[1] >= 0 and rectangle[2] <= size[0] and rectangle[3] <= size[1]
