"""The map of all systems and their integrations, and what depends on a system."""

from typing import Any, get_args

from django.db.models import QuerySet
from django.http import HttpResponse
from django.shortcuts import render
from django.utils.safestring import mark_safe

from console.catalogue import landscape_map as maps
from console.requests import PageRequest
from registry.exporters.landscape import LayoutError, LayoutTimeout, write_landscape_mermaid
from registry.models import Environment, Integration, System, Team
from registry.models.landscape import MapFilters
from registry.record import labels
from registry.record.overview import Criticality, IntegrationType

MAX_LENGTH = 100
MAX_CHOICES = 200


def landscape(request: PageRequest) -> HttpResponse:
    wanted, system = _wanted(request), _asked(request, "system")
    shown = maps.shown(wanted, system)
    places = shown.graph.places
    context = {
        "shown": shown,
        "system": system,
        "lines": [(maps.line_id(each), each, places[each.start], places[each.end]) for each in shown.graph.links],
        **(_draw(shown) if places else {}),
        "systems": System.objects.values_list("slug", "name")[:MAX_CHOICES],
        "menus": _menus(wanted),
        "is_filtered": wanted != MapFilters() or bool(system),
        "query": request.GET.urlencode(),
    }
    return render(request, "console/catalogue/landscape.html", context)


def _draw(selection: maps.Shown) -> dict[str, Any]:
    """Return the map for the template, or why there is none."""
    try:
        svg = maps.drawn(selection, maps.address)
    except LayoutError as error:
        return {"map_timed_out": isinstance(error, LayoutTimeout)}
    # The map comes from the project's own exporter, which escapes its text.
    return {"map": mark_safe(svg)}  # noqa: S308


def mermaid(request: PageRequest) -> HttpResponse:
    """Download the same map as Mermaid text."""
    text = write_landscape_mermaid(maps.shown(_wanted(request), _asked(request, "system")).graph)
    headers = {"Content-Disposition": 'attachment; filename="landscape.mmd"'}
    return HttpResponse(text, content_type="text/vnd.mermaid; charset=utf-8", headers=headers)


def _wanted(request: PageRequest) -> MapFilters:
    return MapFilters(
        **{name: _asked(request, name) for name in ("team", "criticality", "type", "state", "environment")}
    )


def _asked(request: PageRequest, name: str) -> str:
    return request.GET.get(name, "").replace("\x00", "").strip()[:MAX_LENGTH]


def _menus(wanted: MapFilters) -> list[tuple[str, str, list[tuple[str, str]], str]]:
    """Return each filter with its choices, including the current value even if it is unknown."""
    menus: tuple[tuple[str, str, list[tuple[str, str]]], ...] = (
        ("team", "Team", _named(Team.objects.all())),
        ("criticality", "Criticality", [(each, labels.format_choice(each)) for each in get_args(Criticality)]),
        ("type", "Type", [(each, labels.format_choice(each)) for each in get_args(IntegrationType)]),
        ("state", "State", list(Integration.State.choices)),
        ("environment", "Served in", _named(Environment.objects.all())),
    )
    found = []
    for name, label, choices in menus:
        chosen = getattr(wanted, name)
        more = [] if not chosen or chosen in dict(choices) else [(chosen, chosen)]
        found.append((name, label, [*choices, *more], chosen))
    return found


def _named(found: QuerySet[Any]) -> list[tuple[str, str]]:
    return list(found.values_list("slug", "name")[:MAX_CHOICES])
