"""The live state of the map's lines."""

from console.catalog.dependencies import Dependency, list_dependencies
from console.catalog.states import States
from registry.formats.exporters.landscape import Agreement, Graph, LineStatus, Link


def summarize(graph: Graph, link: Link, states: States) -> LineStatus | None:
    """Return the worst state on a line, or else its traffic. None if none of its integrations is in force."""
    if not link.is_in_force:
        return None
    dependencies = []
    for agreement in link.versions:
        dependencies += _list_on_line(graph, link, agreement)
    state = states.decide(dependencies)
    if state.level == "good":
        return LineStatus("good", f"✓ {_abbreviate(state.calls_per_minute)} a minute")
    return LineStatus(state.level, state.text)


def _list_on_line(graph: Graph, link: Link, agreement: Agreement) -> list[Dependency]:
    start, end = graph.places[link.start], graph.places[link.end]
    dependencies = []
    for dependency in list_dependencies(agreement):
        if end.kind == "topic":
            is_on_line = (dependency.provider, dependency.name) == (start.key, end.title)
        elif start.kind == "topic":
            is_on_line = (dependency.name, dependency.consumer) == (start.title, end.key)
        else:
            is_on_line = (dependency.consumer, dependency.provider) == link.dependency
        if is_on_line and dependency.is_message == (link.kind == "message"):
            dependencies.append(dependency)
    return dependencies


def _abbreviate(number: int) -> str:
    if number >= 999_500:
        return f"{number / 1_000_000:.0f}M"
    return f"{number / 1_000:.0f}k" if number >= 1_000 else str(number)
