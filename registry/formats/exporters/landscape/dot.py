"""The child process that runs Graphviz. Reads the graph from stdin and writes the layout to stdout.

Graphviz keeps its state in global variables, cannot be interrupted, and may take long for complex graphs, but a child
process can be killed. The graph contains no groups, because Graphviz routes lines through their titles, and sometimes
never finished with both labels and groups.
"""

import json
import sys
from typing import Any

import pygraphviz

INCH = 72.0
LABEL_PADDING = 8
SCREEN_WIDTH = 1_440
FEW_LINES = 30
"""A small map fits a screen best from top to bottom. In a larger one, that leaves no room for labels."""
Point = tuple[float, float]


def _main() -> None:
    json.dump(_arrange(json.load(sys.stdin)), sys.stdout)


def _arrange(request: dict[str, Any]) -> dict[str, Any]:
    graph = pygraphviz.AGraph(
        directed=True, strict=False, rankdir="LR", nodesep="0.35", ranksep="0.3", splines="spline"
    )
    if len(request["lines"]) <= FEW_LINES:
        graph.graph_attr.update(rankdir="TB", nodesep="0.1", ratio="compress", size=f"{SCREEN_WIDTH / INCH},1000")
    for node in request["nodes"]:
        size = {"width": node["width"] / INCH, "height": node["height"] / INCH}
        graph.add_node(node["id"], shape="box", fixedsize="true", label="", **size)
    for line in request["lines"]:
        label = {"label": _build_spacer(*(side + LABEL_PADDING for side in line["label"]))} if "label" in line else {}
        graph.add_edge(line["start"], line["end"], key=line["id"], **label)
    graph.layout(prog="dot")
    return _read_layout(graph)


def _build_spacer(width: int, height: int) -> str:
    """Return an invisible label that reserves this much space."""
    return f'<<TABLE BORDER="0" FIXEDSIZE="TRUE" WIDTH="{width}" HEIGHT="{height}"><TR><TD></TD></TR></TABLE>>'


def _read_layout(graph: Any) -> dict[str, Any]:
    _, _, width, height = _parse_numbers(graph.graph_attr["bb"])

    def parse_point(text: str) -> Point:
        x, y = _parse_numbers(text)
        return round(x, 1), round(height - y, 1)

    lines = {}
    labels = {}
    for start, end, key in graph.edges(keys=True):
        attributes = graph.get_edge(start, end, key).attr
        tip, *curve = attributes["pos"].removeprefix("e,").split()
        lines[key] = [*map(parse_point, curve), parse_point(tip)]
        if attributes.get("lp"):
            labels[key] = parse_point(attributes["lp"])
    nodes = {str(node): parse_point(node.attr["pos"]) for node in graph.nodes()}
    return {"size": (width, height), "nodes": nodes, "labels": labels, "lines": lines}


def _parse_numbers(text: str) -> list[float]:
    return [float(number) for number in text.split(",")]


if __name__ == "__main__":
    _main()
