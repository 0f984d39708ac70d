"""What `check --deploy` checks in addition to Django's own list."""

import json
import os
from contextlib import suppress
from typing import Any
from urllib.parse import urlsplit

from django.conf import settings
from django.contrib.auth.models import Group
from django.core import checks
from django.db import DatabaseError

lazy from registry.exporting.maps import LayoutError, arrange

MAP_PACKAGES = "libx11-6 libxext6 libxrender1 libglib2.0-0t64 libexpat1"
"""The packages of Debian 13 with the libraries that Graphviz loads from the system."""


def check_production_settings(**_: Any) -> list[checks.CheckMessage]:
    problems = (
        (not settings.PUBLIC_URL, "Links in e-mails and alerts have no address.", "PUBLIC_URL"),
        (
            "filebased" in settings.MAILERS["default"]["BACKEND"],
            "E-mails are written to files, and nobody receives them.",
            "EMAIL_URL",
        ),
        (
            settings.SECURE_SSL_REDIRECT and not settings.BEHIND_PROXY,
            "Every request is redirected to https again, because the proxy's headers are ignored.",
            "BEHIND_PROXY=1",
        ),
        (
            settings.PROMETHEUS_URL and not settings.PROMETHEUS_URL.lower().startswith(("http://", "https://")),
            "Overviews of integrations can't read Prometheus.",
            "PROMETHEUS_URL to an address that begins with http:// or https://",
        ),
        (
            os.environ.get("OIDC_CLIENT_SECRET_FILE") and not settings.OIDC_CLIENT_SECRET,
            "The file with the secret for single sign-on is empty.",
            "OIDC_SECRET_SOURCE if you use Compose, or write the secret into the file",
        ),
        (
            settings.PUBLIC_URL.rstrip("/").count("/") > 2,
            "PUBLIC_URL has a path, but the registry only works at the root of its host.",
            "PUBLIC_URL to an address without a path, such as https://registry.example.com",
        ),
    )
    return [
        checks.Warning(text, hint=f"Set {setting}.", id=f"registry.W{number:03}")
        for number, (applies, text, setting) in enumerate(problems, 1)
        if applies
    ]


def check_single_sign_on(**_: Any) -> list[checks.CheckMessage]:
    warnings: list[checks.CheckMessage] = []
    is_public = urlsplit(settings.OIDC_ISSUER).hostname in ("accounts.google.com", "gitlab.com")
    if is_public and "*" in settings.OIDC_GROUPS and not settings.OIDC_DOMAINS:
        text = "Everyone in the world with an account at this provider can sign in."
        warnings.append(checks.Warning(text, hint="Set OIDC_DOMAINS.", id="registry.W201"))
    grants = {grant for grants in settings.OIDC_GROUPS.values() for grant in grants}
    roles = {grant.removeprefix("role:") for grant in grants if grant.startswith("role:")}
    # The check may run before the database is migrated. The page Single sign-on names unknown roles too.
    with suppress(DatabaseError):
        existing_roles = sorted(Group.objects.values_list("name", flat=True)) if roles else []
        for role in sorted(roles.difference(existing_roles)):
            text = f"OIDC_GROUPS grants the role {role}, which doesn't exist."
            warnings.append(checks.Warning(text, hint=f"Choose from {', '.join(existing_roles)}.", id="registry.W202"))
    return warnings


def check_map(**_: Any) -> list[checks.CheckMessage]:
    """Lay out a small map in the same way as the page."""
    nodes = [{"id": name, "width": 100, "height": 40} for name in ("a", "b")]
    graph = {"nodes": nodes, "lines": [{"id": "line", "start": "a", "end": "b", "kind": "call"}]}
    try:
        arrange(json.dumps(graph))
    except LayoutError as error:
        cause = str(error).strip().splitlines()[-1]
        hint = f"Install the libraries that Graphviz needs. On Debian 13: apt-get install {MAP_PACKAGES}"
        return [checks.Warning(f"The map can't be drawn: {cause}", hint=hint, id="registry.W101")]
    return []
