"""The access mode of the installation, and how long personal tokens outlive a single sign-on.

In strict mode, architects edit only their own integrations, and a source's dead letters are mainly for its teams,
people on call and auditors. In open mode, neither limit applies to people of the own company.
"""

from django.db import transaction

from registry.access import permissions
from registry.audit import events
from registry.design.record.findings import Problem
from registry.models import AccessPolicy, Person
from registry.support.errors import Invalid

MAX_TOKEN_DAYS = 3_650


def is_strict() -> bool:
    """Whether strict mode is on. It is while no policy is stored."""
    return not AccessPolicy.objects.filter(is_strict=False).exists()


@transaction.atomic
def set_mode(*, is_strict: bool, by: Person) -> None:
    """Turn strict mode on or off. It applies from the next request."""
    permissions.require_access_editor(by)
    policy = lock_policy()
    if policy.is_strict != is_strict:
        policy.is_strict = is_strict
        policy.save()
        before, after = ("open", "strict") if is_strict else ("strict", "open")
        data = {"before": {"mode": before}, "after": {"mode": after}}
        events.record("access.changed", by=by, subject="access/mode", data=data)


@transaction.atomic
def set_token_days(days: int, *, by: Person) -> None:
    """Set how long personal tokens work after their owner's last single sign-on. 0 means no limit."""
    permissions.require_access_editor(by)
    if not 0 <= days <= MAX_TOKEN_DAYS:
        raise Invalid([Problem("days", f"must be from 0 to {MAX_TOKEN_DAYS:,}")])
    policy = lock_policy()
    if policy.token_days != days:
        data = {"before": {"token_days": policy.token_days}, "after": {"token_days": days}}
        policy.token_days = days
        policy.save()
        events.record("access.token_days_changed", by=by, subject="access/tokens", data=data)


def lock_policy() -> AccessPolicy:
    policy, _ = AccessPolicy.objects.select_for_update().get_or_create(pk=1, defaults={"is_strict": True})
    return policy
