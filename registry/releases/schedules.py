"""Scheduled releases. Each is stored as a row, and a periodic task releases those that are due, each only once."""

from datetime import UTC, datetime, timedelta

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.models import Environment, Integration, Person, Revision, ScheduledRelease, locks
from registry.releases.plans import endings
from registry.releases.plans.applying import apply_plans, require_applicable
from registry.releases.plans.loading import load_plan, load_state
from registry.releases.plans.plan import Ending
from registry.releases.plans.planning import plan_retirement
from registry.releases.plans.state import Action, Step
from registry.support.errors import Conflict
from registry.support.validation import MAX_REMARK_LENGTH, Validator, clean_remark

MAX_LEAD_TIME = timedelta(days=92)


@transaction.atomic
def schedule(
    revision: Revision,
    environment: Environment,
    *,
    due_at: datetime,
    by: Person,
    reason: str = "",
    seen_release: int | None = None,
    seen_plan: str | None = None,
) -> ScheduledRelease:
    """Schedule the release of an approved version in an environment."""
    permissions.require_releaser(by)
    now = timezone.now()
    validator = Validator()
    reason = validator.clean_line("reason", reason, max_length=MAX_REMARK_LENGTH, required=False)
    due_at = clean_due_at(validator, due_at, now)
    validator.raise_if_invalid()
    integration, locked_revision = locks.lock_revision(revision.pk)
    step = Step(action=Action.SCHEDULE, environment=environment, revision=locked_revision, due_at=due_at, reason=reason)
    plan = load_plan(integration, step, now)
    require_applicable(plan, seen_release=seen_release, seen_plan=seen_plan)
    scheduled = plan.after.schedule
    assert scheduled is not None
    scheduled.scheduled_by = by
    scheduled.save()
    endings.record_schedule_event("release.scheduled", scheduled, by=by)
    for ending in plan.later_endings:
        if ending.owner != by:
            endings.warn_owner(ending, scheduled)
    return scheduled


def clean_due_at(validator: Validator, due_at: datetime, now: datetime) -> datetime:
    if now < due_at <= now + MAX_LEAD_TIME:
        return due_at.astimezone(UTC)
    validator.add_error("due_at", "is not in the next three months", "Choose a future date and time, in UTC.")
    return due_at


@transaction.atomic
def cancel(
    scheduled: ScheduledRelease, *, by: Person, note: str = "", seen_plan: str | None = None
) -> ScheduledRelease:
    permissions.require_schedule_canceller(by, scheduled)
    note = clean_remark("note", note)
    locks.lock_integration(scheduled.integration_id)
    rows = ScheduledRelease.objects.select_for_update(of=("self",))
    locked_schedule = rows.select_related("integration", "environment", "revision", "scheduled_by").get(pk=scheduled.pk)
    if locked_schedule.state != ScheduledRelease.State.WAITING:
        raise Conflict(f"It is {locked_schedule.get_state_display().lower()} already.", "There is nothing to cancel.")
    if seen_plan is not None:
        step = Step(action=Action.CANCEL_SCHEDULE, environment=locked_schedule.environment)
        require_applicable(load_plan(locked_schedule.integration, step), seen_plan=seen_plan)
    endings.close_schedule(locked_schedule, ScheduledRelease.State.CANCELLED, note, by=by, at=timezone.now())
    if locked_schedule.scheduled_by_id != by.pk:
        endings.tell_owner(Ending(locked_schedule, f"{by.name} cancelled it. {note}"))
    return locked_schedule


def release_due(*, at: datetime | None = None) -> int:
    """Release what is due. Safe to run concurrently. Return the number of releases."""
    now = at or timezone.now()
    due = ScheduledRelease.objects.due(now).select_related("environment").order_by("due_at", "id")
    return sum(_release_if_waiting(scheduled, now) for scheduled in due)


def end_after_retirement(integration: Integration) -> None:
    """The caller holds the lock on the integration. Its rollouts are rolled back at their next check."""
    for ending in plan_retirement(load_state(integration)):
        if isinstance(ending.work, ScheduledRelease):
            _end_as_refused(ending.work, ending.reason, timezone.now())


@transaction.atomic
def _release_if_waiting(due: ScheduledRelease, now: datetime) -> bool:
    step = Step(action=Action.RUN_SCHEDULE, environment=due.environment, reason=due.reason, is_automatic=True)
    plan = load_plan(locks.lock_integration(due.integration_id), step, now)
    scheduled = plan.before.schedule
    if scheduled is None or scheduled != due:
        return False  # Another process was faster.
    if plan.objection:
        _end_as_refused(scheduled, plan.objection.message, now)
        return False
    apply_plans([plan], by=scheduled.scheduled_by)
    return True


def _end_as_refused(scheduled: ScheduledRelease, reason: str, now: datetime) -> None:
    endings.close_schedule(scheduled, ScheduledRelease.State.REFUSED, reason, by=None, at=now)
    endings.tell_owner(Ending(scheduled, reason))
