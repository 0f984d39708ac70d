"""The day until which a review should be signed. It isn't signed itself, so changing it needs no new round."""

from datetime import UTC, date, datetime, time, timedelta

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.authoring.revisions import format_subject
from registry.design.record.findings import Problem
from registry.models import Nudge, Person, Review, locks
from registry.notifications import reader_notices
from registry.support.errors import Conflict, Invalid

DEFAULT_TIME = timedelta(days=7)
MAX_TIME = timedelta(days=365)
END_OF_DAY = time(23, 59, 59, tzinfo=UTC)


def choose(due_on: str, now: datetime) -> datetime:
    """Return the end of the day `due_on`, or without one the default. Raises Invalid."""
    return parse(due_on, now) if due_on else now + DEFAULT_TIME


def parse(due_on: str, now: datetime) -> datetime:
    try:
        day = date.fromisoformat(due_on)
    except ValueError:
        fix = f"Write a day such as {suggest()}."
        raise Invalid([Problem("due_on", "is not a date", fix)]) from None
    if day < now.date():
        raise Invalid([Problem("due_on", "is in the past", "Choose today or a later day.")])
    if day > (now + MAX_TIME).date():
        raise Invalid([Problem("due_on", "is more than a year away", "Choose an earlier day.")])
    return datetime.combine(day, END_OF_DAY)


def suggest() -> str:
    return (timezone.now() + DEFAULT_TIME).date().isoformat()


def find_kept_day(review: Review) -> str:
    """Return the day for a round that replaces this one: the author's choice while it lies ahead, or else ""."""
    is_chosen = review.due_at != review.submitted_at + DEFAULT_TIME
    return review.due_at.date().isoformat() if is_chosen and review.due_at > timezone.now() else ""


@transaction.atomic
def change(review: Review, *, due_on: str, by: Person) -> Review:
    integration, revision, review = locks.lock_review(review.pk)
    permissions.require_due_date_changer(by, review)
    if not review.is_open:
        raise Conflict("This review has ended.", "It needs no due date.")
    due_at = parse(due_on, timezone.now())
    if due_at.date() == review.due_at.date():
        return review
    details = {"before": {"due_on": str(review.due_at.date())}, "after": {"due_on": str(due_at.date())}}
    review.due_at = due_at
    review.save(update_fields=("due_at",))
    # Escalations are numbered from the due date, so those that were sent would hide the next ones.
    review.nudges.filter(kind=Nudge.Kind.ESCALATION).delete()
    events.record(
        "review.due_date_changed", by=by, integration=integration, subject=format_subject(revision), data=details
    )
    reader_notices.notify_due_date_changed(review, by=by)
    return review
