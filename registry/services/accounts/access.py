"""The access mode of the installation."""

from django.db import transaction

from registry import permissions
from registry.models import AccessPolicy, Person
from registry.services.audit import events


def is_strict() -> bool:
    return not AccessPolicy.objects.filter(is_strict=False).exists()


@transaction.atomic
def set_mode(*, is_strict: bool, by: Person) -> None:
    """Turn strict mode on or off. It applies from the next request."""
    permissions.require_access_editor(by)
    policy, _ = AccessPolicy.objects.select_for_update().get_or_create(pk=1, defaults={"is_strict": True})
    if policy.is_strict != is_strict:
        before, policy.is_strict = str(policy), is_strict
        policy.save()
        data = {"before": {"mode": before}, "after": {"mode": str(policy)}}
        events.record("access.changed", by=by, subject="access/mode", data=data)
