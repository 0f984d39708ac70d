"""The landscape map of systems and their integrations. Graphviz calculates the layout in a child process."""

from .graph import Agreement, Contract, Event, Graph, Link, Party, Place, System, Topic, graph_of
from .graphviz import Layout, NotArranged, TimedOut, arrange
from .parts import around_team, nearest, teams_graph
from .picture import landscape_mermaid, landscape_svg, question
from .reach import Reach, blast_radius, systems_of

__all__ = [
    "Agreement",
    "Contract",
    "Event",
    "Graph",
    "Layout",
    "Link",
    "NotArranged",
    "Party",
    "Place",
    "Reach",
    "System",
    "TimedOut",
    "Topic",
    "around_team",
    "arrange",
    "blast_radius",
    "graph_of",
    "landscape_mermaid",
    "landscape_svg",
    "nearest",
    "question",
    "systems_of",
    "teams_graph",
]
