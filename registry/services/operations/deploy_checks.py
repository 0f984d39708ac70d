"""What `check --deploy` checks in addition to Django's own list."""

from typing import Any

from django.conf import settings
from django.core import checks


def production_settings(**_: Any) -> list[checks.CheckMessage]:
    problems = (
        (not settings.PUBLIC_URL, "Links in e-mails and alerts have no address.", "PUBLIC_URL"),
        ("filebased" in settings.EMAIL_BACKEND, "E-mails are written to files, and nobody receives them.", "EMAIL_URL"),
        (
            settings.SECURE_SSL_REDIRECT and not settings.BEHIND_PROXY,
            "Every request is redirected to https again, because the proxy's headers are ignored.",
            "BEHIND_PROXY=1",
        ),
    )
    return [
        checks.Warning(text, hint=f"Set {setting}.", id=f"registry.W{number:03}")
        for number, (applies, text, setting) in enumerate(problems, 1)
        if applies
    ]
