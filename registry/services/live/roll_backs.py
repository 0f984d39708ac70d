"""Finds the values that were rolled back in an environment, so that nothing releases them again unasked."""

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise

from registry.delivery.differences import SettingChange, find_repeated
from registry.design.record import DesignRecord
from registry.models import Release, Revision


@dataclass(frozen=True, slots=True)
class RollBack:
    """A release that took a version out of an environment, which has served only older ones since."""

    release: Release
    withdrawn: Revision
    repeated: list[SettingChange]
    """The values of the withdrawn version that a given record would bring back."""


def list_roll_backs(in_force: Release, record: DesignRecord) -> list[RollBack]:
    """Return the roll-backs that are in effect in the environment of a release, and what `record` repeats of each.

    Publishing or promoting an older version counts too. Overrides and restores don't end a roll-back.
    """
    served = in_force.revision
    releases_by_withdrawn = {
        withdrawn_id: release for withdrawn_id, number, release in _iter_withdrawals(in_force) if number > served.number
    }
    return [
        RollBack(
            releases_by_withdrawn[withdrawn.pk],
            withdrawn,
            find_repeated(served.record, withdrawn.record, record, in_force.environment.slug),
        )
        for withdrawn in Revision.objects.filter(pk__in=releases_by_withdrawn).order_by("number")
    ]


def _iter_withdrawals(in_force: Release) -> Iterator[tuple[int, int, Release]]:
    """Yield the ID and number of each version that an older one replaced, with the release that did so."""
    releases = Release.objects.filter(integration=in_force.integration_id, environment=in_force.environment_id)
    history = releases.select_related("revision", "rollout__revision").defer(
        "body", "revision__document", "rollout__revision__document"
    )
    for before, after in pairwise(history.order_by("number")):
        replaced_revisions = [before.revision]
        if before.kind == Release.Kind.ROLLOUT and after.kind == Release.Kind.ROLLED_BACK:
            replaced_revisions.append(before.rollout.revision)
        for revision in replaced_revisions:
            if revision.number > after.revision.number:
                yield revision.pk, revision.number, after
