"""What a step will do. Pages and the API show this value, and `applying` carries it out."""

import hashlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property
from typing import Any, Literal

from registry.delivery.differences import Path, SettingChange, compare_settings
from registry.delivery.document import compile_settings
from registry.delivery.overrides import OverriddenRecord, apply_patch
from registry.design.phrases import join_words
from registry.design.record import DesignRecord
from registry.design.record.documents import to_canonical_bytes
from registry.models import Environment, Override, Person, Revision, Rollout, ScheduledRelease
from registry.releases.plans.remnants import Remnant
from registry.releases.plans.risks import UndoneRollback
from registry.releases.plans.state import Action, EnvironmentState, State, Step
from registry.support.errors import Conflict, DomainError

CONFIRMED = "-confirmed"
"""A form appends this to a plan's digest when the person confirms that contracts in use are dropped."""


class StalePlan(Conflict):
    """The step would do something that the person has not seen or confirmed."""


@dataclass(frozen=True, slots=True)
class Ending:
    """Someone's work that a step ends as a side effect."""

    work: Override | Rollout | ScheduledRelease
    reason: str
    contracts: tuple[str, ...] = ()
    """If an override goes on in part: the contracts that lose values."""

    @property
    def kind(self) -> Literal["override", "rollout", "schedule"]:
        if isinstance(self.work, Override):
            return "override"
        return "rollout" if isinstance(self.work, Rollout) else "schedule"

    @property
    def owner(self) -> Person:
        return get_owner(self.work)


def get_owner(work: Override | Rollout | ScheduledRelease) -> Person:
    if isinstance(work, Override):
        return work.begun_by
    return work.started_by if isinstance(work, Rollout) else work.scheduled_by


@dataclass(kw_only=True)
class Plan:
    state: State
    step: Step
    at: datetime
    revision: Revision | None
    """The version that the step is about. A rollout or a schedule only serves it later."""
    after: EnvironmentState
    objection: DomainError | None = None
    makes_release: bool = False
    overlay: OverriddenRecord | None = None
    """The served version with the override's values."""
    endings: list[Ending] = field(default_factory=list)
    stopped_rollouts: list[Plan] = field(default_factory=list)
    """The steps that a rollback causes in the next environments."""
    undone_rollbacks: list[UndoneRollback] = field(default_factory=list)
    lost_contracts: dict[str, list[str]] = field(default_factory=dict)
    """The instances that use each contract that the version drops."""
    excluded_instances: list[str] = field(default_factory=list)
    """The running instances whose system the version removes."""
    schedule_obstacle: str = ""
    """Why the scheduled release that is pending after this step would be refused at the moment."""
    when_due: Plan | None = None
    """What a new schedule would do if it were due now."""
    later_endings: list[Ending] = field(default_factory=list)
    """The override or rollout that the pending scheduled release would end early."""
    remnants: list[Remnant] = field(default_factory=list)
    """What other environments keep of the versions that this step withdraws."""
    reverted_overrides: list[Override] = field(default_factory=list)
    """Ended overrides whose values were part of the served version, but aren't part of this one."""
    lost_urls: list[str] = field(default_factory=list)
    """The contracts that stay, but no longer have a URL in the environment."""

    @property
    def environment(self) -> Environment:
        return self.after.environment

    @property
    def before(self) -> EnvironmentState:
        return self.state.environments[self.environment.pk]

    @cached_property
    def settings(self) -> dict[str, Any]:
        """What is served afterwards."""
        return self._compile(self.overlay or build_overlay(self.after))

    @cached_property
    def designed_settings(self) -> dict[str, Any]:
        """The settings of the step's version, without an override."""
        return compile_settings(self.revision.record if self.revision else DesignRecord(), self.environment.slug)

    @cached_property
    def changes(self) -> list[SettingChange]:
        """The settings that differ between the served version and the step's version, ignoring overrides."""
        served = self.before.revision.record if self.before.revision else DesignRecord()
        return compare_settings(compile_settings(served, self.environment.slug), self.designed_settings)

    @cached_property
    def overridden(self) -> list[SettingChange]:
        """The overridden settings for which the step's version has another value. Empty if it is already served."""
        before = self.before
        if before.revision is None or before.patch is None or before.revision == self.revision:
            return []
        served = self._compile(build_overlay(before))
        old_design = compile_settings(before.revision.record, self.environment.slug)
        paths = {change.path for change in compare_settings(old_design, served)}
        if self.overlay:
            paths |= self.covered_paths
        return [change for change in compare_settings(served, self.designed_settings) if change.path in paths]

    @cached_property
    def covered_paths(self) -> set[Path]:
        """The settings in which an override still hides the version's values afterwards."""
        if self.after.patch is None:
            return set()
        return {change.path for change in compare_settings(self.designed_settings, self.settings)}

    @property
    def is_behind(self) -> bool:
        """Whether the environment lacks the newest approved version. False while it awaits its first promotion."""
        in_force_id = self.state.integration.in_force_id
        if self.before.revision:
            return self.before.revision.pk != in_force_id
        return bool(in_force_id) and self.makes_release

    @property
    def promotes_older_version(self) -> bool:
        served = self.before.revision
        if self.step.action != Action.PROMOTE or served is None or self.revision is None:
            return False
        return self.revision.number < served.number

    @property
    def undoes_own_rollback(self) -> bool:
        return any(undone.environment == self.environment for undone in self.undone_rollbacks)

    @property
    def rollbacks_to_confirm(self) -> list[UndoneRollback]:
        """The undone rollbacks that need a confirmation. Whoever began a rollout has given that already."""
        return [] if self.step.action == Action.COMPLETE_ROLLOUT else self.undone_rollbacks

    @property
    def needs_confirmation(self) -> bool:
        return bool(self.lost_contracts) and (self.makes_release or self.when_due is not None)

    def iter_endings(self) -> Iterator[Ending]:
        """Yield what ends in all environments."""
        yield from self.endings
        for stop in self.stopped_rollouts:
            assert stop.before.rollout is not None
            yield Ending(stop.before.rollout, stop.step.reason)
            yield from stop.iter_endings()

    @property
    def digest(self) -> str:
        """Identifies the effect. It leaves out what the person types, counts, and the names of instances."""
        before = self.before
        effect: dict[str, Any] = {
            "environment": self.environment.pk,
            "versions": [revision and revision.pk for revision in (before.revision, self.revision)],
            "under_way": [work and work.pk for work in (before.override, before.rollout)],
            "ends": [[ending.kind, ending.work.pk, *ending.contracts] for ending in self.iter_endings()],
            "undoes": [[undone.environment.pk, undone.rollback.withdrawn.pk] for undone in self.undone_rollbacks],
            "loses": list(self.lost_contracts),
            "excludes": bool(self.excluded_instances),
            "is_possible": self.objection is None,
        }
        if self.step.action == Action.CANCEL_SCHEDULE:
            effect["cancels"] = before.schedule.pk if before.schedule else None
        return compute_digest(effect)

    def _compile(self, overlay: OverriddenRecord) -> dict[str, Any]:
        return compile_settings(overlay.record, self.environment.slug, forced=overlay.forced)


def build_overlay(current: EnvironmentState) -> OverriddenRecord:
    """Return the served record with the values of its override, if it has one."""
    record = current.revision.record if current.revision else DesignRecord()
    return apply_patch(record, current.environment.slug, current.patch) if current.patch else OverriddenRecord(record)


def compute_digest(effect: dict[str, Any]) -> str:
    return hashlib.sha256(to_canonical_bytes(effect)).hexdigest()


def to_confirmed(digest: str | None) -> str:
    """Return the digest that a program sent, marked as confirmed.

    A program that names a plan has read it, which is its confirmation. One that names none confirms nothing.
    """
    return digest + CONFIRMED if digest else ""


def require_as_seen(seen_plan: str | None, digest: str, *, lost_contracts: Sequence[str]) -> None:
    """Raise StalePlan if the caller saw another plan, or hasn't confirmed the dropped contracts.

    `seen_plan` is what a request sent, or None outside a request. `lost_contracts` need its confirmation.
    """
    if seen_plan is None:
        return
    if seen_plan and seen_plan.removesuffix(CONFIRMED) != digest:
        raise StalePlan(
            "The plan has changed since you read it, so this step was not taken.", "Check it, and try again."
        )
    if lost_contracts and not seen_plan.endswith(CONFIRMED):
        raise StalePlan(
            f"This drops {join_words(lost_contracts)}, which instances use.",
            "Confirm the plan, or update those services first.",
        )
