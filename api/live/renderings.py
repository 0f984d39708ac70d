"""Live settings as configuration files of libraries, and the settings that a library doesn't support."""

from django.http import HttpRequest, HttpResponse
from django.http.response import HttpResponseBase

from api.live import holders
from api.live.signed_settings import reading
from api.problems import problem, token_needed
from registry import dialects
from registry.dialects import Dialect, Rendering
from registry.live import wire
from registry.live.settings_query import Grant, ServedRelease


@reading
def file(request: HttpRequest, slug: str, dialect: str) -> HttpResponseBase:
    """Return the settings of an integration as a configuration file in this dialect."""
    found = _found(request, slug, dialect)
    if isinstance(found, HttpResponse):
        return found
    grant, release, chosen, rendering = found
    body = rendering.text.encode()
    headers = {
        "Link": f'<{request.path}/losses>; rel="describedby"; type="application/json"',
        "Content-Disposition": f'inline; filename="{slug}{chosen.ending}"',
        "X-Settings-Losses": str(len(rendering.losses)),
    }
    content_type = f"{chosen.media_type}; charset=utf-8"
    return holders.answer(request, grant, body, content_type, wire.compute_document_etag(release.number, body), headers)


@reading
def losses(request: HttpRequest, slug: str, dialect: str) -> HttpResponseBase:
    """Return the differences between the settings and what the library does."""
    found = _found(request, slug, dialect)
    if isinstance(found, HttpResponse):
        return found
    grant, release, chosen, rendering = found
    body = holders.written(
        {
            "dialect": chosen.name,
            "applies": chosen.applies,
            "how": chosen.how,
            "release": release.number,
            "losses": [
                {"path": each.path, "said": each.said, "instead": each.instead, "severity": each.severity}
                for each in rendering.losses
            ],
        }
    )
    return holders.answer(request, grant, body, "application/json", wire.compute_document_etag(release.number, body))


def _found(
    request: HttpRequest, slug: str, dialect: str
) -> HttpResponse | tuple[Grant, ServedRelease, Dialect, Rendering]:
    try:
        grant = holders.grant(holders.digest(request))
    except holders.NotHeard as refused:
        if refused.status == 401:
            return token_needed(request, refused.detail)
        return problem(request, "not-allowed", refused.detail)
    release = next((each for each in grant.releases if each.integration == slug), None)
    if release is None:
        return problem(request, "not-found", "This token can't read settings of this integration.")
    chosen = dialects.find(dialect)
    if chosen is None:
        fix = f"Valid values: {', '.join(each.name for each in dialects.DIALECTS)}."
        return problem(request, "not-found", "There is no such dialect.", fix=fix)
    settings = holders.settings(release)
    contract = request.GET.get("contract", "")
    if contract:
        if contract not in settings["contracts"]:
            return problem(request, "not-found", "These settings have no contract of that name.")
        settings["contracts"] = {contract: settings["contracts"][contract]}
    return grant, release, chosen, chosen.write(settings)
