"""The map of all systems and their integrations, and what depends on a system.

A place is a box of the map, and a link a line. `view.focus` is the box of the system that the reader asks about.
"""

from dataclasses import replace
from typing import Any, get_args

from django.db.models import QuerySet
from django.http import Http404, HttpResponse
from django.shortcuts import render
from django.utils.safestring import mark_safe

from console.catalog import appearances, map_selection, map_teams, neighborhoods
from console.catalog import map_views as maps
from console.catalog.map_observed import add_observed_lines
from console.catalog.map_states import MapStates
from console.catalog.states import State, list_failing_callers
from console.current_user import get_user
from console.lists.list_pages import Menu
from console.lists.listings import clean_param
from console.requests import PageRequest
from registry.catalog.map_rows import MapFilters
from registry.design.record import labels
from registry.design.record.base import is_slug
from registry.design.record.overview import Criticality, IntegrationType
from registry.exporting.maps import LayoutError, LayoutTimeout, Status, write_map_mermaid
from registry.models import Environment, Integration, Person, System, Team
from registry.support.shortening import shorten

MAX_LENGTH = 100
MAX_CHOICES = 200


def show_map(request: PageRequest) -> HttpResponse:
    filters = _parse_filters(request)
    system = _parse_system(request)
    view = maps.build_view(filters, system)
    is_drawn = view.is_drawn
    has_more_observed = False
    if not view.by_team and (view.focus or not system):
        graph, has_more_observed = add_observed_lines(view.graph, filters, system)
        view = replace(view, graph=graph)
    places = view.graph.places
    links = list(view.graph.links) if is_drawn else shorten(view.graph.links, maps.MAX_LISTED, "lines")
    states = MapStates(view.graph, links, filters.environment)
    # The panel beside the map asks for one box or line.
    if "selected" in request.GET:
        selection = map_selection.describe(states, request.GET["selected"])
        if selection is None:
            raise Http404
        return render(request, "console/catalog/map/selection.html", {"selection": selection})
    line_states = {link.key: states.decide_line(link) for link in links}
    context: dict[str, Any] = {
        "map_view": view,
        "has_more_observed": has_more_observed,
        "has_observed": any(link.observed_load for link in view.graph.links),
        "has_undirected": any(link.kind == "undirected" for link in view.graph.links),
        "system": system,
        "environment": filters.environment,
        "lines": [
            (maps.build_line_id(link), link, view.graph.describe_link(link), line_states[link.key]) for link in links
        ],
        "is_drawn": is_drawn,
        "systems": System.objects.values_list("slug", "name")[:MAX_CHOICES],
        "menus": _build_menus(filters),
        "is_filtered": filters != MapFilters() or bool(system),
        "query": request.GET.urlencode(),
    }
    if not is_drawn:
        context |= _summarize(view, filters, get_user(request))
    elif places:
        context |= _draw(view, line_states | {key: states.decide_place(place) for key, place in places.items()})
        failing = set()
        for link in links:
            if line_states[link.key].is_outage and not line_states[link.key].lacks_credentials:
                failing.add(places[link.needed_end].title)
        context["failing"] = sorted(failing)
    if system:
        context |= appearances.describe_doubts(system, filters)
    if system and not view.direct:
        context["inherited_urls"] = appearances.list_inherited_urls(system, filters.environment)
    return render(request, "console/catalog/map.html", context)


def _summarize(view: maps.MapView, filters: MapFilters, by: Person) -> dict[str, Any]:
    """Return the context of the summary that replaces a map which is too large to draw."""
    callers = list_failing_callers(filters.environment)
    if not view.by_team:
        callers = [caller for caller in callers if caller.failing_system.slug in view.graph.places]
    broken = [caller for caller in callers if caller.reading.is_broken and not caller.reading.lacks_credentials]
    context: dict[str, Any] = {"failing": sorted({caller.provider.name for caller in broken})}
    if view.focus:
        return context | {"around": neighborhoods.load_for_system(view.focus.key, filters), "title": view.focus.title}
    return context | map_teams.build_context(filters, callers, by)


def _draw(view: maps.MapView, states: dict[str, State]) -> dict[str, Any]:
    """Return the map for the template, or why there is none."""
    try:
        svg = maps.draw(view, {key: Status(state.level, state.text, state.shape) for key, state in states.items()})
    except LayoutError as error:
        return {"map_timed_out": isinstance(error, LayoutTimeout)}
    # The map comes from the project's own exporter, which escapes its text.
    return {"map": mark_safe(svg)}  # noqa: S308


def mermaid(request: PageRequest) -> HttpResponse:
    """Download the map as Mermaid text. Comments say what it lacks."""
    view = maps.build_exported_view(_parse_filters(request), _parse_system(request))
    text = write_map_mermaid(view.graph)
    if any(place.kind == "team" for place in view.graph.places.values()):
        text += "%% Systems are grouped by team, without the lines inside a group. Filter the map to get systems.\n"
    elif view.by_team and _parse_filters(request).select_versions().exists():
        text += "%% Incomplete: there are too many systems. Filter the map to get them.\n"
    if not view.is_complete:
        text += "%% Incomplete: there are too many dependencies. Filter the map to get the others.\n"
    headers = {"Content-Disposition": 'attachment; filename="map.mmd"'}
    return HttpResponse(text, content_type="text/vnd.mermaid; charset=utf-8", headers=headers)


def _parse_filters(request: PageRequest) -> MapFilters:
    names = ("team", "criticality", "type", "state", "environment")
    return MapFilters(only_production=False, **{name: _get_param(request, name) for name in names})


def _parse_system(request: PageRequest) -> str:
    """People also type a system's name instead of its slug."""
    text = _get_param(request, "system")
    if not text or is_slug(text):
        return text
    slugs = list(System.objects.filter(name__iexact=text).values_list("slug", flat=True))
    return slugs[0] if len(slugs) == 1 else text


def _get_param(request: PageRequest, name: str) -> str:
    return clean_param(request.GET.get(name, ""), MAX_LENGTH)


def _build_menus(filters: MapFilters) -> list[Menu]:
    """Return each filter with its choices, including the current value even if it is unknown."""
    menus: tuple[tuple[str, str, list[tuple[str, str]]], ...] = (
        ("team", "Team", _list_choices(Team.objects.all())),
        ("criticality", "Criticality", [(value, labels.format_choice(value)) for value in get_args(Criticality)]),
        ("type", "Type", [(value, labels.format_choice(value)) for value in get_args(IntegrationType)]),
        ("state", "State", list(Integration.State.choices)),
        ("environment", "Live in", _list_choices(Environment.objects.all())),
    )
    filled_menus = []
    for name, label, choices in menus:
        selected = getattr(filters, name)
        extra_choices = [] if not selected or selected in dict(choices) else [(selected, selected)]
        filled_menus.append(Menu(name, label, [*choices, *extra_choices], selected))
    return filled_menus


def _list_choices(queryset: QuerySet[Any]) -> list[tuple[str, str]]:
    return shorten(queryset.values_list("slug", "name"), MAX_CHOICES, "choices of the filters")
