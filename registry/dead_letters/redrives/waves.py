"""Controls the progress of a redrive from its first messages to all, and what makes it wait, stop or finish.

`stop`, `keep_waiting`, `postpone` and `advance_when_idle` return 0, which their caller passes on as the number sent.
"""

from datetime import datetime, timedelta
from typing import NamedTuple

from django.db import transaction
from django.db.models import Count, Max, Q, QuerySet
from django.utils import timezone

from registry.access import permissions
from registry.dead_letters import reasons
from registry.dead_letters.brokers.receipts import Evidence
from registry.dead_letters.redrives import jobs, results, skipped_envelopes
from registry.dead_letters.redrives.jobs import WAVES
from registry.dead_letters.redrives.leases import Lease, renew
from registry.design.phrases import format_count
from registry.models import DeadLetter, DeadLetterSource, Person, RedriveItem, RedriveJob
from registry.models.dead_letters.redrives import IS_AWAITED, IS_TAKEN, QUIET_SECONDS
from registry.support.errors import Conflict
from registry.support.validation import truncate

BATCH = 50
QUIET_TIME = timedelta(seconds=QUIET_SECONDS)
"""How long nothing must come back before the next wave. Later failures count towards the stop limit."""
MIN_PATIENCE = timedelta(seconds=45)
MAX_RESENDS = 5
MAX_BACKOFF = timedelta(minutes=1)
MAX_SILENT_SETBACKS = 6
"""After so many failures to reach the broker, which take a minute, the requester is told."""
MAX_STALL = timedelta(minutes=5)
"""How long the last wave continues while a message that it sent is unread."""


class Wait(NamedTuple):
    """What a redrive waits for, and whether a person may end the wait."""

    text: str
    is_skippable: bool = False
    question: str = ""
    """A `RedriveJob.Question`, if it probably won't end without a person."""


Question = RedriveJob.Question
WAITING_FOR_CONSUMER = Wait("Waiting until the consumer has taken the messages.", is_skippable=True)
WAITING_FOR_PERSON = Wait(
    "Waiting for a person to check the consumer's log.", is_skippable=True, question=Question.NOT_KNOWN
)
WAITING_FOR_READ = Wait("Waiting until the source's dead letters are read.")
LetterState = DeadLetter.State
ItemState = RedriveItem.State
JobState = RedriveJob.State


def select_waiting_items(job: RedriveJob) -> QuerySet[RedriveItem]:
    return RedriveItem.objects.filter(job=job, state=ItemState.WAITING, letter__state=LetterState.QUEUED)


def select_uncertain_items(job: RedriveJob) -> QuerySet[RedriveItem]:
    """Select the uncertain items that may be sent again automatically, up to MAX_RESENDS times."""
    items = RedriveItem.objects.filter(job=job, state=ItemState.UNCERTAIN, letter__state=LetterState.UNCERTAIN)
    return items.alias(sendings=Count("attempts")).filter(sendings__lt=MAX_RESENDS)


def count_left_in_wave(job: RedriveJob) -> int:
    if job.wave >= len(WAVES):
        return BATCH
    started_items = RedriveItem.objects.filter(job=job, is_unfit=False).exclude(
        state__in=(ItemState.WAITING, ItemState.SKIPPED, ItemState.CANCELLED)
    )
    return max(0, WAVES[job.wave] - started_items.count())


def has_work(job: RedriveJob, *, resends: bool) -> bool:
    """Whether a message is waiting in the current wave, or may be sent again."""
    return (count_left_in_wave(job) > 0 and select_waiting_items(job).exists()) or (
        resends and select_uncertain_items(job).exists()
    )


def find_stop_reason(job: RedriveJob) -> str:
    """Return why the redrive must stop because of failures, or "".

    Messages fail again some time after they were sent, so the rate is computed for the window that ends with the last
    known failure.
    """
    settled_items = RedriveItem.objects.filter(job=job, state__in=(ItemState.SENT, ItemState.REFUSED), is_unfit=False)
    if job.resumed_at:
        settled_items = settled_items.filter(settled_at__gt=job.resumed_at)
    has_failed = Q(came_back=True) | Q(state=ItemState.REFUSED)
    last = settled_items.filter(has_failed).order_by("-settled_at").values_list("settled_at", flat=True).first()
    if last is None:
        return ""
    window = list(
        settled_items.filter(settled_at__lte=last)
        .order_by("-settled_at", "-pk")
        .values_list("came_back", "state")[: job.stop_window]
    )
    returned_count = sum(came_back for came_back, _ in window)
    refused_count = sum(state == ItemState.REFUSED for _, state in window)
    if job.wave < len(WAVES) or (returned_count + refused_count) * 100 > job.stop_percent * len(window):
        return describe_failures(len(window), returned_count=returned_count, refused_count=refused_count)
    return ""


def describe_failures(count: int, *, returned_count: int, refused_count: int) -> str:
    """Describe the failures among the last messages."""
    if count == 1:
        return f"The last message {'failed again' if returned_count else 'was refused'}."
    parts = [f"{returned_count} failed again"] if returned_count else []
    if refused_count:
        parts.append(f"{refused_count} {'was' if refused_count == 1 else 'were'} refused")
    return f"Of the last {count} messages, {' and '.join(parts)}."


@transaction.atomic
def advance_when_idle(lease: Lease) -> int:
    """Finish the redrive, start its next wave, or record what it is waiting for. Called when nothing can be sent."""
    job = renew(lease, JobState.CANARY, JobState.RUNNING)
    if reason := find_stop_reason(job):
        jobs.halt(job, reason, by=None)
        return 0
    counts = _count_by_state(job)
    if _is_over(counts):
        _finish(job, counts)
    elif job.wave < len(WAVES) and not (
        count_left_in_wave(job) or counts.get(ItemState.SENDING) or counts.get(ItemState.UNCERTAIN)
    ):
        _begin_wave(job)
    elif counts.get(ItemState.UNCERTAIN):
        uncertain = format_count(counts[ItemState.UNCERTAIN], "message was", "messages were")
        _set_wait(
            job, Wait(f"Needs a decision: it is unknown whether {uncertain} delivered.", question=Question.UNCERTAIN)
        )
    elif counts.get(ItemState.WAITING):
        _set_wait(job, Wait("Waiting for older messages with the same keys."))
    return 0


def _count_by_state(job: RedriveJob) -> dict[str, int]:
    return dict(RedriveItem.objects.filter(job=job).order_by().values_list("state").annotate(Count("pk")))


def _is_over(counts: dict[str, int]) -> bool:
    return not any(counts.get(state) for state in (ItemState.WAITING, ItemState.SENDING, ItemState.UNCERTAIN))


def _begin_wave(job: RedriveJob) -> None:
    """Start the next wave, once the messages sent were taken, have had time to fail again, and the source
    was read since.
    """
    awaited_items = _select_awaited(job)
    if awaited_items.filter(read_at__isnull=True).exists():
        return _set_wait(job, _build_consumer_wait(job))
    if last_read_at := awaited_items.aggregate(at=Max("read_at"))["at"]:
        ends_at = last_read_at + min(QUIET_TIME, timedelta(seconds=job.returns_within_seconds))
        ends_at += timedelta(seconds=job.retry_seconds)
        if ends_at > timezone.now():
            text = f"Waits until {ends_at:%H:%M:%S} UTC to see whether the first messages fail again."
            return _set_wait(job, Wait(text, is_skippable=True))
        if not was_read(job, ends_at):
            return _set_wait(job, build_read_wait(job))
    results.doubt_unrecognizable(job)
    if job.needs_evidence and awaited_items.exclude(IS_TAKEN).exists():
        results.keep_doubts(awaited_items)
        return _set_wait(job, WAITING_FOR_PERSON)
    job.wave += 1
    job.state = jobs.get_sending_state(job)
    job.save(update_fields=("wave", "state"))
    return _set_wait(job, Wait(""))


def _build_consumer_wait(job: RedriveJob) -> Wait:
    """A consumer that is only slow needs no person."""
    patience = min(MAX_STALL + timedelta(seconds=job.retry_seconds), timedelta(seconds=job.returns_within_seconds))
    since = timezone.now() - max(patience, MIN_PATIENCE)
    old_items = _select_awaited(job).filter(read_at=None, settled_at__lt=since)
    if not old_items.exists() or job.items.filter(read_at__gt=since).exists():
        return WAITING_FOR_CONSUMER
    if old_items.filter(evidence=Evidence.NO_ANSWER.name).exists():
        return WAITING_FOR_CONSUMER._replace(question=Question.BLOCKED)
    return WAITING_FOR_CONSUMER._replace(question=Question.NOT_TAKEN)


def build_read_wait(job: RedriveJob) -> Wait:
    """Only ask a person if reading has failed or is switched off. A worker that was stopped catches up by itself."""
    source = DeadLetterSource.objects.select_related("broker").get(pk=job.source_id)
    can_be_read = not source.trouble and source.reads and source.is_active and source.broker.is_active
    if can_be_read or was_read(job, timezone.now() - MAX_STALL):
        return WAITING_FOR_READ
    return WAITING_FOR_READ._replace(question=Question.BLOCKED)


def find_consumer_wait(job: RedriveJob) -> Wait | None:
    """Return why the last wave waits for the consumer, or None if it doesn't."""
    stalled_since = timezone.now() - MAX_STALL - timedelta(seconds=job.retry_seconds)
    stalled_items = _select_awaited(job).filter(read_at__isnull=True, settled_at__lt=stalled_since)
    return _build_consumer_wait(job) if stalled_items.exists() else None


def is_wait_skippable(job: RedriveJob) -> bool:
    is_sending = job.state in (JobState.CANARY, JobState.RUNNING)
    return is_sending and bool(job.trouble) and job.is_trouble_skippable


@transaction.atomic
def skip_wait(job: RedriveJob, *, reason: str, by: Person) -> None:
    """Continue without waiting for the messages sent so far. They don't count as taken any sooner."""
    permissions.require_redrive_controller(by)
    reason = reasons.clean("why", reason, required=True)
    locked_job = jobs.lock_job(job)
    if not is_wait_skippable(locked_job):
        raise Conflict("This redrive isn't waiting for its messages now.", "Reload the page.")
    event_data = jobs.store_reason(locked_job, reason)
    jobs.record_event("redrive.wait_skipped", locked_job, by=by, wait=locked_job.trouble, **event_data)
    locked_job.wait_skipped_at = timezone.now()
    locked_job.save(update_fields=("wait_skipped_at",))
    _set_wait(locked_job, Wait(""))


def _select_awaited(job: RedriveJob) -> QuerySet[RedriveItem]:
    """Reopening a message that wasn't taken doesn't end the wait for it."""
    items = job.items.filter(IS_AWAITED | (Q(is_reopened=True) & ~IS_TAKEN))
    return items.filter(settled_at__gt=job.wait_skipped_at) if job.wait_skipped_at else items


def was_read(job: RedriveJob, at: datetime) -> bool:
    """Whether the source was read to its end after this time, so that all earlier failures are known."""
    return DeadLetterSource.objects.filter(pk=job.source_id, read_through_at__gte=at).exists()


def _finish(job: RedriveJob, counts: dict[str, int]) -> None:
    job.state = JobState.FINISHED
    job.ended_at = timezone.now()
    job.trouble = skipped_envelopes.describe(job.skipped_envelopes)
    job.version = job.version + 1
    job.question = ""
    job.save(update_fields=("state", "ended_at", "trouble", "question", "version"))
    jobs.record_event("redrive.finished", job, by=None, counts=counts)


def _set_wait(job: RedriveJob, wait: Wait) -> None:
    job.trouble = wait.text[:500]
    job.is_trouble_skippable = wait.is_skippable
    job.is_question_new |= wait.question != job.question
    job.question = wait.question
    job.save(update_fields=("trouble", "is_trouble_skippable", "question", "is_question_new"))


@transaction.atomic
def stop(lease: Lease, reason: str) -> int:
    jobs.halt(renew(lease, JobState.SELECTING, JobState.CANARY, JobState.RUNNING), reason, by=None)
    return 0


@transaction.atomic
def keep_waiting(lease: Lease, wait: Wait) -> int:
    _set_wait(renew(lease, JobState.CANARY, JobState.RUNNING), wait)
    return 0


@transaction.atomic
def postpone(lease: Lease, problem: str, question: str = Question.BLOCKED) -> int:
    """Retry later because the broker takes no messages, with a growing delay."""
    _back_off(renew(lease, JobState.CANARY, JobState.RUNNING), problem, question)
    return 0


@transaction.atomic
def postpone_without_lease(job_pk: int, problem: str) -> None:
    """Postpone a redrive that no worker holds any more."""
    for job in RedriveJob.objects.needing_worker().filter(pk=job_pk).select_for_update(no_key=True):
        _back_off(job, problem, Question.BLOCKED)


def _back_off(job: RedriveJob, problem: str, question: str) -> None:
    job.setbacks = min(job.setbacks + 1, 1_000)
    job.next_send_at = timezone.now() + min(MAX_BACKOFF, timedelta(seconds=2 ** min(job.setbacks, 10)))
    job.save(update_fields=("setbacks", "next_send_at"))
    wait = Wait(truncate(problem, 500))
    if job.setbacks >= MAX_SILENT_SETBACKS:
        wait = wait._replace(question=question)
    _set_wait(job, wait)
