"""Begins and requires a session, and keeps the theme cookie."""

import functools
from collections.abc import Callable
from http import HTTPStatus
from typing import Any
from urllib.parse import urlsplit

from django.conf import settings
from django.contrib import auth
from django.contrib.auth.decorators import login_required
from django.contrib.auth.views import redirect_to_login
from django.db import transaction
from django.http import HttpResponse, HttpResponseRedirect
from django.http.response import HttpResponseBase
from django.middleware.csrf import REASON_BAD_ORIGIN
from django.urls import reverse
from django.utils.http import url_has_allowed_host_and_scheme
from django.views.decorators.http import require_POST

from console.error_pages import EXPIRED_FORM, render_error
from console.forms.action_forms import ActionForm, TextField
from console.requests import PageRequest
from registry.accounts import sessions
from registry.models import Person
from registry.support.errors import DomainError

YEAR_SECONDS = 365 * 24 * 60 * 60


class NextPageForm(ActionForm):
    next = TextField()


class ThemeForm(ActionForm):
    theme = TextField()


@transaction.atomic
def begin(request: PageRequest, person: Person, method: str) -> None:
    """Sign a user in who has passed all checks. Nothing of the browser's earlier session is kept."""
    request.session.flush()
    auth.login(request, person)
    assert request.session.session_key is not None
    user_agent = request.headers.get("User-Agent", "")
    sessions.record_sign_in(by=person, session_key=request.session.session_key, method=method, user_agent=user_agent)


def get_next_page(request: PageRequest, *, default: str = "home") -> str:
    """Return the address in the parameter `next`, if it belongs to this site."""
    requested_url = NextPageForm.read(request)["next"] or request.GET.get("next", "")
    is_ours = url_has_allowed_host_and_scheme(requested_url, {request.get_host()}, require_https=request.is_secure())
    return requested_url if is_ours else reverse(default)


def get_origin(request: PageRequest) -> str:
    """Return the origin at which the browser has opened the registry."""
    return f"{request.scheme}://{request.get_host()}"


def require_sign_in(view: Callable[..., HttpResponseBase]) -> Callable[..., HttpResponseBase]:
    """Show the view to signed-in users. Redirect others to the sign-in page, and answer scripts with a 401.

    After signing in, a user who had sent a form returns to the page with that form.
    """
    protected = login_required(view)

    @functools.wraps(view)
    def wrapper(request: PageRequest, *args: Any, **kwargs: Any) -> HttpResponseBase:
        if request.htmx and not request.user.is_authenticated:
            return HttpResponse("Sign in first.", status=HTTPStatus.UNAUTHORIZED, content_type="text/plain")
        if request.method not in ("GET", "HEAD") and not request.user.is_authenticated:
            return redirect_to_login(get_form_page(request))
        return protected(request, *args, **kwargs)

    return wrapper


def get_form_page(request: PageRequest) -> str:
    """Return the address of the page that a form was sent from, or the home page if the browser does not send it."""
    sent_from = request.headers.get("Referer", "")
    is_ours = url_has_allowed_host_and_scheme(sent_from, {request.get_host()}, require_https=request.is_secure())
    if not is_ours or not urlsplit(sent_from).netloc:
        return reverse("home")
    return urlsplit(sent_from)._replace(scheme="", netloc="", fragment="").geturl() or reverse("home")


def handle_csrf_failure(request: PageRequest, reason: str = "") -> HttpResponse:
    """Answer a form without a valid CSRF token. If the session has ended, ask the user to sign in and return to the
    page. A client of the API would follow that redirect, and take the sign-in page for a success.
    """
    origin = request.headers.get("Origin", "")
    if reason == REASON_BAD_ORIGIN % origin and not request.path.startswith("/api/"):
        refusal = DomainError(
            f"The form came from “{origin[:200]}”, but the registry sees itself at {request.build_absolute_uri('/')}.",
            "If you used the registry's own page, its operator has to correct the proxy or CSRF_TRUSTED_ORIGINS.",
        )
        return render_error(request, HTTPStatus.FORBIDDEN, refusal, title="This form came from another address")
    if request.user.is_authenticated or request.path == reverse("sign-in") or request.path.startswith("/api/"):
        return render_error(request, HTTPStatus.FORBIDDEN, EXPIRED_FORM, title="This form has expired")
    return redirect_to_login(get_form_page(request))


@require_POST
def theme(request: PageRequest) -> HttpResponse:
    """Store the chosen theme in a cookie, so that the server can render pages in that theme from the start."""
    response = HttpResponseRedirect(get_next_page(request))
    theme_name = ThemeForm.read(request)["theme"]
    if theme_name in {"light", "dark"}:
        response.set_cookie(
            "theme",
            theme_name,
            max_age=YEAR_SECONDS,
            samesite="Lax",
            httponly=True,
            secure=settings.SESSION_COOKIE_SECURE,
        )
    else:
        response.delete_cookie("theme", samesite="Lax")
    return response


def get_provider_name() -> str:
    """Return the name of the identity provider, or "" without single sign-on."""
    return settings.OIDC_NAME if settings.OIDC_ISSUER else ""
