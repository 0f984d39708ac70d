"""Reminds users of missing signatures, and escalates overdue reviews. Each reminder is sent once."""

from collections.abc import Iterator
from datetime import datetime, timedelta

from django.conf import settings
from django.db import transaction
from django.db.models import Q
from django.utils import timezone

from registry.models import SIDES, Integration, Nudge, Person, Review, Role, granted
from registry.services import locks
from registry.services.audit import events
from registry.services.notifications import notices

Due = tuple[Review, Nudge.Kind, int]


def remind(*, now: datetime | None = None) -> int:
    """Send the reminders that are due. Safe to run concurrently. Return how many were sent."""
    moment = now or timezone.now()
    return sum(_nudge(review.pk, kind, turn, moment) for review, kind, turn in _due(moment))


def _due(now: datetime) -> Iterator[Due]:
    sent = {(each.review_id, each.kind, each.turn) for each in Nudge.objects.filter(review__state=Review.State.OPEN)}
    reviews = Review.objects.open().exclude(integration__state=Integration.State.RETIRED)
    for review in reviews.defer("document").order_by("id"):
        waited = (now - review.submitted_at) // timedelta(days=settings.REMIND_AFTER_DAYS)
        overdue = (now - review.due_at) // timedelta(days=settings.REMIND_AFTER_DAYS) + 1
        for kind, turn in ((Nudge.Kind.REMINDER, waited), (Nudge.Kind.ESCALATION, overdue)):
            if turn > 0 and (review.pk, kind, turn) not in sent:
                yield review, kind, turn


@transaction.atomic
def _nudge(key: int, kind: Nudge.Kind, turn: int, now: datetime) -> bool:
    integration, _, review = locks.review(key)
    if not review.is_open:
        return False
    _, is_new = Nudge.objects.get_or_create(review=review, kind=kind, turn=turn, defaults={"at": now})
    if not is_new:
        return False
    missing = ", ".join(role.label.lower() for role in review.lacking())
    if kind == Nudge.Kind.REMINDER:
        people = notices.asked(review)
        notices.reminded(review, people)
    else:
        people = list(_others(review))
        notices.escalated(review, people, missing)
    data = {"round": review.round, "missing": missing, "told": sorted(person.username for person in people)}
    about = f"integration/{integration.slug}/{review.version}"
    act = "review.reminded" if kind == Nudge.Kind.REMINDER else "review.escalated"
    events.record(act, by=None, integration=integration, subject=about, data=data)
    return True


def _others(review: Review) -> Iterator[Person]:
    """Yield the users who can help: members of teams whose lead hasn't signed, the platform team, approvers, and the
    author.
    """
    lacking = review.lacking()
    teams = {team for role in SIDES if role in lacking for team in review.find_teams_to_sign(role)}
    concerned = Q(pk=review.submitted_by_id) | Q(memberships__team__slug__in=teams)
    if Role.PLATFORM in lacking:
        concerned |= Q(memberships__team__is_platform=True)
    if Role.APPROVER in lacking:
        concerned |= granted("approve_revision")
    yield from Person.objects.filter(concerned, is_active=True).distinct().order_by("pk")
