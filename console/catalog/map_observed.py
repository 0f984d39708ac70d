"""Adds the calls that run without a design to the map."""

from dataclasses import replace

from django.db.models import Max, Q

from registry.catalog import map_rows as rows
from registry.catalog.map_rows import MapFilters
from registry.exporting.maps import Graph, Link, MapNode, Need
from registry.models import Observation
from registry.telemetry.wording import format_rough

MAX_LINES = 25


def add_observed_lines(graph: Graph, filters: MapFilters, system: str) -> tuple[Graph, bool]:
    """Return the map with the busiest of these calls, and whether there are more."""
    if filters.criticality or filters.type or filters.state:
        return graph, False  # calls without a design have none of these
    entries = Observation.objects.current().filter(state=Observation.State.UNDESIGNED)
    if filters.environment:
        entries = entries.filter(environment__slug=filters.environment)
    else:
        entries = entries.filter(environment__is_production=True)
    if system or filters.team:
        slugs = [system] if system else [key for key, place in graph.places.items() if place.team == filters.team]
        entries = entries.filter(Q(consumer__in=slugs) | Q(provider__in=slugs))
    pairs = entries.values_list("consumer", "provider").annotate(load=Max("calls_per_minute"))
    busiest = list(pairs.order_by("-load", "consumer", "provider")[: MAX_LINES + 1])
    designed = {(link.start, link.end) for link in graph.links if link.kind == "call"}
    links = [
        Link(
            consumer,
            provider,
            "call",
            (),
            (),
            observed_load=f"{format_rough(load)} a minute",
            needs=(Need(consumer, provider),),
        )
        for consumer, provider, load in sorted(busiest[:MAX_LINES])
        if (consumer, provider) not in designed
    ]
    new_names = {name for link in links for name in (link.start, link.end)} - graph.places.keys()
    places = {name: MapNode(name, "system", name, is_known=False) for name in sorted(new_names)}
    teams = dict(graph.teams)
    for catalog_system in rows.list_catalog_systems(new_names) if new_names else ():
        places[catalog_system.slug] = MapNode(
            catalog_system.slug, "system", catalog_system.name, catalog_system.team, slug=catalog_system.slug
        )
        teams[catalog_system.team] = catalog_system.team_name
    is_cut = len(busiest) > MAX_LINES
    return replace(graph, places={**graph.places, **places}, links=(*graph.links, *links), teams=teams), is_cut
