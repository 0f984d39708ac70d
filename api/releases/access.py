"""Access to live settings, shared by Django and the front: query parameters, tokens and refusals.

A grant is what one token may read.
"""

import hashlib
import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from api.bearer import parse_token
from api.converters import SlugConverter
from api.problems import KINDS, MEDIA_TYPE, build_body
from registry.delivery.snapshot import Grant, Snapshot
from registry.delivery.wire import encode_headers

SETTINGS_PATH = b"/api/v1/settings"
SETTINGS_PREFIX = SETTINGS_PATH + b"/"
STREAM_PATH = SETTINGS_PREFIX + b"stream"
INTEGRATION_PATH = re.compile(rb"/api/v1/settings/" + SlugConverter.regex.encode())
MAX_WAIT_S = 55
WAIT_PARAMETERS = ("after", "wait")

MISSING_CREDENTIAL = "This URL needs a token."
INVALID_CREDENTIAL = "This token is unknown, expired or revoked."
NOT_A_SERVICE_MESSAGE = "A personal token can't read live settings, because it doesn't belong to an environment."
NOT_A_SERVICE_FIX = (
    "Ask an administrator for a service token of your system in this environment. "
    "With a personal token, use GET /api/v1/served-settings."
)
NOT_SERVED = (
    "This integration has no release in the token's environment, doesn't include the token's system, or doesn't exist."
)
UNCHECKED_CREDENTIAL = "The database is not responding, so a new token can't be checked."
SERVER_BEHIND = "The database is not responding, and this server has older settings than you already have."
CHALLENGE = {"WWW-Authenticate": 'Bearer realm="registry"'}
ERROR_HEADERS = {"Cache-Control": "private, no-store", "Vary": "Authorization"}


@dataclass(frozen=True, slots=True)
class Wait:
    """A request for the release after the one that the client has."""

    after: int
    seconds: int = 0

    def is_over(self, newest: int, counter: int) -> bool:
        """Return whether to respond with the settings: if there is a newer release, or if the client's number was never
        assigned here, which happens after a restore from backup.

        `newest` is the newest release that the token may read, and `counter` the environment's last number.
        """
        return newest > self.after or self.after > counter


class BadQuery(ValueError):
    """Raised when a query parameter is invalid."""

    def __init__(self, name: str, message: str, fix: str) -> None:
        super().__init__(message)
        self.name = name
        self.message = message
        self.fix = fix


def parse_wait(params: Mapping[str, Any]) -> Wait | None:
    """Parse `?after=<number>&wait=<seconds>`. Return None without `after`."""
    if "wait" in params and "after" not in params:
        raise BadQuery("after", "is missing", "Add the number of the release you have, as in ?after=17&wait=30.")
    if "after" not in params:
        return None
    after = _parse_integer(params["after"], "after", 10**18, "Use the number of the release you have, such as 17.")
    wait = _parse_integer(params.get("wait", "0"), "wait", MAX_WAIT_S, f"Write whole seconds from 0 to {MAX_WAIT_S}.")
    return Wait(after, wait)


def _parse_integer(text: str, name: str, limit: int, fix: str) -> int:
    if not text.isascii() or not text.isdigit() or len(text) > 18 or int(text) > limit:
        raise BadQuery(name, "is not a whole number in its range", fix)
    return int(text)


def find_grant(snapshot: Snapshot, authorization: bytes) -> Grant | None:
    """Return the grant of a token. The lookup uses the token's digest, so that its duration reveals nothing about the
    token.
    """
    if authorization.startswith(b"Bearer "):
        grant = snapshot.grants.get(hashlib.sha256(authorization[7:]).digest())
        if grant is not None:
            return grant
    token = parse_token(authorization.decode("latin-1"))
    return snapshot.grants.get(hashlib.sha256(token.encode()).digest())


def build_error_response(
    name: str, path: bytes, detail: str, *, fix: str = "", headers: dict[str, str] | None = None
) -> bytes:
    """Return a refusal as HTTP headers and body, without the status line and the headers that change every second."""
    body = build_body(name, path.decode("latin-1"), detail, fix=fix)
    all_headers = {"Content-Type": MEDIA_TYPE, "Content-Length": str(len(body)), **(headers or {}), **ERROR_HEADERS}
    return encode_headers(all_headers) + b"\r\n" + body


def get_status(name: str) -> int:
    return KINDS[name].status
