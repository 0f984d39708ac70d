"""The live state of the map's boxes and lines."""

from collections.abc import Iterable
from itertools import chain

from console.catalog.dependencies import Dependency, list_dependencies
from console.catalog.states import NOT_MEASURED, State, States, decide_without_flows
from registry.exporting.maps import Graph, Link, MapNode

NO_DESIGN = State("unknown", "Without a design")


class MapStates:
    """Decides the state of each line (link) and box (place). Only the lines of this map count, also for a box."""

    def __init__(self, graph: Graph, links: list[Link], environment: str) -> None:
        self.graph = graph
        self.links = links
        versions = {id(version): version for link in links for version in link.versions}
        self.states = States(versions.values(), environment)
        by_version = {key: list_dependencies(version) for key, version in versions.items()}
        self.by_line: dict[str, list[Dependency]] = {}
        for link in links:
            candidates = chain.from_iterable(by_version[id(version)] for version in link.versions)
            self.by_line[link.key] = [dependency for dependency in candidates if self._is_on_line(dependency, link)]

    def list_lines_at(self, place: MapNode) -> list[Link]:
        return [link for link in self.links if place.key in (link.start, link.end)]

    def list_dependencies(self, links: Iterable[Link]) -> list[Dependency]:
        return list(dict.fromkeys(chain.from_iterable(self.by_line[link.key] for link in links)))

    def decide_line(self, link: Link) -> State:
        if not link.agreements:
            return NO_DESIGN
        if dependencies := self.by_line[link.key]:
            return self.states.decide(dependencies)
        return decide_without_flows(link.agreements)

    def decide_place(self, place: MapNode) -> State:
        lines = self.list_lines_at(place)
        dependencies = self.list_dependencies(lines)
        if not dependencies:
            return self.decide_line(lines[0]) if lines else NOT_MEASURED
        if place.kind == "topic":
            return self.states.decide(dependencies)
        provided = [dependency for dependency in dependencies if dependency.provider == place.key]
        consumed = [dependency for dependency in dependencies if dependency.consumer == place.key]
        return self.states.decide_for_system(dependencies, provided, consumed)

    def _is_on_line(self, dependency: Dependency, link: Link) -> bool:
        start, end = self.graph.places[link.start], self.graph.places[link.end]
        if dependency.flow.kind != link.kind:
            return False
        if end.kind == "topic":
            return (dependency.provider, dependency.name) == (start.key, end.title)
        if start.kind == "topic":
            return (dependency.name, dependency.consumer) == (start.title, end.key)
        return (link.start, link.end) in dependency.flow.list_hops()
