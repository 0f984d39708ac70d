"""Plans every change of what is served. It reads neither the database nor the clock."""

from dataclasses import replace
from datetime import datetime, timedelta

from registry.delivery import attempt_timeouts
from registry.delivery.override_fitting import fit_override, follow_operations
from registry.delivery.overrides import apply_override, merge_patches
from registry.design.record.findings import InvalidRecord
from registry.models import Environment, Override, Revision, Rollout, ScheduledRelease
from registry.releases.plans import obstacles, risks
from registry.releases.plans.plan import Ending, Plan, build_overlay
from registry.releases.plans.remnants import iter_remnants
from registry.releases.plans.state import Action, Rollback, State, Step
from registry.support.errors import Conflict, Invalid
from registry.support.validation import MAX_REMARK_LENGTH

DOUBLE_CLICK = timedelta(minutes=1)
"""An override that would last less than this longer is taken for a repeated request."""


def plan_release(state: State, step: Step, now: datetime) -> Plan:
    """Return what the step does. If it isn't possible, the plan has an objection and changes nothing."""
    before = state.environments[step.environment.pk]
    revision = step.find_revision(state)
    plan = Plan(state=state, step=step, at=now, revision=revision, after=before)
    if revision and revision != before.revision:
        plan.undone_rollbacks = risks.list_undone_rollbacks([before, *state.iter_earlier(step.environment)], revision)
        plan.lost_contracts = risks.find_lost_contracts(before, revision)
        plan.lost_urls = risks.list_lost_urls(before, revision)
        plan.excluded_instances = risks.list_excluded_instances(before, revision)
    try:
        obstacles.require_possible(state, step)
        if step.action == Action.CANCEL_SCHEDULE:
            plan.after = replace(before, schedule=None)
        elif revision:
            _take_step(plan, revision)
    except (Conflict, Invalid) as objection:
        plan.objection = objection
        return plan
    _check_schedule(plan, plan.environment)
    # Which values count as rolled back also depends on the version that is served instead.
    has_new_baseline = plan.after.revision != before.revision and risks.list_standing_rollbacks(plan.after)
    if plan.after.rollbacks != before.rollbacks or has_new_baseline:
        _pass_rollback_on(plan)
    _find_remnants(plan)
    plan.later_endings = plan_waiting_schedule(state.with_environment(plan.after), plan.environment)
    return plan


def plan_waiting_schedule(state: State, environment: Environment) -> list[Ending]:
    """Return what the pending schedule would end early. Its obstacles are ignored, since they may be gone by then."""
    current = state.environments[environment.pk]
    schedule, override, rollout = current.schedule, current.override, current.rollout
    ends_at = rollout.due_at if rollout else None
    if override:
        ends_at = override.expires_at
    if not (schedule and schedule.due_at and ends_at and schedule.due_at < ends_at):
        return []
    step = Step(action=Action.RUN_SCHEDULE, environment=environment)
    later = Plan(state=state, step=step, at=schedule.due_at, revision=schedule.revision, after=current)
    _serve(later, schedule.revision)
    return later.endings


def plan_retirement(state: State) -> list[Ending]:
    """Return what retiring ends. An override runs on, because the last settings stay served."""
    endings = []
    for current in state.environments.values():
        for work in (current.rollout, current.schedule):
            if work:
                endings.append(Ending(work, obstacles.describe_retirement(state.integration)))
    return endings


def _find_remnants(plan: Plan) -> None:
    """Add the remnants of the step's new rollbacks to the plan, except for those that it ends anyway."""
    accounted: set[tuple[str, Environment]] = {(ending.kind, ending.work.environment) for ending in plan.iter_endings()}
    for rollback in plan.after.rollbacks[len(plan.before.rollbacks) :]:
        for holder in plan.state.environments.values():
            for remnant in iter_remnants(plan.after, rollback, holder):
                if (remnant.kind, holder.environment) not in accounted:
                    accounted.add((remnant.kind, holder.environment))
                    plan.remnants.append(remnant)


def _take_step(plan: Plan, revision: Revision) -> None:
    match plan.step.action:
        case Action.APPROVE:
            if plan.environment.release_policy == Environment.ReleasePolicy.AT_ONCE and not plan.undoes_own_rollback:
                _cancel_older_schedule(plan)
                _serve(plan, revision)
        case Action.SCHEDULE:
            _add_schedule(plan, revision)
        case Action.RUN_SCHEDULE:
            plan.after = replace(plan.after, schedule=None)
            _serve(plan, revision)
        case Action.START_ROLLOUT:
            _start_rollout(plan, revision)
        case Action.COMPLETE_ROLLOUT | Action.ROLL_BACK_ROLLOUT:
            plan.after = replace(plan.after, rollout=None)
            _serve(plan, revision)
        case Action.BEGIN_OVERRIDE:
            try:
                _begin_override(plan, revision)
            except InvalidRecord as error:
                raise Invalid(error.problems, "These values cannot go live.") from None
        case Action.EXTEND_OVERRIDE:
            _extend_override(plan, revision)
        case Action.END_OVERRIDE:
            plan.after = replace(plan.after, override=None, patch=None)
            _serve(plan, revision)
        case _:
            _serve(plan, revision)


def _serve(plan: Plan, revision: Revision) -> None:
    """Give all instances this version."""
    plan.makes_release = True
    if rollout := plan.after.rollout:
        name = "this version" if revision.approved_at is None else revision.version
        plan.endings.append(Ending(rollout, f"All instances get {name} at once."))
    rollbacks = (*plan.after.rollbacks, *_list_new_rollbacks(plan, revision))
    plan.after = replace(plan.after, revision=revision, rollout=None, rollbacks=rollbacks)
    if revision != plan.before.revision:
        _fit_override(plan, revision)
        plan.reverted_overrides = risks.list_reverted_overrides(plan.before, revision)


def _list_new_rollbacks(plan: Plan, revision: Revision) -> list[Rollback]:
    replaced = [plan.before.revision] if plan.before.revision else []
    if plan.before.rollout and plan.step.action in (Action.ROLL_BACK, Action.ROLL_BACK_ROLLOUT):
        replaced.append(plan.before.rollout.revision)
    return [Rollback(newer, plan.at, plan.step.reason) for newer in replaced if newer.number > revision.number]


def _fit_override(plan: Plan, revision: Revision) -> None:
    """Keep the part of the running override that fits the new version, and end the rest."""
    override, patch = plan.after.override, plan.after.patch
    if override is None or patch is None:
        return
    assert plan.before.revision is not None
    patch = follow_operations(plan.before.revision.record, revision.record, patch)
    plan.after = replace(plan.after, patch=patch)
    plan.overlay, conflicts = fit_override(revision.record, plan.environment.slug, patch)
    name = "this version" if revision.approved_at is None else revision.version
    reason = f"Its values are part of {name}."
    if conflicts:
        reason = f"It does not fit {name}. {' '.join(dict.fromkeys(conflicts.values()))}"
    if plan.overlay is None:
        plan.endings.append(Ending(override, reason))
        plan.after = replace(plan.after, override=None, patch=None)
    elif conflicts:
        plan.endings.append(Ending(override, reason, tuple(conflicts)))
        plan.after = replace(plan.after, patch=plan.overlay.patch)


def _begin_override(plan: Plan, revision: Revision) -> None:
    """Plan a new override.

    A running override is replaced by one with the values and reasons of both, which ends no earlier.
    """
    step, before = plan.step, plan.before
    patch, reason, expires_at = step.patch, step.reason, plan.at + timedelta(minutes=step.minutes)
    original_key = None
    is_added = before.override is not None and before.override.expires_at > plan.at
    if patch is not None:
        served = build_overlay(before).record if is_added else revision.record
        patch = attempt_timeouts.raise_with_read_timeouts(served, plan.environment.slug, patch)
    if before.override and before.patch and is_added:
        patch = patch and merge_patches(before.patch, patch)
        if patch == before.patch:
            if expires_at - before.override.expires_at < DOUBLE_CLICK:
                return
            original_key = before.override.chain_key
        reason = f"{reason} (before: {before.override.reason})"[:MAX_REMARK_LENGTH]
        expires_at = max(expires_at, before.override.expires_at)
    if patch is not None:
        plan.overlay = apply_override(revision.record, plan.environment.slug, patch)
        patch = plan.overlay.patch
    override = Override(
        integration=plan.state.integration,
        environment=plan.environment,
        patch=patch,
        reason=reason,
        begun_at=plan.at,
        expires_at=expires_at,
        original_id=original_key,
    )
    plan.after = replace(plan.after, override=override, patch=patch)
    _serve(plan, revision)


def _extend_override(plan: Plan, revision: Revision) -> None:
    """Plan a later end of the override. The values are served already, so they aren't checked again."""
    running = plan.before.override
    assert running is not None
    expires_at = plan.at + timedelta(minutes=plan.step.minutes)
    if running.expires_at <= plan.at:
        raise Conflict(*obstacles.OVERRIDE_HAS_ENDED)
    if expires_at - running.expires_at < DOUBLE_CLICK:
        message = f"The override already lasts until {running.expires_at:%H:%M} UTC."
        raise Conflict(message, "Choose a longer time, or extend it later.")
    extension = Override(
        integration=plan.state.integration,
        environment=plan.environment,
        patch=plan.before.patch,
        reason=plan.step.reason or running.reason,
        begun_at=plan.at,
        expires_at=expires_at,
        original_id=running.chain_key,
    )
    plan.after = replace(plan.after, override=extension)
    _serve(plan, revision)


def _start_rollout(plan: Plan, revision: Revision) -> None:
    canaries = plan.step.canaries
    assert canaries is not None
    rollout = Rollout(
        integration=plan.state.integration,
        environment=plan.environment,
        revision=revision,
        chosen_instances=len(canaries.names),
        total_instances=canaries.total,
        tolerance_percent=canaries.options.tolerance_percent,
        source=canaries.telemetry,
        started_at=plan.at,
        due_at=plan.at + timedelta(minutes=canaries.options.minutes),
    )
    plan.makes_release = True
    plan.after = replace(plan.after, rollout=rollout)


def _add_schedule(plan: Plan, revision: Revision) -> None:
    schedule = ScheduledRelease(
        integration=plan.state.integration,
        environment=plan.environment,
        revision=revision,
        reason=plan.step.reason,
        scheduled_at=plan.at,
        confirmed_contracts=list(plan.lost_contracts),
    )
    if plan.step.due_at:
        schedule.due_at = plan.step.due_at
    plan.after = replace(plan.after, schedule=schedule)
    plan.when_due = _plan_next(plan, Step(action=Action.RUN_SCHEDULE, environment=plan.environment))


def _cancel_older_schedule(plan: Plan) -> None:
    if schedule := plan.after.schedule:
        assert plan.revision is not None
        reason = "This version is newer."
        if plan.revision.approved_at:
            reason = f"{plan.revision.version} was approved in the meantime."
        plan.endings.append(Ending(schedule, reason))
        plan.after = replace(plan.after, schedule=None)


def _check_schedule(plan: Plan, environment: Environment) -> None:
    """End the schedule of an environment if it can never run after the step."""
    state = plan.state.with_environment(plan.after)
    schedule = state.environments[environment.pk].schedule
    obstacle = obstacles.find_schedule_obstacle(state, environment)
    if schedule is None or obstacle is None:
        return
    if obstacle.is_permanent and plan.makes_release:
        plan.endings.append(Ending(schedule, obstacle.reason))
        if environment == plan.environment:
            plan.after = replace(plan.after, schedule=None)
    elif environment == plan.environment:
        plan.schedule_obstacle = obstacle.reason


def _pass_rollback_on(plan: Plan) -> None:
    """Stop the rollouts and schedules of the next environments that would bring back what is rolled back here."""
    for following in plan.state.list_next(plan.environment):
        rollout = following.rollout
        undone = rollout and risks.list_undone_rollbacks([plan.after], rollout.revision, after=rollout.started_at)
        if undone:
            stop = Step(
                action=Action.ROLL_BACK_ROLLOUT,
                environment=following.environment,
                reason=f"{undone[0]}.",
                is_automatic=True,
            )
            plan.stopped_rollouts.append(_plan_next(plan, stop))
        else:
            _check_schedule(plan, following.environment)


def _plan_next(plan: Plan, step: Step) -> Plan:
    return plan_release(plan.state.with_environment(plan.after), step, plan.at)
