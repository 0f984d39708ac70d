"""Shows live settings as the configuration of a library, and the settings that the library handles differently."""

import json
from dataclasses import dataclass
from typing import Any

from django.http import Http404, HttpResponse
from django.shortcuts import get_object_or_404, render

from console import subject
from console.live import library_settings
from console.people import signed_in
from console.requests import PageRequest
from registry.dialects import DIALECTS, Dialect, find
from registry.live.document import compile_settings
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


def readings(request: PageRequest, slug: str) -> HttpResponse:
    """Show a summary for every library."""
    integration = subject.find(slug)
    asked = _asked(request, integration)
    context = _head(request, integration, asked) | {
        "readings": library_settings.readings(asked.settings) if asked else []
    }
    return render(request, "console/live/dialects/every.html", context)


def reading(request: PageRequest, slug: str, name: str) -> HttpResponse:
    """Show the configuration file for one library, and the settings that it handles differently."""
    integration = subject.find(slug)
    asked, chosen = _asked(request, integration), _dialect(name)
    if asked is None:
        raise Http404("There are no environments.")
    [found] = library_settings.readings(asked.settings, [chosen])
    context = _head(request, integration, asked) | {
        "reading": found,
        "several": len(asked.settings["contracts"]) > 1,
        "url": request.build_absolute_uri(f"/api/v1/settings/{slug}/as/{name}"),
    }
    return render(request, "console/live/dialects/one.html", context)


def file(request: PageRequest, slug: str, name: str) -> HttpResponse:
    """Download the configuration file."""
    integration = subject.find(slug)
    asked, chosen = _asked(request, integration), _dialect(name)
    if asked is None:
        raise Http404("There are no environments.")
    return HttpResponse(
        chosen.write(asked.settings).text,
        content_type=f"{chosen.media_type}; charset=utf-8",
        headers={
            "Content-Disposition": f'attachment; filename="{slug}-{asked.environment.slug}-{name}{chosen.ending}"'
        },
    )


def _head(request: PageRequest, integration: Integration, asked: ChosenSettings | None) -> dict[str, Any]:
    return subject.head(integration, by=signed_in(request), tab="live") | {
        "asked": asked,
        "dialects": DIALECTS,
        "environments": Environment.objects.all(),
        "newest": integration.current,
    }


def _dialect(name: str) -> Dialect:
    found = find(name)
    if found is None:
        raise Http404(f"There is no dialect {name!r}.")
    return found


def _asked(request: PageRequest, integration: Integration) -> ChosenSettings | None:
    """Return the served settings, or those of a revision if one is named or nothing is served. None if there is no
    environment.
    """
    environment = _environment(request.GET.get("environment", ""))
    if environment is None:
        return None
    version = request.GET.get("revision", "")
    if not version:
        issued = Release.objects.filter(integration=integration, environment=environment)
        release = issued.select_related("revision").order_by("-number").first()
        if release is not None:
            origin = f"release {release.number}, from {release.revision.version}"
            return ChosenSettings(environment, json.loads(bytes(release.body)), "", origin)
    revision = subject.revision(integration, version)
    settings = compile_settings(revision.record, environment.slug)
    return ChosenSettings(environment, settings, revision.version, f"version {revision.version}, as written")


def _environment(slug: str) -> Environment | None:
    if slug:
        return get_object_or_404(Environment, slug=slug.replace("\x00", ""))
    return min(Environment.objects.all(), key=lambda each: each.distance, default=None)
