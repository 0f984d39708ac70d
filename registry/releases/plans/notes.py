"""A plan in sentences, for pages, change sets, `can-release` and the API. Pure functions."""

from collections.abc import Iterator
from dataclasses import dataclass

from registry.delivery import attempt_timeouts, overridden_retries
from registry.delivery.differences import SettingChange
from registry.delivery.overrides import narrow_to_environment
from registry.design.alerts.changes import list_alert_changes
from registry.design.alerts.routes import can_page_in, plan_alerts
from registry.design.phrases import format_count, join_words
from registry.models import Environment, Override, ScheduledRelease
from registry.releases.plans import obstacles, risks
from registry.releases.plans.plan import Ending, Plan, build_overlay
from registry.releases.plans.remnants import Remnant
from registry.releases.plans.state import Action
from registry.support.errors import Invalid
from registry.support.page_paths import build_path

MAX_NAMES = 10
REMNANT_HEADLINES = {
    "served": "{version} is still live in {environment}.",
    "rollout": "{environment} still rolls out {version}.",
    "schedule": "{environment} still has a schedule for {version}.",
}


@dataclass(frozen=True, slots=True)
class Note:
    headline: str
    detail: str = ""
    is_warning: bool = False
    next_step: tuple[str, str] | None = None
    """The label and the path of a page, if the note is about something that this step leaves as it is."""

    def __str__(self) -> str:
        return f"{self.headline} {self.detail}".strip()


def list_notes(plan: Plan) -> list[Note]:
    """Return what the step does besides changing values, the warnings first."""
    notes = [*describe_losses(plan), *describe_undone_rollbacks(plan), *map(describe_ending, plan.iter_endings())]
    for ending in plan.when_due.iter_endings() if plan.when_due and not plan.step.due_at else ():
        notes.append(
            Note(f"If the {ending.kind} is still running then: {describe_ending(ending).headline}", ending.reason, True)
        )
    if plan.objection is None:
        notes += [*_describe_override(plan), *_describe_rollout(plan), *_describe_schedule(plan)]
        notes += [*_describe_cancellation(plan), *_describe_unapplied(plan), *_describe_unreached(plan)]
        notes += [*_describe_retry_lists(plan), *_describe_shorter_attempts(plan)]
        notes += [describe_remnant(remnant, plan.state.integration.slug) for remnant in plan.remnants]
        notes += map(describe_reverted_override, plan.reverted_overrides)
        if plan.step.action != Action.APPROVE:
            notes += [Note(describe_missing_url(name, plan.environment), is_warning=True) for name in plan.lost_urls]
        notes += _describe_alerts(plan.when_due or plan)
    notes.sort(key=lambda note: not note.is_warning)
    if plan.step.action == Action.APPROVE:
        notes.insert(0, _describe_approval(plan))
    return notes


def _describe_unapplied(plan: Plan) -> Iterator[Note]:
    if plan.step.action != Action.BEGIN_OVERRIDE or plan.revision is None:
        return
    for contract in plan.revision.record.contracts:
        if not contract.traits.is_call and (not plan.step.patch or contract.name in plan.step.patch["contracts"]):
            advice = "An override only takes effect where the service's own code reads the value."
            yield Note(f"No SDK applies the settings of {contract.name}.", advice)


def _describe_unreached(plan: Plan) -> Iterator[Note]:
    if plan.step.action.creates_override:
        detail = "Services that use them keep the signed values."
        yield Note("An override doesn't reach generated files or Spring Cloud Config.", detail)


def _describe_retry_lists(plan: Plan) -> Iterator[Note]:
    if plan.step.action != Action.BEGIN_OVERRIDE or plan.revision is None or plan.overlay is None:
        return
    designed = narrow_to_environment(plan.revision.record, plan.environment.slug)
    if overridden_retries.has_no_effect(designed, plan.overlay):
        yield Note("This override has no effect on the SDKs.", is_warning=True)
    for change in overridden_retries.list_changes(designed, plan.overlay):
        yield Note(change.sentence, change.warning, is_warning=bool(change.warning))


def _describe_shorter_attempts(plan: Plan) -> Iterator[Note]:
    if plan.step.action == Action.BEGIN_OVERRIDE and plan.overlay:
        for sentence in attempt_timeouts.describe_shorter_attempts(plan.overlay):
            yield Note(sentence, is_warning=True)


def describe_objection(plan: Plan) -> str:
    objection = plan.objection
    if objection is None:
        return ""
    problems = objection.problems if isinstance(objection, Invalid) else []
    details = [f"{problem.path}: {problem.message}." for problem in problems]
    return " ".join([objection.message, *details, objection.fix]).strip()


def describe_ending(ending: Ending) -> Note:
    work, name = ending.work, ending.work.environment.name
    if isinstance(work, Override):
        verb = f"loses values of {join_words(ending.contracts)}" if ending.contracts else "ends"
        return Note(f"{ending.owner.name}’s override in {name} {verb}: “{work.reason}”", ending.reason, True)
    subject = f"{ending.owner.name}’s {ending.kind} of {work.revision.version} in {name}"
    if ending.kind == "rollout":
        return Note(f"{subject} ends.", ending.reason, True)
    return Note(f"{subject} will not run.", f"It ends with the reason: “{ending.reason}”", True)


def describe_later_ending(schedule: ScheduledRelease, ending: Ending) -> Note:
    return Note(f"{_name_schedule(schedule)} cuts the {ending.kind} short.", ending.reason, True)


def _name_schedule(schedule: ScheduledRelease) -> str:
    return f"The release of {schedule.revision.version} that is scheduled for {schedule.due_at:%H:%M} UTC"


def describe_remnant(remnant: Remnant, slug: str) -> Note:
    holder, origin, environment = remnant.holder, remnant.origin, remnant.holder.environment
    headline = REMNANT_HEADLINES[remnant.kind].format(environment=environment.name, version=remnant.revision.version)
    query = f"?environment={environment.slug}"
    next_step = f"Open {environment.name}", build_path("live", slug) + query
    if remnant.kind == "rollout" and holder.rollout:
        next_step = "Stop that rollout", build_path("rollout", slug, holder.rollout.pk)
    elif remnant.kind == "schedule":
        next_step = "Cancel that schedule", build_path("live", slug) + query
    elif origin.revision and (number := holder.ever_served.get(origin.revision.pk)):
        next_step = f"Roll {environment.name} back", f"{build_path('roll-back', slug)}{query}&to={number}"
    return Note(headline, describe_kept_values(remnant.repeated), environment.is_production, next_step)


def describe_kept_values(changes: list[SettingChange]) -> str:
    texts = [f"{change.label} is {change.after_text}" for change in changes]
    return f"It has the same values: {join_first_names(texts, 'more', 'more')}." if texts else ""


def describe_reverted_override(override: Override) -> Note:
    headline = f"This removes the values of {override.begun_by.name}’s earlier override: “{override.reason}”"
    return Note(
        headline, "That override ended when its values became part of a version. It will not be restored.", True
    )


def describe_missing_url(contract: str, environment: Environment) -> str:
    return f"{contract} has no URL for {environment.name}, so its settings have no endpoint."


def describe_losses(plan: Plan) -> Iterator[Note]:
    name = plan.environment.name
    for contract, instances in plan.lost_contracts.items():
        headline = f"This version has no contract {contract}, which is in use in {name}."
        effect = "Those calls lose their settings, and fail if their URL came from them. No alert covers them."
        yield Note(headline, f"It is used by {_name_instances(instances)}. {effect}", True)
    if plan.excluded_instances:
        headline = f"This version removes a system that runs in {name}."
        yield Note(headline, f"No further release reaches {_name_instances(plan.excluded_instances)}.", True)


def describe_undone_rollbacks(plan: Plan) -> Iterator[Note]:
    for undone in plan.undone_rollbacks:
        reason = undone.rollback.reason
        values = [f"{change.label} is {change.after_text} again." for change in undone.repeated[:MAX_NAMES]]
        if len(undone.repeated) > MAX_NAMES:
            values.append(f"So are {format_count(len(undone.repeated) - MAX_NAMES, 'more value')}.")
        detail = f"With this version, {' '.join(values)}" if values else ""
        yield Note(f"{undone}: “{reason}”" if reason else f"{undone}.", detail, True)


def describe_override_end(plan: Plan) -> str:
    """Return how long the override of the step really lasts."""
    override, running = plan.after.override, plan.before.override
    assert override is not None
    end = f"until {override.expires_at:%H:%M} UTC"
    if plan.after.schedule and (plan.later_endings or _may_be_cut_short(plan)):
        end += f", unless a scheduled release ends it at {plan.after.schedule.due_at:%H:%M}"
    if running and running.expires_at == override.expires_at:
        return f"For the rest of the active override, {end}"
    hours, minutes = divmod(plan.step.minutes, 60)
    return f"For {format_count(plan.step.minutes, 'minute') if minutes else format_count(hours, 'hour')}, {end}"


def _may_be_cut_short(plan: Plan) -> bool:
    """Whether a scheduled release is due before the end of an override whose form is still empty.

    Without values, it is unknown whether the override fits the scheduled version.
    """
    override, schedule = plan.after.override, plan.after.schedule
    return bool(override and schedule and plan.after.patch is None and schedule.due_at < override.expires_at)


def _name_instances(instances: list[str]) -> str:
    return join_first_names(instances, "more instance")


def join_first_names(names: list[str], singular: str, plural: str = "") -> str:
    """List the first names, and count the others with these words."""
    first_names = names[:MAX_NAMES]
    if len(names) > MAX_NAMES:
        first_names.append(format_count(len(names) - MAX_NAMES, singular, plural))
    return join_words(first_names)


def _describe_approval(plan: Plan) -> Note:
    name, served = plan.environment.name, plan.before.revision
    headline = f"{served.version} is live in {name}." if served else f"Nothing is live in {name} yet."
    if served and plan.undoes_own_rollback:
        verb = "promotes" if plan.environment.promoted_from_id else "publishes"
        detail = f"It gets this version only if an approver {verb} it, which undoes the rollback."
        return Note(f"{name} stays rolled back to {served.version}.", detail, True)
    if not plan.makes_release:
        return Note(headline, "It gets the new version only when someone promotes it.")
    if risks.list_standing_rollbacks(plan.before):
        return Note(headline, "The approval releases this version there: it has none of the rolled-back values.")
    return Note(headline, "The approval releases this version there.")


def _describe_override(plan: Plan) -> Iterator[Note]:
    override = plan.before.override
    if override is None or plan.when_due:
        return
    subject = f"{override.begun_by.name}’s override in {plan.environment.name}"
    if plan.step.action == Action.BEGIN_OVERRIDE:
        ending = f"Both end at the later time, so its values can last beyond {override.expires_at:%H:%M} UTC."
        overlay = build_overlay(plan.before)
        forced = [f"That keeps the breaker of {name} forced {state}." for name, state in overlay.forced.items()]
        headline = f"Any further change will be added to {subject} (“{override.reason}”)."
        yield Note(headline, " ".join([ending, *forced]), is_warning=bool(forced))
    elif plan.step.action == Action.EXTEND_OVERRIDE:
        yield Note(f"This extends {subject} beyond {override.expires_at:%H:%M} UTC.", "Its values stay the same.")
    elif plan.step.action == Action.END_OVERRIDE and plan.revision:
        yield Note(f"If you end {subject}, the values of {plan.revision.version} will apply again.")
    elif not any(ending.work == override for ending in plan.endings):
        yield Note(f"{subject} stays until {override.expires_at:%H:%M} UTC: “{override.reason}”")
    elif plan.overlay:
        forced = [f"The breaker of {name} stays forced {state}." for name, state in plan.overlay.forced.items()]
        yield Note(f"The rest of the override stays until {override.expires_at:%H:%M} UTC.", " ".join(forced))


def _describe_rollout(plan: Plan) -> Iterator[Note]:
    rollout = plan.before.rollout
    if rollout is None or plan.revision is None or plan.when_due:
        return
    subject = f"{rollout.started_by.name}’s rollout of {rollout.revision.version} in {plan.environment.name}"
    if plan.step.action == Action.ROLL_BACK_ROLLOUT:
        yield Note(f"This stops {subject}.", f"All instances return to {plan.revision.version}.")
    elif plan.after.rollout:
        yield Note(f"{subject} goes on.")


def _describe_schedule(plan: Plan) -> Iterator[Note]:
    schedule = plan.after.schedule
    if schedule is None:
        return
    for ending in plan.later_endings:
        yield describe_later_ending(schedule, ending)
    if _may_be_cut_short(plan):
        detail = (
            "The release removes any override values that don't fit its version. An approver can cancel the schedule."
        )
        yield Note(f"{_name_schedule(schedule)} can cut the override short.", detail, True)
    if plan.step.action in (Action.BEGIN_OVERRIDE, Action.EXTEND_OVERRIDE, Action.END_OVERRIDE):
        return
    subject = f"{schedule.revision.version} in {plan.environment.name}"
    if plan.schedule_obstacle:
        yield Note(
            f"As things stand, the scheduled release of {subject} will be refused.", plan.schedule_obstacle, True
        )
    elif plan.before.schedule:
        yield Note(f"{schedule.scheduled_by.name} has scheduled {subject} for {schedule.due_at:%-d %B, %H:%M} UTC.")


def _describe_cancellation(plan: Plan) -> Iterator[Note]:
    schedule = plan.before.schedule
    if schedule is None or plan.step.action != Action.CANCEL_SCHEDULE:
        return
    subject = f"{schedule.scheduled_by.name}’s schedule of {schedule.revision.version} in {plan.environment.name}"
    yield Note(f"This cancels {subject}.")
    state = plan.state.with_environment(plan.after)
    for following in state.list_next(plan.environment):
        if obstacle := obstacles.find_schedule_obstacle(state, following.environment):
            headline = f"As things stand, the scheduled release in {following.environment.name} will then be refused."
            yield Note(headline, obstacle.reason, True)


def _describe_alerts(plan: Plan) -> Iterator[Note]:
    old, new = plan.before.revision, plan.revision
    if plan.before.rollout and plan.after.rollout is None and old == new:
        old = plan.before.rollout.revision
    if not plan.makes_release or old is None or new is None or old == new:
        return
    state, environment = plan.state, plan.environment
    can_page = can_page_in(environment, [other.environment for other in state.environments.values()])
    before, after = (plan_alerts(revision.record, state.integration.slug) for revision in (old, new))
    changes = list(list_alert_changes(before, after, environment.slug, can_page=can_page))
    if not changes:
        return
    headline = f"{format_count(len(changes), 'alert changes', 'alerts change')} in {environment.name}."
    if plan.after.rollout:
        changes.append("During the rollout, the alerts of both versions apply.")
    yield Note(headline, " ".join(changes))
