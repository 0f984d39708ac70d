"""Shows live settings as the configuration of a library, and the settings that the library handles differently."""

import json
from dataclasses import dataclass
from typing import Any

from django.http import Http404, HttpResponse
from django.shortcuts import get_object_or_404, render

from console import subject
from console.current_user import get_user
from console.live import library_settings
from console.requests import PageRequest
from registry.delivery.document import compile_settings
from registry.formats.dialects import DIALECTS, Dialect, find
from registry.models import Environment, Integration, Release


@dataclass(frozen=True, slots=True)
class ChosenSettings:
    """The settings to convert: those served in an environment, or those that a revision would serve there."""

    environment: Environment
    settings: dict[str, Any]
    version: str
    """The version of the revision, or an empty string for the settings that are served."""
    origin: str
    """A description of where the settings come from."""


def dialect_list(request: PageRequest, slug: str) -> HttpResponse:
    """Show a summary for every library."""
    integration = subject.find(slug)
    selection = _select_settings(request, integration)
    context = _build_head_context(request, integration, selection) | {
        "readings": library_settings.convert(selection.settings) if selection else []
    }
    return render(request, "console/live/dialects/every.html", context)


def dialect_detail(request: PageRequest, slug: str, name: str) -> HttpResponse:
    """Show the configuration file for one library, and the settings that it handles differently."""
    integration = subject.find(slug)
    selection = _select_settings(request, integration)
    dialect = _get_dialect(name)
    if selection is None:
        raise Http404("There are no environments.")
    [conversion] = library_settings.convert(selection.settings, [dialect])
    context = _build_head_context(request, integration, selection) | {
        "reading": conversion,
        "several": len(selection.settings["contracts"]) > 1,
        "url": request.build_absolute_uri(f"/api/v1/settings/{slug}/as/{name}"),
    }
    return render(request, "console/live/dialects/one.html", context)


def download(request: PageRequest, slug: str, name: str) -> HttpResponse:
    """Download the configuration file."""
    integration = subject.find(slug)
    selection = _select_settings(request, integration)
    dialect = _get_dialect(name)
    if selection is None:
        raise Http404("There are no environments.")
    return HttpResponse(
        dialect.write(selection.settings).text,
        content_type=f"{dialect.media_type}; charset=utf-8",
        headers={
            "Content-Disposition": f'attachment; filename="{slug}-{selection.environment.slug}-{name}{dialect.ending}"'
        },
    )


def _build_head_context(
    request: PageRequest, integration: Integration, selection: ChosenSettings | None
) -> dict[str, Any]:
    return subject.build_head_context(integration, by=get_user(request), tab="live") | {
        "selection": selection,
        "dialects": DIALECTS,
        "environments": Environment.objects.all(),
        "newest": integration.current,
    }


def _get_dialect(name: str) -> Dialect:
    dialect = find(name)
    if dialect is None:
        raise Http404(f"There is no dialect {name!r}.")
    return dialect


def _select_settings(request: PageRequest, integration: Integration) -> ChosenSettings | None:
    """Return the served settings, or those of a revision if one is named or nothing is served. None if there is no
    environment.
    """
    environment = _get_environment(request.GET.get("environment", ""))
    if environment is None:
        return None
    version = request.GET.get("revision", "")
    if not version:
        issued = Release.objects.filter(integration=integration, environment=environment)
        release = issued.select_related("revision").order_by("-number").first()
        if release is not None:
            origin = f"release {release.number}, from {release.revision.version}"
            return ChosenSettings(environment, json.loads(bytes(release.body)), "", origin)
    revision = subject.get_revision(integration, version)
    settings = compile_settings(revision.record, environment.slug)
    return ChosenSettings(environment, settings, revision.version, f"version {revision.version}, as written")


def _get_environment(slug: str) -> Environment | None:
    if slug:
        return get_object_or_404(Environment, slug=slug.replace("\x00", ""))
    return min(Environment.objects.all(), key=lambda environment: environment.distance, default=None)
