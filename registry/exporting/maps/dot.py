"""The child process that runs Graphviz. Reads the graph from stdin and writes the layout to stdout.

Graphviz keeps its state in global variables, cannot be interrupted, and may take long for complex graphs, but a child
process can be killed. The boxes have one width, and stand in as many columns as fit on a screen. Graphviz orders each
column. A line bends between the columns, and crosses a column in a lane of its own.
"""

import json
import sys
from collections import Counter, defaultdict
from functools import partial
from itertools import pairwise
from typing import Any

import pygraphviz

INCH = 72.0
FRAME_WIDTH, FRAME_HEIGHT = 1_380, 480
"""The room for the map on the first screen of a laptop, at the smallest legible scale."""
COLUMN_GAP, LANE_GAP, BOX_PADDING = 64.0, 5.0, 5.0
MAX_STRETCH = 1.3
"""A map that is lower than the screen gets more air."""
ARROW_LENGTH = 8.0
LOOP_WIDTH = 36.0
BACKWARD_COST, LOOP_COST, CROWDING_COST = 5.0, 11.0, 0.5
"""Compared with a line that is one column longer."""
UNCROWDED_BOXES = 6
Point = tuple[float, float]
Box = dict[str, Any]
Line = dict[str, str]


def _main() -> None:
    request = json.load(sys.stdin)
    json.dump(_arrange({box["id"]: box for box in request["nodes"]}, request["lines"]), sys.stdout)


def _arrange(boxes: dict[str, Box], lines: list[Line]) -> dict[str, Any]:
    width = max(box["width"] for box in boxes.values())
    step = width + COLUMN_GAP
    columns = _choose_columns(boxes, lines, int((FRAME_WIDTH + COLUMN_GAP) // step))
    heights = {key: box["height"] + 2 * BOX_PADDING for key, box in boxes.items()}
    routes = {}
    hops: list[tuple[str, str]] = []
    for line in lines:
        first, last = columns[line["start"]], columns[line["end"]]
        direction = 1 if first < last else -1
        lanes = {f"{line['id']} {column}": column for column in range(first + direction, last, direction)}
        columns |= lanes
        heights |= dict.fromkeys(lanes, 1.0)
        routes[line["id"]] = [line["start"], *lanes, line["end"]]
        if first != last:
            hops += pairwise(routes[line["id"]][::direction])
    levels = _pack_columns(columns, heights, hops)
    middles = {key: (columns[key] * step + width / 2, level) for key, level in levels.items()}
    curves = _trace_lines(lines, routes, middles, boxes, width)
    right = max([max(columns.values()) * step + width, *(x for curve in curves.values() for x, _ in curve)])
    bottom = max(level + heights[key] / 2 for key, level in levels.items())
    return {"size": (right, bottom), "nodes": {key: middles[key] for key in boxes}, "lines": curves}


def _run_graphviz(heights: dict[str, float], pairs: list[tuple[str, str]]) -> dict[str, Point]:
    """Return the middle of each box, in layers from left to right."""
    graph = pygraphviz.AGraph(directed=True, strict=False, rankdir="LR", nodesep=LANE_GAP / INCH, splines="none")
    graph.graph_attr["nslimit"] = "2"
    for key, height in heights.items():
        graph.add_node(key, shape="box", fixedsize="true", label="", width=1, height=height / INCH)
    graph.add_edges_from(pairs)
    graph.layout(prog="dot")
    positions = {str(node): node.attr["pos"].split(",") for node in graph.nodes()}
    return {key: (float(x), -float(y)) for key, (x, y) in positions.items()}


def _choose_columns(boxes: dict[str, Box], lines: list[Line], max_count: int) -> dict[str, int]:
    """Squeeze the layers of Graphviz into the columns. Then move boxes while that gives a tidier map."""
    pairs = [(line["start"], line["end"]) for line in lines if line["start"] != line["end"]]
    middles = _run_graphviz(dict.fromkeys(boxes, 1.0), pairs)
    layers = sorted({x for x, _ in middles.values()})
    count = min(len(layers), max_count)
    first = (max_count - count + 1) // 2
    columns = {key: first + layers.index(x) * count // len(layers) for key, (x, _) in middles.items()}
    own_pairs = {key: [pair for pair in pairs if key in pair] for key in boxes}

    def rate(key: str, column: int) -> float:
        moved = columns | {key: column}
        cost = CROWDING_COST * max(Counter(moved.values())[column] - UNCROWDED_BOXES, 0)
        return cost + sum(_rate_line(moved[end] - moved[start]) for start, end in own_pairs[key])

    before: dict[str, int] = {}
    while before != columns:
        before = dict(columns)
        for key in boxes:
            columns[key] = min([columns[key], *range(max_count)], key=partial(rate, key))
    used = sorted(set(columns.values()))
    return {key: used.index(column) for key, column in columns.items()}


def _rate_line(span: int) -> float:
    """Return the cost of a line that goes this many columns to the right."""
    if span == 0:
        return LOOP_COST
    return span if span > 0 else BACKWARD_COST - span


def _pack_columns(columns: dict[str, int], heights: dict[str, float], hops: list[tuple[str, str]]) -> dict[str, float]:
    """Return the level of each box and lane: near that from Graphviz, but as tight as the fullest column allows."""
    free_levels = {key: y for key, (_, y) in _run_graphviz(heights, hops).items()}
    stacks = defaultdict(list)
    for key in sorted(free_levels, key=free_levels.__getitem__):
        stacks[columns[key]].append(key)
    needed = {column: sum(heights[key] + LANE_GAP for key in stack) for column, stack in stacks.items()}
    height = max(needed.values())
    top = min(y - heights[key] / 2 for key, y in free_levels.items())
    scale = height / (max(y + heights[key] / 2 for key, y in free_levels.items()) + LANE_GAP - top)
    stretch = min(max(FRAME_HEIGHT / height, 1), MAX_STRETCH)
    levels = {}
    for column, stack in stacks.items():
        taken, remaining = 0.0, needed[column]
        for key in stack:
            upper_edge = min(max((free_levels[key] - top) * scale - heights[key] / 2, taken), height - remaining)
            levels[key] = round((upper_edge + heights[key] / 2) * stretch, 1)
            taken = upper_edge + heights[key] + LANE_GAP
            remaining -= heights[key] + LANE_GAP
    top = min(level - heights[key] / 2 for key, level in levels.items())
    return {key: level - top for key, level in levels.items()}


def _trace_lines(
    lines: list[Line], routes: dict[str, list[str]], middles: dict[str, Point], boxes: dict[str, Box], width: float
) -> dict[str, list[Point]]:
    """Lines of one kind share the point where they leave a side of a box, and another where they arrive."""
    sides = {}
    # A side is 1 for the right and -1 for the left. Each side of a box has a port for each end and kind of line.
    ports = defaultdict(set)
    for line in lines:
        span = middles[line["end"]][0] - middles[line["start"]][0]
        sides[line["id"]] = {"start": 1 if span >= 0 else -1, "end": -1 if span > 0 else 1}
        for end, side in sides[line["id"]].items():
            ports[line[end], side].add((end, line["kind"]))

    def find_port(line: Line, end: str) -> Point:
        key, side = line[end], sides[line["id"]][end]
        own = sorted(ports[key, side])
        share = (own.index((end, line["kind"])) + 1) / (len(own) + 1)
        x, y = middles[key]
        return x + side * width / 2, y + (share - 0.5) * boxes[key]["height"]

    curves = {}
    for line in lines:
        start, tip = find_port(line, "start"), find_port(line, "end")
        start_side, end_side = sides[line["id"]].values()
        base = (tip[0] + end_side * ARROW_LENGTH, tip[1])
        points = [start]
        for x, y in map(middles.__getitem__, routes[line["id"]][1:-1]):
            points += [(x - start_side * width / 2, y), (x + start_side * width / 2, y)]
        curve = [start]
        for (x, y), (next_x, next_y) in pairwise([*points, base]):
            bend = x + LOOP_WIDTH if start_side == end_side else (x + next_x) / 2
            curve += [(bend, y), (bend, next_y), (next_x, next_y)]
        curves[line["id"]] = [*curve, tip]
    return curves


if __name__ == "__main__":
    _main()
