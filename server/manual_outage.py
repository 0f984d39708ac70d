"""Middleware that keeps the manual readable while the database is down, when operators need it most."""

from django.conf import settings
from django.contrib.auth import get_user
from django.contrib.auth.models import AnonymousUser
from django.contrib.sessions.backends.db import SessionStore
from django.db import Error
from django.http import HttpRequest
from django.http.response import HttpResponseBase
from django.urls import reverse

from console.error_pages import is_database_unavailable
from server.middleware import GetResponse


class ManualOutageMiddleware:
    """Shows the manual as to a visitor if the reader's session can't be loaded."""

    def __init__(self, get_response: GetResponse) -> None:
        self.get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponseBase:
        if settings.SESSION_COOKIE_NAME in request.COOKIES and request.path.startswith(reverse("manual")):
            try:
                request.user = get_user(request)
            except Error as error:
                if not is_database_unavailable(error):
                    raise
                # Django would tell the browser to delete the cookie of an empty session, which signs the reader out.
                del request.COOKIES[settings.SESSION_COOKIE_NAME]
                request.session, request.user = SessionStore(), AnonymousUser()
        return self.get_response(request)
