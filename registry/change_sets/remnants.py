"""Which records still serve the values of a change set, in its own version or in a later one."""

from collections.abc import Iterable
from dataclasses import dataclass
from functools import cached_property

from registry.change_sets import reading
from registry.delivery.differences import SettingChange, find_repeated
from registry.models import ChangeSet, ChangeSetEntry, Environment, Release, Revision
from registry.releases.plans.notes import Note, describe_kept_values, join_first_names
from registry.releases.plans.plan import Plan
from registry.support.page_paths import build_path


@dataclass(frozen=True)
class ServedEntry:
    entry: ChangeSetEntry
    release: Release
    repeated: list[SettingChange]
    """The set's values in a later version. Empty if the set's own version is served."""

    @cached_property
    def explanation(self) -> str:
        """Why the set may be unable to roll it back."""
        if self.repeated:
            return f"{describe_kept_values(self.repeated)} A rollback would also undo its later changes."
        if reading.describe_departure(self.entry):
            return "It was approved outside this set."
        return "No earlier version was live there."


def list_served_entries(entries: Iterable[ChangeSetEntry], environment: Environment | None = None) -> list[ServedEntry]:
    """By default, look at all environments. Only the records of later versions are read."""
    approved = {
        entry.integration_id: (entry, entry.review.revision)
        for entry in entries
        if entry.review and entry.review.revision.approved_at
    }
    releases = Release.objects.filter(integration__in=approved).select_related("revision", "environment")
    if environment:
        releases = releases.filter(environment=environment)
    served_entries, later_releases = [], {}
    for release in releases.in_force().defer("body", "revision__document"):
        entry, own = approved[release.integration_id]
        if release.revision == own:
            served_entries.append(ServedEntry(entry, release, []))
        elif own.based_on_id and release.revision.number > own.number:
            later_releases[release] = own.based_on_id, own.pk, release.revision_id
    revisions = Revision.objects.in_bulk(set().union(*later_releases.values()))
    for release, keys in later_releases.items():
        before, after, served = (revisions[key].record for key in keys)
        if repeated := find_repeated(before, after, served, release.environment.slug):
            served_entries.append(ServedEntry(approved[release.integration_id][0], release, repeated))
    return served_entries


def describe_fellow_records(plan: Plan) -> list[Note]:
    """If a step withdraws a version that came with a change set, name the set's other records that keep its values."""
    withdrawn_numbers = [rollback.withdrawn.number for rollback in plan.after.rollbacks[len(plan.before.rollbacks) :]]
    if not withdrawn_numbers or plan.after.revision is None:
        return []
    integration, environment = plan.state.integration, plan.environment
    numbers = plan.after.revision.number + 1, max(withdrawn_numbers)
    revisions = integration.revisions.filter(number__range=numbers, approved_at__isnull=False)
    notes = []
    for change_set in ChangeSet.objects.filter(entries__review__revision__in=revisions).order_by("pk"):
        others = [entry for entry in reading.list_entries(change_set) if entry.integration_id != integration.pk]
        names = [served.entry.integration.name for served in list_served_entries(others, environment)]
        if names:
            records = join_first_names(names, "more record")
            headline = f"The same change set is still live in {environment.name} for {records}."
            notes.append(Note(headline, "", True, ("Open the change set", build_path("change-set", change_set.pk))))
    return notes
