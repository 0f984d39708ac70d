"""The map of systems and their integrations. Graphviz calculates the layout in a child process."""

from .graph import (
    Agreement,
    Contract,
    Event,
    Graph,
    Link,
    MapNode,
    Need,
    Party,
    ServingEnvironment,
    System,
    Topic,
    build_graph,
)
from .graphviz import Layout, LayoutError, LayoutTimeout, arrange
from .mermaid_text import write_map_mermaid
from .parts import build_teams_graph, focus_on_team, select_around
from .picture import Status, build_layout_request, render_map_svg
from .reach import Reach, filter_systems, find_blast_radius
