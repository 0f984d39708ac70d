"""The plans of an approval, one for each environment. Signers see them, and the last signature carries them out."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Any

from registry.design.record import DesignRecord
from registry.models import Environment, Integration, Person, Release, Revision
from registry.releases.plans.applying import apply_plans
from registry.releases.plans.loading import load_states, make_plans
from registry.releases.plans.plan import Plan, StalePlan, compute_digest, require_as_seen
from registry.releases.plans.planning import plan_release
from registry.releases.plans.risks import list_standing_rollbacks
from registry.releases.plans.state import Action, Step

NEXT_NUMBER = 2**31
"""A record that isn't approved yet is newer than every version."""


@dataclass(frozen=True, slots=True)
class Forecast:
    plans: list[Plan]

    @property
    def notable(self) -> list[Plan]:
        """The plans with effects that a comparison with the version in force doesn't show."""
        return list(filter(_is_notable, self.plans))

    @property
    def released_environments(self) -> list[Environment]:
        return [plan.environment for plan in self.plans if plan.makes_release]

    @property
    def held_environments(self) -> list[Environment]:
        """The environments that are left out, because the record has values that were rolled back there."""
        return [plan.environment for plan in self.plans if _is_on_approval(plan) and not plan.makes_release]

    @property
    def promoted_environments(self) -> list[Environment]:
        """The environments that only get a version when an approver promotes it."""
        return [plan.environment for plan in self.plans if not _is_on_approval(plan)]

    @property
    def needs_confirmation(self) -> bool:
        return any(plan.needs_confirmation for plan in self.plans)

    @property
    def lost_contracts(self) -> list[str]:
        return sorted(set().union(*(plan.lost_contracts for plan in self.plans if plan.makes_release)))

    @property
    def missing_urls(self) -> list[tuple[str, Environment]]:
        """The HTTP contracts of a first version that have no base URL in production."""
        missing = []
        for plan in self.plans:
            if plan.revision and plan.environment.is_production and plan.state.integration.in_force_id is None:
                for contract in plan.revision.record.contracts:
                    slugs = {row.environment for row in contract.base_urls if row.url}
                    if contract.traits.is_http and plan.environment.slug not in slugs:
                        missing.append((contract.name or "without a name", plan.environment))
        return missing

    @property
    def summary(self) -> dict[str, Any]:
        """What the approval depends on besides the version in force, by environment. It is stored with a signature."""
        return {plan.environment.slug: _summarize(plan) for plan in self.notable if _is_on_approval(plan)}

    @property
    def digest(self) -> str:
        return compute_digest({"plans": sorted(plan.digest for plan in self.plans if _is_on_approval(plan))})

    def require_as_seen(self, seen_forecast: str | None, *, is_last: bool) -> None:
        """Raise StalePlan unless the signer saw this `digest`. The last signer must also confirm dropped contracts."""
        if seen_forecast == "" and self.summary:
            raise StalePlan(
                "The page didn't show how approval affects each environment.", "Check the effects, and sign again."
            )
        require_as_seen(seen_forecast, self.digest, lost_contracts=self.lost_contracts if is_last else ())

    def apply(self, revision: Revision, *, by: Person, at: datetime) -> list[Release]:
        """Release the record, which has just got its version number."""
        steps = [(plan.state, replace(plan.step, revision=revision)) for plan in self.plans if plan.makes_release]
        return apply_plans([plan_release(state, step, at) for state, step in steps], by=by)


def forecast_approval(integration: Integration, record: DesignRecord) -> Forecast:
    """Compare a record with what each environment serves. To act on the result, hold the lock on the integration."""
    return forecast_approvals([(integration, record)])[0]


def forecast_approvals(changes: Sequence[tuple[Integration, DesignRecord]]) -> list[Forecast]:
    states = load_states([integration for integration, _ in changes])
    steps = []
    for state, (_, record) in zip(states, changes, strict=True):
        revision = Revision(number=NEXT_NUMBER)
        revision.record = record
        for current in state.environments.values():
            steps.append((state, Step(action=Action.APPROVE, environment=current.environment, revision=revision)))
    plans = iter(make_plans(steps))
    return [Forecast([next(plans) for _ in state.environments]) for state in states]


def _is_on_approval(plan: Plan) -> bool:
    """Whether the environment gets a version as soon as it is approved."""
    return plan.environment.release_policy == Environment.ReleasePolicy.AT_ONCE


def _is_notable(plan: Plan) -> bool:
    before = plan.before
    has_losses = plan.lost_contracts or plan.excluded_instances
    return bool(plan.is_behind or before.override or before.rollout or before.schedule or has_losses)


def _summarize(plan: Plan) -> dict[str, Any]:
    before = plan.before
    ended = {ending.kind: ending.work.pk for ending in plan.endings}
    summary = {
        "version": before.revision.version if before.revision else "",
        "is_held": not plan.makes_release,
        "rolled_back": [rollback.withdrawn.version for rollback in list_standing_rollbacks(before)],
        "override": before.override.pk if before.override else None,
        "ends_rollout": "rollout" in ended,
        "cancelled_schedule": ended.get("schedule"),
    }
    return summary | {"lost_contracts": list(plan.lost_contracts)} if plan.lost_contracts else summary
