"""URLs of badges for README files, which are read without signing in. The key in a URL is only valid for that badge."""

from urllib.parse import urlencode

from django.conf import settings
from django.core.signing import Signer
from django.utils.crypto import constant_time_compare

KEY_LENGTH = 32


def build_url(integration: str, environment: str) -> str:
    """Return the URL of the badge for an integration in one environment, both named by their slugs."""
    return f"{settings.PUBLIC_URL.rstrip('/')}{build_path(integration, environment)}"


def build_path(integration: str, environment: str) -> str:
    """Return the same URL for the registry's own pages, which only load images from their own origin."""
    key = urlencode({"key": _compute_key(integration, environment)})
    return f"/api/v1/integrations/{integration}/badges/{environment}.svg?{key}"


def is_key(key: str, integration: str, environment: str) -> bool:
    """Whether the key is that of this badge."""
    return constant_time_compare(key, _compute_key(integration, environment))


def _compute_key(integration: str, environment: str) -> str:
    return Signer(salt="badge").signature(f"{integration}/{environment}")[:KEY_LENGTH]
