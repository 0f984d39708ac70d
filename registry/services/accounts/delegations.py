"""Delegations: users who sign for someone who is away."""

from datetime import datetime, timedelta

from django.db import transaction
from django.utils import timezone

from registry import permissions
from registry.errors import Conflict, Invalid, NotAllowed
from registry.models import Delegation, Person
from registry.record.findings import Problem
from registry.services import locks
from registry.services.audit import events
from registry.services.notifications import notices
from registry.services.text import Reading

MAX_DURATION = timedelta(days=92)


@transaction.atomic
def delegate(
    *, to: Person, starts_at: datetime, ends_at: datetime, reason: str, by: Person, now: datetime | None = None
) -> Delegation:
    """Let another user sign on the holder's behalf for a limited time. Only the holder can create a delegation."""
    permissions.require_changer(by)
    now = now or timezone.now()
    reading = Reading()
    reason = reading.line("reason", reason)
    if to.pk == by.pk:
        reading.refuse("delegate", "is yourself", "Choose someone else.")
    elif not permissions.deputies_for(by).filter(pk=to.pk).exists():
        fix = "Choose a member of your team, another lead, another approver, or a colleague of the platform team."
        reading.refuse("delegate", "may not sign any of your roles", fix)
    if ends_at <= max(starts_at, now):
        reading.refuse("ends_at", "is not after the start", "Choose a later moment.")
    elif ends_at - max(starts_at, now) > MAX_DURATION:
        reading.refuse("ends_at", "is more than three months away", "Choose an earlier day. You can extend it later.")
    reading.done()
    locks.people([by.pk])
    overlapping = Delegation.objects.filter(
        holder=by, revoked_at__isnull=True, starts_at__lt=ends_at, ends_at__gt=starts_at
    )
    if other := overlapping.select_related("delegate").first():
        taken = f"overlaps with a delegation in which {other.delegate.name} signs for you"
        raise Invalid([Problem("starts_at", taken, "End that first, or choose other days.")])
    begins_now = starts_at <= now
    made = Delegation.objects.create(
        holder=by,
        delegate=to,
        starts_at=starts_at,
        ends_at=ends_at,
        reason=reason,
        created_at=now,
        announced_at=now if begins_now else None,
    )
    events.record("delegation.given", by=by, subject=f"person/{by.username}", data=_told(made))
    notices.delegated(made, has_begun=begins_now)
    return made


@transaction.atomic
def announce_begun(*, now: datetime | None = None) -> int:
    """Notify both users when a delegation that was created in advance starts. Return how many started."""
    now = now or timezone.now()
    begun = Delegation.objects.in_force(now).filter(announced_at__isnull=True).order_by("id")
    found = list(begun.select_for_update(of=("self",), skip_locked=True).select_related("holder", "delegate"))
    for each in found:
        each.announced_at = now
        each.save(update_fields=("announced_at",))
        notices.delegated(each, has_begun=True)
    return len(found)


@transaction.atomic
def end_delegation(delegation: Delegation, *, by: Person) -> Delegation:
    """End a delegation early, by either user. Signatures already given remain valid."""
    held = Delegation.objects.select_for_update(of=("self",)).select_related("holder", "delegate").get(pk=delegation.pk)
    if by.pk not in (held.holder_id, held.delegate_id):
        raise NotAllowed("Only the two people involved can end a delegation.", "Ask one of them.")
    if held.revoked_at is not None or held.ends_at <= timezone.now():
        raise Conflict("This delegation has ended already.", "No action is needed.")
    locks.people([held.holder_id])
    held.revoked_at, held.revoked_by = timezone.now(), by
    held.save(update_fields=("revoked_at", "revoked_by"))
    events.record("delegation.ended", by=by, subject=f"person/{held.holder.username}", data=_told(held))
    return held


def _told(delegation: Delegation) -> dict[str, str]:
    return {
        "holder": delegation.holder.username,
        "delegate": delegation.delegate.username,
        "starts_at": delegation.starts_at.isoformat(),
        "ends_at": delegation.ends_at.isoformat(),
        "reason": delegation.reason,
    }
