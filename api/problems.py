"""Error responses as `application/problem+json` (RFC 9457). Each kind of problem has its own page."""

import functools
import json
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from http.client import responses
from typing import TYPE_CHECKING, Any

from django.conf import settings
from django.http import Http404, HttpRequest, HttpResponse
from django.http.response import HttpResponseBase
from django.views.decorators.csrf import csrf_exempt

if TYPE_CHECKING:
    from registry.design.record.findings import Problem

MEDIA_TYPE = "application/problem+json"
API_PATHS = ("/api/", "/spring/", "/ofrep/", "/v3/")


@dataclass(frozen=True, slots=True)
class ProblemKind:
    """A kind of problem: its status, its title and how to fix it."""

    status: int
    title: str
    fix: str


KINDS = {
    "malformed": ProblemKind(400, "Invalid request", "Correct the errors and send the request again."),
    "token-needed": ProblemKind(
        401, "A token is needed", "Send the header `Authorization: Bearer reg_…` with a valid token."
    ),
    "not-allowed": ProblemKind(403, "Not allowed", "Ask an administrator for permission."),
    "not-found": ProblemKind(404, "Not found", "Check the URL. Resources the token can't access are not found either."),
    "method-not-allowed": ProblemKind(405, "Method not allowed", "Use a method named in the Allow header."),
    "not-acceptable": ProblemKind(
        406, "Format not available", "Ask for application/json, or application/yaml where it is offered."
    ),
    "conflict": ProblemKind(409, "Not possible in the current state", "Read the current state and try again."),
    "stale": ProblemKind(
        412,
        "Changed in the meantime",
        "The problem holds `current_etag` and `current`, the document as it is now. Merge your change into it, and "
        "send that with `If-Match: <current_etag>`.",
    ),
    "too-large": ProblemKind(413, "Too large", "Send less; a design record has at most 2,000,000 bytes."),
    "unsupported-type": ProblemKind(
        415, "Unsupported media type", "Send application/json, or application/yaml where offered."
    ),
    "invalid": ProblemKind(422, "Validation failed", "Each entry of `errors` names a field and how to fix it."),
    "if-match-needed": ProblemKind(428, "ETag required", "GET it first, and send the ETag it came with as `If-Match`."),
    "too-many": ProblemKind(429, "Too many requests", "Wait as long as the Retry-After header says."),
    "unexpected": ProblemKind(
        500, "Internal error", "Try again. If it happens again, send the operator the X-Request-ID."
    ),
    "not-ready": ProblemKind(503, "Not ready", "Try again soon. The body names what is unavailable."),
}
BY_STATUS = {kind.status: name for name, kind in reversed(KINDS.items())}


class ApiError(Exception):
    """Raised by endpoints to refuse a request, with the name of a problem."""

    def __init__(self, name: str, detail: str = "", *, fix: str = "", errors: Iterable[Problem] = ()) -> None:
        super().__init__(detail)
        self.name = name
        self.detail = detail
        self.fix = fix
        self.errors = list(errors)


def read_only(view: Callable[..., HttpResponseBase]) -> Callable[..., HttpResponseBase]:
    """Restrict a view to GET and HEAD. Other methods get a 405 response, whatever the caller's permissions are."""

    @csrf_exempt
    @functools.wraps(view)
    def wrapper(request: HttpRequest, *args: Any, **kwargs: Any) -> HttpResponseBase:
        if request.method not in ("GET", "HEAD"):
            return problem_response(request, "method-not-allowed", headers={"Allow": "GET, HEAD"})
        return view(request, *args, **kwargs)

    return wrapper


def problem_response(
    request: HttpRequest,
    name: str,
    detail: str = "",
    *,
    fix: str = "",
    errors: Iterable[Problem] = (),
    headers: Mapping[str, str] | None = None,
    status: int | None = None,
    **extra: Any,
) -> HttpResponse:
    """Return a response that explains what went wrong and how to fix it."""
    text = build_body(name, request.path, detail, fix=fix, errors=errors, status=status, **extra)
    status_code = status or KINDS[name].status
    return HttpResponse(text, status=status_code, content_type=MEDIA_TYPE, headers=dict(headers or {}))


def build_body(
    name: str,
    path: str,
    detail: str = "",
    *,
    fix: str = "",
    errors: Iterable[Problem] = (),
    status: int | None = None,
    **more: Any,
) -> bytes:
    """Return the JSON body of a problem."""
    kind = KINDS[name]
    body: dict[str, Any] = {
        "type": f"/api/problems/{name}",
        "title": kind.title,
        "status": status or kind.status,
        "detail": detail or f"{kind.title}.",
        "fix": fix or kind.fix,
        "instance": path,
        **more,
    }
    if error_list := [_serialize_error(error) for error in errors]:
        body["errors"] = error_list
    # The input may contain lone surrogates, which can't be encoded: replace them.
    return json.dumps(body, ensure_ascii=False).encode(errors="replace")


def _serialize_error(error: Problem) -> dict[str, str]:
    return {"pointer": error.path, "detail": error.message, "fix": error.fix}


def token_needed_response(request: HttpRequest, detail: str = "This URL needs a token.") -> HttpResponse:
    """Return 401 with the WWW-Authenticate header. The response never repeats the token that was sent."""
    return problem_response(request, "token-needed", detail, headers={"WWW-Authenticate": 'Bearer realm="registry"'})


class ProblemMiddleware:
    """Converts error responses of Django below /api to problems, such as 404 for an unknown URL."""

    def __init__(self, get_response: Callable[[HttpRequest], HttpResponseBase]) -> None:
        self.get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponseBase:
        response = self.get_response(request)
        is_api_error = request.path.startswith("/api/") and response.status_code >= 400
        if (
            not is_api_error
            or response.get("Content-Type") == MEDIA_TYPE
            or (settings.DEBUG and response.status_code >= 500)
        ):
            return response
        status = response.status_code
        name = BY_STATUS.get(status) or ("unexpected" if status >= 500 else "malformed")
        headers = {header: response[header] for header in ("Allow", "Retry-After", "Vary") if header in response}
        converted = problem_response(request, name, _describe_status(response), headers=headers, status=status)
        converted.cookies = response.cookies
        return converted


def _describe_status(response: HttpResponseBase) -> str:
    return f"{response.reason_phrase}." if response.status_code in responses else ""


@csrf_exempt
def not_found(request: HttpRequest, rest: str) -> HttpResponse:
    """Return 404 for unknown URLs below /api, whatever the method is."""
    return problem_response(request, "not-found", "The API has no such URL.", fix="/api/docs/ lists all operations.")


@read_only
def problem_page(request: HttpRequest, name: str) -> HttpResponse:
    """Show the page that explains a kind of problem. `type` contains its URL."""
    if name not in KINDS:
        raise Http404
    kind = KINDS[name]
    return HttpResponse(f"{kind.title} ({kind.status})\n\n{kind.fix}\n", content_type="text/plain; charset=utf-8")
