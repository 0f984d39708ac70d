"""Controls the progress of a redrive from its first messages to all, and what makes it wait, stop or finish."""

from datetime import datetime, timedelta

from django.db import transaction
from django.db.models import Count, Max, Q, QuerySet
from django.utils import timezone

from registry.dead_letters.redrives import jobs
from registry.dead_letters.redrives.leases import Lease, hold
from registry.dead_letters.redrives.plan import grace
from registry.models import DeadLetter, DeadLetterSource, RedriveItem, RedriveJob
from registry.quantities.plurals import format_count
from registry.services.text import truncate

BATCH = 50
WAVES = (1, 11)
MAX_RESENDS = 5
MAX_BACKOFF = timedelta(minutes=1)
UNREAD = "Waiting until the source's dead letters are read."
Letter = DeadLetter.State
Item = RedriveItem.State
Job = RedriveJob.State


def waiting_items(job: RedriveJob) -> QuerySet[RedriveItem]:
    return RedriveItem.objects.filter(job=job, state=Item.WAITING, letter__state=Letter.QUEUED)


def uncertain_items(job: RedriveJob) -> QuerySet[RedriveItem]:
    """Select the uncertain items that may be sent again automatically, up to MAX_RESENDS times."""
    found = RedriveItem.objects.filter(job=job, state=Item.UNCERTAIN, letter__state=Letter.UNCERTAIN)
    return found.alias(sendings=Count("attempts")).filter(sendings__lt=MAX_RESENDS)


def left_of_wave(job: RedriveJob) -> int:
    if job.wave >= len(WAVES):
        return BATCH
    begun = RedriveItem.objects.filter(job=job, is_unfit=False).exclude(
        state__in=(Item.WAITING, Item.SKIPPED, Item.CANCELLED)
    )
    return max(0, WAVES[job.wave] - begun.count())


def has_work(job: RedriveJob, *, resends: bool) -> bool:
    """Whether a message is waiting in the current wave, or may be sent again."""
    return (left_of_wave(job) > 0 and waiting_items(job).exists()) or (resends and uncertain_items(job).exists())


def too_many_back(job: RedriveJob) -> str:
    """Return why the redrive must stop because of failures, or "".

    Messages fail again some time after they were sent, so the rate is computed for the window that ends with the last
    known failure.
    """
    settled = RedriveItem.objects.filter(job=job, state__in=(Item.SENT, Item.REFUSED), is_unfit=False)
    if job.resumed_at:
        settled = settled.filter(settled_at__gt=job.resumed_at)
    failed = Q(came_back=True) | Q(state=Item.REFUSED)
    last = settled.filter(failed).order_by("-settled_at").values_list("settled_at", flat=True).first()
    if last is None:
        return ""
    window = list(
        settled.filter(settled_at__lte=last)
        .order_by("-settled_at", "-pk")
        .values_list("came_back", "state")[: job.stop_window]
    )
    back, refused = sum(each for each, _ in window), sum(state == Item.REFUSED for _, state in window)
    if job.wave < len(WAVES) or (back + refused) * 100 > job.stop_percent * len(window):
        return stopped_by(len(window), back=back, refused=refused)
    return ""


def stopped_by(count: int, *, back: int, refused: int) -> str:
    """Describe the failures among the last messages."""
    if count == 1:
        return f"The last message {'failed again' if back else 'was refused'}."
    said = [f"{back} failed again"] if back else []
    said += [f"{refused} {'was' if refused == 1 else 'were'} refused"] if refused else []
    return f"Of the last {count} messages {' and '.join(said)}."


@transaction.atomic
def go_on(lease: Lease) -> int:
    """Finish the redrive, start its next wave, or record what it is waiting for. Called when nothing can be sent."""
    job = hold(lease, Job.CANARY, Job.RUNNING)
    if why := too_many_back(job):
        jobs.halt(job, why, by=None)
        return 0
    counts = _counts(job)
    if _is_over(counts):
        _finish(job, counts)
    elif job.wave < len(WAVES) and not (left_of_wave(job) or counts.get(Item.SENDING) or counts.get(Item.UNCERTAIN)):
        _begin_wave(job)
    elif counts.get(Item.UNCERTAIN):
        uncertain = format_count(counts[Item.UNCERTAIN], "message was", "messages were")
        _note(job, f"Needs a decision: it is unknown whether {uncertain} delivered.")
    elif counts.get(Item.WAITING):
        _note(job, "Waiting for older messages with the same keys.")
    return 0


def finish_if_over(job: RedriveJob) -> None:
    """Finish a redrive if it has nothing left to send. Its row must be locked."""
    counts = _counts(job)
    if _is_over(counts):
        _finish(job, counts)


def _counts(job: RedriveJob) -> dict[str, int]:
    return dict(RedriveItem.objects.filter(job=job).order_by().values_list("state").annotate(Count("pk")))


def _is_over(counts: dict[str, int]) -> bool:
    return not any(counts.get(each) for each in (Item.WAITING, Item.SENDING, Item.UNCERTAIN))


def _begin_wave(job: RedriveJob) -> None:
    """Start the next wave, once the messages sent have had time to fail again and the source was read since."""
    last = RedriveItem.objects.filter(job=job, state=Item.SENT).aggregate(at=Max("settled_at"))["at"]
    pending = RedriveItem.objects.filter(job=job, state=Item.SENT, letter__state=Letter.PUBLISHED)
    over = (last or timezone.now()) + grace(job.source)
    if last and pending.exists():
        if over > timezone.now():
            return _note(job, f"Waits until {over:%H:%M:%S} UTC to see whether the first messages fail again.")
        if not was_read(job, over):
            return _note(job, UNREAD)
    job.wave += 1
    job.state = Job.RUNNING if job.wave == len(WAVES) else Job.CANARY
    job.trouble = ""
    job.save(update_fields=("wave", "state", "trouble"))
    return None


def was_read(job: RedriveJob, at: datetime) -> bool:
    """Whether the source was read to its end after this time, so that all earlier failures are known."""
    return DeadLetterSource.objects.filter(pk=job.source_id, read_through_at__gte=at).exists()


def _finish(job: RedriveJob, counts: dict[str, int]) -> None:
    job.state, job.ended_at, job.trouble, job.version = Job.FINISHED, timezone.now(), "", job.version + 1
    job.save(update_fields=("state", "ended_at", "trouble", "version"))
    jobs.tell("redrive.finished", job, by=None, counts=counts)


def _note(job: RedriveJob, trouble: str) -> None:
    job.trouble = trouble[:500]
    job.save(update_fields=("trouble",))


@transaction.atomic
def stop(lease: Lease, why: str) -> int:
    jobs.halt(hold(lease, Job.SELECTING, Job.CANARY, Job.RUNNING), why, by=None)
    return 0


@transaction.atomic
def keep_waiting(lease: Lease, trouble: str) -> int:
    _note(hold(lease, Job.CANARY, Job.RUNNING), trouble)
    return 0


@transaction.atomic
def set_back(lease: Lease, problem: str) -> int:
    """Retry later because the broker isn't available, with a growing delay."""
    _back_off(hold(lease, Job.CANARY, Job.RUNNING), problem)
    return 0


@transaction.atomic
def put_off(job_pk: int, problem: str) -> None:
    """Do the same for a redrive whose lease has ended."""
    for job in RedriveJob.objects.needing_worker().filter(pk=job_pk).select_for_update(no_key=True):
        _back_off(job, problem)


def _back_off(job: RedriveJob, problem: str) -> None:
    job.setbacks = min(job.setbacks + 1, 1_000)
    job.next_send_at = timezone.now() + min(MAX_BACKOFF, timedelta(seconds=2 ** min(job.setbacks, 10)))
    job.trouble = truncate(problem, 500)
    job.save(update_fields=("setbacks", "next_send_at", "trouble"))
