"""Carries out a reorganisation, at once or when a second person agrees."""

from contextlib import suppress
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.accounts import people
from registry.audit import events
from registry.models import Person, Reorganisation, ReviewCheck, filter_by_permission
from registry.notifications import administration_notices
from registry.signing import obstacles
from registry.support.errors import Conflict, NotAllowed

from . import kinds, previews, rights

State = Reorganisation.State


class _NeedsSecondPerson(Exception):
    """Raised to roll back a reorganisation that turns out to need a second person."""


@transaction.atomic
def start(kind: str, subject: str, target: str, *, by: Person, seen: str) -> Reorganisation:
    """Carry a reorganisation out, or store it as a request if it needs a second person.

    `seen` is the fingerprint of the preview that the user has read.
    """
    permissions.require_catalog_editor(by)
    row = Reorganisation(kind=kind, subject=subject, target=target, requested_by=by, requested_at=timezone.now())
    change, preview = _prepare(row, seen)
    row.title = preview.title
    if Reorganisation.objects.filter(kind=kind, subject=subject, state=State.WAITING).exists():
        raise Conflict(f"A request about {subject} already waits for a second person.", "Withdraw it first.")
    with suppress(_NeedsSecondPerson), transaction.atomic():
        _finish(row, change, preview, by=by)
        return row
    row.state = State.WAITING
    row.save()
    _record("reorganisation.requested", row, {}, by=by)
    candidates = Person.objects.filter(
        filter_by_permission("manage_catalog") | filter_by_permission("approve_revision")
    )
    administration_notices.notify_reorganisation_requested(
        row, [person for person in candidates.distinct() if may_agree(person, row)]
    )
    return row


@transaction.atomic
def agree(reorganisation: Reorganisation, *, by: Person, seen: str) -> None:
    if not may_agree(by, reorganisation):
        raise NotAllowed("Another administrator or an approver has to agree.", "Ask one of them.")
    row = _lock_waiting(reorganisation)
    _finish(row, *_prepare(row, seen), by=by)


@transaction.atomic
def decline(reorganisation: Reorganisation, *, by: Person) -> None:
    """Decline a request, or withdraw one's own."""
    permissions.require_reorganisation_decider(by)
    row = _lock_waiting(reorganisation)
    _decide(row, State.DECLINED, by=by)
    _record("reorganisation.declined", row, {}, by=by)
    administration_notices.notify_reorganisation_declined(row, by=by)


def may_agree(person: Person, row: Reorganisation) -> bool:
    return person.pk != row.requested_by_id and permissions.may_decide_reorganisations(person)


def _prepare(row: Reorganisation, seen: str) -> tuple[kinds.Change, previews.Preview]:
    rights.lock(kinds.load(row.kind, row.subject, row.target, by=row.requested_by))
    # The teams may have changed while this waited for their locks.
    change = kinds.load(row.kind, row.subject, row.target, by=row.requested_by)
    preview = previews.build(change, by=row.requested_by)
    if preview.fingerprint != seen:
        raise Conflict("Its effects have changed since you read them.", "Check them, and confirm again.")
    return change, preview


def _finish(row: Reorganisation, change: kinds.Change, preview: previews.Preview, *, by: Person) -> None:
    with events.postpone():
        changes = rights.carry_out(change, by=row.requested_by)
        if by == row.requested_by and rights.lets_read_messages(changes, by) and not permissions.works_alone(by):
            raise _NeedsSecondPerson
        if isinstance(change, kinds.Leaving):
            people.set_active(change.leaver, is_active=False, by=row.requested_by)
        _decide(row, State.DONE, by=by)
        for review in preview.reviews:
            obstacles.check(review.pk)
        logged_rights = []
        for person, own_changes in changes.items():
            logged_rights += [f"{person.username}: {own_change}" for own_change in own_changes]
        _record("reorganisation.done", row, {"rights": logged_rights}, by=by)
    news = [f"{title}: {', '.join(names)}" for title, names in preview.effects.items()]
    checks = ReviewCheck.objects.filter(review__in=preview.reviews).exclude(obstacle="")
    for name, obstacle in checks.values_list("review__integration__name", "obstacle"):
        news.append(f"The review of {name} can't finish. {obstacle}")
    for person in {*changes, row.requested_by} - {by}:
        lines = list(map(str, changes.get(person, ())))
        if not person.is_external:
            lines += news
        administration_notices.notify_reorganised(row, person, lines, change.page)


def _lock_waiting(reorganisation: Reorganisation) -> Reorganisation:
    """If two people decide at the same time, the first wins, and the second is refused."""
    row = Reorganisation.objects.select_for_update().get(pk=reorganisation.pk)
    if row.state != State.WAITING:
        raise Conflict("This request has been decided already.", "Open the page again to see its state.")
    return row


def _decide(row: Reorganisation, state: str, *, by: Person) -> None:
    row.state = state
    row.decided_by = by
    row.decided_at = timezone.now()
    row.save()


def _record(kind: str, row: Reorganisation, details: dict[str, Any], *, by: Person) -> None:
    request = {
        "title": row.title,
        "subject": row.subject,
        "target": row.target,
        "requested_by": row.requested_by.username,
    }
    events.record(kind, by=by, subject=f"reorganisation/{row.pk}", data=request | details)
