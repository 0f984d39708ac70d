"""Instances that report their calls during a rollout."""

from typing import Any

from registry.models import Integration, Person, Rollout
from registry.releases import rollouts
from tests.fleet import Fleet
from tests.registry.releases.live_steps import approve_next
from tests.states import shared_fixture


@shared_fixture
def fleet(just_now: None, approved: Integration, ann: Person, zoe: Person, sign: Any) -> Fleet:
    approve_next(approved, ann, sign, lambda policy: policy["timeouts"].update(total_ms=9_000))
    return Fleet(zoe)


def watch_rollout(rollout: Rollout, *, is_due: bool = False) -> str:
    rollouts.watch(at=rollout.due_at if is_due else None)
    rollout.refresh_from_db()
    return rollout.state
