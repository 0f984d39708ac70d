"""Compares releases: the settings of each as a record, and the differences between two of them."""

from dataclasses import dataclass, replace

from console.comparisons.comparison import Comparison
from registry.authoring.verdicts import judge_draft
from registry.delivery.document import extract_served_part
from registry.delivery.overrides import OverriddenRecord, apply_patch
from registry.design.record import DesignRecord
from registry.document.comparing.change_list import ListedChange, list_changes
from registry.document.document_view import DocumentView
from registry.models import Release, Revision
from registry.releases.plans.plan import Plan
from registry.releases.plans.state import Action, EnvironmentState


@dataclass(frozen=True, slots=True)
class ForcedBreaker:
    """A circuit breaker that is forced open or closed in one or both of two releases."""

    contract: str
    before: str
    after: str


@dataclass(frozen=True, slots=True)
class Difference:
    """The differences between the settings of two releases. Their numbers, dates and authors are ignored."""

    comparison: Comparison
    forced: tuple[ForcedBreaker, ...]

    @property
    def is_empty(self) -> bool:
        return not self.comparison.sections and not self.forced


def compare_releases(old: Release | None, new: Release) -> Difference:
    """Compare the settings of two releases."""
    before, after, forced = build_sides(old, new)
    return Difference(Comparison(before, after), forced)


def compare_plan(plan: Plan) -> Difference:
    """Compare what is served before and after a step. If it stops a rollout, that is for the chosen instances."""
    before, after = plan.before, plan.after
    if before.rollout and plan.step.action == Action.ROLL_BACK_ROLLOUT:
        before = replace(before, revision=before.rollout.revision)
    if plan.objection:
        # A step that isn't possible does nothing to an override, so only the versions are compared.
        before = replace(before, override=None, patch=None)
        after = replace(before, revision=plan.revision)
    return compare_releases(_to_release(before) if before.revision else None, _to_release(after))


def list_risky_changes(old: Revision, new: Revision) -> list[ListedChange]:
    """Return what breaks or can't be compared. Settings hold neither layouts nor schemas, so they don't show it."""
    view = DocumentView(new.record, old.record, judge_draft(old, new))
    return [change for change in list_changes(view) if change.effects]


def _to_release(current: EnvironmentState) -> Release:
    assert current.revision is not None
    return Release(
        environment=current.environment,
        revision=current.revision,
        override=current.override,
        override_patch=current.patch,
    )


def build_sides(
    old: Release | None, new: Release
) -> tuple[DesignRecord | None, DesignRecord, tuple[ForcedBreaker, ...]]:
    """Return the settings of two releases as records, and the breakers that they force differently."""
    environment = new.environment.slug
    old_side, new_side = _overlay_patch(old) if old else None, _overlay_patch(new)
    old_record = old_side.record if old_side else None
    before = extract_served_part(old_record, environment, compared_with=new_side.record) if old_record else None
    after = extract_served_part(new_side.record, environment, compared_with=old_record)
    forced_before, forced_after = old_side.forced if old_side else {}, new_side.forced
    names = sorted({*forced_before, *forced_after})
    forced = (ForcedBreaker(name, forced_before.get(name, ""), forced_after.get(name, "")) for name in names)
    return before, after, tuple(breaker for breaker in forced if breaker.before != breaker.after)


def apply_override(release: Release) -> DesignRecord:
    """Return the release's whole record, with the values of its override."""
    return _overlay_patch(release).record


def _overlay_patch(release: Release) -> OverriddenRecord:
    if release.patch:
        return apply_patch(release.revision.record, release.environment.slug, release.patch)
    return OverriddenRecord(release.revision.record)
