"""The plan of a release, as the API describes it."""

from datetime import datetime
from typing import Literal

from api.releases.shapes import ContractSettings, TopicSettings, TracingSettings
from api.shapes import Shape


class PlannedSettings(Shape):
    """What an environment serves after a step, with the values of an override."""

    contracts: dict[str, ContractSettings]
    """The contracts by name."""
    topics: dict[str, TopicSettings]
    """The topics by name."""
    tracing: TracingSettings
    """How calls are traced."""


class PlannedEnding(Shape):
    """Someone's work that a step ends as a side effect."""

    kind: Literal["override", "rollout", "schedule"]
    """What ends."""
    id: int
    """Its ID."""
    environment: str
    """The slug of its environment. A rollback also ends work in the next one."""
    owner: str
    """The username of the person who began it, and who is told."""
    contracts: list[str]
    """If an override goes on in part: the contracts that lose values."""
    reason: str
    """Why it ends."""


class LostContract(Shape):
    """A contract in use that the version drops."""

    name: str
    """Its name in the served version."""
    instances: list[str]
    """The instances that use it."""


class UndoneRollback(Shape):
    """A rollback whose version or values would come back."""

    environment: str
    """The slug of this environment, or of one before it."""
    revision: str
    """The version that was rolled back."""
    reason: str
    """The reason for the rollback."""


class ReleasePlan(Shape):
    """What a step would do in an environment."""

    digest: str
    """Identifies the effect. Send it as `plan` with the step."""
    objection: str | None
    """Why the step would be refused. Nothing changes then."""
    served_revision: str | None
    """The version that is served now."""
    revision: str | None
    """The version that the step is about. An approval only gets its number with the last signature."""
    makes_release: bool
    """False if the step is refused or is about a schedule, or if an approval doesn't reach this environment."""
    settings: PlannedSettings
    """What is served afterwards. After the start of a rollout, these are the settings of the other instances."""
    settings_when_due: PlannedSettings | None = None
    """What a schedule would serve. Null if it can't run as things stand."""
    override_expires_at: datetime | None
    """When the override ends that applies afterwards."""
    ends: list[PlannedEnding]
    """The overrides, rollouts and schedules that end."""
    lost_contracts: list[LostContract]
    """The contracts in use that the version drops."""
    undone_rollbacks: list[UndoneRollback]
    """The rollbacks that the version undoes."""
    notes: list[str]
    """The sentences that the console shows."""
