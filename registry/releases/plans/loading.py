"""Reads what plans are made from, with the same number of queries for one integration as for many.

To act on a plan, hold the lock on its integration while it is loaded.
"""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime

from django.db.models import F, QuerySet
from django.utils import timezone

from registry.access import permissions
from registry.models import (
    Environment,
    InstanceReport,
    Integration,
    Override,
    Revision,
    Rollout,
    ScheduledRelease,
)
from registry.models.releases.instances import HAS_ENDED, SILENT_AFTER
from registry.releases.plans import risks
from registry.releases.plans.histories import Key, load_histories
from registry.releases.plans.plan import Plan
from registry.releases.plans.planning import plan_release
from registry.releases.plans.state import Caller, EnvironmentState, State, Step


def load_plan(integration: Integration, step: Step, at: datetime | None = None) -> Plan:
    return make_plans([(load_state(integration), step)], at)[0]


def make_plans(steps: Sequence[tuple[State, Step]], at: datetime | None = None) -> list[Plan]:
    """Plan each step by itself. An environment can have thousands of instances, so they are only read if needed."""
    now = at or timezone.now()
    keys = {(state.integration.pk, step.environment.pk) for state, step in steps if _needs_callers(state, step)}
    callers = _load_callers(keys, now) if keys else {}
    absorbed = _load_absorbed(
        {(state.integration.pk, step.environment.pk) for state, step in steps if _goes_back(state, step)}
    )
    plans = []
    for state, step in steps:
        key = state.integration.pk, step.environment.pk
        current = replace(
            state.environments[step.environment.pk],
            callers=tuple(callers.get(key, ())),
            absorbed_overrides=tuple(absorbed[key]),
        )
        plans.append(plan_release(state.with_environment(current), step, now))
    return plans


def load_state(integration: Integration) -> State:
    return load_states([integration])[0]


def load_states(integrations: Sequence[Integration]) -> list[State]:
    environments = Environment.objects.in_bulk()
    approved = {integration.pk: integration for integration in integrations if integration.in_force_id}
    histories = load_histories(list(approved))
    in_force = [history.last for history in histories.values()]
    override_keys = [row.override for row in in_force if row.override]
    rollout_keys = [row.rollout for row in in_force if row.rollout]
    overrides = _index(Override.objects.filter(pk__in=override_keys), "begun_by") if override_keys else {}
    rollouts = _index(Rollout.objects.filter(pk__in=rollout_keys), "started_by") if rollout_keys else {}
    schedules = _index(ScheduledRelease.objects.waiting().filter(integration__in=list(approved)), "scheduled_by")
    pending: list[Rollout | ScheduledRelease] = [*rollouts.values(), *schedules.values()]
    revision_keys = {row.revision for row in in_force} | {work.revision_id for work in pending}
    revisions = Revision.objects.in_bulk(revision_keys.union(*(history.withdrawals for history in histories.values())))
    for revision in revisions.values():
        revision.integration = approved[revision.integration_id]
    for work in pending:
        work.revision = revisions[work.revision_id]
    under_way: list[Override | Rollout | ScheduledRelease] = [*overrides.values(), *pending]
    for row in under_way:
        row.integration, row.environment = approved[row.integration_id], environments[row.environment_id]
    # One object for each person, which remembers their permissions.
    people = {schedule.scheduled_by_id: schedule.scheduled_by for schedule in schedules.values()}

    def build(key: Key) -> EnvironmentState:
        history, override, schedule = histories.get(key), overrides.get(key), schedules.get(key)
        current = EnvironmentState(
            environment=environments[key[1]],
            override=override,
            rollout=rollouts.get(key),
            schedule=schedule,
            may_scheduler_release=schedule is None
            or permissions.may_release_integration(people[schedule.scheduled_by_id], schedule.integration),
        )
        if history is None:
            return current
        patch = None
        if override:
            patch = history.last.override_patch or override.patch
        return replace(
            current,
            release_number=history.last.number,
            revision=revisions[history.last.revision],
            patch=patch,
            ever_served=history.ever_served,
            rollbacks=history.list_rollbacks(revisions),
        )

    return [State(owner, {key: build((owner.pk, key)) for key in environments}) for owner in integrations]


def _index[Work: (Override, Rollout, ScheduledRelease)](rows: QuerySet[Work], owner: str) -> dict[Key, Work]:
    return {(row.integration_id, row.environment_id): row for row in rows.select_related(owner)}


def _goes_back(state: State, step: Step) -> bool:
    served, revision = state.environments[step.environment.pk].revision, step.find_revision(state)
    return bool(served and revision and revision.number < served.number)


def _load_absorbed(keys: set[Key]) -> dict[Key, list[Override]]:
    """Return the overrides that a new version ended early. The plan checks if that version adopted their values."""
    rows = Override.objects.filter(
        integration__in={integration for integration, _ in keys},
        environment__in={environment for _, environment in keys},
        ended_by=None,
        ended_at__lt=F("expires_at"),
    )
    overrides = defaultdict(list)
    for override in rows.select_related("begun_by") if keys else ():
        overrides[override.integration_id, override.environment_id].append(override)
    return overrides


def _needs_callers(state: State, step: Step) -> bool:
    current = state.environments[step.environment.pk]
    revisions = (step.find_revision(state), current.schedule.revision if current.schedule else None)
    return any(any(risks.find_dropped_names(current, revision)) for revision in revisions if revision)


def _load_callers(keys: set[Key], now: datetime) -> dict[Key, list[Caller]]:
    reports = InstanceReport.objects.filter(
        ~HAS_ENDED,
        integration__in={integration for integration, _ in keys},
        environment__in={environment for _, environment in keys},
        reported_at__gte=now - SILENT_AFTER,
    )
    rows = reports.order_by("instance__name").values_list(
        "integration", "environment", "instance__name", "instance__system__slug", "counters", "breakers"
    )
    callers = defaultdict(list)
    for integration, environment, instance, system, counters, breakers in rows:
        callers[integration, environment].append(Caller(instance, system, frozenset({*counters, *breakers})))
    return callers
