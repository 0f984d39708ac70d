"""What each action does to one record. Every step calls the services that a single record uses, with their checks."""

from contextlib import suppress
from dataclasses import asdict
from typing import Any

from registry.access import permissions, signers
from registry.authoring import corrections, readiness, revisions, verdicts
from registry.change_sets import recipes
from registry.change_sets.effects import describe_forecast
from registry.design.change_sets.edits import ASKED, DoesNotFit, Edit, apply_edits
from registry.design.change_sets.stored import Preview, Recipe, ShownWarning
from registry.design.change_sets.summaries import summarize
from registry.design.record import DesignRecord, documents, labels, pointers
from registry.design.record.findings import Finding, InvalidRecord, Severity
from registry.models import ChangeSetEntry, Environment, Integration, Person, Release, Review, Revision, Role, locks
from registry.releases import releases
from registry.releases.forecasts import forecast_approval
from registry.review import grouping, reviews, submitting
from registry.signing import requirements
from registry.support.errors import Conflict


def preview(entry: ChangeSetEntry, *, by: Person) -> None:
    entry.summary, entry.obstacle = {}, ""
    entry.preview = entry.notes_on_edits
    try:
        revision = _require_free(entry, entry.integration, by)
        _provide_edits(entry, revision)
        entry.preview["old_values"] = [_read_old_value(revision, edit["path"]) for edit in entry.edits]
        _check(entry, revision, _build_record(entry, revision), by)
    except DoesNotFit as error:
        entry.obstacle = str(error)
    entry.save()


def _provide_edits(entry: ChangeSetEntry, revision: Revision) -> None:
    """Give the entry its edits, unless it has some that still fit.

    Copied edits hold the record's other items and properties, so they only fit the version they were made for.
    """
    recipe = entry.change_set.recipe
    is_outdated = entry.preview.get("edited_hash", revision.content_hash) != revision.content_hash
    if is_outdated and (recipe["kind"] == "copy" or "continues" in recipe):
        entry.edits, entry.preview = [], {}
    if not entry.edits:
        copy = recipes.build_edits(recipe, revision)
        entry.edits = [asdict(edit) for edit in copy.edits]
        if "continues" in recipe and revision.state == Revision.State.DRAFT and not _is_known_draft(recipe, revision):
            copy.doubts.append("It comes with its draft, to which the set adds nothing. Check that it has the change.")
        entry.preview = {"edited_hash": revision.content_hash, "doubts": copy.doubts, "questions": copy.questions}


def _is_known_draft(recipe: Recipe, draft: Revision) -> bool:
    """Whether the draft is left over from the set that this one continues, and is unchanged since."""
    return recipe.get("own_drafts", {}).get(str(draft.pk)) == draft.etag


def _is_changed_only_by(draft: Revision, person_id: int) -> bool:
    base = draft.integration.in_force
    if base is None or base.content_hash == draft.content_hash or draft.created_by_id != person_id:
        return False
    return not draft.contributions.exclude(person=person_id).exists()


def require_editable(integration: Integration, by: Person) -> Revision:
    """Return the newest version."""
    revision = integration.current
    assert revision is not None
    revision.integration = integration
    # Someone who is no architect only prepares the set for one.
    if permissions.may_edit(by) and not permissions.may_edit(by, integration):
        raise DoesNotFit("You may not edit it.")
    if integration.state == Integration.State.RETIRED:
        raise DoesNotFit("It is retired.")
    if revision.state == Revision.State.IN_REVIEW:
        raise DoesNotFit(f"Version {revision.version} is in review.")
    return revision


def _require_free(entry: ChangeSetEntry, integration: Integration, by: Person) -> Revision:
    """Return the version that the edits apply to: the one in force, or a draft of the set's creator."""
    revision = require_editable(integration, by)
    recipe = entry.change_set.recipe
    if revision.state != Revision.State.DRAFT or _is_known_draft(recipe, revision):
        return revision
    if "continues" in recipe and _is_changed_only_by(revision, entry.change_set.created_by_id):
        return revision
    if revision.pk != recipe.get("draft"):
        raise DoesNotFit(f"It has a draft by {revision.created_by.name}.")
    others = revision.contributions.exclude(person=entry.change_set.created_by_id)
    if revision.etag != recipe["etag"] or others.exists():
        raise DoesNotFit("Its draft was edited after this set was started.")
    return revision


def _read_old_value(revision: Revision, path: str) -> str:
    assert revision.integration.in_force is not None
    with suppress(KeyError):
        old = Edit(path, pointers.resolve(revision.integration.in_force.record, path))
        if old.is_typable:
            return old.text
    return ""


def _build_record(entry: ChangeSetEntry, revision: Revision) -> DesignRecord:
    edits = [Edit(**edit) for edit in entry.edits]
    for edit in edits:
        if edit.value != ASKED:
            continue
        if reason := entry.preview.get("questions", {}).get(edit.path):
            raise DoesNotFit(f"{reason} Enter the new list yourself.")
        raise DoesNotFit("It needs a new value.")
    try:
        return documents.end_answers(apply_edits(revision.record, edits))
    except InvalidRecord as error:
        problem = error.problems[0]
        raise DoesNotFit(f"{labels.format_path(problem.path)} {problem.message}. {problem.fix}") from None


def _check(entry: ChangeSetEntry, revision: Revision, record: DesignRecord, by: Person) -> None:
    integration = revision.integration
    base = integration.in_force
    assert base is not None
    if record == base.record:
        entry.preview["is_done"] = True
        raise DoesNotFit("It has these values already.")
    verdict = verdicts.judge_draft(base, revision, record)
    summary = summarize(base.record, record, verdict, integration.slug)
    if summary.has_files:
        raise DoesNotFit("Its attachments or API descriptions change. Submit it on its own.")
    entry.summary = asdict(summary)
    findings = revisions.check_record(revision, record)
    if errors := [f"{finding.message} {finding.fix}" for finding in findings if finding.severity == Severity.ERROR]:
        raise DoesNotFit(" ".join(errors))
    describe_review(entry, revision, record, findings, by)


def describe_review(
    entry: ChangeSetEntry, revision: Revision, record: DesignRecord, findings: list[Finding], by: Person
) -> None:
    """Add to the preview what submitting this record would ask for and do."""
    integration = entry.integration
    base = integration.in_force
    review = Review(
        integration=integration,
        document=documents.dump(record),
        section_hashes=documents.hash_sections(record),
        requirement=requirements.decide_requirement(base, revision, by, record),
        submitted_by=by,
    )
    reasons = readiness.load_last_justifications(integration, record, findings)
    warnings: list[ShownWarning] = []
    for finding in findings:
        if finding.severity == Severity.WARNING:
            reason = reasons.get(finding.key, "")
            warnings.append({"key": finding.key, "code": finding.code, "message": finding.message, "reason": reason})
    forecast = forecast_approval(integration, record)
    entry.preview |= {
        "base_hash": base.content_hash if base else "",
        "content_hash": documents.hash_content(record),
        "warnings": warnings,
        "needs_justifications": requirements.needs_justifications(review.requirement),
        "meaning": review.get_meaning(Role.AUTHOR),
        "roles": [role.value for role in review.minimums],
        "gaps": [role.gap for role in signers.list_signers(review, review.minimums) if role.gap],
        "forecast": forecast.digest,
        "effects": describe_forecast(forecast),
    }
    if base:
        entry.preview |= grouping.describe_consequences(base, record, integration.slug)


def submit(entry: ChangeSetEntry, *, by: Person, seen: Preview, **submission: Any) -> None:
    """Draft and submit what the preview showed."""
    integration = locks.lock_integration(entry.integration_id)
    draft = _require_free(entry, integration, by)
    record = _build_record(entry, draft)
    assert integration.in_force is not None
    if (integration.in_force.content_hash, documents.hash_content(record)) != (seen["base_hash"], seen["content_hash"]):
        raise Conflict("It has changed since the preview.")
    if draft.approved_at:
        draft = revisions.start_draft(integration, by=by, record=record)
    else:
        draft = revisions.save(draft, documents.dump(record), by=by, if_match=draft.etag)
    revisions.note_contribution(draft, by=entry.change_set.created_by, at=draft.updated_at)
    open_review(entry, draft, by=by, seen=seen, **submission)


def open_review(
    entry: ChangeSetEntry,
    draft: Revision,
    *,
    by: Person,
    seen: Preview,
    note: str,
    justifications: dict[str, str],
    proof: dict[str, Any] | None,
    due_on: str = "",
) -> None:
    """With a `proof`, also sign as the author, unless the preview said that the record has files."""
    review = submitting.submit(
        draft,
        by=by,
        if_match=draft.etag,
        change_note=note,
        justifications=justifications,
        due_on=due_on,
        asks_signers=False,
    )
    grouping.attach(entry, review)
    if proof is None:
        return
    warning_keys = {finding["key"] for finding in review.findings if finding["severity"] == Severity.WARNING}
    has_new_warnings = not warning_keys <= {warning["key"] for warning in seen["warnings"]}
    has_new_files = entry.summary["has_files"] and not seen.get("has_files")
    if has_new_warnings or has_new_files or review.get_meaning(Role.AUTHOR) != seen["meaning"]:
        raise Conflict("Its warnings, its files or its rule have changed since the preview.")
    if entry.summary["has_files"]:
        return
    sign(entry, by=by, role=Role.AUTHOR, content_hash=seen["content_hash"], forecast=seen["forecast"], proof=proof)


def sign(
    entry: ChangeSetEntry,
    *,
    by: Person,
    role: str,
    content_hash: str,
    forecast: str,
    proof: dict[str, Any],
    statement: str | None = None,
) -> None:
    assert entry.review_id is not None
    if entry.summary["has_files"]:
        raise Conflict("Its attachments or API descriptions change.", "Sign it on its own page.")
    reviews.sign_confirmed(
        entry.review_id,
        Role(role),
        by=by,
        proof=proof,
        seen_hash=content_hash,
        seen_forecast=forecast,
        seen_statement=statement,
        change_set_id=entry.change_set_id,
    )


def withdraw(entry: ChangeSetEntry, *, by: Person, reason: str, discards: bool) -> None:
    assert entry.review is not None
    review = reviews.withdraw(entry.review, by=by, reason=reason)
    if discards and review.integration.in_force_id:
        corrections.discard_draft(review.revision, by=by)


def promote(entry: ChangeSetEntry, *, by: Person, environment: int, reason: str, seen_plan: str | None) -> None:
    assert entry.review is not None
    target, revision = Environment.objects.get(pk=environment), entry.review.revision
    releases.promote(entry.integration, target, by=by, revision=revision, reason=reason, seen_plan=seen_plan)


def roll_back(entry: ChangeSetEntry, *, by: Person, release: int, reason: str, seen_plan: str | None) -> None:
    earlier = Release.objects.get(pk=release, integration=entry.integration_id)
    releases.roll_back(earlier, by=by, reason=reason, seen_plan=seen_plan)
