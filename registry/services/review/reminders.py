"""Reminds users of missing signatures, and escalates overdue reviews. Each reminder is sent once."""

from collections.abc import Iterator
from datetime import datetime, timedelta

from django.conf import settings
from django.db import transaction
from django.db.models import Q
from django.utils import timezone

from registry.models import (
    SIDES,
    TEAM_ROLES,
    Integration,
    Nudge,
    Person,
    Review,
    Role,
    filter_acting,
    filter_by_permission,
)
from registry.services import locks
from registry.services.audit import events
from registry.services.notifications import review_notices

DueNudge = tuple[Review, Nudge.Kind, int]


def remind(*, now: datetime | None = None) -> int:
    """Send the reminders that are due. Safe to run concurrently. Return how many were sent."""
    at = now or timezone.now()
    return sum(_nudge(review.pk, kind, turn, at) for review, kind, turn in _find_due(at))


def _find_due(now: datetime) -> Iterator[DueNudge]:
    sent_nudges = {
        (nudge.review_id, nudge.kind, nudge.turn) for nudge in Nudge.objects.filter(review__state=Review.State.OPEN)
    }
    reviews = Review.objects.open().exclude(integration__state=Integration.State.RETIRED)
    for review in reviews.defer("document").order_by("id"):
        reminder_turn = (now - review.submitted_at) // timedelta(days=settings.REMIND_AFTER_DAYS)
        escalation_turn = (now - review.due_at) // timedelta(days=settings.REMIND_AFTER_DAYS) + 1
        for kind, turn in ((Nudge.Kind.REMINDER, reminder_turn), (Nudge.Kind.ESCALATION, escalation_turn)):
            if turn > 0 and (review.pk, kind, turn) not in sent_nudges:
                yield review, kind, turn


@transaction.atomic
def _nudge(key: int, kind: Nudge.Kind, turn: int, now: datetime) -> bool:
    integration, _, review = locks.lock_review(key)
    if not review.is_open:
        return False
    _, is_new = Nudge.objects.get_or_create(review=review, kind=kind, turn=turn, defaults={"at": now})
    if not is_new:
        return False
    missing = ", ".join(role.label.lower() for role in review.count_missing_signatures())
    if kind == Nudge.Kind.REMINDER:
        people = review_notices.list_requested_signers(review)
        review_notices.send_reminder(review, people)
    else:
        people = list(_find_escalation_recipients(review))
        review_notices.send_escalation(review, people, missing)
    data = {"round": review.round, "missing": missing, "told": sorted(person.username for person in people)}
    subject = f"integration/{integration.slug}/{review.version}"
    event_kind = "review.reminded" if kind == Nudge.Kind.REMINDER else "review.escalated"
    events.record(event_kind, by=None, integration=integration, subject=subject, data=data)
    return True


def _find_escalation_recipients(review: Review) -> Iterator[Person]:
    """Yield the users who can help: members of teams whose lead hasn't signed, the platform team, approvers, and the
    author.
    """
    missing = review.count_missing_signatures()
    teams = {team for role in SIDES if role in missing for team in review.find_teams_to_sign(role)}
    condition = Q(pk=review.submitted_by_id) | Q(memberships__team__slug__in=teams)
    for role in missing.keys() & TEAM_ROLES.keys():
        condition |= Q(**{f"memberships__team__{TEAM_ROLES[role]}": True})
    if Role.APPROVER in missing:
        condition |= filter_by_permission("approve_revision")
    yield from Person.objects.filter(condition, filter_acting()).distinct().order_by("pk")
