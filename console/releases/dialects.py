"""Shows live settings as the configuration of a library, and the settings that the library handles differently."""

from dataclasses import dataclass
from typing import Any

from django.http import Http404, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.utils.http import urlencode

from console.current_user import get_user
from console.integration import subject
from console.releases import library_settings
from console.requests import PageRequest
from registry.delivery.document import compile_settings
from registry.models import Environment, Integration, Release
from registry.releases.dialects import DIALECTS, Dialect, find, neighbours
from registry.releases.file_settings import add_streams, remove_override


@dataclass(frozen=True, slots=True)
class ChosenSettings:
    """The settings to convert: those served in an environment, or those that a revision would serve there."""

    environment: Environment
    settings: dict[str, Any]
    version: str
    """The version of the revision, or an empty string for the settings that are served."""
    origin: str
    """A description of where the settings come from."""


def libraries(request: PageRequest, slug: str, name: str = "") -> HttpResponse:
    """Show the configuration file of one library and what it handles differently, or else a summary of all."""
    integration = subject.find(slug)
    selection = _select_settings(request, integration)
    chosen = [_get_dialect(name)] if name else []
    if selection is None:
        return redirect("live", slug)
    names = "unique"
    if request.GET.get("names") == "short":
        names = "short"
    conversions = library_settings.convert(selection.settings, chosen or DIALECTS, has_unique_names=names == "unique")
    context = subject.build_head_context(integration, by=get_user(request), tab="live") | {
        "selection": selection,
        "query": urlencode({"environment": selection.environment.slug, "revision": selection.version, "names": names}),
        "names": names,
        "unique_names": {
            contract: neighbours.build_unique_name(slug, contract) for contract in selection.settings["contracts"]
        },
        "dialects": DIALECTS,
        "environments": Environment.objects.all(),
        "newest": integration.current,
        "readings": conversions,
        "reading": conversions[0] if chosen else None,
        "several": len(selection.settings["contracts"]) > 1,
        "url": request.build_absolute_uri(f"/api/v1/settings/{slug}/as/{name}?names={names}"),
    }
    return render(request, "console/releases/dialects/libraries.html", context)


def download(request: PageRequest, slug: str, name: str) -> HttpResponse:
    """Download the configuration file."""
    integration = subject.find(slug)
    selection = _select_settings(request, integration)
    dialect = _get_dialect(name)
    if selection is None:
        raise Http404("There are no environments.")
    return HttpResponse(
        neighbours.write_file(dialect, selection.settings, has_unique_names=request.GET.get("names") == "unique").text,
        content_type=f"{dialect.media_type}; charset=utf-8",
        headers={
            "Content-Disposition": f'attachment; filename="{slug}-{selection.environment.slug}-{name}{dialect.ending}"'
        },
    )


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
            origin = f"version {release.revision.version}, as it is live"
            if release.override_id:
                origin = f"version {release.revision.version}, without the active override"
            settings = release.settings | {"integration": integration.slug, "content_hash": release.content_hash}
            return ChosenSettings(environment, add_streams(remove_override(settings)), "", origin)
    revision = subject.get_revision(integration, version)
    settings = compile_settings(revision.record, environment.slug) | {"integration": integration.slug}
    return ChosenSettings(environment, settings, revision.version, f"version {revision.version}, as written")


def _get_environment(slug: str) -> Environment | None:
    if slug:
        return get_object_or_404(Environment, slug=slug.replace("\x00", ""))
    return min(Environment.objects.all(), key=lambda environment: environment.distance, default=None)
