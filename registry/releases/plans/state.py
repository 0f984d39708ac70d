"""What a plan is made from: the state of an integration in all environments, and one step."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from enum import StrEnum
from typing import Self

from registry.delivery.overrides import Patch
from registry.models import Environment, Integration, Override, Revision, Rollout, ScheduledRelease

DEFAULT_OVERRIDE_MINUTES = 60


@dataclass(frozen=True, slots=True)
class Rollback:
    """An older version replaced a newer one, also by publishing or by stopping a rollout."""

    withdrawn: Revision
    at: datetime
    reason: str


@dataclass(frozen=True, slots=True)
class Caller:
    """A running instance, and the contracts for which it has a client."""

    instance: str
    system: str
    contracts: frozenset[str]


@dataclass(frozen=True, slots=True, kw_only=True)
class EnvironmentState:
    environment: Environment
    release_number: int = 0
    revision: Revision | None = None
    """The served version. During a rollout, that is the previous one."""
    override: Override | None = None
    patch: Patch | None = None
    """The part of the override that still applies."""
    rollout: Rollout | None = None
    schedule: ScheduledRelease | None = None
    may_scheduler_release: bool = True
    """Whether the person who made the schedule still has the right to release."""
    ever_served: Mapping[int, int] = field(default_factory=dict)
    """By the key of each version, the number of its last release."""
    rollbacks: tuple[Rollback, ...] = ()
    callers: tuple[Caller, ...] = ()
    """Only loaded if the step or the schedule drops a contract or a system."""
    absorbed_overrides: tuple[Override, ...] = ()
    """The overrides that a new version ended, perhaps by adopting their values. Only loaded for a step to an older
    version.
    """


@dataclass(frozen=True, slots=True)
class State:
    integration: Integration
    environments: Mapping[int, EnvironmentState]
    """The state of each environment, by its key."""

    def iter_earlier(self, environment: Environment) -> Iterator[EnvironmentState]:
        """Yield the environment from which this one is promoted, then the one before that, and so on."""
        current = self.environments[environment.pk]
        while current.environment.promoted_from_id:
            current = self.environments[current.environment.promoted_from_id]
            yield current

    def get_source(self, environment: Environment) -> EnvironmentState | None:
        return next(self.iter_earlier(environment), None)

    def list_next(self, environment: Environment) -> list[EnvironmentState]:
        return [other for other in self.environments.values() if other.environment.promoted_from_id == environment.pk]

    def with_environment(self, changed: EnvironmentState) -> Self:
        return replace(self, environments={**self.environments, changed.environment.pk: changed})


class Action(StrEnum):
    APPROVE = "approve"
    PUBLISH = "publish"
    PROMOTE = "promote"
    ROLL_BACK = "roll_back"
    SCHEDULE = "schedule"
    CANCEL_SCHEDULE = "cancel_schedule"
    RUN_SCHEDULE = "run_schedule"
    START_ROLLOUT = "start_rollout"
    COMPLETE_ROLLOUT = "complete_rollout"
    ROLL_BACK_ROLLOUT = "roll_back_rollout"
    BEGIN_OVERRIDE = "begin_override"
    EXTEND_OVERRIDE = "extend_override"
    END_OVERRIDE = "end_override"
    RESTORE = "restore"

    @property
    def creates_override(self) -> bool:
        return self in (Action.BEGIN_OVERRIDE, Action.EXTEND_OVERRIDE)


@dataclass(frozen=True, slots=True)
class RolloutOptions:
    """How many instances get the version first, for how long, and how much higher their error rate may be."""

    percent: int = 10
    minutes: int = 15
    tolerance_percent: int = 5


@dataclass(frozen=True, slots=True)
class Canaries:
    """The instances that get a version first, out of all that make calls."""

    names: list[str]
    total: int
    telemetry: str
    """Where their calls are read, if they count none themselves."""
    options: RolloutOptions


@dataclass(frozen=True, slots=True, kw_only=True)
class Step:
    """What is to be done in one environment. A form that is still empty has no `patch` or `due_at`."""

    action: Action
    environment: Environment
    revision: Revision | None = None
    reason: str = ""
    is_automatic: bool = False
    """Whether the registry acts, on behalf of the person who began the work."""
    alert: str = ""
    due_at: datetime | None = None
    canaries: Canaries | None = None
    patch: Patch | None = None
    minutes: int = DEFAULT_OVERRIDE_MINUTES
    adds: bool = False
    """Whether the patch may be added to a running override."""

    def find_revision(self, state: State) -> Revision | None:
        """Return the version that the step is about."""
        current = state.environments[self.environment.pk]
        if self.revision:
            return self.revision
        if self.action == Action.PROMOTE:
            source = state.get_source(self.environment)
            return source.revision if source else None
        if self.action == Action.RUN_SCHEDULE and current.schedule:
            return current.schedule.revision
        if self.action == Action.COMPLETE_ROLLOUT and current.rollout:
            return current.rollout.revision
        return current.revision
