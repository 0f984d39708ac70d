"""Notices about redrives. None quotes a message, the search that selected it, or a reason."""

from collections.abc import Iterable

from django.db import transaction

from registry.access import permissions, scoping
from registry.design.phrases import format_count, join_words
from registry.models import Person, RedriveJob, filter_by_permission
from registry.notifications import briefings, kinds
from registry.notifications.kinds import NoticeKind
from registry.notifications.notices import notify
from registry.support.page_paths import build_path


def is_attended(job: RedriveJob) -> bool:
    """Whether its requester may still control the redrive."""
    return permissions.may_control_redrive(job.requested_by, job)


def notify_approvers(job: RedriveJob) -> None:
    may_approve = filter_by_permission("redrive_letters") | filter_by_permission("approve_revision")
    ask_for_approval(job, Person.objects.filter(may_approve))


def ask_for_approval(job: RedriveJob, candidates: Iterable[Person]) -> None:
    source = job.source
    readers = [person for person in candidates if scoping.is_visible(job, person)]
    approvers = [person for person in readers if permissions.may_approve_redrive(person, job)]
    facts = (
        f"From: {source.place}",
        f"To: {join_words(job.topics)}",
        f"Environment: {source.broker.environment.name}",
        f"Why it needs approval: {job.second_because}",
    )
    text = briefings.join_paragraphs(
        f"{job.requested_by.name} wants to send {format_count(job.total, 'failed message')} again. "
        "Nothing is sent until you or a colleague approves.",
        "\n".join(facts),
        briefings.describe_integration(source.integration),
        "Open the page, and check what would be sent. Then choose “Approve and send”, or cancel the redrive.",
    )
    title = f"To approve: redrive {format_count(job.total, 'message')} of {source.owner.name}"
    notify(approvers, kinds.REDRIVE_NEEDS_APPROVAL, title, text, build_path("redrive", job.pk), about=[job])


def notify_approved(job: RedriveJob, *, by: Person) -> None:
    _notify_decision(
        job, kinds.REDRIVE_APPROVED, "approved", "Sending starts now, and you will be told the result.", by=by
    )


def notify_cancelled(job: RedriveJob, *, by: Person) -> None:
    effect = "Messages that were not sent are still in the list of dead letters."
    _notify_decision(job, kinds.REDRIVE_CANCELLED, "cancelled", effect, by=by)


def _notify_decision(job: RedriveJob, kind: NoticeKind, decision: str, effect: str, *, by: Person) -> None:
    if by == job.requested_by or not scoping.is_visible(job, job.requested_by):
        return
    source = job.source
    text = f"{by.name} {decision} your redrive from {source.place} in {source.broker.environment.name}. {effect}"
    title = f"{decision.capitalize()}: redrive {job.pk} of {source.owner.name}"
    notify([job.requested_by], kind, title, text, build_path("redrive", job.pk), about=[job])


def notify_redrive(job: RedriveJob, kind: NoticeKind, title: str, summary: str) -> None:
    source = job.source
    text = f"{summary}\n\nFrom {source.place} to {join_words(job.topics)}, in {source.broker.environment.name}."
    people = [job.requested_by]
    if not is_attended(job):
        people = _list_stand_ins(job)
        text += f" {job.requested_by.name} requested it, but no longer has permission to redrive."
        if kind == kinds.REDRIVE_NEEDS_PERSON:
            kind = kinds.REDRIVE_UNATTENDED
            RedriveJob.objects.filter(pk=job.pk).update(is_unattended=True)
    if kind in (kinds.REDRIVE_NEEDS_PERSON, kinds.REDRIVE_UNATTENDED):
        text = briefings.join_paragraphs(text, briefings.describe_integration(source.integration))
    notify(people, kind, f"{title}: {source.place}", text, build_path("redrive", job.pk), about=[job])


def announce_unattended() -> None:
    """Tell stand-ins of redrives that already waited when their requester lost the right. Safe to run twice."""
    for job in RedriveJob.objects.awaiting_decision().select_related("requested_by"):
        is_unattended = not is_attended(job)
        outdated = RedriveJob.objects.filter(pk=job.pk, is_unattended=not is_unattended)
        with transaction.atomic():
            if outdated.update(is_unattended=is_unattended) and is_unattended:
                summary = job.get_question_display() or "It is paused."
                notify_redrive(job, kinds.REDRIVE_NEEDS_PERSON, f"Redrive {job.pk} needs you", summary)


def _list_stand_ins(job: RedriveJob) -> list[Person]:
    """Return the people on call and its approver. With nobody on call, administrators can name someone, or cancel."""
    on_call = Person.objects.filter(filter_by_permission("redrive_letters"), is_machine=False)
    people = [person for person in on_call if scoping.is_visible(job, person)]
    if not people:
        people = list(Person.objects.filter(filter_by_permission("manage_catalog")))
    if job.approved_by and permissions.may_cancel_redrive(job.approved_by, job):
        people.append(job.approved_by)
    return people
