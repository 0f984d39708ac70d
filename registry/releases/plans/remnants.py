"""Where a version that was rolled back, or its values, are still served or on their way. Pure functions."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Literal

from registry.delivery.differences import SettingChange, find_repeated
from registry.models import Revision
from registry.releases.plans.risks import list_standing_rollbacks
from registry.releases.plans.state import EnvironmentState, Rollback, State

RemnantKind = Literal["served", "rollout", "schedule"]


@dataclass(frozen=True, slots=True)
class Remnant:
    kind: RemnantKind
    holder: EnvironmentState
    """The environment that still has the version or its values."""
    revision: Revision
    repeated: list[SettingChange]
    """The rolled-back values that it has. Empty if it has the withdrawn version itself."""
    origin: EnvironmentState
    """The environment of the rollback."""
    rollback: Rollback


def iter_remnants(origin: EnvironmentState, rollback: Rollback, holder: EnvironmentState) -> Iterator[Remnant]:
    """Yield where `holder` serves, rolls out or has scheduled what was rolled back in `origin`.

    Settings are compiled for `holder`, so a value that only applies to another environment doesn't count.
    """
    if origin.revision is None or origin.environment == holder.environment:
        return
    revisions: dict[RemnantKind, Revision | None] = {
        "served": holder.revision,
        "rollout": holder.rollout.revision if holder.rollout else None,
        "schedule": holder.schedule.revision if holder.schedule else None,
    }
    for kind, revision in revisions.items():
        if revision == rollback.withdrawn:
            yield Remnant(kind, holder, rollback.withdrawn, [], origin, rollback)
        elif revision and revision != origin.revision:
            records = origin.revision.record, rollback.withdrawn.record, revision.record
            if repeated := find_repeated(*records, holder.environment.slug):
                yield Remnant(kind, holder, revision, repeated, origin, rollback)


def list_standing_remnants(state: State, holder: EnvironmentState) -> list[Remnant]:
    """Return where this environment still has what was rolled back in others, at most one remnant of each kind."""
    by_kind: dict[RemnantKind, Remnant] = {}
    for origin in state.environments.values():
        for rollback in list_standing_rollbacks(origin):
            by_kind |= {remnant.kind: remnant for remnant in iter_remnants(origin, rollback, holder)}
    return list(by_kind.values())
