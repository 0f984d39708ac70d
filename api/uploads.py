"""Reads the body of a request that is a file."""

from django.http import HttpRequest
from rest_framework.request import Request

from api import bodies
from api.openapi_decorators import ANY_FILE
from api.problems import ApiError
from registry.importers import MAX_FILE_SIZE

FORM_TYPES = ("multipart/form-data", "application/x-www-form-urlencoded", "")
"""Content types of forms, whose body isn't the file itself."""


def read_file(request: Request) -> bytes:
    """Return the file in the body, which may be larger than other bodies."""
    http_request: HttpRequest = request._request
    if http_request.content_type in FORM_TYPES:
        raise ApiError("unsupported-type", fix=f"Send the file itself, as {ANY_FILE} or application/yaml.")
    return bodies.read_content(http_request, MAX_FILE_SIZE)
