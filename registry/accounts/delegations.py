"""Delegations: users who sign for someone who is away."""

from datetime import datetime, timedelta

from django.db import transaction
from django.utils import timezone

from registry.access import permissions, scoping, signers
from registry.audit import events
from registry.design.phrases import join_words
from registry.design.record.findings import Problem
from registry.models import Delegation, Person, Review, locks
from registry.notifications import administration_notices
from registry.signing import coverage
from registry.support.errors import Conflict, Invalid, NotAllowed
from registry.support.validation import Validator

MAX_DURATION = timedelta(days=92)
MAX_CHECKED_REVIEWS = 20


@transaction.atomic
def delegate(
    *, to: Person, starts_at: datetime, ends_at: datetime, reason: str, by: Person, now: datetime | None = None
) -> Delegation:
    """Let another user sign on the holder's behalf for a limited time. Only the holder can create a delegation."""
    permissions.require_changer(by)
    now = now or timezone.now()
    validator = Validator()
    reason = validator.clean_line("reason", reason)
    if to.pk == by.pk:
        validator.add_error("delegate", "is yourself", "Choose someone else.")
    elif not permissions.select_deputies(by).filter(pk=to.pk).exists():
        fix = "Choose a member of your team, another lead, another approver, or a colleague of the platform team."
        validator.add_error("delegate", "may not sign any of your roles", fix)
    if ends_at <= max(starts_at, now):
        validator.add_error("ends_at", "is not after the start", "Choose a later moment.")
    elif ends_at - max(starts_at, now) > MAX_DURATION:
        validator.add_error(
            "ends_at", "is more than three months away", "Choose an earlier day. You can extend it later."
        )
    validator.raise_if_invalid()
    locks.lock_people([by.pk])
    overlapping = Delegation.objects.filter(
        holder=by, revoked_at__isnull=True, starts_at__lt=ends_at, ends_at__gt=starts_at
    )
    if other := overlapping.select_related("delegate").first():
        message = f"overlaps with a delegation in which {other.delegate.name} signs for you"
        raise Invalid([Problem("starts_at", message, "End that first, or choose other days.")])
    starts_now = starts_at <= now
    delegation = Delegation.objects.create(
        holder=by,
        delegate=to,
        starts_at=starts_at,
        ends_at=ends_at,
        reason=reason,
        created_at=now,
        announced_at=now if starts_now else None,
    )
    events.record("delegation.given", by=by, subject=f"person/{by.username}", data=_build_event_data(delegation))
    administration_notices.notify_delegated(delegation, has_started=starts_now)
    return delegation


@transaction.atomic
def announce_started(*, now: datetime | None = None) -> int:
    """Notify both users when a delegation that was created in advance starts. Return how many started."""
    now = now or timezone.now()
    started_delegations = Delegation.objects.usable(now).filter(announced_at__isnull=True).order_by("id")
    delegations = list(
        started_delegations.select_for_update(of=("self",), skip_locked=True).select_related("holder", "delegate")
    )
    for delegation in delegations:
        delegation.announced_at = now
        delegation.save(update_fields=("announced_at",))
        administration_notices.notify_delegated(delegation, has_started=True)
    return len(delegations)


def find_obstacle(delegation: Delegation) -> str:
    """Return why the delegate can sign nothing for the holder, or ""."""
    holder, delegate = delegation.holder, delegation.delegate
    for person in (holder, delegate):
        if not person.is_active:
            return f"The account of {person.name} is deactivated."
        if not permissions.may_change(person):
            return f"{person.name} is an auditor."
    if not permissions.may_stand_in(delegate, holder):
        return f"{holder.name} no longer has a role that {delegate.name} may sign."
    return ""


def list_limits(delegation: Delegation) -> list[str]:
    """Say what the delegate won't be able to sign: some of the holder's roles, or reviews that wait for the holder."""
    holder, delegate = delegation.holder, delegation.delegate
    sentences = []
    if roles := permissions.list_roles_not_passed_on(holder, delegate):
        sentences.append(f"{delegate.name} can't sign for you as {join_words(roles, 'or')}.")
    reviews = Review.objects.waiting_for(holder).defer(None)[:MAX_CHECKED_REVIEWS]
    names = [f"{review.integration.name} {review.version}" for review in reviews if not _can_sign(delegation, review)]
    if names:
        sentences.append(f"{delegate.name} can't sign {join_words(names, 'or')} for you. Sign before you leave.")
    return sentences


def _can_sign(delegation: Delegation, review: Review) -> bool:
    """Whether the delegate can sign the holder's role, and isn't needed for another one."""
    delegate = delegation.delegate
    with scoping.lift_limits():
        offers = permissions.list_role_offers(delegate, review, at=delegation.starts_at)
        offer = next(offer for offer in offers if offer.role == vars(review)["role"])
        if not (offer.allowed and scoping.is_visible(review.integration, delegate)):
            return False
        seats = coverage.assess(review, signers.list_signers(review, review.minimums))
        return not seats.find_roles_left_empty(delegate, offer)


def announce_lapsed() -> None:
    """Tell both users of each obstacle once. The delegation stays, and works again if the right returns."""
    for delegation in Delegation.objects.not_ended(timezone.now()).select_related("holder", "delegate"):
        obstacle = find_obstacle(delegation)
        outdated = Delegation.objects.filter(pk=delegation.pk).exclude(announced_obstacle=obstacle)
        with transaction.atomic():
            if outdated.update(announced_obstacle=obstacle) and obstacle:
                administration_notices.notify_delegation_lapsed(delegation, obstacle)


@transaction.atomic
def end_delegation(delegation: Delegation, *, by: Person) -> Delegation:
    """End a delegation early, by either user or an administrator. Signatures already given remain valid."""
    locked_delegation = (
        Delegation.objects.select_for_update(of=("self",)).select_related("holder", "delegate").get(pk=delegation.pk)
    )
    is_involved = by.pk in (locked_delegation.holder_id, locked_delegation.delegate_id)
    if not (is_involved or permissions.may_manage_people(by)):
        raise NotAllowed("Only the two people involved and administrators can end a delegation.", "Ask one of them.")
    if locked_delegation.revoked_at is not None or locked_delegation.ends_at <= timezone.now():
        raise Conflict("This delegation has ended already.", "No action is needed.")
    locks.lock_people([locked_delegation.holder_id])
    locked_delegation.revoked_at, locked_delegation.revoked_by = timezone.now(), by
    locked_delegation.save(update_fields=("revoked_at", "revoked_by"))
    events.record(
        "delegation.ended",
        by=by,
        subject=f"person/{locked_delegation.holder.username}",
        data=_build_event_data(locked_delegation),
    )
    return locked_delegation


def _build_event_data(delegation: Delegation) -> dict[str, str]:
    """The reason is left out, because it may be private, and every employee can read the log."""
    return {
        "holder": delegation.holder.username,
        "delegate": delegation.delegate.username,
        "starts_at": delegation.starts_at.isoformat(),
        "ends_at": delegation.ends_at.isoformat(),
    }
