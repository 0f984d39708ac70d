"""Reads what plans are made from, with the same number of queries for one integration as for many.

To act on a plan, hold the lock on its integration while it is loaded.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any, NamedTuple, TypeVar

from django.db.models import Exists, QuerySet
from django.utils import timezone

from registry.access import permissions
from registry.models import (
    Compatibility,
    Environment,
    InstanceReport,
    Integration,
    Override,
    Release,
    Revision,
    Rollout,
    ScheduledRelease,
)
from registry.models.live.instances import HAS_ENDED, SILENT_AFTER
from registry.services.live.plans import risks
from registry.services.live.plans.plan import Plan
from registry.services.live.plans.planning import plan_release
from registry.services.live.plans.state import Caller, EnvironmentState, Rollback, State, Step

Key = tuple[int, int]
"""The keys of an integration and an environment."""
Work = TypeVar("Work", Override, Rollout, ScheduledRelease)


class _Row(NamedTuple):
    """The columns of a release."""

    number: int
    kind: str
    released_at: datetime
    reason: str
    override: int | None
    override_patch: Any
    revision: int
    revision__number: int
    rollout: int | None
    rollout__revision: int
    rollout__revision__number: int


@dataclass(slots=True)
class _History:
    """What the releases of one environment add up to."""

    last: _Row
    ever_served: set[int] = field(default_factory=set)
    withdrawals: dict[int, _Row] = field(default_factory=dict)
    """For each version that an older one replaced, the release that did so."""
    reinstated: set[int] = field(default_factory=set)

    def add(self, row: _Row) -> None:
        replaced = {self.last.revision: self.last.revision__number}
        if self.last.rollout and row.kind == Release.Kind.ROLLED_BACK:
            replaced[self.last.rollout__revision] = self.last.rollout__revision__number
        for key, number in replaced.items():
            if number > row.revision__number:
                self.withdrawals[key] = row
                self.reinstated.discard(key)
        self.ever_served.add(row.revision)
        self.reinstated.add(row.revision)
        self.last = row

    def list_rollbacks(self, revisions: Mapping[int, Revision]) -> tuple[Rollback, ...]:
        return tuple(
            Rollback(revisions[key], row.released_at, row.reason)
            for key, row in sorted(self.withdrawals.items())
            if key not in self.reinstated or revisions[key].number > self.last.revision__number
        )


def load_plan(integration: Integration, step: Step, at: datetime | None = None) -> Plan:
    return make_plans([(load_state(integration), step)], at)[0]


def make_plans(steps: Sequence[tuple[State, Step]], at: datetime | None = None) -> list[Plan]:
    """Plan each step by itself. An environment can have thousands of instances, so they are only read if needed."""
    now = at or timezone.now()
    keys = {(state.integration.pk, step.environment.pk) for state, step in steps if _needs_callers(state, step)}
    callers = _load_callers(keys, now) if keys else {}
    plans = []
    for state, step in steps:
        own_callers = tuple(callers.get((state.integration.pk, step.environment.pk), ()))
        current = replace(state.environments[step.environment.pk], callers=own_callers)
        plans.append(plan_release(state.with_environment(current), step, now))
    return plans


def load_state(integration: Integration) -> State:
    return load_states([integration])[0]


def load_states(integrations: Sequence[Integration]) -> list[State]:
    rows = Environment.objects.annotate(follows_0_4=Exists(Compatibility.objects.filter(follows_0_4=True)))
    environments = {environment.pk: environment for environment in rows}
    follows_0_4 = any(vars(environment)["follows_0_4"] for environment in environments.values())
    approved = {integration.pk: integration for integration in integrations if integration.in_force_id}
    histories = _load_histories(list(approved))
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
    releasers = set(filter(permissions.may_release, {schedule.scheduled_by for schedule in schedules.values()}))

    def build(key: Key) -> EnvironmentState:
        history, override, schedule = histories.get(key), overrides.get(key), schedules.get(key)
        current = EnvironmentState(
            environment=environments[key[1]],
            override=override,
            rollout=rollouts.get(key),
            schedule=schedule,
            may_scheduler_release=schedule is None or schedule.scheduled_by in releasers,
        )
        if history is None:
            return current
        return replace(
            current,
            release_number=history.last.number,
            revision=revisions[history.last.revision],
            patch=(history.last.override_patch or override.patch) if override else None,
            ever_served=frozenset(history.ever_served),
            rollbacks=history.list_rollbacks(revisions),
        )

    return [State(owner, {key: build((owner.pk, key)) for key in environments}, follows_0_4) for owner in integrations]


def _load_histories(integration_keys: list[int]) -> dict[Key, _History]:
    releases = Release.objects.filter(integration__in=integration_keys).order_by("number")
    histories: dict[Key, _History] = {}
    for integration, environment, *columns in releases.values_list("integration", "environment", *_Row._fields):
        row = _Row(*columns)
        histories.setdefault((integration, environment), _History(row)).add(row)
    return histories


def _index(rows: QuerySet[Work], owner: str) -> dict[Key, Work]:
    return {(row.integration_id, row.environment_id): row for row in rows.select_related(owner)}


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
