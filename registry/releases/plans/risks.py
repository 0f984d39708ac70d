"""What a version would undo or take away in an environment. Pure functions."""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime

from registry.delivery.differences import SettingChange, find_repeated
from registry.delivery.override_fitting import fit_override
from registry.design.record import DesignRecord
from registry.models import Environment, Override, Revision
from registry.releases.plans.state import EnvironmentState, Rollback


@dataclass(frozen=True, slots=True)
class UndoneRollback:
    environment: Environment
    rollback: Rollback
    repeated: list[SettingChange]
    """The values of the withdrawn version that come back."""
    is_partial: bool
    """Whether it had other values too, which don't."""

    def __str__(self) -> str:
        return f"{self.rollback.withdrawn.version} was rolled back in {self.environment.name}"


def list_standing_rollbacks(current: EnvironmentState) -> list[Rollback]:
    """Return the rollbacks of versions that are newer than the served one."""
    served_number = current.revision.number if current.revision else 0
    return [rollback for rollback in current.rollbacks if rollback.withdrawn.number > served_number]


def list_undone_rollbacks(
    environments: Iterable[EnvironmentState], revision: Revision, *, after: datetime | None = None
) -> list[UndoneRollback]:
    """Return the rollbacks whose version or values would come back.

    Whoever began a rollout or a schedule has decided about the rollbacks up to then, so only those `after` it count.
    """
    undone = []
    for current in environments:
        standing = list_standing_rollbacks(current)
        for rollback in current.rollbacks:
            if after and rollback.at <= after:
                continue
            repeated, is_partial = [], False
            if current.revision and rollback in standing:
                served, withdrawn, slug = current.revision.record, rollback.withdrawn.record, current.environment.slug
                repeated = find_repeated(served, withdrawn, revision.record, slug)
                is_partial = bool(repeated) and len(repeated) < len(find_repeated(served, withdrawn, withdrawn, slug))
            if repeated or rollback.withdrawn == revision:
                undone.append(UndoneRollback(current.environment, rollback, repeated, is_partial))
    return undone


def find_dropped_names(current: EnvironmentState, revision: Revision) -> tuple[set[str], set[str]]:
    """Return the contracts and the systems that the served version has, and this one lacks."""
    if current.revision is None or current.revision == revision:
        return set(), set()
    old, new = current.revision.record, revision.record
    return _get_contracts(old) - _get_contracts(new), _get_systems(old) - _get_systems(new)


def find_lost_contracts(current: EnvironmentState, revision: Revision) -> dict[str, list[str]]:
    """Return the instances that use each dropped contract."""
    contracts, _ = find_dropped_names(current, revision)
    instances = defaultdict(list)
    for caller in current.callers:
        for contract in caller.contracts & contracts:
            instances[contract].append(caller.instance)
    return dict(sorted(instances.items()))


def list_excluded_instances(current: EnvironmentState, revision: Revision) -> list[str]:
    """Return the instances whose system is no longer a party, so that they can't read the settings."""
    _, systems = find_dropped_names(current, revision)
    return [caller.instance for caller in current.callers if caller.system in systems]


def list_missing_urls(revision: Revision, environment: Environment) -> list[str]:
    """Return the contracts that need a URL, and have none in this environment."""
    names = []
    for contract in revision.record.contracts:
        needs_url = contract.traits.is_call or contract.base_urls
        if needs_url and not contract.find_endpoint(environment.slug):
            names.append(str(contract.name))
    return names


def list_lost_urls(current: EnvironmentState, revision: Revision) -> list[str]:
    contracts = current.revision.record.contracts if current.revision else ()
    reachable = {contract.name for contract in contracts if contract.find_endpoint(current.environment.slug)}
    return [name for name in list_missing_urls(revision, current.environment) if name in reachable]


def list_reverted_overrides(current: EnvironmentState, revision: Revision) -> list[Override]:
    """Return the ended overrides whose values the served version has, and the older `revision` lacks.

    A version has an override's values if applying the override to it would change nothing.
    """
    if current.revision is None or current.revision.number <= revision.number:
        return []
    reverted = []
    for override in current.absorbed_overrides:
        old_overlay, old_conflicts = fit_override(current.revision.record, current.environment.slug, override.patch)
        new_overlay, new_conflicts = fit_override(revision.record, current.environment.slug, override.patch)
        was_in_force = old_overlay is None and old_conflicts.keys() < override.patch["contracts"].keys()
        if was_in_force and (new_overlay or new_conflicts.keys() - old_conflicts.keys()):
            reverted.append(override)
    return reverted


def _get_contracts(record: DesignRecord) -> set[str]:
    return {contract.name for contract in record.contracts if contract.name}


def _get_systems(record: DesignRecord) -> set[str]:
    return {party.system for party in record.parties if party.system}
