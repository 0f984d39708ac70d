"""Writes the file from which the demo's services read their tokens and the address of their streams."""

import json
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

from django.conf import settings

from registry.accounts import tokens
from registry.demo import services
from registry.models import Environment, Person, System

DATABASE_OFFSET = 9
"""The offset from the registry's own Redis database to the one with the demo's streams."""


def build_url() -> str:
    """Return the URL of the Redis database with the demo's streams."""
    parts = urlsplit(settings.REDIS_URL)
    if parts.scheme == "unix":
        return f"unix://{parts.path}?db={int(dict(parse_qsl(parts.query)).get('db', 0)) + DATABASE_OFFSET}"
    return f"{parts.scheme}://{parts.netloc}/{int(parts.path.strip('/') or 0) + DATABASE_OFFSET}"


def write_access_file(path: Path) -> None:
    """Keep the tokens that still work, and issue the others. Leaves out what users have deleted from the demo."""
    old = json.loads(path.read_text()) if path.exists() else {}
    old_tokens, alerting_token = old.get("tokens", {}), old.get("alerting_token", "")
    administrator = Person.objects.filter(is_superuser=True, is_active=True).order_by("pk").first()
    new_tokens = {}
    for deployment in services.load_deployments():
        system = System.objects.filter(slug=deployment.system).first()
        environment = Environment.objects.filter(slug=deployment.environment).first()
        if deployment.key in old_tokens and tokens.find(old_tokens[deployment.key]):
            new_tokens[deployment.key] = old_tokens[deployment.key]
        elif system and environment and administrator:
            _, new_tokens[deployment.key] = tokens.issue_service(
                name="Demo services", system=system, environment=environment, by=administrator
            )
    if administrator and not tokens.find(alerting_token):
        _, alerting_token = tokens.issue_personal(name="Demo alerts", person=administrator, by=administrator)
    unfinished = path.with_suffix(".new")
    unfinished.touch(mode=0o600)
    unfinished.write_text(json.dumps({"streams": build_url(), "tokens": new_tokens, "alerting_token": alerting_token}))
    unfinished.replace(path)
