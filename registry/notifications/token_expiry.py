"""Tells the owners of a token that is in use that it expires soon."""

from datetime import datetime, timedelta

from django.db import transaction
from django.utils import timezone

from registry.models import Person, Token, filter_by_permission
from registry.notifications import administration_notices

NOTICE_PERIOD = timedelta(days=14)
IN_USE_PERIOD = timedelta(days=30)
BATCH = 200


@transaction.atomic
def announce(*, now: datetime | None = None) -> int:
    """Announce each expiry once. Return how many were announced."""
    now = now or timezone.now()
    expiring_tokens = Token.objects.filter(
        expires_at__gt=now,
        expires_at__lte=now + NOTICE_PERIOD,
        last_used_at__gt=now - IN_USE_PERIOD,
        expiry_announced_at=None,
        revoked_at=None,
        rotated_at=None,
    ).select_related("system", "environment", "person__owner", "created_by__owner")
    tokens = list(expiring_tokens.select_for_update(of=("self",), skip_locked=True).order_by("expires_at")[:BATCH])
    for token in tokens:
        administration_notices.notify_token_expires(token, _find_owners(token))
    Token.objects.filter(pk__in=[token.pk for token in tokens]).update(expiry_announced_at=now)
    return len(tokens)


def _find_owners(token: Token) -> set[Person]:
    """Return the token's user, or its issuer and those who answer for its system or machine account."""
    if token.person and not token.person.is_active:
        return set()
    if token.person and not token.person.is_machine:
        return {token.person}
    administrators = set(Person.objects.filter(filter_by_permission("manage_catalog")))
    owners = {token.created_by.owner or token.created_by} & administrators
    if token.person and token.person.owner:
        owners.add(token.person.owner)
    if token.system and token.system.team_id:
        owners.update(Person.objects.filter(memberships__team=token.system.team_id, memberships__is_lead=True))
    # One of those who are told must be able to rotate the token.
    return owners if owners & administrators else owners | administrators
