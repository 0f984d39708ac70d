"""Live settings: returns the exact bytes of the current release, as they were signed. Uses one SQL statement and plain
Django views.

The front (server/front) returns the same responses from memory. It falls back to these views, which also serve
installations without a front.
"""

import hashlib
from collections.abc import Callable, Mapping
from functools import wraps

from django.http import HttpRequest, HttpResponse
from django.http.response import HttpResponseBase
from django.views.decorators.csrf import csrf_exempt

from api.bearer import presented
from api.etags import unchanged
from api.live import access
from api.problems import problem, token_needed
from registry.live import settings_query, wire
from registry.live.settings_query import Grant
from registry.record.findings import Problem

View = Callable[..., HttpResponseBase]


class NotedAfterwards(HttpResponse):
    """A response that records the use of the token after it was sent."""

    grant: Grant | None = None

    def close(self) -> None:
        if self.grant and self.grant.use_is_due:
            settings_query.note_use(self.grant)
        super().close()


def reading(view: View) -> View:
    """Restrict a view to GET and HEAD, and prevent that its responses are cached for other tokens."""

    @csrf_exempt
    @wraps(view)
    def guarded(request: HttpRequest, **place: str) -> HttpResponseBase:
        if request.method not in ("GET", "HEAD"):
            return problem(request, "method-not-allowed", headers={"Allow": "GET, HEAD"})
        response = view(request, **place) if "Authorization" in request.headers else token_needed(request)
        for name, value in access.REFUSED_WITH.items():
            response.headers.setdefault(name, value)
        return response

    return guarded


@reading
def one(request: HttpRequest, slug: str) -> HttpResponseBase:
    """Return the settings of one integration in the token's environment."""
    grant = settings_query.load_grant(_digest(request), slug)
    if refused := _refused(request, grant):
        return refused
    assert grant is not None
    if not grant.releases:
        return problem(request, "not-found", access.NOT_SERVED)
    [release] = grant.releases
    headers = wire.build_headers(release.etag, key_id=release.key_id, signature=release.signature)
    return _answer(request, grant, release.body, headers, release.number)


@reading
def every(request: HttpRequest) -> HttpResponseBase:
    """Return the settings of all integrations of the token's system, as one document."""
    grant = settings_query.load_full_grant(_digest(request))
    if refused := _refused(request, grant):
        return refused
    assert grant is not None
    body = wire.build_document(
        grant.system, grant.environment, [(each.integration, each.body) for each in grant.releases]
    )
    newest = max((each.number for each in grant.releases), default=0)
    return _answer(request, grant, body, wire.build_headers(wire.compute_document_etag(newest, body)), newest)


@reading
def stream(request: HttpRequest) -> HttpResponseBase:
    """Refuse to stream. Only the front does so, because here each stream would block a thread."""
    if refused := _refused(request, settings_query.load_grant(_digest(request), "")):
        return refused
    return problem(
        request, "not-ready", "Releases are followed through the front process.", headers={"Retry-After": "5"}
    )


def _digest(request: HttpRequest) -> str:
    return hashlib.sha256(presented(request.headers.get("Authorization", "")).encode(errors="replace")).hexdigest()


def _refused(request: HttpRequest, grant: Grant | None) -> HttpResponse | None:
    if grant is None or not grant.is_valid:
        return token_needed(request, access.OPENS_NOTHING)
    if not grant.is_service:
        return problem(request, "not-allowed", access.PERSONAL, fix=access.PERSONAL_FIX)
    return None


def _answer(request: HttpRequest, grant: Grant, body: bytes, headers: dict[str, str], newest: int) -> HttpResponseBase:
    etag = headers["ETag"]
    try:
        wait = access.wait_of(request.META.get("QUERY_STRING", ""))
    except access.BadQuery as bad:
        return problem(request, "invalid", errors=[Problem(bad.name, bad.message, bad.fix)])
    is_old = wait is not None and not wait.is_over(newest, grant.counter)
    if is_old or unchanged(request.headers.get("If-None-Match"), etag):
        # Without this header, Django would add Content-Length: 0. In a 304 response, HTTP only allows the length of the
        # full body.
        length = {"Content-Length": str(len(body))}
        return held(grant, {**wire.build_not_modified_headers(etag), **length})
    return whole(request, grant, body, "application/json", headers)


def whole(
    request: HttpRequest, grant: Grant, body: bytes, content_type: str, headers: Mapping[str, str]
) -> NotedAfterwards:
    """Return the body, or only its length for HEAD. The use of the token is recorded after the response."""
    sent = b"" if request.method == "HEAD" else body
    response = NotedAfterwards(sent, content_type=content_type, headers={"Content-Length": str(len(body)), **headers})
    response.grant = grant
    return response


def held(grant: Grant, headers: Mapping[str, str]) -> NotedAfterwards:
    """Return 304 Not Modified. The use of the token is recorded after the response."""
    response = NotedAfterwards(status=304, headers=dict(headers))
    del response.headers["Content-Type"]
    response.grant = grant
    return response
