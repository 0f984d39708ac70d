"""Scheduled releases. Each is stored as a row, and a periodic task releases those that are due, each only once."""

from datetime import datetime, timedelta

from django.db import transaction
from django.db.models import QuerySet
from django.utils import timezone

from registry.access import permissions
from registry.models import Environment, Integration, Person, Release, Revision, ScheduledRelease
from registry.services import locks
from registry.services.audit import events
from registry.services.live import releases, roll_backs
from registry.services.validation import MAX_REMARK_LENGTH, Validator, clean_remark
from registry.support.errors import Conflict, DomainError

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
) -> ScheduledRelease:
    """Schedule the release of an approved version in an environment."""
    permissions.require_releaser(by)
    now = timezone.now()
    validator = Validator()
    reason = validator.clean_line("reason", reason, max_length=MAX_REMARK_LENGTH, required=False)
    if not now < due_at <= now + MAX_LEAD_TIME:
        validator.add_error("due_at", "is not in the next three months", "Choose a future date and time, in UTC.")
    validator.raise_if_invalid()
    integration, locked_revision = locks.lock_revision(revision.pk)
    releases.require_seen_in_force(integration, environment, seen_release)
    _require_schedulable(integration, locked_revision, environment, due_at)
    if other := _select_waiting(integration).filter(environment=environment).first():
        raise Conflict(
            f"{other.revision.version} is scheduled for {environment.name} at {other.due_at:%d %B %Y, %H:%M} UTC.",
            "Cancel that first.",
        )
    scheduled_release = ScheduledRelease.objects.create(
        integration=integration,
        environment=environment,
        revision=locked_revision,
        due_at=due_at,
        reason=reason,
        scheduled_by=by,
        scheduled_at=now,
    )
    _record_event("release.scheduled", scheduled_release, by=by)
    return scheduled_release


@transaction.atomic
def cancel(scheduled: ScheduledRelease, *, by: Person, note: str = "") -> ScheduledRelease:
    permissions.require_schedule_canceller(by)
    note = clean_remark("note", note)
    locks.lock_integration(scheduled.integration_id)
    rows = ScheduledRelease.objects.select_for_update(of=("self",))
    locked_schedule = rows.select_related("integration", "environment", "revision").get(pk=scheduled.pk)
    if locked_schedule.state != ScheduledRelease.State.WAITING:
        raise Conflict(f"It is {locked_schedule.get_state_display().lower()} already.", "There is nothing to cancel.")
    _finish(locked_schedule, ScheduledRelease.State.CANCELLED, note, by=by, at=timezone.now())
    _record_event("release.schedule_cancelled", locked_schedule, by=by)
    return locked_schedule


def release_due(*, at: datetime | None = None) -> int:
    """Release what is due. Safe to run concurrently. Return the number of releases."""
    now = at or timezone.now()
    due = list(ScheduledRelease.objects.due(now).order_by("due_at", "id").values_list("pk", flat=True))
    return sum(_release_if_due(key, now) for key in due)


def cancel_older(revision: Revision, environments: list[Environment], *, by: Person, at: datetime) -> None:
    """Cancel scheduled releases that are older than a newly approved version. The caller holds the lock on the
    integration.
    """
    older = _select_waiting(revision.integration).filter(
        environment__in=environments, revision__number__lt=revision.number
    )
    for scheduled_release in older.select_related("integration", "environment", "revision"):
        note = f"{revision.version} was approved in the meantime."
        _finish(scheduled_release, ScheduledRelease.State.CANCELLED, note, by=by, at=at)
        _record_event("release.schedule_cancelled", scheduled_release, by=by)


@transaction.atomic
def _release_if_due(key: int, now: datetime) -> bool:
    """Release one scheduled version. Return whether this call did."""
    integration = locks.lock_integration(ScheduledRelease.objects.values_list("integration_id", flat=True).get(pk=key))
    # If another worker was faster, the row is no longer due once the lock is granted.
    due_rows = ScheduledRelease.objects.due(now).select_for_update(of=("self",)).filter(pk=key)
    scheduled = due_rows.select_related("environment__promoted_from", "revision", "scheduled_by").first()
    if scheduled is None:
        return False
    scheduled.integration = scheduled.revision.integration = integration
    before = releases.get_in_force(integration, scheduled.environment)
    try:
        _require_still_releasable(scheduled, before)
    except DomainError as error:
        _finish(scheduled, ScheduledRelease.State.REFUSED, error.message[:500], by=None, at=now)
        _record_event("release.schedule_refused", scheduled, by=None)
        return False
    releaser = scheduled.scheduled_by
    kind = Release.Kind.SCHEDULED
    [release] = releases.issue(
        scheduled.revision, [scheduled.environment], kind=kind, by=releaser, at=now, reason=scheduled.reason
    )
    scheduled.release = release
    _finish(scheduled, ScheduledRelease.State.RELEASED, "", by=None, at=now)
    releases.record_event("release.published", release, before, by=None, scheduled_by=releaser.username)
    return True


def _require_still_releasable(scheduled: ScheduledRelease, before: Release | None) -> None:
    """Check the conditions of the release again, because they may have changed since it was scheduled."""
    permissions.require_releaser(scheduled.scheduled_by)
    releases.require_releasable(scheduled.integration, scheduled.revision)
    releases.require_served_before(scheduled.revision, scheduled.environment)
    if before is not None and before.revision.number > scheduled.revision.number:
        raise Conflict(f"The newer version {before.revision.version} has gone live there in the meantime.")
    if before is not None and before.revision_id == scheduled.revision_id:
        raise Conflict("It is served there already.")
    source = scheduled.environment.promoted_from
    source_release = releases.get_in_force(scheduled.integration, source) if source else None
    for in_force in (before, source_release):
        if in_force is not None:
            _require_no_later_roll_back(scheduled, in_force)


def _require_no_later_roll_back(scheduled: ScheduledRelease, in_force: Release) -> None:
    """Whoever scheduled the release could only decide about the roll-backs before that."""
    for roll_back in roll_backs.list_roll_backs(in_force, scheduled.revision.record):
        is_repeated = bool(roll_back.repeated) or roll_back.withdrawn.pk == scheduled.revision_id
        if is_repeated and roll_back.release.released_at > scheduled.scheduled_at:
            raise Conflict(
                f"{roll_back.withdrawn.version} was rolled back in {in_force.environment.name} in the meantime, "
                "and this release would bring its values back."
            )


def _require_schedulable(
    integration: Integration, revision: Revision, environment: Environment, due_at: datetime
) -> None:
    """Raise an error if the release would already fail with what is known when it is scheduled."""
    releases.require_releasable(integration, revision)
    earlier = _select_waiting(integration).filter(
        environment=environment.promoted_from, revision=revision, due_at__lt=due_at
    )
    if not earlier.exists():
        releases.require_served_before(revision, environment)
    before = releases.get_in_force(integration, environment)
    if before is not None and before.revision_id == revision.pk:
        raise Conflict(f"{environment.name} serves {revision.version} already.", "There is nothing to schedule.")
    if before is not None and before.revision.number > revision.number:
        raise Conflict(f"{environment.name} serves the newer version {before.revision.version}.", "Roll back instead.")


def _select_waiting(integration: Integration) -> QuerySet[ScheduledRelease]:
    return ScheduledRelease.objects.waiting().filter(integration=integration)


def _finish(
    scheduled: ScheduledRelease, state: ScheduledRelease.State, note: str, *, by: Person | None, at: datetime
) -> None:
    scheduled.state = state
    scheduled.outcome_note = note
    scheduled.ended_at, scheduled.ended_by = at, by
    scheduled.save(update_fields=("state", "outcome_note", "ended_at", "ended_by", "release"))


def _record_event(kind: str, scheduled: ScheduledRelease, *, by: Person | None) -> None:
    integration = scheduled.integration
    environment_slug = scheduled.environment.slug
    data = {
        "version": scheduled.revision.version,
        "due_at": scheduled.due_at.isoformat(),
        **({"reason": scheduled.reason} if scheduled.reason else {}),
        **({"note": scheduled.outcome_note} if scheduled.outcome_note else {}),
    }
    subject = f"integration/{integration.slug}/{environment_slug}/scheduled/{scheduled.pk}"
    events.record(kind, by=by, integration=integration, subject=subject, data=data)
