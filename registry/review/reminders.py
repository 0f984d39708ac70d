"""Reminds those for whom a review waits, and escalates overdue reviews. Each reminder is sent once."""

from collections.abc import Iterable, Iterator
from datetime import datetime, timedelta

from django.conf import settings
from django.db import transaction
from django.db.models import Max, Q, QuerySet
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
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
    locks,
)
from registry.notifications import review_notices
from registry.signing import waits
from registry.signing.waits import Wait
from registry.support.errors import Conflict, NotAllowed

DueNudge = tuple[Review, Nudge.Kind, int]
"""A review, whether to remind or escalate, and the turn: the number of the period of REMIND_AFTER_DAYS."""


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
    _, _, review = locks.lock_review(key)
    if not review.is_open:
        return False
    _, is_new = Nudge.objects.get_or_create(review=review, kind=kind, turn=turn, defaults={"at": now})
    if not is_new:
        return False
    review_waits = waits.find_waits(review)
    if kind == Nudge.Kind.REMINDER:
        _send_reminders(review, review_waits, by=None)
    else:
        people = list(_find_escalation_recipients(review, review_waits))
        review_notices.send_escalation(review, people, _name_missing_roles(review))
        _record("review.escalated", review, people, by=None)
    return True


@transaction.atomic
def remind_now(review: Review, *, by: Person) -> list[Person]:
    """Remind the others for whom the review waits, and return them."""
    integration, _, review = locks.lock_review(review.pk)
    if not (permissions.may_comment(by) and permissions.may_act_on(by, integration)):
        raise NotAllowed("Only people who may comment on a review can send a reminder.", "Ask its author.")
    if not review.is_open:
        raise Conflict("This review has ended.", "No reminder is needed.")
    if select_recent_reminders().filter(review=review).exists():
        raise Conflict("Someone has sent a reminder in the last 24 hours.", "Try again tomorrow.")
    review_waits = waits.find_waits(review)
    if not list_remindable(review_waits, by):
        raise Conflict("There is nobody else to remind.", "Open the review to see what it needs.")
    last_turn = review.nudges.filter(kind=Nudge.Kind.MANUAL).aggregate(last=Max("turn", default=0))["last"]
    review.nudges.create(kind=Nudge.Kind.MANUAL, turn=last_turn + 1, at=timezone.now())
    return _send_reminders(review, review_waits, by=by)


def list_remindable(review_waits: list[Wait], by: Person | None) -> list[Person]:
    """Return the others who can sign, answer or resolve something now."""
    people: list[Person] = []
    for wait in review_waits:
        if not (wait.is_held or wait.is_obstacle):
            people += [person for person in wait.everyone if person != by]
    return list(dict.fromkeys(people))


def _send_reminders(review: Review, review_waits: list[Wait], *, by: Person | None) -> list[Person]:
    """A request to sign quotes the comments too, so nobody gets both reminders."""
    people = list_remindable(review_waits, by)
    roles: dict[Person, Role] = {}
    for wait in review_waits:
        if wait.role:
            roles = dict.fromkeys(list_remindable([wait], by), wait.role) | roles
    review_notices.send_reminder(review, roles, by=by)
    if commenters := [person for person in people if person not in roles]:
        review_notices.send_comment_reminder(review, commenters, by=by)
    _record("review.reminded", review, people, by=by)
    return people


def select_recent_reminders() -> QuerySet[Nudge]:
    """Select the manual reminders of the last 24 hours. Each blocks further manual reminders for its review."""
    return Nudge.objects.filter(kind=Nudge.Kind.MANUAL, at__gt=timezone.now() - timedelta(hours=24))


def _name_missing_roles(review: Review) -> str:
    return ", ".join(role.label.lower() for role in review.count_missing_signatures())


def _record(kind: str, review: Review, people: Iterable[Person], *, by: Person | None) -> None:
    usernames = sorted(person.username for person in people)
    details = {"round": review.round, "missing": _name_missing_roles(review), "told": usernames}
    subject = f"integration/{review.integration.slug}/{review.version}"
    events.record(kind, by=by, integration=review.integration, subject=subject, data=details)


def _find_escalation_recipients(review: Review, review_waits: list[Wait]) -> Iterator[Person]:
    """Yield those for whom it waits, and who can help them: their teams, the approvers, and the author."""
    missing = {wait.role for wait in review_waits if wait.role and not wait.is_held}
    teams = {team for role in SIDES if role in missing for team in review.find_teams_to_sign(role)}
    awaited_ids = [person.pk for person in list_remindable(review_waits, None)]
    condition = Q(pk__in=[review.submitted_by_id, *awaited_ids]) | Q(memberships__team__slug__in=teams)
    for role in missing & TEAM_ROLES.keys():
        condition |= Q(**{f"memberships__team__{TEAM_ROLES[role]}": True})
    if Role.APPROVER in missing or any(wait.is_held for wait in review_waits):
        condition |= filter_by_permission("approve_revision")
    yield from Person.objects.filter(condition, filter_acting()).distinct().order_by("pk")
