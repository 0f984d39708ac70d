"""Leads a program that has come to the wrong URL to the right one."""

from collections.abc import Callable

from django.conf import settings
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.http.response import HttpResponseBase
from django.shortcuts import redirect
from django.urls import Resolver404, resolve, reverse
from django.utils.encoding import escape_uri_path, iri_to_uri
from django.views.decorators.vary import vary_on_headers

from api.bearer import parse_token
from api.problems import API_PATHS, problem_response, read_only
from api.releases.access import CHALLENGE

LINKS = {
    "documentation": "api-docs",
    "openapi": "api-schema",
    "settings": "api-settings-all",
    "me": "api-me",
    "integrations": "api-integrations",
    "served_settings": "api-served-settings",
    "audit_events": "api-audit-events",
}
CATCH_ALL_ROUTES = ("api-nothing", "spring-nothing")


@read_only
@vary_on_headers("Accept")
def index(request: HttpRequest) -> HttpResponse:
    """Send a browser to the documentation, and give a program its address."""
    if "text/html" in request.headers.get("Accept", ""):
        return redirect("api-docs")
    return JsonResponse({name: reverse(route) for name, route in LINKS.items()}, json_dumps_params={"indent": 2})


class DirectionsMiddleware:
    def __init__(self, get_response: Callable[[HttpRequest], HttpResponseBase]) -> None:
        self.get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponseBase:
        response = self.get_response(request)
        if response.status_code == 404 and request.path.startswith(API_PATHS):
            return _correct_slash(request) or response
        if response.status_code == 302 and _sends_token_to_sign_in(request, response):
            return _refuse_token(request)
        return response


def _correct_slash(request: HttpRequest) -> HttpResponse | None:
    """Point to the same URL with or without its last slash, if that has a route. Otherwise return None."""
    has_slash = request.path.endswith("/")
    path = request.path.rstrip("/") if has_slash else f"{request.path}/"
    if not _has_route(path) or (not has_slash and _has_route(request.path)):
        return None
    url = escape_uri_path(path)
    if query := request.META.get("QUERY_STRING"):
        url += f"?{iri_to_uri(query)}"
    if not has_slash and "text/html" in request.headers.get("Accept", ""):
        return redirect(url)
    detail = "This URL must not end with a slash." if has_slash else "This URL has to end with a slash."
    return problem_response(request, "not-found", detail, fix=f"Use {url}")


def _has_route(path: str) -> bool:
    try:
        return resolve(path).url_name not in CATCH_ALL_ROUTES
    except Resolver404:
        return False


def _sends_token_to_sign_in(request: HttpRequest, response: HttpResponseBase) -> bool:
    """Return whether a request with a token of the registry was redirected to the sign-in page.

    A proxy for single sign-on may add a token of its own to a browser's requests, which still has to sign in.
    """
    if not parse_token(request.headers.get("Authorization", "")).startswith("reg_"):
        return False
    return response["Location"].partition("?")[0] in (reverse(settings.LOGIN_URL), "/admin/login/")


def _refuse_token(request: HttpRequest) -> HttpResponse:
    fix = f"Use the API under /api/v1/, which {reverse('api-docs')} describes."
    if request.path.startswith("/trail/"):
        fix += f" The audit log is at {reverse('api-audit-events')}."
    detail = "This is a page of the console, which takes no tokens."
    return problem_response(request, "token-needed", detail, fix=fix, headers=CHALLENGE)
