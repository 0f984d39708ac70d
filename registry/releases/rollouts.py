"""Rollouts: releases a version to some instances, and then to all, or rolls it back if their calls go worse."""

from collections.abc import Collection
from dataclasses import replace
from datetime import datetime, timedelta
from random import SystemRandom

from django.db import transaction
from django.db.models import QuerySet
from django.utils import timezone

from registry.access import permissions
from registry.delivery.rollouts import compute_share
from registry.models import (
    Alert,
    Environment,
    InstanceReport,
    Person,
    Revision,
    Rollout,
    locks,
)
from registry.models.monitoring import measurements
from registry.models.releases.instances import SILENT_AFTER
from registry.releases.plans import obstacles
from registry.releases.plans.applying import apply_plans, require_applicable
from registry.releases.plans.loading import load_plan, load_state, make_plans
from registry.releases.plans.state import Action, Canaries, RolloutOptions, State, Step
from registry.releases.safeguard import CRITICAL, was_failing_before
from registry.support.errors import Conflict, DomainError
from registry.support.validation import MAX_REMARK_LENGTH, Validator, clean_remark
from registry.telemetry.canaries import find_objection
from registry.telemetry.instrumentation import LABELS
from registry.withholding import guards

RANGES = {"percent": (1, 50), "minutes": (2, 1_440), "tolerance_percent": (0, 50)}
OBSERVED_WITHIN = timedelta(minutes=3)


@transaction.atomic
def start(
    revision: Revision,
    environment: Environment,
    options: RolloutOptions,
    *,
    by: Person,
    reason: str = "",
    seen_release: int | None = None,
    seen_plan: str | None = None,
    confirmed_contracts: Collection[str] = (),
) -> Rollout:
    """Serve an approved version to a share of the instances. All other clients keep the version in force.

    `seen_release` and `seen_plan` say what the caller has read. `confirmed_contracts` may be dropped although in use.
    """
    permissions.require_releaser(by)
    reason = _validate_options(options, reason)
    integration, revision = locks.lock_revision(revision.pk)
    state = load_state(integration)
    [plan] = make_plans([(state, replace(build_start(state, revision, environment, options), reason=reason))])
    require_applicable(plan, seen_release=seen_release, seen_plan=seen_plan, confirmed_contracts=confirmed_contracts)
    guards.warn_about_release(revision)
    rollout = plan.after.rollout
    assert rollout is not None
    rollout.confirmed_contracts = sorted({*confirmed_contracts, *(plan.lost_contracts if seen_plan else ())})
    for outdated in Rollout.objects.running().filter(integration=integration, environment=environment):
        _watch(outdated, plan.at)
    apply_plans([plan], by=by)
    return rollout


def build_start(state: State, revision: Revision, environment: Environment, options: RolloutOptions) -> Step:
    canaries = _choose_canaries(state, environment, options)
    return Step(action=Action.START_ROLLOUT, environment=environment, revision=revision, canaries=canaries)


@transaction.atomic
def complete(rollout: Rollout, *, by: Person, note: str = "", seen_plan: str | None = None) -> Rollout:
    """Release the version to all instances without waiting."""
    permissions.require_releaser(by)
    return _end(rollout, Action.COMPLETE_ROLLOUT, by, note, seen_plan)


@transaction.atomic
def roll_back(rollout: Rollout, *, by: Person, note: str = "", seen_plan: str | None = None) -> Rollout:
    """Return all instances to the previous version."""
    permissions.require_rollout_stopper(by)
    return _end(rollout, Action.ROLL_BACK_ROLLOUT, by, note, seen_plan)


def _end(rollout: Rollout, action: Action, by: Person, note: str, seen_plan: str | None) -> Rollout:
    step = Step(action=action, environment=rollout.environment, reason=clean_remark("note", note))
    plan = load_plan(locks.lock_integration(rollout.integration_id), step)
    running = plan.before.rollout
    if running is None or running != rollout:
        raise Conflict(*obstacles.ROLLOUT_HAS_ENDED)
    require_applicable(plan, seen_plan=seen_plan)
    running.release = rollout.release
    apply_plans([plan], by=by)
    return running


def watch(*, at: datetime | None = None) -> None:
    """End the rollouts that are failing or due. Safe to run concurrently."""
    for rollout in Rollout.objects.running().order_by("environment__position", "id"):
        _watch(rollout, at or timezone.now())


@transaction.atomic
def _watch(rollout: Rollout, now: datetime) -> None:
    integration = locks.lock_integration(rollout.integration_id)
    rollout = Rollout.objects.with_related().without_documents().get(pk=rollout.pk)
    if not rollout.is_running:
        return
    step = Step(action=Action.COMPLETE_ROLLOUT, environment=rollout.environment, is_automatic=True)
    reason = _find_objection(rollout, now)
    if not reason and now >= rollout.due_at:
        plan = load_plan(integration, replace(step, reason="The error rate stayed within the tolerance."), now)
        if plan.objection is None:
            apply_plans([plan], by=rollout.started_by)
            return
        reason = plan.objection.message
    if reason:
        stop = replace(step, action=Action.ROLL_BACK_ROLLOUT, reason=reason[:MAX_REMARK_LENGTH])
        apply_plans([load_plan(integration, stop, now)], by=rollout.started_by)


def _find_objection(rollout: Rollout, now: datetime) -> str:
    """Return why the rollout must be rolled back now, or ""."""
    try:
        obstacles.require_not_retired(rollout.integration)
    except DomainError as error:
        return error.message
    if not permissions.may_release_integration(rollout.started_by, rollout.integration):
        return f"{rollout.started_by.name} can no longer publish releases."
    reports = _select_recent_reports(rollout.integration_id, rollout.environment_id, now)
    if refusing := reports.filter(refused_number=rollout.release.number).first():
        return f"{refusing.instance.name} refused the release: {refusing.refused_reason}"
    alerts = Alert.objects.against_releases().filter(integration=rollout.integration, environment=rollout.environment)
    alert = alerts.filter(started_at__gte=rollout.started_at, severity=CRITICAL).first()
    if alert and not was_failing_before(rollout.release):
        return f"The critical alert {alert.name} started."
    is_over = now >= rollout.due_at
    if is_over and not reports.filter(content_hash=rollout.revision.content_hash).exists():
        return "No instance with the new version reports any more."
    return find_objection(rollout.new, rollout.old, tolerance_percent=rollout.tolerance_percent, is_over=is_over)


def _validate_options(options: RolloutOptions, reason: str) -> str:
    validator = Validator()
    for name, (low, high) in RANGES.items():
        if not low <= getattr(options, name) <= high:
            validator.add_error(name, "is out of range", f"Enter a whole number from {low} to {high:,}.")
    reason = validator.clean_line("reason", reason, max_length=MAX_REMARK_LENGTH, required=False)
    validator.raise_if_invalid()
    return reason


def _choose_canaries(state: State, environment: Environment, options: RolloutOptions) -> Canaries:
    """Choose random instances among those that make calls. There are none if no groups can be compared."""
    now = timezone.now()
    reports = _select_recent_reports(state.integration.pk, environment.pk, now)
    current = reports.filter(release_number=state.environments[environment.pk].release_number)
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
        source_names = measurements.list_source_names(state.integration.pk, environment.pk)
        source = ", ".join(sorted({LABELS[name] for name in source_names}))
    candidates = [name for name, follows_rollouts in callers.items() if follows_rollouts]
    count = min(compute_share(len(callers), options.percent), len(candidates))
    return Canaries(SystemRandom().sample(candidates, count), len(callers), source, options)


def _select_recent_reports(integration_id: int, environment_id: int, now: datetime) -> QuerySet[InstanceReport]:
    return InstanceReport.objects.filter(
        integration=integration_id, environment=environment_id, reported_at__gte=now - SILENT_AFTER
    )
