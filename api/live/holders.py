"""Authentication and responses for services that read their settings in the format of another protocol."""

import base64
import binascii
import hashlib
import json
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from django.http import HttpRequest, HttpResponse

from api.bearer import presented
from api.etags import unchanged
from api.live import access, signed_settings
from registry.live import settings_query, wire
from registry.live.settings_query import Grant, ServedRelease

PERSONAL = "A personal token can't read live settings. Ask an administrator for a service token."
MAX_QUESTION_SIZE = 200_000


@dataclass(frozen=True, slots=True)
class NotHeard(Exception):
    """Raised when a client may not read any settings."""

    status: int
    detail: str


def digest(request: HttpRequest, *headers: str) -> str:
    """Return the digest of the token in `Authorization` or in one of these headers, or "" if there is none."""
    tokens = [
        _authorization(request.headers.get("Authorization", "")),
        *(request.headers.get(name, "") for name in headers),
    ]
    return digest_of(next((each.strip() for each in tokens if each.strip()), ""))


def digest_of(token: str) -> str:
    return hashlib.sha256(token.encode(errors="replace")).hexdigest() if token else ""


def grant(presented_digest: str) -> Grant:
    """Return the releases that this token may read: those of its system's integrations. Uses one SQL statement."""
    found = settings_query.load_full_grant(presented_digest) if presented_digest else None
    if found is None or not found.is_valid:
        raise NotHeard(401, access.OPENS_NOTHING if presented_digest else access.NOTHING_SENT)
    if not found.is_service:
        raise NotHeard(403, PERSONAL)
    return found


def settings(release: ServedRelease) -> dict[str, Any]:
    """Parse the body of a release. Clients of other protocols don't take part in rollouts."""
    read: dict[str, Any] = json.loads(release.body)
    read.pop("rollout", None)
    return read


def newest(found: Grant) -> int:
    """Return the highest release number in the grant, or 0 if there are no releases."""
    return max((each.number for each in found.releases), default=0)


def question(request: HttpRequest) -> dict[str, Any]:
    """Return the JSON object in the request body. Raise ValueError with a description of the problem."""
    length = request.headers.get("Content-Length", "0")
    if length.isdigit() and int(length) > MAX_QUESTION_SIZE:
        raise ValueError(f"the body has more than {MAX_QUESTION_SIZE:,} bytes")
    if not request.body.strip():
        return {}
    try:
        asked = json.loads(request.body)
    except (ValueError, RecursionError):
        raise ValueError("the body is not JSON") from None
    if not isinstance(asked, dict):
        raise ValueError("the body is not an object")
    return asked


def answer(
    request: HttpRequest,
    found: Grant,
    body: bytes,
    content_type: str,
    tag: str,
    headers: Mapping[str, str] | None = None,
) -> HttpResponse:
    """Return the body with its ETag, or 304 if the client has it. The use of the token is recorded after
    the response.
    """
    sent = {**wire.build_headers(tag), **(headers or {})}
    if unchanged(request.headers.get("If-None-Match"), tag):
        return signed_settings.held(found, sent)
    return signed_settings.whole(request, found, body, content_type, sent)


def written(value: Any) -> bytes:
    """Return compact JSON in UTF-8."""
    return json.dumps(value, ensure_ascii=False, separators=(",", ":")).encode(errors="replace")


def _authorization(header: str) -> str:
    """Return the token of a Bearer header, or the password of a Basic header."""
    if token := presented(header):
        return token
    scheme, _, packed = header.strip().partition(" ")
    if scheme.lower() != "basic":
        return ""
    try:
        return base64.b64decode(packed.strip(), validate=True).decode().partition(":")[2]
    except (binascii.Error, ValueError):
        return "?"
