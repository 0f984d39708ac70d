"""Rollouts: releases a version to some instances, and then to all, or rolls it back if their errors rise."""

from dataclasses import asdict, dataclass
from datetime import datetime, timedelta
from random import SystemRandom
from typing import Any

from django.db import transaction
from django.db.models import QuerySet
from django.utils import timezone

from registry.access import permissions
from registry.delivery.document import compile_settings
from registry.delivery.rollouts import compute_share, find_objection, hash_instance_name
from registry.formats.monitoring.telemetry import LABELS
from registry.models import (
    Alert,
    Environment,
    IndexedParty,
    InstanceReport,
    Person,
    Release,
    Revision,
    Rollout,
)
from registry.models.live.instances import SILENT_AFTER
from registry.models.live.releases import MAX_BODY_SIZE
from registry.models.monitoring import measurements
from registry.services import compared_contracts, locks
from registry.services.audit import events
from registry.services.live import releases
from registry.services.live.safeguard import CRITICAL, had_trouble_before
from registry.services.notifications import integration_notices
from registry.services.validation import MAX_REMARK_LENGTH, Validator, clean_remark
from registry.services.withholding import guards
from registry.support.errors import Conflict, DomainError

RANGES = {"percent": (1, 50), "minutes": (2, 1_440), "tolerance_percent": (0, 50)}
OBSERVED_WITHIN = timedelta(minutes=3)
RELEASE_TO_ALL = "Release the version to all instances instead."


@dataclass(frozen=True, slots=True)
class Plan:
    """How many instances get the version first, for how long, and how much higher their error rate may be."""

    percent: int = 10
    minutes: int = 15
    tolerance_percent: int = 5


@transaction.atomic
def start(
    revision: Revision,
    environment: Environment,
    plan: Plan,
    *,
    by: Person,
    reason: str = "",
    seen_release: int | None = None,
) -> Rollout:
    """Serve an approved version to a share of the instances. All other clients keep the version in force."""
    permissions.require_releaser(by)
    reason = _validate_plan(plan, reason)
    integration, revision = locks.lock_revision(revision.pk)
    releases.require_releasable(integration, revision)
    releases.require_served_before(revision, environment)
    before = releases.require_seen_in_force(integration, environment, seen_release)
    if before is None:
        raise Conflict(f"Nothing is served in {environment.name} to compare with.", RELEASE_TO_ALL)
    _require_comparable(revision, before)
    guards.warn_about_release(revision)
    now = timezone.now()
    instance_names, total, source = _choose_instances(before, plan.percent, now)
    rollout_body = {
        **compile_settings(revision.record, environment.slug),
        "revision": revision.version,
        "content_hash": revision.content_hash,
        "instances": sorted(map(hash_instance_name, instance_names)),
    }
    [release] = releases.issue(
        before.revision, [environment], kind=Release.Kind.ROLLOUT, by=by, at=now, reason=reason, rollout=rollout_body
    )
    if len(release.body) > MAX_BODY_SIZE:
        raise Conflict("The settings of both versions are too large for one release.", RELEASE_TO_ALL)
    for stale_rollout in Rollout.objects.running().filter(integration=integration, environment=environment):
        _mark_replaced(stale_rollout, before, now)
    rollout = Rollout.objects.create(
        integration=integration,
        environment=environment,
        revision=revision,
        release=release,
        chosen_instances=len(instance_names),
        total_instances=total,
        tolerance_percent=plan.tolerance_percent,
        source=source,
        started_by=by,
        started_at=now,
        due_at=now + timedelta(minutes=plan.minutes),
    )
    compared_contracts.mark(integration)
    releases.record_event("rollout.started", release, before, by=by, rollout=_describe(rollout) | asdict(plan))
    return rollout


@transaction.atomic
def complete(rollout: Rollout, *, by: Person, note: str = "") -> Rollout:
    """Release the version to all instances without waiting."""
    permissions.require_releaser(by)
    note = clean_remark("note", note)
    rollout = _lock_running(rollout)
    releases.require_not_retired(rollout.integration)
    _complete(rollout, note, by=by, at=timezone.now())
    return rollout


@transaction.atomic
def roll_back(rollout: Rollout, *, by: Person, note: str = "") -> Rollout:
    """Return all instances to the previous version."""
    permissions.require_rollout_stopper(by)
    note = clean_remark("note", note)
    rollout = _lock_running(rollout)
    _roll_back(rollout, note, by=by, at=timezone.now())
    return rollout


def watch(*, at: datetime | None = None) -> None:
    """End the rollouts that are failing, due or replaced. Safe to run concurrently."""
    for rollout in Rollout.objects.running():
        _watch(rollout, at or timezone.now())


@transaction.atomic
def _watch(rollout: Rollout, now: datetime) -> None:
    rollout, in_force = _lock(rollout)
    if not rollout.is_running:
        return
    if in_force.pk != rollout.release_id:
        _mark_replaced(rollout, in_force, now)
    elif reason := _find_objection(rollout, now):
        _roll_back(rollout, reason[:MAX_REMARK_LENGTH], by=None, at=now)
    elif now >= rollout.due_at:
        _complete(rollout, "The error rate stayed within the tolerance.", by=None, at=now)


def _find_objection(rollout: Rollout, now: datetime) -> str:
    """Return why the rollout must be rolled back now, or ""."""
    try:
        releases.require_not_retired(rollout.integration)
    except DomainError as error:
        return error.message
    if not permissions.may_release(rollout.started_by):
        return f"{rollout.started_by.name} can no longer publish releases."
    reports = _select_recent_reports(rollout.release, now)
    if refusing := reports.filter(refused_number=rollout.release.number).first():
        return f"{refusing.instance.name} refused the release: {refusing.refused_reason}"
    alerts = Alert.objects.filter(integration=rollout.integration, environment=rollout.environment)
    alert = alerts.filter(severity=CRITICAL, started_at__gte=rollout.started_at).first()
    if alert and not had_trouble_before(rollout.release):
        return f"The critical alert {alert.name} started."
    is_over = now >= rollout.due_at
    if is_over and not reports.filter(content_hash=rollout.revision.content_hash).exists():
        return "No instance with the new version reports any more."
    return find_objection(rollout.new, rollout.old, tolerance_percent=rollout.tolerance_percent, is_over=is_over)


def _validate_plan(plan: Plan, reason: str) -> str:
    validator = Validator()
    for name, (low, high) in RANGES.items():
        if not low <= getattr(plan, name) <= high:
            validator.add_error(name, "is out of range", f"Enter a whole number from {low} to {high:,}.")
    reason = validator.clean_line("reason", reason, max_length=MAX_REMARK_LENGTH, required=False)
    validator.raise_if_invalid()
    return reason


def _require_comparable(revision: Revision, before: Release) -> None:
    environment_name = before.environment.name
    if before.kind == Release.Kind.ROLLOUT:
        raise Conflict(f"A rollout is running in {environment_name}.", "Complete it or roll it back first.")
    if before.content_hash == revision.content_hash:
        raise Conflict(f"{environment_name} serves these settings already.", "There is nothing to roll out.")
    if before.override_id:
        raise Conflict(f"An override is active in {environment_name}.", "End it first.")
    # Every party of the previous version can read the release, and so the new version in it.
    remaining = IndexedParty.objects.filter(revision=revision).values("system_slug")
    if IndexedParty.objects.filter(revision=before.revision).exclude(system_slug__in=remaining).exists():
        raise Conflict(f"{revision.version} removes a system from the integration.", RELEASE_TO_ALL)


def _choose_instances(before: Release, percent: int, now: datetime) -> tuple[list[str], int, str]:
    """Return the names of random instances for the new version, the number of instances that make calls, and the
    telemetry that has their calls if they count none.
    """
    current = _select_recent_reports(before, now).filter(release_number=before.number)
    callers = {
        name: follows_rollouts
        for name, follows_rollouts, counters in current.values_list(
            "instance__name", "instance__follows_rollouts", "counters"
        )
        if any(totals.get("calls") for totals in counters.values())
    }
    source = ""
    if not callers:
        observed = current.filter(observed_at__gte=now - OBSERVED_WITHIN)
        callers = dict(observed.values_list("instance__name", "instance__follows_rollouts"))
        source_names = measurements.list_source_names(before.integration_id, before.environment_id)
        source = ", ".join(sorted({LABELS[name] for name in source_names}))
    candidates = [name for name, follows_rollouts in callers.items() if follows_rollouts]
    count = min(compute_share(len(callers), percent), len(candidates))
    if not count:
        raise Conflict(
            f"A rollout needs two instances that report calls in {before.environment.name}, one of them with an SDK "
            "that supports rollouts. Telemetry can stand in for their calls if its labels name the instances.",
            RELEASE_TO_ALL,
        )
    return SystemRandom().sample(candidates, count), len(callers), source


def _select_recent_reports(release: Release, now: datetime) -> QuerySet[InstanceReport]:
    return InstanceReport.objects.filter(
        integration=release.integration_id, environment=release.environment_id, reported_at__gte=now - SILENT_AFTER
    )


def _lock(rollout: Rollout) -> tuple[Rollout, Release]:
    """Lock the integration. Return the rollout as it is now, and the release in force."""
    integration = locks.lock_integration(rollout.integration_id)
    current = Rollout.objects.with_related().without_documents().get(pk=rollout.pk)
    current.revision.integration = current.release.revision.integration = integration
    in_force = releases.get_in_force(integration, current.environment)
    assert in_force is not None
    return current, in_force


def _lock_running(rollout: Rollout) -> Rollout:
    current, in_force = _lock(rollout)
    if in_force.pk != current.release_id:
        raise Conflict("This rollout has ended.", "Check what is served now.")
    return current


def _complete(rollout: Rollout, note: str, *, by: Person | None, at: datetime) -> None:
    _end(rollout, Rollout.State.COMPLETED, note, by=by, at=at)
    _release(rollout, rollout.revision, Release.Kind.PUBLISHED, "release.published", at)


def _roll_back(rollout: Rollout, note: str, *, by: Person | None, at: datetime) -> None:
    _end(rollout, Rollout.State.ROLLED_BACK, note, by=by, at=at)
    _release(rollout, rollout.release.revision, Release.Kind.ROLLED_BACK, "release.rolled_back", at)
    integration_notices.notify_rollout_rolled_back(rollout)


def _mark_replaced(rollout: Rollout, in_force: Release, at: datetime) -> None:
    _end(rollout, Rollout.State.REPLACED, f"Release {in_force.number} replaced it.", by=None, at=at)
    subject = f"integration/{rollout.integration.slug}/{rollout.environment.slug}/{rollout.release.number}"
    data = {"rollout": _describe(rollout), "note": rollout.end_note}
    events.record("rollout.replaced", by=None, integration=rollout.integration, subject=subject, data=data)


def _end(rollout: Rollout, state: Rollout.State, note: str, *, by: Person | None, at: datetime) -> None:
    rollout.state = state
    rollout.end_note = note
    rollout.ended_by = by
    rollout.ended_at = at
    rollout.save(update_fields=("state", "end_note", "ended_by", "ended_at"))


def _release(rollout: Rollout, revision: Revision, kind: Release.Kind, event: str, at: datetime) -> None:
    responsible = rollout.ended_by or rollout.started_by
    [release] = releases.issue(
        revision, [rollout.environment], kind=kind, by=responsible, at=at, reason=rollout.end_note
    )
    releases.record_event(event, release, rollout.release, by=rollout.ended_by, rollout=_describe(rollout))


def _describe(rollout: Rollout) -> dict[str, Any]:
    return {"id": rollout.pk, "version": rollout.revision.version, "instances": rollout.chosen_instances}
