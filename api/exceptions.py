"""Converts exceptions of the domain and of the frameworks to problem responses."""

from typing import Any

from django.core.exceptions import PermissionDenied, RequestDataTooBig, SuspiciousOperation
from django.http import Http404, HttpRequest, HttpResponse
from rest_framework import exceptions
from rest_framework.views import set_rollback

from api.auth import IsPerson
from api.problems import BY_STATUS, ApiError, problem_response, token_needed_response
from registry.design.record.findings import InvalidRecord
from registry.support import errors, lost_races

DJANGO_PROBLEMS: dict[type[Exception], str] = {
    Http404: "not-found",
    PermissionDenied: "not-allowed",
    RequestDataTooBig: "too-large",
    SuspiciousOperation: "malformed",
}


def handler(error: Exception, context: dict[str, Any]) -> HttpResponse | None:
    """Return the problem response for an exception, or None if the exception is unexpected."""
    set_rollback()
    request = context["request"]._request
    return _convert_domain_error(request, lost_races.explain(error)) or _convert_framework_error(request, error)


def _convert_domain_error(request: HttpRequest, error: Exception) -> HttpResponse | None:
    match error:
        case ApiError():
            return problem_response(request, error.name, error.detail, fix=error.fix, errors=error.errors)
        case errors.Invalid():
            return problem_response(request, "invalid", error.message, fix=error.fix, errors=error.problems)
        case InvalidRecord():
            return problem_response(request, "invalid", "Not a design record.", errors=error.problems)
        case errors.NotAllowed():
            return problem_response(request, "not-allowed", error.message, fix=error.fix)
        case errors.Stale():
            return problem_response(
                request,
                "stale",
                error.message,
                fix=error.fix,
                headers={"ETag": error.current_etag},
                current_etag=error.current_etag,
                current=error.current_document,
            )
        case errors.DomainError():
            return problem_response(request, "conflict", error.message, fix=error.fix)
    return None


def _convert_framework_error(request: HttpRequest, error: Exception) -> HttpResponse | None:
    match error:
        case exceptions.NotAuthenticated():
            return token_needed_response(request)
        case exceptions.AuthenticationFailed():
            return token_needed_response(request, str(error.detail))
        case exceptions.PermissionDenied() if error.get_codes() == IsPerson.code:
            return problem_response(request, "not-allowed", IsPerson.message, fix=IsPerson.fix)
        case exceptions.Throttled():
            return problem_response(
                request, "too-many", headers={"Retry-After": str(int(getattr(error, "wait", None) or 1))}
            )
        case exceptions.APIException() if error.status_code in BY_STATUS:
            return problem_response(request, BY_STATUS[error.status_code], str(error.detail))
    for kind, name in DJANGO_PROBLEMS.items():
        if isinstance(error, kind):
            return problem_response(request, name)
    return None
