"""Redrive jobs: created from a plan, started, approved by a second user, paused, resumed and cancelled."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from django.db import transaction
from django.db.models import Count, F, Max, Q, QuerySet, Value
from django.db.models.functions import Coalesce, NullIf
from django.utils import timezone

from registry.access import permissions
from registry.audit import events, letter_reasons
from registry.background import queues
from registry.dead_letters import destinations, ledger, reasons
from registry.dead_letters.redrives import holds, results, stored_selectors, targets
from registry.dead_letters.redrives.holds import Hold
from registry.dead_letters.redrives.plan import MAX_RATE, Plan, make_plan
from registry.dead_letters.redrives.route import find_refusal, load_routes
from registry.dead_letters.redrives.selector import Selector
from registry.dead_letters.subjects import format_subject
from registry.models import DeadLetter, DeadLetterSource, Person, RedriveItem, RedriveJob, filter_by_permission, locks
from registry.models.dead_letters.redrives import IS_AWAITED, IS_SENT, IS_TAKEN
from registry.notifications import redrive_notices
from registry.support.errors import Conflict, NotAllowed
from registry.support.shortening import shorten
from registry.support.validation import MAX_REMARK_LENGTH, Validator

TASK = "registry.tasks.drive_redrives"
MAX_KEY_LENGTH = 100
MAX_NOTES = 5
WAVES = (1, 11)
"""After how many messages the first waves end."""
State = RedriveJob.State
ItemState = RedriveItem.State
ENDED = (State.FINISHED, State.CANCELLED)
MOVING = (State.SELECTING, State.CANARY, State.RUNNING)
"""CANARY is the state during the trial waves, and RUNNING that during the last wave."""


@dataclass(frozen=True, slots=True)
class Progress:
    """The current progress of a redrive."""

    total: int
    """The number of all messages except skipped ones."""
    waiting: int
    sending: int
    sent: int
    refused: int
    uncertain: int
    skipped: int
    cancelled: int
    came_back: int
    resolved: int
    """Messages whose consumer reported that they were processed."""
    presumed_resolved: int
    """Messages that didn't come back, or that a person marked as processed. For the counts below, see `Result`."""
    processed: int
    stayed_away: int
    acknowledged: int
    unacknowledged: int
    result_unknown: int
    reopened: int

    @property
    def awaited(self) -> int:
        return self.acknowledged + self.unacknowledged


@dataclass(frozen=True, slots=True)
class Outlook:
    """The sent messages of a redrive that have no result yet."""

    notes: list[tuple[str, int]]
    """Why messages don't count as taken, and how many."""
    ends_at: datetime | None
    """Until when the last message that was taken is expected back if it fails."""


def create_draft(
    source: DeadLetterSource,
    selector: Selector | Mapping[str, Any],
    *,
    reason: str,
    idempotency_key: str,
    rate_per_minute: int | None = None,
    override_reason: str = "",
    stop_percent: int = 10,
    destination: str = "",
    further_destinations: Sequence[str] = (),
    choices: targets.Choices | None = None,
    included: Collection[Hold] = (),
    asks_broker: bool = False,
    accepts_lost_failures: bool = False,
    needs_evidence: bool = True,
    starts: bool = False,
    by: Person,
) -> RedriveJob:
    """Plan a redrive and create it. Without `destination`, it sends to the one that most of the messages have.

    `override_reason` includes all that the design says not to retry, unless `included` names a part of that.
    """
    permissions.require_redriver(by)
    selector = selector if isinstance(selector, Selector) else Selector.read(selector, by=by)
    if override_reason.strip() and holds.BY_DESIGN.isdisjoint(included):
        included = {*included, *holds.BY_DESIGN}
    plan = make_plan(
        source,
        selector,
        [destination, *further_destinations],
        by=by,
        choices=choices,
        included=included,
        rate_per_minute=rate_per_minute,
        asks_broker=asks_broker,
    )
    return create_from_plan(
        plan,
        reason=reason,
        idempotency_key=idempotency_key,
        override_reason=override_reason,
        stop_percent=stop_percent,
        destination=destination,
        accepts_lost_failures=accepts_lost_failures,
        needs_evidence=needs_evidence,
        starts=starts,
        by=by,
    )


def create_from_plan(
    plan: Plan,
    *,
    reason: str,
    idempotency_key: str,
    override_reason: str = "",
    stop_percent: int = 10,
    destination: str = "",
    accepts_lost_failures: bool = False,
    needs_evidence: bool = True,
    consumer_groups: Mapping[str, str] | None = None,
    starts: bool = False,
    by: Person,
) -> RedriveJob:
    """Create a draft from a plan, and start it if `starts` is set.

    The same idempotency key returns the same redrive, and starts it once. `destination` is the one that the request
    named, which a repeated request must not change.

    `reason` must not be empty here, and the API passes it on as it is. The console's dialog only asks for one if
    `Plan.reason_because` says so, and otherwise replaces an empty one by `letter_reasons.NO_REASON`: see `_start` in
    console/dead_letters/retry_dialog.py. So a stricter rule for reasons has to change that too.
    """
    permissions.require_redriver(by)
    source = plan.source
    validator = Validator()
    reason = validator.clean_line("reason", reason, max_length=MAX_REMARK_LENGTH)
    key = validator.clean_line("idempotency_key", idempotency_key, max_length=MAX_KEY_LENGTH, verbatim=True)
    override_reason = validator.clean_line(
        "override_reason", override_reason, max_length=MAX_REMARK_LENGTH, required=False
    )
    if isinstance(stop_percent, bool) or not 1 <= stop_percent <= 100:
        validator.add_error("stop_percent", "is not a percentage", "Write 1 to 100 per cent.")
    _check_rate(validator, plan.max_rate, plan.requested_rate)
    validator.raise_if_invalid()
    reason, override_reason = map(letter_reasons.hide_card_numbers, (reason, override_reason))
    with transaction.atomic():
        locks.lock_owner(source)
        if existing_job := RedriveJob.objects.filter(idempotency_key=key).first():
            return _require_same_request(existing_job, source, plan.selector, destination)
        plan.require_sendable(accepts_lost_failures=accepts_lost_failures)
        first, *further = plan.ready_parts
        other_topic = "" if first.topic == source.topic else first.topic
        job = RedriveJob.objects.create(
            source=source,
            destination=other_topic,
            destination_kind=first.topic_kind if other_topic else "",
            further_destinations={part.topic: part.topic_kind for part in further},
            choices=plan.choices,
            idempotency_key=key,
            selector=stored_selectors.seal(plan.selector, source),
            plan=plan.to_json(),
            reason=reason,
            override_reason=override_reason or (reason if plan.overrides_design else ""),
            included=sorted(map(str, plan.included)),
            rate_per_minute=plan.rate_per_minute,
            stop_percent=stop_percent,
            sends_envelopes=Hold.ENVELOPES in plan.included,
            needs_evidence=needs_evidence,
            consumer_groups=consumer_groups or {},
            needs_second=plan.needs_second,
            second_because=plan.second_because[:500],
            requested_by=by,
            requested_at=timezone.now(),
        )
        return start(job, by=by) if starts else job


def store_reason(job: RedriveJob, reason: str) -> dict[str, str]:
    """Store what a person wrote about a redrive, and return what its event has instead."""
    if reason in ("", letter_reasons.NO_REASON):
        return {}
    return {"reason_sha256": reasons.store_for_redrive(job, reason)}


def select_approvers(job: RedriveJob) -> QuerySet[Person]:
    """Select the users who may approve the redrive; see `permissions.may_approve_redrive`."""
    may_approve = filter_by_permission("redrive_letters") | filter_by_permission("approve_revision")
    people = Person.objects.filter(may_approve, is_machine=False).exclude(pk=job.requested_by_id)
    return people.order_by("username")


@transaction.atomic
def start(job: RedriveJob, *, by: Person) -> RedriveJob:
    """Start adding and sending messages, after the approval of a second user if one is needed."""
    locked_job = lock_job(job)
    if not permissions.may_redrive(by) or by.pk != locked_job.requested_by_id:
        raise NotAllowed(
            "Only the person who drafted a redrive can start it.",
            f"Ask {locked_job.requested_by.name}, or draft your own.",
        )
    _require_state(locked_job, State.DRAFT)
    if refusal := find_refusal(load_routes(locked_job)):
        raise Conflict(refusal, "Fix this first. Nothing is sent until then.")
    _set_state(locked_job, State.SELECTING, started_at=timezone.now(), is_report_due=True)
    event_data = {
        "selector": stored_selectors.hide_values(locked_job),
        **store_reason(locked_job, locked_job.reason),
        "rate_per_minute": locked_job.rate_per_minute,
    }
    if locked_job.override_reason:
        event_data["override_reason_sha256"] = reasons.store_for_redrive(locked_job, locked_job.override_reason)
    if locked_job.sends_envelopes:
        event_data["sends_envelopes"] = True
    if locked_job.included:
        event_data["included"] = locked_job.included
    record_event("redrive.requested", locked_job, by=by, needs_second=locked_job.second_because, **event_data)
    return locked_job


@transaction.atomic
def approve(job: RedriveJob, *, by: Person, note: str = "") -> RedriveJob:
    """Approve the redrive as the second user."""
    note = reasons.clean("note", note)
    locked_job = lock_job(job)
    permissions.require_redrive_approver(by, locked_job)
    _require_state(locked_job, State.AWAITING_APPROVAL)
    destinations.confirm_used(locked_job, approver=by)
    _set_state(locked_job, get_sending_state(locked_job), approved_by=by, approved_at=timezone.now())
    record_event("redrive.approved", locked_job, by=by, letters=locked_job.total, **store_reason(locked_job, note))
    redrive_notices.notify_approved(locked_job, by=by)
    return locked_job


@transaction.atomic
def pause(job: RedriveJob, *, reason: str = "", by: Person) -> RedriveJob:
    """Stop sending for now. Messages already on their way still arrive. No reason is required, because pausing is
    always safe.
    """
    locked_job = _lock_for_control(job, by)
    reason = reasons.clean("why", reason) or f"By {by.name}, without a reason."
    _require_state(locked_job, *MOVING)
    halt(locked_job, reason, by=by)
    return locked_job


@transaction.atomic
def resume(job: RedriveJob, *, by: Person, note: str = "") -> RedriveJob:
    """Continue a paused redrive. Failures before this point no longer count towards the stop limit."""
    note = reasons.clean("note", note)
    locked_job = _lock_for_control(job, by)
    _require_state(locked_job, State.PAUSED)
    if refusal := find_refusal(load_routes(locked_job)):
        raise Conflict(refusal, "Fix this first. Nothing is sent until then.")
    _set_state(
        locked_job,
        _get_resume_state(locked_job),
        paused_because="",
        question="",
        resumed_at=timezone.now(),
        setbacks=0,
        next_send_at=None,
    )
    record_event("redrive.resumed", locked_job, by=by, **store_reason(locked_job, note))
    return locked_job


@transaction.atomic
def send_rest(job: RedriveJob, *, by: Person) -> RedriveJob:
    """Continue a paused redrive without trial batches, and without pausing for failures, which are open again."""
    locked_job = _lock_for_control(job, by)
    if is_bound_by_approval(locked_job, by):
        raise NotAllowed(
            "A second person is needed to send the rest of this redrive without pauses.",
            "Ask someone else who is on call.",
        )
    _set_state(locked_job, locked_job.state, stop_percent=100, wave=len(WAVES))
    return resume(locked_job, by=by, note="Send the rest, and keep what fails.")


def is_bound_by_approval(job: RedriveJob, person: Person) -> bool:
    """Whether this user requested a redrive that needs approval, and so may not exceed its rate or skip its pauses."""
    return job.needs_second and person.pk == job.requested_by_id


@transaction.atomic
def change_rate(job: RedriveJob, rate_per_minute: int, *, by: Person) -> RedriveJob:
    locked_job = _lock_for_control(job, by)
    _require_state(locked_job, *MOVING, State.PAUSED)
    validator = Validator()
    limits = [route.limit[0] for route in load_routes(locked_job) if route.limit]
    _check_rate(validator, min(limits, default=MAX_RATE), rate_per_minute)
    validator.raise_if_invalid()
    approved_rate = max(locked_job.rate_per_minute, locked_job.plan.get("rate_per_minute", 0))
    if is_bound_by_approval(locked_job, by) and rate_per_minute > approved_rate:
        raise NotAllowed(
            f"This redrive needs a second person, and so does a rate above {approved_rate:,} a minute.",
            "Ask someone else who is on call to raise it.",
        )
    record_event("redrive.rate_changed", locked_job, by=by, before=locked_job.rate_per_minute, after=rate_per_minute)
    _set_state(locked_job, locked_job.state, rate_per_minute=rate_per_minute, next_send_at=None)
    return locked_job


@transaction.atomic
def cancel(job: RedriveJob, *, reason: str, by: Person) -> RedriveJob:
    """Stop the redrive for good. Waiting messages are reopened; the results of messages on their way are still
    recorded.
    """
    locked_job = lock_job(job)
    permissions.require_redrive_canceller(by, locked_job)
    reason = reasons.clean("why", reason, required=True)
    if locked_job.state in ENDED:
        raise Conflict(f"It is {locked_job.get_state_display().lower()} already.", "There is nothing to cancel.")
    now = timezone.now()
    waiting = RedriveItem.objects.filter(job=locked_job, state=ItemState.WAITING)
    ledger.move_all(
        waiting.values_list("letter_id", flat=True),
        DeadLetter.State.QUEUED,
        DeadLetter.State.OPEN,
        by=by,
        reason=f"Redrive {locked_job.pk} was cancelled.",
        at=now,
    )
    count = waiting.update(state=ItemState.CANCELLED, settled_at=now)
    _set_state(locked_job, State.CANCELLED, ended_at=now, trouble="", paused_because="", question="")
    record_event("redrive.cancelled", locked_job, by=by, given_back=count, **store_reason(locked_job, reason))
    redrive_notices.notify_cancelled(locked_job, by=by)
    return locked_job


def get_progress(job: RedriveJob) -> Progress:
    """Return the exact counts, with one statement."""
    return load_progress([job])[job.pk]


def load_progress(jobs: Iterable[RedriveJob]) -> dict[int, Progress]:
    """Return the progress of each redrive by its key, with one statement."""
    keys = [job.pk for job in jobs]
    counts = {f"counted_{name}": Count("pk", filter=condition) for name, condition in PROGRESS_FILTERS.items()}
    rows: Any = RedriveItem.objects.filter(job__in=keys).order_by().values("job").annotate(**counts)
    counts_by_job = {row["job"]: {name: row[f"counted_{name}"] for name in PROGRESS_FILTERS} for row in rows}
    return {key: Progress(**counts_by_job.get(key, dict.fromkeys(PROGRESS_FILTERS, 0))) for key in keys}


def load_outlook(job: RedriveJob) -> Outlook:
    """Reads `job.source`."""
    awaited = job.items.filter(IS_AWAITED)
    note = Coalesce(NullIf("doubt", Value("")), "broker_note")
    notes = awaited.annotate(text=note).exclude(text="").values_list("text").annotate(Count("pk")).order_by("text")
    ends_at = awaited.filter(IS_TAKEN).aggregate(at=Max("read_at"))["at"]
    if ends_at:
        ends_at += timedelta(seconds=job.returns_within_seconds)
    return Outlook(shorten(notes, MAX_NOTES, "reasons"), ends_at)


PROGRESS_FILTERS = {
    **{str(state): Q(state=state) for state in ItemState.values},
    "total": ~Q(state=ItemState.SKIPPED),
    "resolved": IS_SENT & Q(letter__state=DeadLetter.State.RESOLVED, came_back=False),
    "presumed_resolved": IS_SENT & Q(letter__state=DeadLetter.State.PRESUMED_RESOLVED),
    **results.CONDITIONS,
}
"""Defines which items each count of the progress includes."""


def halt(job: RedriveJob, reason: str, *, by: Person | None) -> None:
    """Pause a redrive whose row is locked. `by` is None if it paused itself."""
    question = "" if by else RedriveJob.Question.PAUSED
    _set_state(job, State.PAUSED, paused_because=reason[:500], trouble="", question=question, is_question_new=True)
    event_data = store_reason(job, job.paused_because) if by else {"why": reason}
    record_event("redrive.paused", job, by=by, **event_data)


def halt_all(reason: str, *, by: Person | None) -> int:
    """Pause all started redrives, including those a worker is processing, and update the reason of paused ones. Return
    how many.
    """
    jobs = RedriveJob.objects.under_way().exclude(state=State.DRAFT)
    jobs = jobs.select_related("source__integration", "source__broker__environment").order_by("pk")
    locked_jobs = list(jobs.select_for_update(no_key=True, of=("self",)))
    for job in locked_jobs:
        RedriveJob.objects.filter(pk=job.pk).update(fence=F("fence") + 1, lease_until=None)
        halt(job, reason, by=by)
    return len(locked_jobs)


def record_event(kind: str, job: RedriveJob, *, by: Person | None, **more: Any) -> None:
    """Log an event about a redrive."""
    source = job.source
    subject = f"{format_subject(source)}/redrive/{job.pk}"
    data = {"redrive": job.pk, "source": source.place, "topic": job.topic, **more}
    data |= {"further_topics": list(job.further_destinations)} if job.further_destinations else {}
    events.record(kind, by=by, integration=source.integration, subject=subject, data=data)
    transaction.on_commit(wake_worker)


def wake_worker() -> None:
    """Wake a worker at once, instead of at its next regular run."""
    queues.wake_worker(TASK)


def _require_same_request(
    job: RedriveJob, source: DeadLetterSource, selector: Selector, destination: str
) -> RedriveJob:
    is_same_selection = _strip_relative_times(stored_selectors.unseal(job)) == _strip_relative_times(selector.to_json())
    if job.source_id != source.pk or not is_same_selection or (destination and destination != job.topic):
        raise Conflict("This idempotency key was used for another redrive.", "Use a new key for other messages.")
    return job


def _strip_relative_times(selector_data: Mapping[str, Any]) -> dict[str, Any]:
    """Remove the times that follow from the clock, so that the same request a minute later is recognized."""
    time_keys = ("since", "until") if "age" in selector_data else ()
    return {name: value for name, value in selector_data.items() if name not in (*time_keys, "shown_at")}


def _check_rate(validator: Validator, max_rate: int, rate: int | None) -> None:
    if rate is not None and (isinstance(rate, bool) or not 1 <= rate <= max_rate):
        suffix = ", as the design allows" if max_rate != MAX_RATE else ""
        validator.add_error(
            "rate_per_minute", "is out of range", f"Write 1 to {max_rate:,} messages per minute{suffix}."
        )


def lock_job(job: RedriveJob) -> RedriveJob:
    """Lock the source's owner and then the redrive. Keeping to this order avoids deadlocks."""
    locks.lock_owner(job.source)
    jobs = RedriveJob.objects.select_for_update(no_key=True, of=("self",))
    locked_job = jobs.select_related("source__broker__environment", "requested_by").get(pk=job.pk)
    if locked_job.source.integration_id == job.source.integration_id:
        locked_job.source.integration = job.source.integration
    return locked_job


def _lock_for_control(job: RedriveJob, by: Person) -> RedriveJob:
    permissions.require_redrive_controller(by)
    return lock_job(job)


def _require_state(job: RedriveJob, *states: str) -> None:
    if job.state not in states:
        raise Conflict(f"This redrive is {job.get_state_display().lower()} now.", "Reload the page.")


def _get_resume_state(job: RedriveJob) -> str:
    if not job.total:
        return State.SELECTING
    if job.needs_second and job.approved_by_id is None:
        return State.AWAITING_APPROVAL
    return get_sending_state(job)


def get_sending_state(job: RedriveJob) -> str:
    return State.RUNNING if job.wave == len(WAVES) else State.CANARY


def _set_state(job: RedriveJob, state: str, **changes: Any) -> None:
    for name, value in {"state": state, "version": job.version + 1, **changes}.items():
        setattr(job, name, value)
    job.save(update_fields=["state", "version", *changes])
