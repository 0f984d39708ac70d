"""Error pages that explain what happened and what to do next."""

import shutil
import sys
from collections.abc import Callable, Mapping
from contextlib import suppress
from http import HTTPStatus

from django.conf import settings
from django.core.exceptions import RequestDataTooBig, TooManyFieldsSent
from django.db import InterfaceError, OperationalError
from django.http import HttpRequest, HttpResponse, HttpResponseServerError
from django.http.response import HttpResponseBase
from django.shortcuts import render
from django.template import loader
from django.views.decorators.csrf import requires_csrf_token
from psycopg.errors import DiskFull

from console.forms.form_pages import Link
from console.requests import PageRequest
from registry.design.record.findings import Problem
from registry.support import lost_races
from registry.support.errors import Conflict, DomainError, Invalid, NotAllowed

STATUSES: tuple[tuple[type[DomainError], HTTPStatus], ...] = (
    (NotAllowed, HTTPStatus.FORBIDDEN),
    (Invalid, HTTPStatus.BAD_REQUEST),
    (Conflict, HTTPStatus.CONFLICT),
    (DomainError, HTTPStatus.BAD_REQUEST),
)

TOO_LARGE = DomainError(
    "The form is larger than the limit of 2 MB.",
    "Go back and remove long examples.",
)
EXPIRED_FORM = DomainError(
    "The page was open too long, or you signed in again in another tab. Nothing was changed.",
    "Go back, reload the page and submit the form again.",
)
TEXTS = {
    HTTPStatus.BAD_REQUEST: (
        "Invalid request",
        "The URL or the form has an invalid value.",
        "Go back, check what was typed, and try again.",
    ),
    HTTPStatus.FORBIDDEN: (
        "You don't have permission",
        "Your account doesn't have permission for this.",
        "Ask an administrator if you need access.",
    ),
    HTTPStatus.NOT_FOUND: ("Page not found", "It may have been moved or renamed.", "Check the URL."),
    HTTPStatus.CONFLICT: (
        "This isn't possible right now",
        "Something has changed.",
        "Reload the page to see what changed, then try again.",
    ),
}
"""The title of each error page, and its message and fix if the refusal has none."""
TRY_AGAIN = "Try again. If it happens again, send the support team the time and the URL of this page."
FULL_BELOW_BYTES = 16 * 1024 * 1024
"""PostgreSQL writes its log of changes in files of this size, and stops if it can't."""


def render_error(
    request: HttpRequest, status: HTTPStatus, refusal: DomainError | None = None, *, title: str = ""
) -> HttpResponse:
    usual_title, message, fix = TEXTS.get(status, TEXTS[HTTPStatus.BAD_REQUEST])
    links = {
        HTTPStatus.BAD_REQUEST: Link("Reload the page", request.path),
        HTTPStatus.CONFLICT: Link("Show the current state", request.headers.get("Referer", request.path)),
    }
    context = {
        "title": title or usual_title,
        "message": refusal.message if refusal else message,
        "fix": (refusal and refusal.fix) or fix,
        "link": links.get(status),
    }
    return render(request, "error.html", context, status=status)


def handle_bad_request(request: PageRequest, exception: Exception) -> HttpResponse:
    """Answer a form or an address that cannot be parsed."""
    if not isinstance(exception, RequestDataTooBig | TooManyFieldsSent):
        return render_error(request, HTTPStatus.BAD_REQUEST)
    status = HTTPStatus.REQUEST_ENTITY_TOO_LARGE
    if request.htmx:
        return HttpResponse(TOO_LARGE.message, status=status, content_type="text/plain")
    return render_error(request, status, TOO_LARGE)


@requires_csrf_token
def handle_forbidden(request: HttpRequest, exception: Exception) -> HttpResponse:
    return render_error(request, HTTPStatus.FORBIDDEN)


@requires_csrf_token
def handle_not_found(request: HttpRequest, exception: Exception) -> HttpResponse:
    return render_error(request, HTTPStatus.NOT_FOUND)


def handle_server_error(request: PageRequest) -> HttpResponse:
    """Answer an unexpected error. The status is 503 while the database is unavailable, so that clients retry."""
    error = sys.exc_info()[1]
    full_disk = _describe_full_disk(error)
    if full_disk:
        message = f"{full_disk}. Tell the people who run the registry."
    elif is_database_unavailable(error):
        message = "The database is not responding. Try again in a minute."
    else:
        return HttpResponseServerError(_render_server_error(request, "Something went wrong on our side", TRY_AGAIN))
    message += " Services keep their live settings."
    page = _render_server_error(request, "The registry is temporarily unavailable", message)
    # The API answers with the reason in place of the page.
    return HttpResponse(page, status=HTTPStatus.SERVICE_UNAVAILABLE, reason=full_disk, headers={"Retry-After": "5"})


def _render_server_error(request: HttpRequest, title: str, message: str) -> str:
    # A GET can be the page after a form that was saved.
    if request.method != "GET":
        message += " Your changes may not have been saved. Your text is still in the form if you go back."
    return loader.render_to_string("server_error.html", {"title": title, "message": message})


def _describe_full_disk(error: BaseException | None) -> str | None:
    if error and isinstance(error.__cause__, DiskFull):
        return "The database's disk is full"
    with suppress(OSError):
        if is_database_unavailable(error) and shutil.disk_usage(settings.STATE_DIR).free < FULL_BELOW_BYTES:
            return "The database is not responding, and the registry's disk is full"
    return None


def is_database_unavailable(error: BaseException | None) -> bool:
    """Whether the connection to the database failed or was closed. Errors in a statement do not count."""
    if not isinstance(error, OperationalError | InterfaceError):
        return False
    state = getattr(error.__cause__, "sqlstate", None)
    # In PostgreSQL, 08 is a failed connection, and 57P a server that is stopping or starting.
    return state is None or state.startswith(("08", "57P"))


def list_problems(error: DomainError) -> list[Problem]:
    """Return an error's problems by field, or the error itself as a problem without a field."""
    return error.problems if isinstance(error, Invalid) else [Problem("", error.message, error.fix)]


def describe_error(error: DomainError, labels: Mapping[str, str]) -> list[str]:
    """Describe an error in sentences, using the page's labels for the fields."""
    if not isinstance(error, Invalid):
        return [f"{error.message} {error.fix}".strip()]
    return [_describe_problem(problem, labels.get(problem.path, problem.path)) for problem in error.problems]


def _describe_problem(problem: Problem, label: str) -> str:
    subject = "" if problem.message.startswith(label) else f"“{label}” "
    return f"{subject}{problem.message.removesuffix('.')}. {problem.fix}".strip()


def get_status(error: DomainError) -> HTTPStatus:
    return next(code for kind, code in STATUSES if isinstance(error, kind))


class DomainErrorMiddleware:
    """Middleware that shows an error page when a console view raises DomainError."""

    def __init__(self, get_response: Callable[[HttpRequest], HttpResponseBase]) -> None:
        self.get_response = get_response

    def __call__(self, request: PageRequest) -> HttpResponseBase:
        return self.get_response(request)

    def process_exception(self, request: PageRequest, exception: Exception) -> HttpResponse | None:
        exception = lost_races.explain(exception)
        if not isinstance(exception, DomainError):
            return None
        return render_error(request, get_status(exception), exception)
