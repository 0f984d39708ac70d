"""Promotes, rolls back or withdraws the records of a change set together."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from django.db.models import OuterRef, Subquery

from registry.access import permissions
from registry.change_sets import reading, runs
from registry.models import ChangeSet, ChangeSetEntry, ChangeSetRun, Environment, Person, Release, Review, Revision
from registry.models.releases.releases import ReleaseQuerySet
from registry.releases.plans.loading import load_states, make_plans
from registry.releases.plans.notes import Note, list_notes
from registry.releases.plans.plan import Plan, to_confirmed
from registry.releases.plans.state import Action, Step
from registry.support.errors import Conflict, NotAllowed
from registry.support.validation import clean_remark
from registry.withholding import guards

OTHER_CHANGES = "These versions also differ in changes that are not part of this set."


@dataclass(frozen=True, kw_only=True)
class Move:
    """What an environment serves of one record, and the release whose version it would get."""

    entry: ChangeSetEntry
    served: Release | None
    source: Release
    plan: Plan
    has_withheld_text: bool

    @property
    def has_other_changes(self) -> bool:
        """Whether the two versions differ in more than the set's change."""
        assert self.entry.review is not None
        without_set = self.served if self.plan.step.action == Action.PROMOTE else self.source
        return without_set is not None and without_set.revision_id != self.entry.review.revision.based_on_id

    @property
    def has_side_effects(self) -> bool:
        """Whether the move does more than change values. If so, the console makes the user select it explicitly."""
        return any(note.next_step is None for note in self.notes)

    @cached_property
    def notes(self) -> list[Note]:
        notes = list_notes(self.plan)
        if self.has_other_changes:
            notes.append(Note(OTHER_CHANGES, is_warning=True))
        if self.has_withheld_text:
            notes.append(Note(guards.RELEASE_WARNING, is_warning=True))
        return notes


def select_releases(change_set: ChangeSet) -> ReleaseQuerySet:
    releases = Release.objects.filter(integration__in=change_set.entries.values("integration"))
    return releases.select_related("revision").defer("body", "revision__document")


def list_moves(change_set: ChangeSet, action: str, environment: Environment) -> list[Move]:
    releases = select_releases(change_set)
    served = {release.integration_id: release for release in releases.filter(environment=environment).in_force()}
    if action == runs.Action.PROMOTE:
        candidates = releases.filter(environment=environment.promoted_from_id or 0).in_force()
    else:
        own = change_set.entries.filter(integration=OuterRef("integration")).values("review__revision__number")
        older = releases.filter(environment=environment, revision__number__lt=Subquery(own))
        candidates = older.order_by("integration_id", "-number").distinct("integration_id")
    sources = {release.integration_id: release for release in candidates}
    entries = []
    for entry in reading.list_entries(change_set):
        current, source = served.get(entry.integration_id), sources.get(entry.integration_id)
        if entry.review is None or entry.review.state != Review.State.APPROVED or source is None:
            continue
        revision = entry.review.revision
        is_served = current is not None and current.revision_id == revision.pk
        is_promotable = source.revision_id == revision.pk and not is_served
        if is_promotable if action == runs.Action.PROMOTE else is_served:
            entries.append(entry)
    revision_ids = [sources[entry.integration_id].revision_id for entry in entries]
    withheld_ids = guards.find_affected_versions(revision_ids) if action == runs.Action.ROLL_BACK else set()
    plans = _plan_moves(entries, revision_ids, action, environment)
    return [
        Move(
            entry=entry,
            served=served.get(entry.integration_id),
            source=sources[entry.integration_id],
            plan=plan,
            has_withheld_text=key in withheld_ids,
        )
        for entry, key, plan in zip(entries, revision_ids, plans, strict=True)
    ]


def _plan_moves(
    entries: list[ChangeSetEntry], revision_ids: list[int], action: str, environment: Environment
) -> list[Plan]:
    revisions = Revision.objects.in_bulk(revision_ids)
    step_action = Action.PROMOTE if action == runs.Action.PROMOTE else Action.ROLL_BACK
    steps = [Step(action=step_action, environment=environment, revision=revisions[key]) for key in revision_ids]
    return make_plans(list(zip(load_states([entry.integration for entry in entries]), steps, strict=True)))


def move(
    change_set: ChangeSet,
    action: runs.Action,
    environment: Environment,
    seen_plans: Mapping[int, str],
    *,
    reason: str,
    by: Person,
) -> ChangeSetRun:
    """`seen_plans` has the digest of each chosen entry's plan. Choosing a record confirms its plan."""
    permissions.require_releaser(by)
    reason = clean_remark("reason", reason, required=action == runs.Action.ROLL_BACK)
    moves = {possible.entry.pk: possible for possible in list_moves(change_set, action, environment)}
    if not seen_plans:
        raise Conflict(f"No record is selected that can be {action.label} in {environment.name}.")
    if not seen_plans.keys() <= moves.keys():
        raise Conflict(f"Not all of these records can be {action.label} now.", "Check what is live, and try again.")
    arguments: dict[int, dict[str, Any]] = {}
    for key, digest in seen_plans.items():
        arguments[key] = {"reason": reason, "seen_plan": to_confirmed(digest)}
        if action == runs.Action.PROMOTE:
            arguments[key]["environment"] = environment.pk
        else:
            arguments[key]["release"] = moves[key].source.pk
    return runs.begin(runs.queue(change_set, action, arguments, by=by))


def may_withdraw(change_set: ChangeSet, by: Person) -> bool:
    """Only a first check: the permission is checked again for each record."""
    return change_set.author_id == by.pk or permissions.may_edit(by)


def withdraw(change_set: ChangeSet, keys: Collection[int], *, reason: str, discards: bool, by: Person) -> ChangeSetRun:
    if not may_withdraw(change_set, by):
        raise NotAllowed("Only its author or an architect can withdraw a change set.", "Request changes instead.")
    arguments = {"reason": clean_remark("reason", reason, required=True), "discards": discards}
    entries = change_set.entries.filter(pk__in=keys).exclude(review=None).order_by("pk")
    known_keys = list(entries.values_list("pk", flat=True))
    if not known_keys:
        raise Conflict("No record is selected that is in review.")
    return runs.begin(runs.queue(change_set, runs.Action.WITHDRAW, dict.fromkeys(known_keys, arguments), by=by))
