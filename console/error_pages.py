"""Error pages that explain what happened and what to do next."""

import sys
from collections.abc import Callable, Mapping
from http import HTTPStatus

from django.core.exceptions import RequestDataTooBig, TooManyFieldsSent
from django.db import InterfaceError, OperationalError
from django.http import HttpRequest, HttpResponse
from django.http.response import HttpResponseBase
from django.shortcuts import render
from django.template import loader
from django.views.defaults import server_error

from console.requests import PageRequest
from registry.design.record.findings import Problem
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


def handle_bad_request(request: PageRequest, exception: Exception) -> HttpResponse:
    """Answer a form or an address that cannot be parsed."""
    if not isinstance(exception, RequestDataTooBig | TooManyFieldsSent):
        return render(request, "400.html", status=HTTPStatus.BAD_REQUEST)
    status = HTTPStatus.REQUEST_ENTITY_TOO_LARGE
    if request.htmx:
        return HttpResponse(TOO_LARGE.message, status=status, content_type="text/plain")
    return render(request, "400.html", {"refusal": TOO_LARGE}, status=status)


def handle_server_error(request: PageRequest) -> HttpResponse:
    """Answer an unexpected error. The status is 503 while the database is unavailable, so that clients retry."""
    if not is_database_unavailable(sys.exc_info()[1]):
        return server_error(request)
    page = loader.render_to_string("503.html")
    return HttpResponse(page, status=HTTPStatus.SERVICE_UNAVAILABLE, headers={"Retry-After": "5"})


def is_database_unavailable(error: BaseException | None) -> bool:
    """Whether the connection to the database failed or was closed. Errors in a statement do not count."""
    if not isinstance(error, OperationalError | InterfaceError):
        return False
    state = getattr(error.__cause__, "sqlstate", None)
    return state is None or state.startswith(("08", "57P"))


def list_problems(error: DomainError) -> list[Problem]:
    """Return an error's problems by field, or the error itself as a problem without a field."""
    return error.problems if isinstance(error, Invalid) else [Problem("", error.message, error.fix)]


def describe_error(error: DomainError, labels: Mapping[str, str]) -> list[str]:
    """Describe an error in sentences, using the page's labels for the fields."""
    if not isinstance(error, Invalid):
        return [f"{error.message} {error.fix}".strip()]
    return [
        f"“{labels.get(problem.path, problem.path)}” {problem.message}. {problem.fix}".strip()
        for problem in error.problems
    ]


def get_status(error: DomainError) -> HTTPStatus:
    """Return the HTTP status for an error."""
    return next(code for kind, code in STATUSES if isinstance(error, kind))


class DomainErrorMiddleware:
    """Middleware that shows an error page when a console view raises DomainError."""

    def __init__(self, get_response: Callable[[HttpRequest], HttpResponseBase]) -> None:
        self.get_response = get_response

    def __call__(self, request: PageRequest) -> HttpResponseBase:
        return self.get_response(request)

    def process_exception(self, request: PageRequest, exception: Exception) -> HttpResponse | None:
        if not isinstance(exception, DomainError):
            return None
        status = get_status(exception)
        return render(request, f"{status}.html", {"refusal": exception}, status=status)
