"""The live state of the map's lines."""

from console.catalog.dependencies import Dependency, list_dependencies
from console.catalog.states import NOT_MEASURED, States
from registry.formats.exporters.landscape import Graph, LineStatus, Link


def summarize(graph: Graph, links: list[Link], states: States) -> dict[str, LineStatus | None]:
    """Return the worst state on each line, or else its traffic. None if none of its integrations is in force."""
    by_agreement: dict[int, list[Dependency]] = {}
    statuses: dict[str, LineStatus | None] = {}
    for link in links:
        statuses[link.key] = None
        if not link.is_in_force:
            continue
        dependencies = []
        for agreement in link.versions:
            if id(agreement) not in by_agreement:
                by_agreement[id(agreement)] = list_dependencies(agreement)
            dependencies += _list_on_line(graph, link, by_agreement[id(agreement)])
        state = states.decide(dependencies)
        if state == NOT_MEASURED:
            statuses[link.key] = LineStatus(state.level, "")
            continue
        text = f"✓ {_abbreviate(state.calls_per_minute)} a minute" if state.level == "good" else state.text
        statuses[link.key] = LineStatus(state.level, text, state.is_outage and not state.lacks_credentials)
    return statuses


def _list_on_line(graph: Graph, link: Link, candidates: list[Dependency]) -> list[Dependency]:
    start, end = graph.places[link.start], graph.places[link.end]
    dependencies = []
    for dependency in candidates:
        if end.kind == "topic":
            is_on_line = (dependency.provider, dependency.name) == (start.key, end.title)
        elif start.kind == "topic":
            is_on_line = (dependency.name, dependency.consumer) == (start.title, end.key)
        else:
            is_on_line = (link.start, link.end) in dependency.flow.list_hops()
        if is_on_line and dependency.flow.kind == link.kind:
            dependencies.append(dependency)
    return dependencies


def _abbreviate(number: int) -> str:
    if number >= 999_500:
        return f"{number / 1_000_000:.0f}M"
    return f"{number / 1_000:.0f}k" if number >= 1_000 else str(number)
