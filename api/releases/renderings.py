"""Live settings as configuration files of libraries, and the settings that a library doesn't support."""

from django.http import HttpRequest, HttpResponse
from django.http.response import HttpResponseBase

from api.problems import problem_response, token_needed_response
from api.releases import protocol_clients
from api.releases.signed_settings import settings_view
from registry.delivery import wire
from registry.delivery.settings_query import Grant, ServedRelease
from registry.releases import dialects
from registry.releases.dialects import Dialect, Rendering, neighbours
from registry.releases.file_settings import add_streams, remove_override


@settings_view
def download(request: HttpRequest, slug: str, dialect: str) -> HttpResponseBase:
    """Return the signed settings of an integration as a configuration file in this dialect."""
    resolved = _resolve(request, slug, dialect)
    if isinstance(resolved, HttpResponse):
        return resolved
    grant, release, selected_dialect, rendering = resolved
    body = rendering.text.encode()
    losses_url = f"{request.path}/losses"
    if "names" in request.GET:
        losses_url += f"?{request.GET.urlencode()}"
    headers = {
        "Link": f'<{losses_url}>; rel="describedby"; type="application/json"',
        "Content-Disposition": f'inline; filename="{slug}{selected_dialect.ending}"',
        "X-Settings-Losses": str(len(rendering.losses)),
    }
    content_type = f"{selected_dialect.media_type}; charset=utf-8"
    return protocol_clients.respond(
        request, grant, body, content_type, wire.compute_document_etag(release.number, body), headers
    )


@settings_view
def losses(request: HttpRequest, slug: str, dialect: str) -> HttpResponseBase:
    """Return the differences between the settings and what the library does."""
    resolved = _resolve(request, slug, dialect)
    if isinstance(resolved, HttpResponse):
        return resolved
    grant, release, selected_dialect, rendering = resolved
    body = protocol_clients.dump_json(
        {
            "dialect": selected_dialect.name,
            "applies": selected_dialect.applies,
            "level": "supported" if selected_dialect.is_supported else "basic",
            "tested": selected_dialect.is_tested,
            "how": selected_dialect.how,
            "release": release.number,
            "losses": [
                {"path": loss.path, "said": loss.stated_value, "instead": loss.instead, "severity": loss.severity}
                for loss in rendering.losses
            ],
        }
    )
    return protocol_clients.respond(
        request, grant, body, "application/json", wire.compute_document_etag(release.number, body)
    )


def _resolve(
    request: HttpRequest, slug: str, dialect: str
) -> HttpResponse | tuple[Grant, ServedRelease, Dialect, Rendering]:
    """Write the file that the request asks for, or return the response that refuses it."""
    try:
        grant = protocol_clients.load_grant(protocol_clients.hash_request_token(request))
    except protocol_clients.AccessError as error:
        if error.status == 401:
            return token_needed_response(request, error.detail)
        return problem_response(request, "not-allowed", error.detail)
    release = next((candidate for candidate in grant.releases if candidate.integration == slug), None)
    if release is None:
        return problem_response(request, "not-found", "This token can't read settings of this integration.")
    selected_dialect = dialects.find(dialect)
    if selected_dialect is None:
        fix = f"Valid values: {', '.join(option.name for option in dialects.DIALECTS)}."
        return problem_response(request, "not-found", "There is no such dialect.", fix=fix)
    settings = add_streams(remove_override(protocol_clients.parse_settings(release)))
    contract = request.GET.get("contract", "")
    if contract and contract not in settings["contracts"]:
        return problem_response(request, "not-found", "These settings have no contract of that name.")
    names = request.GET.get("names", "short")
    if names not in ("short", "unique"):
        return problem_response(request, "not-found", "There is no such kind of names.", fix="Write unique or short.")
    rendering = neighbours.write_file(
        selected_dialect,
        settings,
        has_unique_names=names == "unique",
        only_contract=contract,
        # The neighbours are the system's other integrations, whose files may use the same names.
        neighbours=(protocol_clients.parse_settings(other) for other in grant.releases if other is not release),
    )
    return grant.limit_to(release), release, selected_dialect, rendering
