"""Finds the systems that a failure affects directly or through others."""

from collections import defaultdict, deque
from collections.abc import Mapping
from dataclasses import dataclass

from .graph import Agreement, Graph, MapNode, Need


@dataclass(frozen=True, slots=True)
class Reach:
    """An affected system: its distance, the system before it on the way, and the integrations between them."""

    place: MapNode
    steps: int
    through: MapNode | None
    agreements: tuple[Agreement, ...]


def find_blast_radius(graph: Graph, key: str, *, backwards: bool = False) -> dict[str, Reach]:
    """Return the systems and topics that depend on `key`, directly or through others, the nearest first.

    With `backwards`, return those that `key` depends on. Topics do not count as separate steps.
    """
    if key not in graph.places:
        return {}
    arrivals: dict[str, list[tuple[str, Need]]] = defaultdict(list)
    for need in graph.list_needs():
        if backwards:
            arrivals[need.dependent].append((need.needed, need))
        else:
            arrivals[need.needed].append((need.dependent, need))
    reached = {key: Reach(graph.places[key], 0, None, ())}
    current_level = deque([key])
    next_level: deque[str] = deque()
    while current_level:
        current = current_level.popleft()
        for dependent, need in arrivals[current]:
            if dependent not in reached:
                reached[dependent] = _build_reach(graph.places[dependent], reached[current], need)
                (current_level if reached[dependent].place.kind == "topic" else next_level).append(dependent)
        if not current_level:
            current_level, next_level = next_level, deque()
    del reached[key]
    return dict(sorted(reached.items(), key=lambda entry: entry[1].steps))


def _build_reach(place: MapNode, previous: Reach, need: Need) -> Reach:
    is_topic = place.kind == "topic"
    through = previous.through if previous.place.kind == "topic" else previous.place
    agreements = need.agreements
    if previous.place.kind == "topic":
        shared = {agreement.slug for agreement in previous.agreements}
        agreements = tuple(agreement for agreement in need.agreements if agreement.slug in shared) or need.agreements
    return Reach(place, previous.steps + (not is_topic), through, agreements)


def filter_systems(reached: Mapping[str, Reach]) -> list[Reach]:
    return [reach for reach in reached.values() if reach.place.kind == "system"]
