"""Says who has access after a restore, which undoes every change of access since the backup."""

from datetime import datetime

from registry.design.phrases import keep_first
from registry.models import Person, Token

MAX_LISTED = 50
OTHER_CHANGES = (
    "roles and team memberships that were removed",
    "passwords and second factors that were replaced, and sessions that were ended",
    "webhooks that were deleted, and secrets of webhooks, brokers and telemetry servers that were replaced",
    "tokens and accounts that were created: they are gone, so create them again",
)


def describe_access(backed_up_at: datetime) -> str:
    tokens = Token.objects.filter(Token.is_valid_now()).select_related("system", "environment", "person")
    people = Person.objects.filter(is_active=True).order_by("username")
    lines = [
        f"Warning: access is as it was on {backed_up_at:%Y-%m-%d at %H:%M} UTC.",
        "Tokens that were revoked and people who were deactivated since then may be back.",
        *_format_list("Valid tokens", [_describe_token(token) for token in tokens]),
        *_format_list("Active accounts", [person.username for person in people]),
        "Revoke or deactivate any of these that should have no access. Also check these changes since the backup:",
        *(f"  {change}" for change in OTHER_CHANGES),
    ]
    return "\n".join(lines)


def _describe_token(token: Token) -> str:
    if token.system and token.environment:
        return f"{token}, for {token.system.slug} in {token.environment.slug}"
    return f"{token}, for {token.person}"


def _format_list(heading: str, entries: list[str]) -> list[str]:
    lines = [f"  {entry}" for entry in keep_first(entries, MAX_LISTED, "and {} more")]
    return [f"{heading}: {len(entries):,}", *lines]
