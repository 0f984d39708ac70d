"""Tells the requester of a redrive about it, or others who can act once the requester has lost the right."""

from django.db import transaction

from registry.access import permissions, scoping
from registry.design.quantities.plurals import join_words
from registry.models import Person, RedriveJob, filter_by_permission
from registry.services.notifications.notices import notify
from registry.support.page_paths import build_path

NEEDS_PERSON = "redrive.needs_person"
UNATTENDED = "redrive.unattended"


def is_attended(job: RedriveJob) -> bool:
    return permissions.may_control_redrive(job.requested_by, job)


def notify_redrive(job: RedriveJob, kind: str, title: str, summary: str) -> None:
    source = job.source
    text = f"{summary}\n\nFrom {source.place} to {join_words(job.topics)}, in {source.broker.environment.name}."
    people = [job.requested_by]
    if not is_attended(job):
        people = _list_stand_ins(job)
        text += f" {job.requested_by.name} requested it, and may no longer redrive."
        if kind == NEEDS_PERSON:
            kind = UNATTENDED
            RedriveJob.objects.filter(pk=job.pk).update(is_unattended=True)
    notify(people, kind, f"{title}: {source.place}", text, build_path("redrive", job.pk))


def announce_unattended() -> None:
    """For redrives that already waited when their requester lost the right. Safe to run twice."""
    for job in RedriveJob.objects.awaiting_decision().select_related("requested_by"):
        is_unattended = not is_attended(job)
        outdated = RedriveJob.objects.filter(pk=job.pk, is_unattended=not is_unattended)
        with transaction.atomic():
            if outdated.update(is_unattended=is_unattended) and is_unattended:
                summary = job.get_question_display() or "It is paused."
                notify_redrive(job, NEEDS_PERSON, f"Redrive {job.pk} needs you", summary)


def _list_stand_ins(job: RedriveJob) -> list[Person]:
    """Return the people on call and its approver. With nobody on call, administrators can name someone, or cancel."""
    on_call = Person.objects.filter(filter_by_permission("redrive_letters"), is_machine=False)
    people = [person for person in on_call if scoping.is_visible(job, person)]
    if not people:
        people = list(Person.objects.filter(filter_by_permission("manage_catalog")))
    if job.approved_by and permissions.may_cancel_redrive(job.approved_by, job):
        people.append(job.approved_by)
    return people
