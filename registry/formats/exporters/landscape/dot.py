"""The child process that runs Graphviz. Reads the graph from stdin and writes the layout to stdout.

Graphviz keeps its state in global variables, cannot be interrupted, and may take long for complex graphs, but a child
process can be killed. The graph contains no groups, because Graphviz routes lines through their titles.
"""

import json
import sys
from typing import Any

import pygraphviz

INCH = 72.0
FRAME_WIDTH, FRAME_HEIGHT = 1_300, 540
"""The room for the map on the first screen of a laptop."""
Point = tuple[float, float]


def _main() -> None:
    request = json.load(sys.stdin)
    json.dump(max(_arrange(request, "LR"), _arrange(request, "TB"), key=_compute_scale), sys.stdout)


def _compute_scale(layout: dict[str, Any]) -> float:
    width, height = layout["size"]
    return float(min(FRAME_WIDTH / max(width, 1), FRAME_HEIGHT / max(height, 1), 1))


def _arrange(request: dict[str, Any], direction: str) -> dict[str, Any]:
    graph = pygraphviz.AGraph(directed=True, strict=False, rankdir=direction, nodesep="0.22", ranksep="0.65")
    for node in request["nodes"]:
        size = {"width": node["width"] / INCH, "height": node["height"] / INCH}
        graph.add_node(node["id"], shape="box", fixedsize="true", label="", **size)
    for line in request["lines"]:
        graph.add_edge(line["start"], line["end"], key=line["id"], arrowsize="0.8")
    graph.layout(prog="dot")
    return _read_layout(graph)


def _read_layout(graph: Any) -> dict[str, Any]:
    _, _, width, height = _parse_numbers(graph.graph_attr["bb"])

    def parse_point(text: str) -> Point:
        x, y = _parse_numbers(text)
        return round(x, 1), round(height - y, 1)

    lines = {}
    for start, end, key in graph.edges(keys=True):
        attributes = graph.get_edge(start, end, key).attr
        tip, *curve = attributes["pos"].removeprefix("e,").split()
        lines[key] = [*map(parse_point, curve), parse_point(tip)]
    nodes = {str(node): parse_point(node.attr["pos"]) for node in graph.nodes()}
    return {"size": (width, height), "nodes": nodes, "lines": lines}


def _parse_numbers(text: str) -> list[float]:
    return [float(number) for number in text.split(",")]


if __name__ == "__main__":
    _main()
