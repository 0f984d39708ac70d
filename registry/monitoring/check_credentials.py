"""Decides where the secret of a synthetic check may go: to the provider, or to one token endpoint."""

from typing import Any
from urllib.parse import urlsplit

from django.conf import settings

from registry.design.record.contracts import Contract
from registry.models import SyntheticCheck
from registry.outgoing import outgoing_http
from registry.support.validation import Validator


def build_columns(
    earlier: SyntheticCheck | None, contract: Contract, provider_url: str, secret: str, token_endpoint: str | None
) -> dict[str, Any]:
    """Return the check's columns about its secret. With None as the endpoint, it keeps its own. Raises Invalid.

    `secret` is the name of a file. An endpoint is signed if the record names its server.
    """
    earlier = earlier or SyntheticCheck()
    if token_endpoint is None:
        token_endpoint = earlier.token_endpoint if secret else ""
    validator = Validator(verbatim=True)
    endpoint = validator.clean_line("token_endpoint", token_endpoint, max_length=2_000, required=False)
    is_signed = False
    if endpoint:
        is_kept = (endpoint, secret) == (earlier.token_endpoint, earlier.client_secret)
        signed_servers = [_get_server(url) for url in (provider_url, contract.authentication.token_endpoint) if url]
        is_signed = _get_server(endpoint) in signed_servers or (is_kept and earlier.is_endpoint_signed)
        problem = outgoing_http.check_url(endpoint, settings.CHECK_NETWORKS)
        if problem and not (is_signed and problem == outgoing_http.NOT_HTTPS):
            validator.add_error("token_endpoint", problem, "Use a URL such as https://auth.example.com/oauth2/token.")
        if contract.traits.is_indirect:
            validator.add_error("token_endpoint", "is of no use for a broker or a folder", "Leave it empty.")
        if not secret:
            validator.add_error("secret", "is missing", "Name the file with client_id:client_secret.")
    elif secret and secret == earlier.client_secret:
        validator.add_error("secret", "has client credentials, which the provider must not get", "Name another file.")
    validator.raise_if_invalid()
    return {
        "secret": "" if endpoint else secret,
        "client_secret": secret if endpoint else "",
        "token_endpoint": endpoint,
        "is_endpoint_signed": is_signed,
    }


def _get_server(url: str) -> str:
    try:
        parts = urlsplit(url.lower())
    except ValueError:
        return url
    return f"{parts.scheme}://{parts.netloc}"
