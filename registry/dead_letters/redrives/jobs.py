"""Redrive jobs: created from a plan, started, approved by a second user, paused, resumed and cancelled."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from django.db import transaction
from django.db.models import Count, F, Max, Q, QuerySet
from django.utils import timezone

from registry import permissions
from registry.dead_letters import actions, ledger
from registry.dead_letters.redrives.plan import make_plan
from registry.dead_letters.redrives.route import route_of
from registry.dead_letters.redrives.selector import Selector
from registry.errors import Conflict, NotAllowed
from registry.models import DeadLetter, DeadLetterSource, Person, RedriveItem, RedriveJob, filter_by_permission
from registry.services import locks, outbox
from registry.services.audit import events
from registry.services.text import MAX_REMARK_LENGTH, Validator, clean_remark

TASK = "registry.tasks.drive_redrives"
MAX_RATE = 60_000
"""The maximum rate per minute if the design states no limit."""
MAX_KEY_LENGTH = 100
State = RedriveJob.State
Item = RedriveItem.State
ENDED = (State.FINISHED, State.CANCELLED)
MOVING = (State.SELECTING, State.CANARY, State.RUNNING)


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
    """Messages that didn't fail again in time, and that no consumer reported."""

    @property
    def settled(self) -> int:
        return self.sent + self.refused

    @property
    def percent(self) -> int:
        return 100 * (self.settled + self.cancelled) // self.total if self.total else 0


@transaction.atomic
def draft(
    source: DeadLetterSource,
    selector: Selector | Mapping[str, Any],
    *,
    reason: str,
    idempotency_key: str,
    rate_per_minute: int | None = None,
    override_reason: str = "",
    stop_percent: int = 10,
    by: Person,
) -> RedriveJob:
    """Create a redrive with its current plan, but don't start it. The same idempotency key returns the same redrive."""
    permissions.require_redriver(by)
    selector = selector if isinstance(selector, Selector) else Selector.read(selector, by=by)
    reading = Validator()
    reason = reading.line("reason", reason, max_length=MAX_REMARK_LENGTH)
    key = reading.line("idempotency_key", idempotency_key, max_length=MAX_KEY_LENGTH)
    override_reason = reading.line("override_reason", override_reason, max_length=MAX_REMARK_LENGTH, required=False)
    if isinstance(stop_percent, bool) or not 1 <= stop_percent <= 100:
        reading.add_error("stop_percent", "is not a percentage", "Write 1 to 100 per cent.")
    _check_rate(reading, source, rate_per_minute)
    reading.done()
    source.integration = locks.lock_integration(source.integration_id)
    if made := RedriveJob.objects.filter(idempotency_key=key).first():
        return _same(made, source, selector)
    plan = make_plan(source, selector, by=by, rate_per_minute=rate_per_minute, sends_forbidden=bool(override_reason))
    if plan.refusals:
        raise Conflict(plan.refusals[0], "Choose other messages, or check the design.")
    return RedriveJob.objects.create(
        source=source,
        idempotency_key=key,
        selector=selector.kept(),
        plan=plan.kept(),
        reason=reason,
        override_reason=override_reason,
        rate_per_minute=plan.rate_per_minute,
        stop_percent=stop_percent,
        needs_second=plan.needs_second,
        second_because=plan.second_because[:500],
        requested_by=by,
        requested_at=timezone.now(),
    )


@transaction.atomic
def begin(source: DeadLetterSource, selector: Selector, *, by: Person, **given: Any) -> RedriveJob:
    """Create a redrive and start it. The same idempotency key starts it only once."""
    made = draft(source, selector, by=by, **given)
    return start(made, by=by) if made.state == State.DRAFT else made


def seconds(job: RedriveJob) -> QuerySet[Person]:
    """Select the users who may approve the redrive; see `permissions.may_second`."""
    may = filter_by_permission("redrive_letters") | filter_by_permission("approve_revision")
    return Person.objects.filter(may, is_active=True).exclude(pk=job.requested_by_id).distinct().order_by("username")


@transaction.atomic
def start(job: RedriveJob, *, by: Person) -> RedriveJob:
    """Start adding and sending messages, after the approval of a second user if one is needed."""
    held = _held(job)
    if not permissions.may_redrive(by) or by.pk != held.requested_by_id:
        raise NotAllowed(
            "Only the person who drafted a redrive can start it.", f"Ask {held.requested_by.name}, or draft your own."
        )
    _require(held, State.DRAFT)
    if why := route_of(held.source).refusal:
        raise Conflict(why, "Fix this first. Nothing is sent until then.")
    _become(held, State.SELECTING, started_at=timezone.now())
    told = {"selector": held.selector, "reason": held.reason, "rate_per_minute": held.rate_per_minute}
    told |= {"override_reason": held.override_reason} if held.override_reason else {}
    tell("redrive.requested", held, by=by, needs_second=held.second_because, **told)
    return held


@transaction.atomic
def approve(job: RedriveJob, *, by: Person, note: str = "") -> RedriveJob:
    """Approve the redrive as the second user."""
    note = clean_remark("note", note)
    held = _held(job)
    permissions.require_redrive_approver(by, held)
    _require(held, State.AWAITING_APPROVAL)
    _become(held, State.CANARY, approved_by=by, approved_at=timezone.now())
    tell("redrive.approved", held, by=by, note=note, letters=held.total)
    return held


@transaction.atomic
def pause(job: RedriveJob, *, why: str = "", by: Person) -> RedriveJob:
    """Stop sending for now. Messages already on their way still arrive. No reason is required, because pausing is
    always safe.
    """
    held = _acted_on(job, by)
    why = clean_remark("why", why) or f"By {by.name}, without a reason."
    _require(held, *MOVING)
    halt(held, why, by=by)
    return held


@transaction.atomic
def resume(job: RedriveJob, *, by: Person, note: str = "") -> RedriveJob:
    """Continue a paused redrive. Failures before this point no longer count towards the stop limit."""
    note = clean_remark("note", note)
    held = _acted_on(job, by)
    _require(held, State.PAUSED)
    if why := route_of(held.source).refusal:
        raise Conflict(why, "Fix this first. Nothing is sent until then.")
    _become(held, _goes_on_in(held), paused_because="", resumed_at=timezone.now(), setbacks=0, next_send_at=None)
    tell("redrive.resumed", held, by=by, note=note)
    return held


@transaction.atomic
def cancel(job: RedriveJob, *, why: str, by: Person) -> RedriveJob:
    """Stop the redrive for good. Waiting messages are reopened; the results of messages on their way are still
    recorded.
    """
    held = _held(job)
    permissions.require_redrive_canceller(by, held)
    why = _reason(why)
    if held.state in ENDED:
        raise Conflict(f"It is {held.get_state_display().lower()} already.", "There is nothing to cancel.")
    now = timezone.now()
    waiting = RedriveItem.objects.filter(job=held, state=Item.WAITING)
    ledger.move_all(
        waiting.values_list("letter_id", flat=True),
        DeadLetter.State.QUEUED,
        DeadLetter.State.OPEN,
        by=by,
        why=f"Redrive {held.pk} was cancelled.",
        at=now,
    )
    count = waiting.update(state=Item.CANCELLED, settled_at=now)
    _become(held, State.CANCELLED, ended_at=now, trouble="", paused_because="")
    tell("redrive.cancelled", held, by=by, why=why, given_back=count)
    return held


def progress(job: RedriveJob) -> Progress:
    """Return the exact counts, with one statement."""
    return progress_of([job])[job.pk]


def progress_of(jobs: Iterable[RedriveJob]) -> dict[int, Progress]:
    """Return the progress of each redrive by its key, with one statement."""
    keys = [each.pk for each in jobs]
    counts = {f"counted_{name}": Count("pk", filter=which) for name, which in COUNTED.items()}
    found: Any = RedriveItem.objects.filter(job__in=keys).order_by().values("job").annotate(**counts)
    told = {row["job"]: {name: row[f"counted_{name}"] for name in COUNTED} for row in found}
    return {key: Progress(**told.get(key, dict.fromkeys(COUNTED, 0))) for key in keys}


def may_return_until(job: RedriveJob) -> datetime | None:
    """Return when the last message sent will be presumed resolved, or None if none is pending. Reads `job.source`."""
    awaited = RedriveItem.objects.filter(job=job, state=Item.SENT, letter__state=DeadLetter.State.PUBLISHED)
    last: datetime | None = awaited.aggregate(at=Max("letter__moved_at"))["at"]
    return last + timedelta(seconds=job.source.returns_within_seconds) if last else None


COUNTED = {
    **{str(each): Q(state=each) for each in Item.values},
    "total": ~Q(state=Item.SKIPPED),
    "came_back": Q(came_back=True),
    "resolved": Q(state=Item.SENT, letter__state=DeadLetter.State.RESOLVED),
    "presumed_resolved": Q(state=Item.SENT, letter__state=DeadLetter.State.PRESUMED_RESOLVED),
}
"""Defines which items each count of the progress includes."""


def halt(held: RedriveJob, why: str, *, by: Person | None) -> None:
    """Pause a redrive whose row is locked. `by` is None if it paused itself."""
    _become(held, State.PAUSED, paused_because=why[:500], trouble="")
    tell("redrive.paused", held, by=by, why=why)


def halt_all(why: str, *, by: Person | None) -> int:
    """Pause all started redrives, including those a worker is processing, and update the reason of paused ones. Return
    how many.
    """
    jobs = RedriveJob.objects.under_way().exclude(state=State.DRAFT)
    jobs = jobs.select_related("source__integration", "source__broker__environment").order_by("pk")
    held = list(jobs.select_for_update(no_key=True, of=("self",)))
    for each in held:
        RedriveJob.objects.filter(pk=each.pk).update(fence=F("fence") + 1, lease_until=None)
        halt(each, why, by=by)
    return len(held)


def tell(kind: str, held: RedriveJob, *, by: Person | None, **more: Any) -> None:
    """Log an event about a redrive."""
    source = held.source
    subject = f"{actions.subject(source)}/redrive/{held.pk}"
    data = {"redrive": held.pk, "source": source.place, "topic": source.topic, **more}
    events.record(kind, by=by, integration=source.integration, subject=subject, data=data)
    transaction.on_commit(ring)


def ring() -> None:
    """Wake a worker at once, instead of at its next regular run."""
    outbox.wake_worker(TASK)


def _same(made: RedriveJob, source: DeadLetterSource, selector: Selector) -> RedriveJob:
    if made.source_id != source.pk or _asked(made.selector) != _asked(selector.kept()):
        raise Conflict("This idempotency key was used for another redrive.", "Use a new key for other messages.")
    return made


def _asked(kept: Mapping[str, Any]) -> dict[str, Any]:
    """Remove the times computed from a relative age, so that the same request a minute later is recognized."""
    moments = ("since", "until") if "age" in kept else ()
    return {name: value for name, value in kept.items() if name not in moments}


def _check_rate(reading: Validator, source: DeadLetterSource, rate: int | None) -> None:
    limit = route_of(source).limit
    most = limit[0] if limit else MAX_RATE
    if rate is not None and (isinstance(rate, bool) or not 1 <= rate <= most):
        whose = f", as {limit[1]} allows" if limit else ""
        reading.add_error("rate_per_minute", "is out of range", f"Write 1 to {most:,} messages per minute{whose}.")


def _held(job: RedriveJob) -> RedriveJob:
    """Return the redrive, locked after its integration."""
    integration = locks.lock_integration(job.source.integration_id)
    found = RedriveJob.objects.select_for_update(no_key=True, of=("self",))
    held = found.select_related("source__broker__environment", "requested_by").get(pk=job.pk)
    held.source.integration = integration
    return held


def _acted_on(job: RedriveJob, by: Person) -> RedriveJob:
    permissions.require_redrive_controller(by)
    return _held(job)


def _require(held: RedriveJob, *states: str) -> None:
    if held.state not in states:
        raise Conflict(f"This redrive is {held.get_state_display().lower()} now.", "Reload the page.")


def _reason(why: str) -> str:
    reading = Validator()
    why = reading.line("why", why, max_length=MAX_REMARK_LENGTH)
    reading.done()
    return why


def _goes_on_in(held: RedriveJob) -> str:
    if not held.total:
        return State.SELECTING
    if held.needs_second and held.approved_by_id is None:
        return State.AWAITING_APPROVAL
    return State.RUNNING if held.wave == 2 else State.CANARY


def _become(held: RedriveJob, state: str, **changes: Any) -> None:
    for name, value in {"state": state, "version": held.version + 1, **changes}.items():
        setattr(held, name, value)
    held.save(update_fields=["state", "version", *changes])
