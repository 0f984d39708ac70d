"""Selects the part of the landscape that fits on the page, lays it out, and finds the systems that are affected."""

import hashlib
import logging
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any

from django.core.cache import cache
from django.urls import reverse

from registry import scoping
from registry.exporters.landscape import (
    Graph,
    Layout,
    LayoutError,
    LayoutTimeout,
    Link,
    Place,
    Reach,
    arrange,
    build_graph,
    build_layout_request,
    build_teams_graph,
    filter_systems,
    find_blast_radius,
    focus_on_team,
    render_landscape_svg,
    select_nearest,
)
from registry.models import landscape as rows
from registry.models.landscape import MapFilters

log = logging.getLogger(__name__)
MAX_AGREEMENTS, MAX_OF_A_TEAM = 150, 600
MAX_PLACES = 90
MAX_LINKS = 180
MAX_AROUND = 45
A_DAY, A_MINUTE = 86_400, 60


@dataclass(frozen=True, slots=True)
class Shown:
    """A map, and the systems that the text next to it lists."""

    graph: Graph = field(default_factory=lambda: Graph({}, ()))
    focus: Place | None = None
    needing: tuple[Reach, ...] = ()
    """The systems that depend on the one in focus, the nearest first."""
    needed: tuple[Reach, ...] = ()
    affected: frozenset[str] = frozenset()
    is_whole: bool = True
    by_team: bool = False

    @property
    def direct(self) -> list[Reach]:
        return [each for each in self.needing if each.steps == 1]

    @property
    def indirect(self) -> list[Reach]:
        return [each for each in self.needing if each.steps > 1]


def shown(wanted: MapFilters, system: str) -> Shown:
    """Return the map around a system, or else of all systems if it stays readable, or else of teams."""
    if system:
        return _around(system, wanted)
    found = rows.list_agreements(wanted, MAX_OF_A_TEAM if wanted.team else MAX_AGREEMENTS)
    graph = build_graph(found, rows.list_catalog_systems(_systems(found))) if found else Graph({}, ())
    if found and _can_be_read(graph):
        return Shown(graph)
    if found and wanted.team and _can_be_read(graph := focus_on_team(graph, wanted.team)):
        return Shown(graph)
    uses = build_teams_graph(*_uses(wanted))
    return Shown(uses, by_team=True) if uses.places else Shown()


def _can_be_read(graph: Graph) -> bool:
    return len(graph.places) <= MAX_PLACES and len(graph.links) <= MAX_LINKS


def _around(system: str, wanted: MapFilters) -> Shown:
    found, is_whole = rows.list_agreements_near(system, wanted)
    graph = build_graph(found, rows.list_catalog_systems(_systems(found)))
    if system not in graph.places:
        return Shown()
    affected = find_blast_radius(graph, system)
    needed = filter_systems(find_blast_radius(graph, system, backwards=True))
    return Shown(
        select_nearest(graph, system, MAX_AROUND),
        graph.places[system],
        tuple(filter_systems(affected)),
        tuple(each for each in needed if each.steps == 1),
        frozenset(affected),
        is_whole,
    )


def _systems(found: Iterable[Any]) -> set[str]:
    """Return every system that these integrations name."""
    named = [each.system for agreement in found for each in agreement.parties]
    named += [side for agreement in found for each in agreement.contracts for side in (each.consumer, each.provider)]
    named += [each.producer for agreement in found for each in agreement.topics]
    named += [each for agreement in found for event in agreement.events for each in (event.publisher, *event.consumers)]
    return set(named) - {""}


def _uses(wanted: MapFilters) -> tuple[list[tuple[str, str, int]], dict[str, str]]:
    """Count uses between teams. The result is cached for a minute, because the query reads many rows."""
    key = scoping.build_cache_key(f"landscape:uses:{_digest(repr(wanted))}")
    found = cache.get(key)
    if found is None:
        found = rows.count_uses_between_teams(wanted)
        cache.set(key, found, A_MINUTE)
    counted, names = found
    return counted, names


def drawn(map_: Shown, address: Callable[[Place | Link], str]) -> str:
    """Return the SVG. Raises NotArranged if Graphviz failed, and TimedOut if it found no layout in time."""
    answer = _find_layout(build_layout_request(map_.graph))
    focus = map_.focus.key if map_.focus else ""
    return render_landscape_svg(map_.graph, Layout.read(answer), address=address, focus=focus, affected=map_.affected)


def _find_layout(graph_json: str) -> dict[str, Any]:
    """Return the layout, which is cached for a day. A timeout is cached for a minute, as an empty layout."""
    key = f"landscape:layout:{_digest(graph_json)}"
    layout: dict[str, Any] | None = cache.get(key)
    if layout == {}:
        raise LayoutTimeout("took too long a moment ago")
    if layout is not None:
        return layout
    try:
        layout = arrange(graph_json)
    except LayoutTimeout as error:
        log.warning("The landscape was not arranged: it %s", error)
        cache.set(key, {}, A_MINUTE)
        raise
    except LayoutError as error:
        log.error("The landscape was not arranged: it %s", error)
        raise
    cache.set(key, layout, A_DAY)
    return layout


def address(of: Place | Link) -> str:
    """Return the link of a box or line: a page, or the list entry of a line with several integrations."""
    if isinstance(of, Link):
        if len(of.agreements) == 1:
            return reverse("integration", args=[of.agreements[0].slug])
        return f"#{line_id(of)}"
    if of.kind == "team":
        return f"{reverse('landscape')}?team={of.slug}" if of.slug else ""
    if of.kind == "topic":
        return reverse("topic", args=[of.title])
    return reverse("system", args=[of.slug])


def line_id(link: Link) -> str:
    """Return the anchor of the list entry for a line."""
    return f"line-{_digest(f'{link.kind} {link.start} {link.end}')[:12]}"


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()
