"""Validates the settings for single sign-on."""

import json
import re
from urllib.parse import urlsplit

from server.config.environment import BadEnvironment

GRANT = re.compile(r"external|role:.+|(?:team|lead):[a-z0-9.-]+")


def validate_issuer(url: str) -> str:
    """Return the provider's address. It needs TLS, which is what proves that its answers are genuine."""
    try:
        parts = urlsplit(url)
    except ValueError:
        raise BadEnvironment("OIDC_ISSUER has an invalid host; write https://login.example.com.") from None
    is_local = parts.scheme == "http" and parts.hostname in ("localhost", "127.0.0.1", "::1")
    if url and parts.scheme != "https" and not is_local:
        raise BadEnvironment("OIDC_ISSUER must be a URL that begins with https://.")
    return url


def parse_group_mapping(text: str) -> dict[str, list[str]]:
    """Return what each group of the provider grants."""
    try:
        mapping = json.loads(text or "{}")
    except ValueError:
        mapping = None
    if not isinstance(mapping, dict) or not all(isinstance(grants, list) for grants in mapping.values()):
        raise BadEnvironment('OIDC_GROUPS must be JSON such as {"payments-dev": ["role:architects", "team:payments"]}.')
    for grant in (entry for grants in mapping.values() for entry in grants):
        if not GRANT.fullmatch(str(grant)):
            raise BadEnvironment(f"OIDC_GROUPS contains {grant!r}; write role:NAME, team:NAME, lead:NAME or external.")
    return mapping


def validate_only(issuer: str, *, is_only: bool) -> bool:
    if is_only and not issuer:
        raise BadEnvironment("OIDC_ONLY is set without OIDC_ISSUER, so nobody could sign in.")
    return is_only


def validate_client_auth(method: str) -> str:
    if method not in ("", "client_secret_basic", "client_secret_post"):
        raise BadEnvironment(f"OIDC_CLIENT_AUTH is {method!r}; write client_secret_basic or client_secret_post.")
    return method


def choose_signing_proof(proof: str, issuer: str) -> str:
    """Google can't be asked for a new sign-in, so its users need a second factor."""
    if proof not in ("", "provider", "second_factor"):
        raise BadEnvironment(f"OIDC_SIGN_WITH is {proof!r}; write provider or second_factor.")
    return proof or ("second_factor" if urlsplit(issuer).hostname == "accounts.google.com" else "provider")
