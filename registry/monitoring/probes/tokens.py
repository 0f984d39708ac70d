"""Fetches the token of a synthetic check with OAuth 2 client credentials."""

import base64
import json
import math
from dataclasses import dataclass
from typing import Any, NamedTuple
from urllib.parse import quote_plus, urlencode

from registry.monitoring.probes.access import Access
from registry.outgoing.outgoing_http import RequestError, Response

TIMEOUT_S = 10
UNSTATED_LIFETIME_S = 600
"""How long a token is used if its issuer doesn't say. A refusal replaces it earlier."""
REFUSALS = (400, 401, 403)
ERROR_CODES = ("invalid_client", "invalid_grant", "invalid_request", "invalid_scope", "unauthorized_client")
"""Nothing else of a response is quoted, because it could repeat the secret."""


class CredentialsError(Exception):
    """The check's own credentials don't work, which says nothing about the provider."""


@dataclass(frozen=True, slots=True)
class Issuer:
    url: str
    is_signed: bool
    """Whether the signed record named its server. Otherwise the secret's file has to name the URL."""


class Token(NamedTuple):
    text: str
    lifetime_s: float


def fetch_token(issuer: Issuer, scopes: tuple[str, ...], access: Access) -> Token:
    """Raises CredentialsError, BlockedAddressError or RequestError."""
    client_id, client_secret = _read_credentials(issuer, access)
    fields = {"grant_type": "client_credentials"}
    if scopes:
        fields["scope"] = " ".join(scopes)
    login = base64.b64encode(f"{quote_plus(client_id)}:{quote_plus(client_secret)}".encode()).decode()
    response = _post(issuer, access, fields, {"Authorization": f"Basic {login}"})
    if response.status in REFUSALS:
        # A client is registered for one of the two ways (RFC 6749, section 2.3.1).
        response = _post(issuer, access, fields | {"client_id": client_id, "client_secret": client_secret}, {})
    answer = _parse(response)
    if response.status in REFUSALS:
        code = answer["error"] if answer.get("error") in ERROR_CODES else response.status
        raise CredentialsError(f"The token endpoint refused the check's credentials ({code}).")
    token = answer.get("access_token")
    if not (isinstance(token, str) and token and token.isascii() and token.isprintable()):
        raise RequestError(f"The token endpoint responded {response.status}, without a token.")
    return Token(token, _parse_lifetime(answer.get("expires_in")))


def _parse_lifetime(expires_in: Any) -> float:
    """Some issuers send the number as a string."""
    try:
        seconds = float(expires_in)
    except TypeError, ValueError, OverflowError:
        return UNSTATED_LIFETIME_S
    return seconds if 0 < seconds < math.inf else UNSTATED_LIFETIME_S


def _read_credentials(issuer: Issuer, access: Access) -> tuple[str, str]:
    first_line, _, other_lines = access.secret.lstrip("\ufeff").partition("\n")
    client_id, _, client_secret = first_line.strip().partition(":")
    if not client_id or not client_secret:
        raise CredentialsError(f"The secret {access.name} must begin with a line client_id:client_secret.")
    if not issuer.is_signed and issuer.url not in other_lines.split():
        raise CredentialsError(
            f"The record doesn't name this token endpoint. An operator can add its URL to the secret {access.name},"
            " as the second line."
        )
    return client_id, client_secret


def _post(issuer: Issuer, access: Access, fields: dict[str, str], headers: dict[str, str]) -> Response:
    headers = headers | {"Content-Type": "application/x-www-form-urlencoded"}
    try:
        return access.send("POST", issuer.url, urlencode(fields).encode(), headers, TIMEOUT_S)
    except RequestError as error:
        raise RequestError(f"The token endpoint can't be reached. {error}") from None


def _parse(response: Response) -> dict[str, Any]:
    try:
        answer = json.loads(response.unpack() or b"")
    except ValueError, RecursionError:
        return {}
    return answer if isinstance(answer, dict) else {}
