"""Authentication and responses for services that read their settings in the format of another protocol."""

import base64
import binascii
import hashlib
import json
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from django.http import HttpRequest, HttpResponse

from api.bearer import parse_token
from api.etags import is_unchanged
from api.releases import access, signed_settings
from registry.delivery import settings_query, wire
from registry.delivery.settings_query import Grant, ServedRelease

NOT_A_SERVICE_MESSAGE = "A personal token can't read live settings. Ask an administrator for a service token."
MAX_BODY_SIZE = 200_000


@dataclass(frozen=True, slots=True)
class AccessError(Exception):
    """Raised when a client may not read any settings."""

    status: int
    detail: str


def hash_request_token(request: HttpRequest, *headers: str) -> str:
    """Return the digest of the token in `Authorization` or in one of these headers, or "" if there is none."""
    tokens = [
        _parse_authorization(request.headers.get("Authorization", "")),
        *(request.headers.get(name, "") for name in headers),
    ]
    return hash_token(next((token.strip() for token in tokens if token.strip()), ""))


def hash_token(token: str) -> str:
    return hashlib.sha256(token.encode(errors="replace")).hexdigest() if token else ""


def load_grant(token_digest: str) -> Grant:
    """Return the releases that this token may read: those of its system's integrations. Uses one SQL statement."""
    grant = settings_query.load_full_grant(token_digest) if token_digest else None
    if grant is None or not grant.is_valid:
        raise AccessError(401, access.INVALID_CREDENTIAL if token_digest else access.MISSING_CREDENTIAL)
    if not grant.is_service:
        raise AccessError(403, NOT_A_SERVICE_MESSAGE)
    return grant


def parse_settings(release: ServedRelease) -> dict[str, Any]:
    """Parse the body of a release. Clients of other protocols don't take part in rollouts."""
    settings: dict[str, Any] = json.loads(release.body)
    settings.pop("rollout", None)
    return settings


def parse_body(request: HttpRequest) -> dict[str, Any]:
    """Return the JSON object in the request body. Raise ValueError with a description of the problem."""
    length = request.headers.get("Content-Length", "0")
    if length.isdigit() and int(length) > MAX_BODY_SIZE:
        raise ValueError(f"the body has more than {MAX_BODY_SIZE:,} bytes")
    if not request.body.strip():
        return {}
    try:
        body = json.loads(request.body)
    except ValueError, RecursionError:
        raise ValueError("the body is not JSON") from None
    if not isinstance(body, dict):
        raise ValueError("the body is not an object")
    return body


def respond(
    request: HttpRequest,
    grant: Grant,
    body: bytes,
    content_type: str,
    tag: str = "",
    headers: Mapping[str, str] | None = None,
) -> HttpResponse:
    """Return the body with its ETag, or 304 if the client has it. The grant has the releases that the body is about.

    The use of the token is recorded after the response.
    """
    tag = tag or wire.compute_document_etag(grant.newest_number, body)
    response_headers = {**wire.build_headers(tag, retired=grant.retired_integrations), **(headers or {})}
    if is_unchanged(request.headers.get("If-None-Match"), tag):
        return signed_settings.respond_not_modified(grant, response_headers)
    return signed_settings.full_response(request, grant, body, content_type, response_headers)


def refuse(status: int, body: dict[str, Any], vary: str, headers: Mapping[str, str] | None = None) -> HttpResponse:
    all_headers = {**access.ERROR_HEADERS, "Vary": vary, **(headers or {})}
    return HttpResponse(dump_json(body), status=status, content_type="application/json", headers=all_headers)


def dump_json(value: Any) -> bytes:
    """Return compact JSON in UTF-8."""
    return json.dumps(value, ensure_ascii=False, separators=(",", ":")).encode(errors="replace")


def _parse_authorization(header: str) -> str:
    """Return the token of a Bearer header, or the password of a Basic header."""
    if token := parse_token(header):
        return token
    scheme, _, encoded = header.strip().partition(" ")
    if scheme.lower() != "basic":
        return ""
    try:
        return base64.b64decode(encoded.strip(), validate=True).decode().partition(":")[2]
    except binascii.Error, ValueError:
        # No token is "?", so an unreadable header is refused as a wrong token, and not as a missing one.
        return "?"
