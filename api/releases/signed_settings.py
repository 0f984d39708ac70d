"""Live settings: returns the exact bytes of the current release, as they were signed. Uses one SQL statement and plain
Django views.

The front (server/front) returns the same responses from memory. It falls back to these views, which also serve
installations without a front.

A grant has the releases that one token may read.
"""

import hashlib
from collections.abc import Callable, Mapping
from functools import wraps

from django.http import HttpRequest, HttpResponse
from django.http.response import HttpResponseBase

from api.bearer import parse_token
from api.etags import is_unchanged
from api.problems import problem_response, read_only, token_needed_response
from api.releases import access
from registry.delivery import settings_query, wire
from registry.delivery.settings_query import Grant
from registry.design.record.findings import Problem

View = Callable[..., HttpResponseBase]


class TokenUseResponse(HttpResponse):
    """A response that records the use of the token after it was sent."""

    grant: Grant | None = None

    def close(self) -> None:
        if self.grant and self.grant.use_is_due:
            settings_query.note_use(self.grant)
        super().close()


def settings_view(view: View) -> View:
    """Restrict a view to GET and HEAD, and prevent that its responses are cached for other tokens."""

    @read_only
    @wraps(view)
    def wrapper(request: HttpRequest, **kwargs: str) -> HttpResponseBase:
        response = view(request, **kwargs) if "Authorization" in request.headers else token_needed_response(request)
        for name, value in access.ERROR_HEADERS.items():
            response.headers.setdefault(name, value)
        return response

    return wrapper


@settings_view
def integration_settings(request: HttpRequest, slug: str) -> HttpResponseBase:
    """Return the settings of one integration in the token's environment."""
    grant = settings_query.load_grant(_hash_token(request), slug)
    if error_response := _check_grant(request, grant):
        return error_response
    assert grant is not None
    if not grant.releases:
        return problem_response(request, "not-found", access.NOT_SERVED)
    [release] = grant.releases
    headers = wire.build_headers(
        release.etag, key_id=release.key_id, signature=release.signature, retired=grant.retired_integrations
    )
    return _respond(request, grant, release.body, headers)


@settings_view
def all_settings(request: HttpRequest) -> HttpResponseBase:
    """Return the settings of all integrations of the token's system, as one document."""
    grant = settings_query.load_full_grant(_hash_token(request))
    if error_response := _check_grant(request, grant):
        return error_response
    assert grant is not None
    body = wire.build_document(
        grant.system, grant.environment, [(release.integration, release.body) for release in grant.releases]
    )
    etag = wire.compute_document_etag(grant.newest_number, body)
    return _respond(request, grant, body, wire.build_headers(etag, retired=grant.retired_integrations))


@settings_view
def stream(request: HttpRequest) -> HttpResponseBase:
    """Refuse to stream. Only the front does so, because here each stream would block a thread."""
    if error_response := _check_grant(request, settings_query.load_grant(_hash_token(request), "")):
        return error_response
    return problem_response(
        request, "not-ready", "Releases are followed through the front process.", headers={"Retry-After": "5"}
    )


def _hash_token(request: HttpRequest) -> str:
    return hashlib.sha256(parse_token(request.headers.get("Authorization", "")).encode(errors="replace")).hexdigest()


def _check_grant(request: HttpRequest, grant: Grant | None) -> HttpResponse | None:
    if grant is None or not grant.is_valid:
        return token_needed_response(request, access.INVALID_CREDENTIAL)
    if not grant.is_service:
        return problem_response(request, "not-allowed", access.NOT_A_SERVICE_MESSAGE, fix=access.NOT_A_SERVICE_FIX)
    return None


def _respond(request: HttpRequest, grant: Grant, body: bytes, headers: dict[str, str]) -> HttpResponseBase:
    etag = headers["ETag"]
    try:
        wait = access.parse_wait(request.GET)
    except access.BadQuery as error:
        return problem_response(request, "invalid", errors=[Problem(error.name, error.message, error.fix)])
    is_old = wait is not None and not wait.is_over(grant.newest_number, grant.counter)
    if is_old or is_unchanged(request.headers.get("If-None-Match"), etag):
        # Without this header, Django would add Content-Length: 0. In a 304 response, HTTP only allows the length of the
        # full body.
        length = {"Content-Length": str(len(body))}
        return respond_not_modified(grant, wire.drop_signature(headers) | length)
    return full_response(request, grant, body, "application/json", headers)


def full_response(
    request: HttpRequest, grant: Grant, body: bytes, content_type: str, headers: Mapping[str, str]
) -> TokenUseResponse:
    """Return the body, or only its length for HEAD. The use of the token is recorded after the response."""
    content = b"" if request.method == "HEAD" else body
    response = TokenUseResponse(
        content, content_type=content_type, headers={"Content-Length": str(len(body)), **headers}
    )
    response.grant = grant
    return response


def respond_not_modified(grant: Grant, headers: Mapping[str, str]) -> TokenUseResponse:
    """Return 304 Not Modified. The use of the token is recorded after the response."""
    response = TokenUseResponse(status=304, headers=dict(headers))
    del response.headers["Content-Type"]
    response.grant = grant
    return response
