"""Why a step isn't possible, and what keeps a schedule from running. Pure functions."""

from collections.abc import Collection
from typing import NamedTuple

from registry.design.phrases import join_words
from registry.models import Environment, Integration, Revision, ScheduledRelease
from registry.releases.plans import risks
from registry.releases.plans.state import Action, EnvironmentState, State, Step
from registry.support.errors import Conflict

RELEASE_TO_ALL = "Release the version to all instances instead."
ROLLOUT_HAS_ENDED = ("This rollout has ended.", "Check what is live now.")
OVERRIDE_HAS_ENDED = ("This override has already ended.", "Check what is live now.")


class Obstacle(NamedTuple):
    reason: str
    is_permanent: bool


def require_possible(state: State, step: Step) -> None:
    current = state.environments[step.environment.pk]
    match step.action:
        case Action.PUBLISH | Action.ROLL_BACK | Action.SCHEDULE | Action.START_ROLLOUT:
            assert step.revision is not None
            require_releasable(state.integration, step.revision)
            _require_fitting_version(state, step, step.revision)
        case Action.PROMOTE:
            _require_promotable(state, step)
        case Action.RUN_SCHEDULE:
            if obstacle := find_schedule_obstacle(state, step.environment, is_due=True):
                raise Conflict(obstacle.reason)
        case Action.COMPLETE_ROLLOUT | Action.ROLL_BACK_ROLLOUT:
            _require_endable_rollout(state, step)
        case Action.BEGIN_OVERRIDE:
            _require_overridable(state, step)
        case Action.END_OVERRIDE | Action.EXTEND_OVERRIDE if current.override is None:
            raise Conflict(*OVERRIDE_HAS_ENDED)
        case Action.EXTEND_OVERRIDE:
            require_not_retired(state.integration)
        case Action.CANCEL_SCHEDULE if current.schedule is None:
            raise Conflict(f"Nothing is scheduled in {step.environment.name}.", "There is nothing to cancel.")


def require_not_retired(integration: Integration) -> None:
    if integration.state == Integration.State.RETIRED:
        raise Conflict(describe_retirement(integration))


def describe_retirement(integration: Integration) -> str:
    return f"{integration.name} is retired, so it can't be released."


def require_releasable(integration: Integration, revision: Revision) -> None:
    if revision.approved_at is None:
        raise Conflict(f"Version {revision.version} is not approved.", "Have it reviewed and approved first.")
    require_not_retired(integration)


def require_served_before(state: State, revision: Revision, environment: Environment) -> None:
    """Raise an error if the environment's policy requires that the version is served elsewhere first."""
    source = state.get_source(environment)
    if source is not None and revision.pk not in source.ever_served:
        name = source.environment.name
        raise Conflict(
            f"{environment.name} only gets versions from {name}, and {revision.version} was never live there.",
            f"Release it in {name} first.",
        )


def find_schedule_obstacle(state: State, environment: Environment, *, is_due: bool = False) -> Obstacle | None:
    """Return why the environment's schedule would be refused. A temporary obstacle may be gone when it is due."""
    current = state.environments[environment.pk]
    if current.schedule is None:
        return None
    try:
        _require_no_permanent_obstacle(state, current, current.schedule)
    except Conflict as error:
        return Obstacle(error.message, is_permanent=True)
    try:
        _require_no_passing_obstacle(state, current, current.schedule, is_due=is_due)
    except Conflict as error:
        return Obstacle(error.message, is_permanent=False)
    return None


def _require_no_permanent_obstacle(state: State, current: EnvironmentState, schedule: ScheduledRelease) -> None:
    require_not_retired(state.integration)
    if current.revision and current.revision.number > schedule.revision.number:
        raise Conflict(f"The newer version {current.revision.version} has gone live there in the meantime.")
    if current.revision == schedule.revision:
        raise Conflict("It is live there already.")
    watched = filter(None, (current, state.get_source(current.environment)))
    if undone := risks.list_undone_rollbacks(watched, schedule.revision, after=schedule.scheduled_at):
        raise Conflict(f"{undone[0]} in the meantime, and this release would bring its values back.")


def _require_no_passing_obstacle(
    state: State, current: EnvironmentState, schedule: ScheduledRelease, *, is_due: bool
) -> None:
    if not current.may_scheduler_release:
        scope = " of this integration" if schedule.scheduled_by.is_external else ""
        raise Conflict(f"{schedule.scheduled_by.name} scheduled it, and is no longer an approver{scope}.")
    if is_due or not _is_scheduled_earlier(state, schedule):
        require_served_before(state, schedule.revision, current.environment)
    if current.rollout and current.rollout.revision.number > schedule.revision.number:
        raise Conflict(f"The newer version {current.rollout.revision.version} is being rolled out there.")
    _require_confirmed(current, schedule.revision, schedule.confirmed_contracts)


def _is_scheduled_earlier(state: State, later: Step | ScheduledRelease) -> bool:
    """Whether the previous environment is going to get the version in time."""
    source = state.get_source(later.environment)
    earlier = source.schedule if source else None
    if earlier is None or earlier.revision != later.revision:
        return False
    return later.due_at is None or earlier.due_at < later.due_at


def _require_confirmed(current: EnvironmentState, revision: Revision, confirmed_contracts: Collection[str]) -> None:
    if names := [name for name in risks.find_lost_contracts(current, revision) if name not in confirmed_contracts]:
        raise Conflict(f"{revision.version} drops {join_words(names)}, which instances use, and nobody confirmed that.")


def _require_fitting_version(state: State, step: Step, revision: Revision) -> None:
    current = state.environments[step.environment.pk]
    if step.action == Action.ROLL_BACK:
        _require_other_version(current, revision, "Choose an older release.")
        return
    if step.action != Action.SCHEDULE or not _is_scheduled_earlier(state, step):
        require_served_before(state, revision, step.environment)
    if step.action == Action.SCHEDULE:
        _require_schedulable(current, revision)
    elif step.action == Action.START_ROLLOUT:
        _require_comparable(current, step, revision)


def _require_other_version(current: EnvironmentState, revision: Revision, fix: str) -> None:
    if current.revision == revision:
        raise Conflict(f"{revision.version} is already live in {current.environment.name}.", fix)


def _require_promotable(state: State, step: Step) -> None:
    source = state.get_source(step.environment)
    if source is None:
        raise Conflict(f"{step.environment.name} does not use promotion.", "Publish a version there instead.")
    name = source.environment.name
    if source.revision is None:
        raise Conflict(f"{state.integration.name} has no release in {name} yet.", "Release it there first.")
    if step.revision and step.revision != source.revision:
        message = f"{source.revision.version} is live in {name} now, and not {step.revision.version}."
        raise Conflict(message, "Check that version before you promote it.")
    _require_other_version(state.environments[step.environment.pk], source.revision, "There is nothing to promote.")
    require_releasable(state.integration, source.revision)


def _require_schedulable(current: EnvironmentState, revision: Revision) -> None:
    name = current.environment.name
    _require_other_version(current, revision, "There is nothing to schedule.")
    if current.revision and current.revision.number > revision.number:
        raise Conflict(f"The newer version {current.revision.version} is live in {name}.", "Roll back instead.")
    if other := current.schedule:
        message = f"{other.revision.version} is scheduled for {name} at {other.due_at:%d %B %Y, %H:%M} UTC."
        raise Conflict(message, "Cancel that first.")


def _require_comparable(current: EnvironmentState, step: Step, revision: Revision) -> None:
    name = current.environment.name
    if current.revision is None:
        raise Conflict(f"Nothing is live in {name} to compare with.", RELEASE_TO_ALL)
    if current.rollout:
        raise Conflict(f"A rollout is running in {name}.", "Complete it or roll it back first.")
    if current.revision.content_hash == revision.content_hash:
        raise Conflict(f"These settings are already live in {name}.", "There is nothing to roll out.")
    if current.override:
        raise Conflict(f"An override is active in {name}.", "End it first.")
    # Every party of the previous version can read the release, and so the new version in it.
    _, dropped_systems = risks.find_dropped_names(current, revision)
    if dropped_systems:
        raise Conflict(f"{revision.version} removes a system from the integration.", RELEASE_TO_ALL)
    if step.canaries is None or not step.canaries.names:
        raise Conflict(
            f"A rollout needs two instances that report calls in {name}, one of them with an SDK "
            "that supports rollouts. Calls counted by telemetry also qualify, if its labels name the instances.",
            RELEASE_TO_ALL,
        )


def _require_endable_rollout(state: State, step: Step) -> None:
    current = state.environments[step.environment.pk]
    if current.rollout is None:
        raise Conflict(*ROLLOUT_HAS_ENDED)
    if step.action == Action.COMPLETE_ROLLOUT:
        require_not_retired(state.integration)
        if step.is_automatic:
            _require_confirmed(current, current.rollout.revision, current.rollout.confirmed_contracts)


def _require_overridable(state: State, step: Step) -> None:
    current, name = state.environments[step.environment.pk], step.environment.name
    require_not_retired(state.integration)
    running = current.override
    if running and not step.adds:
        raise Conflict(
            f"{running.begun_by.name} overrides {name} until {running.expires_at:%H:%M} UTC: {running.reason}",
            "End that one first. Only one override can be active.",
        )
    if current.revision is None:
        raise Conflict(f"{state.integration.name} has no release in {name}.", "There is nothing to override.")
