"""The child process that runs Graphviz. Reads the graph from stdin and writes the layout to stdout.

Graphviz keeps its state in global variables, cannot be interrupted, and may take long for complex graphs, but a child
process can be killed. The graph contains no labels for lines, because Graphviz sometimes never finished with both
labels and groups.
"""

import json
import sys
from typing import Any

import pygraphviz

INCH = 72.0
Point = tuple[float, float]


def _main() -> None:
    json.dump(_arrange(json.load(sys.stdin)), sys.stdout)


def _arrange(request: dict[str, Any]) -> dict[str, Any]:
    graph = pygraphviz.AGraph(directed=True, strict=False, rankdir="LR", nodesep="0.3", ranksep="1.1", splines="spline")
    groups: dict[str, list[str]] = {}
    for node in request["nodes"]:
        size = {"width": node["width"] / INCH, "height": node["height"] / INCH}
        graph.add_node(node["id"], shape="box", fixedsize="true", label="", **size)
        if node["group"]:
            groups.setdefault(node["group"], []).append(node["id"])
    for name, members in groups.items():
        graph.add_subgraph(
            members, name=f"cluster_{name}", label=_build_spacer(request["groups"][name], 18), labelloc="t", margin="12"
        )
    for line in request["lines"]:
        graph.add_edge(line["start"], line["end"], key=line["id"])
    graph.layout(prog="dot")
    return _read_layout(graph, groups)


def _build_spacer(width: int, height: int) -> str:
    """Return an invisible label that reserves this much space."""
    return f'<<TABLE BORDER="0" FIXEDSIZE="TRUE" WIDTH="{width}" HEIGHT="{height}"><TR><TD></TD></TR></TABLE>>'


def _read_layout(graph: Any, groups: dict[str, list[str]]) -> dict[str, Any]:
    _, _, width, height = _parse_numbers(graph.graph_attr["bb"])

    def parse_point(text: str) -> Point:
        x, y = _parse_numbers(text)
        return round(x, 1), round(height - y, 1)

    lines = {}
    for start, end, key in graph.edges(keys=True):
        tip, *curve = graph.get_edge(start, end, key).attr["pos"].removeprefix("e,").split()
        lines[key] = [*map(parse_point, curve), parse_point(tip)]
    corners = {}
    for name in groups:
        left, bottom, right, top = _parse_numbers(graph.get_subgraph(f"cluster_{name}").graph_attr["bb"])
        corners[name] = (left, height - top, right, height - bottom)
    nodes = {str(node): parse_point(node.attr["pos"]) for node in graph.nodes()}
    return {"size": (width, height), "nodes": nodes, "groups": corners, "lines": lines}


def _parse_numbers(text: str) -> list[float]:
    return [float(number) for number in text.split(",")]


if __name__ == "__main__":
    _main()
