"""The map of all systems and their integrations, and what depends on a system."""

from dataclasses import replace
from typing import Any, get_args

from django.db.models import QuerySet
from django.http import Http404, HttpResponse
from django.shortcuts import render
from django.utils.safestring import mark_safe

from console.catalog import appearances, landscape_health, landscape_selection
from console.catalog import landscape_map as maps
from console.catalog.landscape_observed import add_observed_lines
from console.lists.list_pages import Menu
from console.lists.listings import clean_param
from console.requests import PageRequest
from registry.design.record import labels
from registry.design.record.overview import Criticality, IntegrationType
from registry.formats.exporters.landscape import LayoutError, LayoutTimeout, LineStatus, write_landscape_mermaid
from registry.models import Environment, Integration, System, Team
from registry.models.landscape import MapFilters

MAX_LENGTH = 100
MAX_CHOICES = 200


def landscape(request: PageRequest) -> HttpResponse:
    filters = _parse_filters(request)
    system = _get_param(request, "system")
    view = maps.build_view(filters, system)
    has_more_observed = False
    if not view.by_team and (view.focus or not system):
        graph, has_more_observed = add_observed_lines(view.graph, filters, system)
        view = replace(view, graph=graph)
    places = view.graph.places
    rows = landscape_health.load_rows(view.graph, filters.environment)
    if "selected" in request.GET:
        selection = landscape_selection.describe(view.graph, request.GET["selected"], rows)
        if selection is None:
            raise Http404
        return render(request, "console/catalog/landscape/selection.html", {"selection": selection})
    statuses = {link.key: landscape_health.summarize_line(link, rows) for link in view.graph.links}
    context = {
        "map_view": view,
        "has_more_observed": has_more_observed,
        "has_observed": any(link.observed_load for link in view.graph.links),
        "system": system,
        "environment": filters.environment,
        "lines": [
            (maps.build_line_id(link), link, places[link.start], places[link.end], statuses[link.key])
            for link in view.graph.links
        ],
        **(_draw(view, statuses) if places else {}),
        "systems": System.objects.values_list("slug", "name")[:MAX_CHOICES],
        "menus": _build_menus(filters),
        "opens_menus": filters != MapFilters(),
        "is_filtered": filters != MapFilters() or bool(system),
        "query": request.GET.urlencode(),
    }
    if system and not view.direct:
        context["inherited_urls"] = appearances.list_inherited_urls(system, filters.environment)
    return render(request, "console/catalog/landscape.html", context)


def _draw(view: maps.MapView, statuses: dict[str, LineStatus | None]) -> dict[str, Any]:
    """Return the map for the template, or why there is none."""
    try:
        svg = maps.draw(view, statuses)
    except LayoutError as error:
        return {"map_timed_out": isinstance(error, LayoutTimeout)}
    # The map comes from the project's own exporter, which escapes its text.
    return {"map": mark_safe(svg)}  # noqa: S308


def mermaid(request: PageRequest) -> HttpResponse:
    """Download the same map as Mermaid text."""
    text = write_landscape_mermaid(maps.build_view(_parse_filters(request), _get_param(request, "system")).graph)
    headers = {"Content-Disposition": 'attachment; filename="landscape.mmd"'}
    return HttpResponse(text, content_type="text/vnd.mermaid; charset=utf-8", headers=headers)


def _parse_filters(request: PageRequest) -> MapFilters:
    names = ("team", "criticality", "type", "state", "environment")
    return MapFilters(only_production=False, **{name: _get_param(request, name) for name in names})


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
    return list(queryset.values_list("slug", "name")[:MAX_CHOICES])
