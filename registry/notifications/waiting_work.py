"""Selects the work that a notice asks for, if it still waits. The rows in `kinds` name these functions."""

from django.db.models import F, QuerySet

from registry.models import ChangeSet, Integration, Notice, Override, RedriveJob, Reorganisation, Review, Thread
from registry.models.review.reviews import ReviewQuerySet


def select_reviews(notice: Notice) -> ReviewQuerySet:
    if change_set := notice.get_subject_id(ChangeSet):
        return Review.objects.open().filter(change_set_entry__change_set=change_set)
    return Review.objects.open().filter(integration=notice.get_subject_id(Integration), submitted_at__lte=notice.at)


def select_reviews_to_sign(notice: Notice) -> QuerySet[Review]:
    return select_reviews(notice).waiting_for(notice.person)


def select_reviews_with_comments(notice: Notice) -> QuerySet[Review]:
    return select_reviews(notice).filter(revision__in=Thread.objects.blocking().values("revision"))


def select_unsubmitted_change_set(notice: Notice) -> QuerySet[ChangeSet]:
    return notice.select_subject(ChangeSet).filter(submitted_at=None)


def select_unconfirmed_integration(notice: Notice) -> QuerySet[Integration]:
    return notice.select_subject(Integration).filter(review_due_on=F("announced_review_due_on"))


def select_integration_to_retire(notice: Notice) -> QuerySet[Integration]:
    requested = notice.select_subject(Integration).exclude(retirement_requested_at=None)
    return requested.exclude(state=Integration.State.RETIRED)


def select_running_override(notice: Notice) -> QuerySet[Override]:
    return notice.select_subject(Override).filter(ended_at=None)


def select_redrive_to_approve(notice: Notice) -> QuerySet[RedriveJob]:
    return notice.select_subject(RedriveJob).filter(state=RedriveJob.State.AWAITING_APPROVAL)


def select_redrive_to_decide(notice: Notice) -> QuerySet[RedriveJob]:
    return RedriveJob.objects.awaiting_decision().filter(pk=notice.get_subject_id(RedriveJob))


def select_reorganisation_to_decide(notice: Notice) -> QuerySet[Reorganisation]:
    return notice.select_subject(Reorganisation).filter(state=Reorganisation.State.WAITING)
