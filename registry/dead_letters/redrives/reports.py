"""Tells the requester of a redrive its result, and whenever it needs a person. No report quotes a message."""

from dataclasses import asdict

from django.db import transaction
from django.db.models import Exists, OuterRef, Q, QuerySet

from registry.dead_letters.redrives import jobs
from registry.dead_letters.redrives.results import describe_return_time
from registry.models import DeadLetter, RedriveItem, RedriveJob
from registry.models.dead_letters.redrives import IS_SENT
from registry.notifications import kinds, redrive_notices


def send_due() -> None:
    for job in _select_due().select_related("source"):
        _send(job)


def _select_due() -> QuerySet[RedriveJob]:
    is_pending = Q(state=RedriveItem.State.SENDING) | (IS_SENT & Q(letter__state=DeadLetter.State.PUBLISHED))
    has_result = Q(state__in=jobs.ENDED) & ~Exists(RedriveItem.objects.filter(is_pending, job=OuterRef("pk")))
    has_question = Q(is_question_new=True) & ~Q(question="") & ~Q(state__in=jobs.ENDED)
    return RedriveJob.objects.filter(has_result | has_question, is_report_due=True)


@transaction.atomic
def _send(job: RedriveJob) -> None:
    job = jobs.lock_job(job)
    if not _select_due().filter(pk=job.pk).exists():
        return
    job.is_question_new = False
    job.is_report_due = job.state not in jobs.ENDED
    job.save(update_fields=("is_question_new", "is_report_due"))
    progress = jobs.get_progress(job)
    summary = _summarize(job, progress)
    # It is still set if the redrive hasn't ended, so this report is about its question.
    if job.is_report_due:
        kind, title = kinds.REDRIVE_NEEDS_PERSON, f"Redrive {job.pk} needs you"
        summary = f"{job.get_question_display()} {summary}"
    else:
        kind, title = kinds.REDRIVE_CONCLUDED, f"Result of redrive {job.pk}"
        if progress.result_unknown or progress.uncertain:
            summary += " Check the consumer's log, and decide about those that aren't known."
    summary += _explain(progress)
    jobs.record_event(kind.name, job, by=None, summary=summary, question=job.question, progress=asdict(progress))
    redrive_notices.notify_redrive(job, kind, title, summary)


def _explain(progress: jobs.Progress) -> str:
    explanation = ""
    if progress.resolved:
        explanation += " A consumer's report means: processed, or skipped as a duplicate."
    if progress.stayed_away:
        subject = "they" if progress.stayed_away == progress.total else "those that didn't come back"
        explanation += f" Whether {subject} were processed is not known. Look in the consumer's log."
    return explanation


def _summarize(job: RedriveJob, progress: jobs.Progress) -> str:
    counts = {
        "failed again": progress.came_back,
        "refused": progress.refused,
        "with uncertain delivery": progress.uncertain,
        "with an unknown result": progress.result_unknown,
        "processed": progress.processed,
        f"taken and not come back within {describe_return_time(job)}": progress.stayed_away,
        "sent without a result yet": progress.awaited + progress.sending,
        "reopened": progress.reopened,
        "not sent": progress.waiting + progress.cancelled,
        "skipped": progress.skipped,
    }
    parts = [f"{count:,} {words}" for words, count in counts.items() if count]
    return f"Messages: {', '.join(parts) or 'none'}."
