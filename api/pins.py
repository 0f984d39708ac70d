"""Cuts the answers for a token that is pinned to a release (ADR 54).

A release is here one of the registry itself, such as 0.7.0. To cut is to remove the fields that it didn't have.
"""

import json
import re

from django.http import HttpResponse
from rest_framework.request import Request
from rest_framework.response import Response

from api import problems
from registry.models import Token
from registry.support import released_api

SDK_AGENT = "integration-registry-sdk-"
"""The command line and the SDKs of every release send this. They pass on the fields that they don't know."""
PATH_PARAMETER = re.compile(r"<(?:\w+:)?(\w+)>")


def get_pinned_release(request: Request) -> str:
    """Return the release whose fields this request knows, or "" if it knows all."""
    # `request.auth` would try again to authenticate a request that was refused before that.
    token = getattr(request._request, "auth", None)
    if not isinstance(token, Token) or request.headers.get("User-Agent", "").startswith(SDK_AGENT):
        return ""
    return token.pinned_release


def mark_etag(etag: str, release: str) -> str:
    """Return the ETag of a record that was cut to this release, so that its save keeps the other fields."""
    return f'{etag[:-1]}-{release}"' if release else etag


def cut_answer(request: Request, response: HttpResponse) -> None:
    """Remove the fields that the token's release didn't have from the response. Files, such as exports, stay whole."""
    release = get_pinned_release(request)
    api = released_api.load(release)
    if api is None:
        return
    if isinstance(response, Response):
        assert request.resolver_match and request.method
        path = "/" + PATH_PARAMETER.sub(r"{\1}", request.resolver_match.route)
        method = request.method.lower().replace("head", "get")
        schema = api.find_answer_schema(method, path, response.status_code, "application/json")
        response.data = api.cut(response.data, schema)
    elif response.get("Content-Type") == problems.MEDIA_TYPE:
        problem = api.cut(json.loads(response.content), api.components["Problem"])
        if "current" in problem:
            visible = released_api.cut_record(problem["current"], release)
            if visible != problem["current"]:
                problem["current"] = visible
                problem["current_etag"] = response["ETag"] = mark_etag(problem["current_etag"], release)
        response.content = json.dumps(problem, ensure_ascii=False)
