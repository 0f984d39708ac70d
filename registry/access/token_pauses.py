"""Personal tokens pause if their owner no longer uses single sign-on."""

from datetime import datetime, timedelta

from registry.models import AccessPolicy, Person
from registry.models.accounts.access import DEFAULT_TOKEN_DAYS


def get_token_days() -> int:
    """Return how long personal tokens work after their user's last single sign-on. 0 means no limit."""
    policy = AccessPolicy.objects.first()
    return policy.token_days if policy else DEFAULT_TOKEN_DAYS


def compute_pause_time(person: Person) -> datetime | None:
    """Return when the user's personal tokens stop working unless they sign in at the provider, if there is a limit."""
    if person.sso_signed_in_at is None or person.has_usable_password():
        return None
    days = get_token_days()
    return person.sso_signed_in_at + timedelta(days=days) if days else None
