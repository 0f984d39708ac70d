"""Checks the address and the credentials of a telemetry server or an Alertmanager."""

import re
import ssl
from dataclasses import dataclass

from registry.models.monitoring.telemetry import ConnectedServer
from registry.outgoing import outgoing_http
from registry.support import sealing, tls
from registry.support.validation import Validator

_HEADER_NAME = re.compile(r"(?!(?:authorization|host|content-.*|transfer-encoding)$)[a-z0-9-]+", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class Access:
    url: str
    username: str = ""
    tenant_header: str = "X-Scope-OrgID"
    tenant: str = ""
    authority: str = ""


def clean_access(validator: Validator, access: Access) -> Access:
    cleaned = Access(
        url=_clean_url(validator, access.url),
        username=validator.clean_line("username", access.username, required=False),
        tenant_header=validator.clean_line("tenant_header", access.tenant_header, max_length=100, required=False),
        tenant=validator.clean_line("tenant", access.tenant, required=False),
        authority=validator.clean_text("authority", access.authority, required=False),
    )
    if cleaned.tenant and not _HEADER_NAME.fullmatch(cleaned.tenant_header):
        validator.add_error("tenant_header", "is not a header for a tenant", "Write a name such as X-Scope-OrgID.")
    if not cleaned.tenant.isascii():
        validator.add_error("tenant", "has characters that a header can't have", "Use ASCII.")
    _check_authority(validator, cleaned.authority)
    return cleaned


def set_secret(validator: Validator, server: ConnectedServer, cleaned: Access, secret: str | None) -> None:
    """Encrypt the secret into `server`, which still has its old address and isn't saved.

    Without `secret`, the stored one stays; "" removes it.
    """
    if secret is None and server.sealed_secret and cleaned.url != server.url:
        validator.add_error("secret", "can't be reused with a new URL", "Enter it again, or remove it.")
    if secret is not None:
        server.sealed_secret = _seal(validator, secret, is_token=not cleaned.username)
    elif server.sealed_secret and server.username and not cleaned.username:
        validator.add_error("secret", "is a password, which needs a username", "Enter a token, or remove it.")


def _clean_url(validator: Validator, text: str) -> str:
    url = validator.clean_line("url", text, max_length=500)
    if not url:
        return url
    # Within a cluster, Prometheus usually has no TLS. TELEMETRY_NETWORKS decides which addresses are allowed.
    problem = outgoing_http.check_url(re.sub("^http:", "https:", url))
    if problem or "?" in url or " " in url or not url.isascii() or not url.startswith(("http:", "https:")):
        fix = "Write it like https://prometheus.example.com. A password belongs under Access."
        validator.add_error("url", problem or "is not the URL of a server", fix)
    return re.sub(r"(?:/api/v1(?:/query)?|/graph|/query)?/*$", "", url, count=1)


def _check_authority(validator: Validator, pem: str) -> None:
    if not pem:
        return
    try:
        tls.create_context(authorities=pem)
    except ssl.SSLError, TypeError, ValueError:
        validator.add_error("authority", "is not a certificate", "Paste it, starting with -----BEGIN CERTIFICATE-----.")
    if "PRIVATE KEY" in pem:
        validator.add_error("authority", "contains a private key", "Paste only the certificate.")


def _seal(validator: Validator, secret: str, *, is_token: bool) -> str:
    secret = validator.clean_line("secret", secret, max_length=8_000, required=False)
    if is_token:
        secret = secret.removeprefix("Bearer ")
        if not secret.isascii():
            validator.add_error(
                "secret", "has characters that a token can't have", "Enter a username, if it is a password."
            )
    if not secret or validator.problems:
        return ""
    return sealing.get_cipher(sealing.TELEMETRY).encrypt(secret.encode()).decode()
