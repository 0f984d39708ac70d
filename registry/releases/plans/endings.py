"""Ends overrides, rollouts and schedules, with their events, and tells their owners."""

from datetime import datetime
from typing import Any

from registry.access import permissions
from registry.audit import events
from registry.models import Override, Person, Rollout, ScheduledRelease
from registry.notifications import kinds
from registry.notifications.integration_notices import find_responsible_people
from registry.notifications.notices import notify
from registry.notifications.override_notices import notify_extended
from registry.releases.plans.notes import describe_ending, describe_later_ending, describe_reverted_override
from registry.releases.plans.plan import Ending, get_owner
from registry.support.page_paths import build_path
from registry.support.validation import MAX_REMARK_LENGTH

NOTICE_KINDS = {"override": kinds.OVERRIDE_ENDED, "rollout": kinds.ROLLOUT_ENDED, "schedule": kinds.SCHEDULE_ENDED}


def close_override(override: Override, note: str, *, by: Person | None, at: datetime) -> None:
    override.ended_at, override.ended_by, override.end_note = at, by, note[:MAX_REMARK_LENGTH]
    override.save(update_fields=("ended_at", "ended_by", "end_note"))


def record_override_end(override: Override) -> None:
    """For an override that ends without a release of its own."""
    details = {"override": override.pk, "note": override.end_note}
    _record("override.ended", override, f"override/{override.pk}", details, by=override.ended_by)


def close_rollout(rollout: Rollout, state: Rollout.State, note: str, *, by: Person | None, at: datetime) -> None:
    rollout.state, rollout.end_note = state, note[:MAX_REMARK_LENGTH]
    rollout.ended_by, rollout.ended_at = by, at
    rollout.save(update_fields=("state", "end_note", "ended_by", "ended_at"))


def replace_rollout(rollout: Rollout, release_number: int, at: datetime) -> None:
    close_rollout(rollout, Rollout.State.REPLACED, f"Release {release_number} replaced it.", by=None, at=at)
    details = {"rollout": describe_rollout(rollout), "note": rollout.end_note}
    _record("rollout.replaced", rollout, str(rollout.release.number), details, by=None)


def describe_rollout(rollout: Rollout) -> dict[str, Any]:
    return {"id": rollout.pk, "version": rollout.revision.version, "instances": rollout.chosen_instances}


def close_schedule(
    schedule: ScheduledRelease, state: ScheduledRelease.State, note: str, *, by: Person | None, at: datetime
) -> None:
    schedule.state, schedule.outcome_note = state, note[:MAX_REMARK_LENGTH]
    schedule.ended_at, schedule.ended_by = at, by
    schedule.save(update_fields=("state", "outcome_note", "ended_at", "ended_by", "release"))
    if state == ScheduledRelease.State.CANCELLED:
        record_schedule_event("release.schedule_cancelled", schedule, by=by)
    elif state == ScheduledRelease.State.REFUSED:
        record_schedule_event("release.schedule_refused", schedule, by=by)


def record_schedule_event(kind: str, schedule: ScheduledRelease, *, by: Person | None) -> None:
    details = {"version": schedule.revision.version, "due_at": schedule.due_at.isoformat()}
    if schedule.reason:
        details["reason"] = schedule.reason
    if schedule.outcome_note:
        details["note"] = schedule.outcome_note
    _record(kind, schedule, f"scheduled/{schedule.pk}", details, by=by)


def find_owners(work: Override | Rollout | ScheduledRelease) -> set[Person]:
    """If the owner has left or is a machine, those who are responsible for the integration are told too."""
    owner, integration = get_owner(work), work.integration
    has_role = permissions.may_override(owner) if isinstance(work, Override) else permissions.may_release(owner)
    if has_role and not owner.is_machine and permissions.may_act_on(owner, integration):
        return {owner}
    return {owner, *find_responsible_people(integration)}


def warn_owner(ending: Ending, schedule: ScheduledRelease) -> None:
    work = ending.work
    title = f"{ending.kind.capitalize()} will end early: {work.integration.name} in {work.environment.name}"
    text = f"{describe_later_ending(schedule, ending)} {schedule.scheduled_by.name} has scheduled it."
    page = build_path(ending.kind, work.integration.slug, work.pk)
    notify(find_owners(work), kinds.RELEASE_SCHEDULED, title, text, page)


def tell_owner_of_reversal(override: Override, cause: str) -> None:
    integration, environment = override.integration, override.environment
    title = f"Values of an override rolled back: {integration.name} in {environment.name}"
    page = f"{build_path('live', integration.slug)}?environment={environment.slug}"
    notify(
        find_owners(override),
        kinds.OVERRIDE_ENDED,
        title,
        f"{cause} {describe_reverted_override(override)}",
        page,
    )


def tell_owner_of_extension(override: Override, extension: Override, *, by: Person) -> None:
    if override.begun_by == by:
        return
    notify_extended(override, extension, find_owners(override) - {by}, by=by)


def tell_owner(ending: Ending, cause: str = "") -> None:
    work, integration = ending.work, ending.work.integration
    if isinstance(work, ScheduledRelease):
        outcome = work.state
        page = build_path("changes", integration.slug) + f"?environment={work.environment.slug}"
    else:
        outcome = "ended in part" if ending.contracts else "ended"
        page = build_path(ending.kind, integration.slug, work.pk)
    title = f"{ending.kind.capitalize()} {outcome}: {integration.name} in {work.environment.name}"
    notify(find_owners(work), NOTICE_KINDS[ending.kind], title, f"{cause} {describe_ending(ending)}".strip(), page)


def _record(
    kind: str, work: Override | Rollout | ScheduledRelease, name: str, details: dict[str, Any], *, by: Person | None
) -> None:
    subject = f"integration/{work.integration.slug}/{work.environment.slug}/{name}"
    events.record(kind, by=by, integration=work.integration, subject=subject, data=details)
