"""The steps of a set that submits drafts as they are."""

from dataclasses import asdict
from typing import Any

from registry.access import permissions
from registry.authoring import descriptions, revisions, verdicts
from registry.change_sets import steps
from registry.delivery import repeated_writes
from registry.design.change_sets import unstated
from registry.design.change_sets.edits import DoesNotFit
from registry.design.change_sets.stored import Preview
from registry.design.change_sets.summaries import summarize
from registry.design.phrases import join_words
from registry.design.record.findings import Finding, Severity
from registry.design.writing import essentials
from registry.importers.text_settings import describe_text_settings, list_text_settings
from registry.models import ChangeSetEntry, Integration, Person, Revision, locks
from registry.review import obstacles
from registry.support.errors import Conflict
from registry.support.validation import truncate

DEFAULT_TITLE = "Drafts for review"
MAX_SHOWN_ERRORS = 5
MAX_NOTE_LENGTH = 2_000


def preview(entry: ChangeSetEntry, *, by: Person, answers: dict[str, Any] | None = None) -> None:
    """Check the draft, after saving the `answers` in its blanks."""
    entry.summary, entry.preview, entry.obstacle = {}, {}, ""
    try:
        draft = _require_draft(entry.integration, by)
        if answers:
            draft = _save_answers(draft, answers, by)
        _check(entry, draft, by)
    except DoesNotFit as error:
        entry.obstacle = str(error)
        if entry.integration.current_id == entry.integration.in_force_id:
            # A set that continues this one has nothing to do for it.
            entry.preview["is_done"] = True
    entry.save()


def _save_answers(draft: Revision, answers: dict[str, Any], by: Person) -> Revision:
    """`answers` are `Essentials`, and under `values` those for the subjects of `unstated`."""
    answers, record = dict(answers), draft.record
    if values := answers.pop("values", None):
        record = unstated.fill(record, revisions.list_findings(draft), values)
    document = essentials.fill(record, draft.integration.slug, essentials.Essentials(**answers))
    return revisions.save(draft, document, by=by, if_match=draft.etag)


def _require_draft(integration: Integration, by: Person) -> Revision:
    draft = steps.require_editable(integration, by)
    permissions.require_writer(by, integration)
    if not draft.may_change:
        raise DoesNotFit("It has no draft.")
    return draft


def _check(entry: ChangeSetEntry, draft: Revision, by: Person) -> None:
    base, record = entry.integration.in_force, draft.record
    findings = revisions.list_findings(draft)
    if base is None and (subjects := unstated.find_places(findings)):
        entry.preview["unstated"] = list(subjects)
    if problems := obstacles.list_obstacles(record, findings):
        shown = problems[:MAX_SHOWN_ERRORS]
        entry.preview["errors"] = [{"path": error.path, "message": error.message} for error in shown]
        entry.preview["error_count"] = len(problems)
        entry.preview |= _list_blanks(draft, findings)
        raise DoesNotFit(" ".join(error.message for error in shown))
    verdict = verdicts.judge_draft(base, draft)
    summary = summarize(base.record if base else None, record, verdict)
    entry.summary = asdict(summary)
    if base is None:
        # The author reads a first version in its document, and its notes can be megabytes long.
        entry.summary |= {"lines": [], "has_files": summary.has_files or bool(descriptions.load_hashes(draft))}
    steps.describe_review(entry, draft, record, findings, by)
    for name, sentences in repeated_writes.list_new_sentences(base.record if base else None, record).items():
        entry.preview["effects"].append(f"Are writes to {name} idempotent? {sentences}")
    entry.preview |= {
        "edited_hash": draft.content_hash,
        "etag": draft.etag,
        "has_files": entry.summary["has_files"],
        "hint_count": sum(finding.severity == Severity.HINT for finding in findings),
    }
    if quotations := list_text_settings(record):
        entry.preview["text_settings"] = describe_text_settings(quotations)
    colleagues = draft.contributions.exclude(person=by).select_related("person").order_by("pk")
    if names := [contribution.person.name for contribution in colleagues]:
        entry.preview["doubts"] = [f"Edited by {join_words(names)}."]


def _list_blanks(draft: Revision, findings: list[Finding]) -> Preview:
    errors = [finding for finding in findings if finding.severity == Severity.ERROR]
    blanks = essentials.list_open_choices(draft.record)
    if any(error.code == "topics-missing" for error in errors):
        blanks.append("topic")
    blanks += unstated.find_places(errors)
    paths = {path for error in errors for path in (error.path, *error.further_paths)}
    systems = [party.system for party in draft.record.parties if party.system and not party.team]
    return {
        "blanks": blanks,
        "teamless": [system for system in systems if f"parties[{system}].team" in paths],
        "sideless": essentials.list_sideless_systems(draft.record),
    }


def submit(entry: ChangeSetEntry, *, by: Person, seen: Preview, note: str, **submission: Any) -> None:
    """Submit the draft if it still is what the preview showed."""
    integration = locks.lock_integration(entry.integration_id)
    draft = _require_draft(integration, by)
    base_hash = integration.in_force.content_hash if integration.in_force else ""
    if (draft.etag, draft.content_hash, base_hash) != (seen["etag"], seen["content_hash"], seen["base_hash"]):
        raise Conflict("Its draft was edited after the preview.")
    if draft.change_note and draft.change_note not in note:
        # The history only shows the last note of a version.
        note = truncate(f"{note}\n\n{draft.change_note}", MAX_NOTE_LENGTH)
    steps.open_review(entry, draft, by=by, seen=seen, note=note, **submission)
