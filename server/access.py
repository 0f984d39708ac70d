"""Middleware that applies the limits of external users and auditors to every route."""

from collections.abc import Iterator
from http import HTTPStatus
from typing import Any

from django.conf import settings
from django.http import HttpRequest, HttpResponse, StreamingHttpResponse
from django.http.response import HttpResponseBase
from rest_framework.permissions import SAFE_METHODS

from console.error_pages import render_error
from registry.access import permissions, scoping
from registry.models import Person
from registry.support.errors import NotAllowed
from server.middleware import GetResponse

PERSONAL_ROUTES = ("account/", "sign-in/", "sign-out/", "notices/", "lists/<plain:page>/")
"""The beginnings of the routes at which users change only their own account and preferences. Auditors may, too."""


class AccessMiddleware:
    """Handles users with a session. `api.auth` does the same for users with a token."""

    def __init__(self, get_response: GetResponse) -> None:
        self.get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponseBase:
        scope = scoping.Scope()
        with scope.activate():
            response = self.get_response(request)
        if scope.person and isinstance(response, StreamingHttpResponse):
            response.streaming_content = _stream_in_scope(scope, iter(response))
        return response

    def process_view(self, request: HttpRequest, *_: Any) -> HttpResponse | None:
        if settings.SESSION_COOKIE_NAME not in request.COOKIES or not isinstance(request.user, Person):
            return None
        scoping.admit(request.user)
        assert request.resolver_match is not None
        if request.method in SAFE_METHODS or request.resolver_match.route.startswith(PERSONAL_ROUTES):
            return None
        try:
            permissions.require_changer(request.user)
        except NotAllowed as error:
            return render_error(request, HTTPStatus.FORBIDDEN, error)
        return None


def _stream_in_scope(scope: scoping.Scope, chunks: Iterator[bytes]) -> Iterator[bytes]:
    """Apply the scope to a download, whose rows are read after the view has returned."""
    while True:
        with scope.activate():
            chunk = next(chunks, None)
        if chunk is None:
            return
        yield chunk
