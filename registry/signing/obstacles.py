"""Finds the open reviews that can no longer finish, and tells those who can mend them."""

from datetime import timedelta
from functools import partial

from django.db import transaction
from django.db.models import Exists, F, OuterRef, Q
from django.utils import timezone

from registry.access import permissions, scoping
from registry.access.signers import list_signers
from registry.background import queues
from registry.models import Event, Review, ReviewCheck, SignOff, Team, Thread, locks
from registry.notifications import review_notices
from registry.signing import coverage, requirements, waits

TASK = "registry.tasks.recheck"
MAX_UNCHECKED = timedelta(hours=1)
MAX_PER_RUN = 200
MAX_AT_ONCE = 20
AUTHOR_HAS_LEFT = "Its author has left or lost access. An architect can withdraw it and submit it again."
NOT_ALONE = "Its author may no longer approve it alone. They can withdraw it and submit it again."
NO_RESOLVER = (
    "Nobody is left who can resolve a comment. An administrator has to add an approver who hasn't edited the record."
)
PEOPLE_EVENTS = (
    "person.changed",
    "person.invited",
    "person.deactivated",
    "person.reactivated",
    "person.added",
    "person.sso_connected",
    "group.changed",
    "team.changed",
    "team.added",
    "team.deleted",
)


def find(review: Review) -> str:
    """Return why the review can't finish and what to do, or ""."""
    review_waits = waits.find_waits(review)
    if not any(wait.is_obstacle for wait in review_waits):
        return ""
    if review_waits[0].act == waits.Act.RESUBMIT:
        return NOT_ALONE if review_waits[0].people else AUTHOR_HAS_LEFT
    sentences = []
    for shortage in list_shortages(review):
        roles = " and ".join(role.label.lower() for role in shortage.roles)
        teams = f" for {', '.join(Team.load_names(shortage.teams))}" if shortage.teams else ""
        sentences.append(f"Too few people can sign as {roles}{teams}.")
    if any(wait.thread and not wait.people for wait in review_waits):
        return " ".join([*sentences, NO_RESOLVER])
    # A restarted review needs the author's signature again.
    has_author = permissions.may_act_on(review.submitted_by, review.integration)
    if has_author and _can_finish_after_restart(review):
        sentences.append("An administrator can restart it with the current teams, or add someone who can sign.")
    else:
        sentences.append("An administrator has to add someone who can sign. A restart alone won't help.")
    return " ".join(sentences)


def list_shortages(review: Review) -> list[coverage.Shortage]:
    return coverage.assess(review, list_signers(review, review.minimums)).shortages


def _can_finish_after_restart(review: Review) -> bool:
    new_round = Review(
        integration=review.integration,
        revision=review.revision,
        document=review.document,
        format=review.format,
        submitted_by=review.submitted_by,
        requirement=requirements.decide_requirement(
            review.integration.in_force,
            review.revision,
            review.submitted_by,
            same_meaning=review.claims_same_meaning,
        ),
    )
    return not list_shortages(new_round)


def check_due() -> None:
    """Check the reviews that weren't checked since people, teams, signatures or comments changed. Safe to repeat."""
    ReviewCheck.objects.exclude(review__in=Review.objects.open()).delete()
    cutoff = timezone.now() - MAX_UNCHECKED
    changes = Event.objects.filter(kind__in=PEOPLE_EVENTS, at__gt=cutoff).order_by("-at")
    cutoff = changes.values_list("at", flat=True).first() or cutoff
    checked_at = OuterRef("last_check__checked_at")
    signatures = SignOff.objects.filter(
        Q(signed_at__gt=checked_at) | Q(voided_at__gt=checked_at), review=OuterRef("pk")
    )
    threads = Thread.objects.filter(revision=OuterRef("revision"), updated_at__gt=checked_at)
    is_outdated = Q(last_check=None) | Q(last_check__checked_at__lt=cutoff) | Exists(signatures) | Exists(threads)
    due = Review.objects.open().filter(is_outdated)
    due = due.order_by(F("last_check__checked_at").asc(nulls_first=True))
    for key in due.values_list("pk", flat=True)[:MAX_PER_RUN]:
        check(key)


def check_soon() -> None:
    """Have the worker run `check_due` at once, so that an inbox has the task when the review's page asks for it."""
    transaction.on_commit(partial(queues.wake_worker, TASK))


def check_stuck_after_commit() -> None:
    """Let someone who has added a signer see the result on their next page. The worker does the rest."""
    check_soon()
    stuck = ReviewCheck.objects.exclude(obstacle="").filter(checked_at__lt=timezone.now())

    def check_stuck() -> None:
        # Single sign-on can change teams in an external user's request, which doesn't see all signers.
        with scoping.lift_limits():
            for key in stuck.filter(review__in=Review.objects.open()).values_list("pk", flat=True)[:MAX_AT_ONCE]:
                check(key)

    transaction.on_commit(check_stuck, robust=True)


@transaction.atomic
def check(key: int) -> None:
    _, _, review = locks.lock_review(key)
    if not review.is_open:
        return
    now = timezone.now()
    obstacle = find(review)
    if obstacle and not ReviewCheck.objects.filter(review=review).exclude(obstacle="").exists():
        review_notices.notify_review_stuck(review, obstacle)
    ReviewCheck.objects.update_or_create(review=review, defaults={"checked_at": now, "obstacle": obstacle})
