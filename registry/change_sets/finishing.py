"""Starts the same change again for the records that a set left out, or that were sent back."""

from collections.abc import Iterable
from dataclasses import dataclass, field

from registry.access import permissions
from registry.change_sets import reading, recipes, starting
from registry.design.change_sets.edits import ASKED, DoesNotFit, apply_edits
from registry.design.change_sets.stored import Recipe
from registry.design.record.findings import InvalidRecord
from registry.models import ChangeSet, ChangeSetEntry, Person, Revision
from registry.support.errors import Conflict, NotAllowed

MAX_COMPARED = 50
"""How many of the versions approved since the set's submission are compared. The next preview compares the rest."""


@dataclass(slots=True)
class Remainder:
    entries: list[ChangeSetEntry] = field(default_factory=list)
    later_sets: dict[int, int] = field(default_factory=dict)
    """The set that has taken a record over, by the key of the integration."""
    news: dict[int, str] = field(default_factory=dict)
    """What was approved since, by the key of the integration."""


def find_remainder(change_set: ChangeSet, entries: Iterable[ChangeSetEntry]) -> Remainder:
    """Return the entries that still lack the set's change.

    A set without a `kind` in its recipe, such as one of applied files, has no change to repeat.
    """
    unfinished = {entry.integration_id: entry for entry in entries if _is_unfinished(entry)}
    if not unfinished or not change_set.submitted_at or "kind" not in change_set.recipe:
        return Remainder()
    later_entries = ChangeSetEntry.objects.filter(
        integration__in=unfinished, change_set__recipe__continues=change_set.pk, change_set__submitted_at__isnull=False
    )
    remainder = Remainder(later_sets=dict(later_entries.order_by("pk").values_list("integration", "change_set")))
    for key in remainder.later_sets:
        del unfinished[key]
    in_force_ids = [entry.integration.in_force_id for entry in unfinished.values()]
    in_force = Revision.objects.filter(pk__in=list(filter(None, in_force_ids)))
    for revision in in_force.filter(approved_at__gt=change_set.submitted_at).order_by("pk")[:MAX_COMPARED]:
        key = revision.integration_id
        if _has_change(change_set.recipe, revision):
            remainder.news[key] = f"Version {revision.version} was approved later, and includes the change."
            del unfinished[key]
        else:
            remainder.news[key] = f"Version {revision.version} was approved later."
    remainder.entries = list(unfinished.values())
    return remainder


def _is_unfinished(entry: ChangeSetEntry) -> bool:
    is_open = reading.get_state(entry) in ("left_out", "withdrawn", "changes_requested")
    return is_open and "is_done" not in entry.preview and not reading.describe_departure(entry)


def _has_change(recipe: Recipe, revision: Revision) -> bool:
    if recipe["kind"] not in ("copy", "values", "api"):
        return False
    try:
        edits = recipes.build_edits(recipe, revision).edits
        return all(edit.value != ASKED for edit in edits) and apply_edits(revision.record, edits) == revision.record
    except DoesNotFit, InvalidRecord:
        return False


def start_for_remaining(change_set: ChangeSet, *, by: Person) -> ChangeSet:
    permissions.require_change_set_author(by)
    if change_set.author_id != by.pk:
        raise NotAllowed("Only its author can continue a change set.", f"Ask {change_set.author.name}.")
    entries = find_remainder(change_set, reading.list_entries(change_set)).entries
    if not entries:
        raise Conflict("This change set has no unfinished records.")
    # A record that was sent back has the set's change in its draft, with what the author has corrected since.
    revision_ids = [entry.review.revision_id for entry in entries if entry.review]
    revision_ids += [*map(int, change_set.recipe.get("own_drafts", ())), change_set.recipe.get("draft", 0)]
    authors = {change_set.author_id, change_set.created_by_id}
    own_drafts = {}
    for draft in Revision.objects.filter(pk__in=revision_ids, state=Revision.State.DRAFT).prefetch_related(
        "contributions"
    ):
        if {contribution.person_id for contribution in draft.contributions.all()} <= authors:
            own_drafts[str(draft.pk)] = draft.etag
    recipe = change_set.recipe | {"continues": change_set.pk, "own_drafts": own_drafts, "unticked": [], "decided": []}
    keys = [entry.integration_id for entry in entries]
    return starting.start(change_set.title, recipe, keys, reason=change_set.reason, earlier_entries=entries, by=by)
