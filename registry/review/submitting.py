"""Submits drafts for review."""

from collections.abc import Mapping, Sequence
from dataclasses import asdict
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry.access import permissions, scoping
from registry.accounts import machines
from registry.audit import events
from registry.authoring import consumers, readiness, verdicts
from registry.authoring.revisions import check_record_unredacted, format_subject, require_fresh, require_open
from registry.design.diff import compare
from registry.design.record.findings import Finding, Severity
from registry.models import Person, Review, Revision, locks
from registry.notifications import lead_notices, review_notices
from registry.review import due_dates, grouping, obstacles, pending, readers
from registry.signing import requirements
from registry.signing.obstacles import check_soon
from registry.support.validation import Validator


@transaction.atomic
def submit(
    draft: Revision,
    *,
    by: Person,
    if_match: str,
    change_note: str,
    justifications: Mapping[str, str] | None = None,
    justification: str = "",
    keeps_justifications: bool = False,
    author_name: str = "",
    dispute: str = "",
    describes_observed_calls: bool = False,
    asks_signers: bool = True,
    same_meaning: bool = False,
    due_on: str = "",
    reader_names: Sequence[str] = (),
) -> Review:
    """Lock the draft and request signatures. Errors prevent this; each warning needs a justification, given by the
    finding's key. `justification` covers the others. A machine account submits for the user `author_name`, or for its
    owner. With `keeps_justifications`, a warning that gets none keeps that of the last review.

    `dispute` says why a change that isn't judged harmless breaks no consumer, and `same_meaning` that new words mean
    what the old ones did. A change set asks the signers itself. `due_on` is a day in ISO format.
    """
    permissions.require_writer(by, draft.integration)
    validator = Validator()
    note = validator.clean_text("change_note", change_note, max_length=2_000)
    dispute = validator.clean_text("dispute", dispute, max_length=2_000, required=False)
    justification = validator.clean_text("justification", justification, max_length=2_000, required=False)
    author = machines.choose_author(draft.integration, author_name, by=by)
    if author != by:
        note += f"\n\nSubmitted for {author.name} by the machine account {by.username}."
    integration, locked_draft = locks.lock_revision(draft.pk)
    require_open(integration, locked_draft)
    require_fresh(locked_draft, if_match)
    findings = check_record_unredacted(locked_draft, locked_draft.record)
    visible_findings = scoping.redact(findings)
    obstacles.refuse_obstacles(locked_draft.record, visible_findings)
    requirement = requirements.decide_requirement(integration.in_force, locked_draft, author, same_meaning=same_meaning)
    is_required = requirements.needs_justifications(requirement)
    if keeps_justifications and not justification:
        last_justifications = readiness.load_last_justifications(integration, locked_draft.record, visible_findings)
        justifications = last_justifications | dict(justifications or {})
    reasons = _validate_justifications(
        visible_findings, justifications or {}, justification, validator, is_required=is_required
    )
    validator.raise_if_invalid()
    now = timezone.now()
    due_at = due_dates.choose(due_on, now)
    verdict = verdicts.judge_draft(integration.in_force, locked_draft)
    locked_draft.state = Revision.State.IN_REVIEW
    locked_draft.change_note = note
    locked_draft.updated_at = now
    locked_draft.save(update_fields=("state", "change_note", "updated_at"))
    integration.updated_at = now
    integration.save(update_fields=("updated_at",))
    review = Review.objects.create(
        integration=integration,
        revision=locked_draft,
        round=Review.objects.rounds_of(locked_draft).count() + 1,
        version=locked_draft.version,
        document=locked_draft.document,
        format=locked_draft.format,
        content_hash=locked_draft.content_hash,
        section_hashes=locked_draft.section_hashes,
        change_note=note,
        describes_observed_calls=describes_observed_calls,
        findings=[_dump_finding(finding) for finding in findings],
        justifications=reasons,
        dispute="" if verdict.name == "harmless" else dispute,
        **_measure_change(integration.in_force, locked_draft, verdict),
        requirement=requirement,
        submitted_by=author,
        submitted_at=now,
        due_at=due_at,
    )
    pending.send(locked_draft, by=by)
    data = {"round": review.round, "content_hash": review.content_hash, "change_note": note, "justifications": reasons}
    data |= {"dispute": review.dispute} if review.dispute else {}
    data |= {"claims_same_meaning": True} if review.claims_same_meaning else {}
    data |= {"due_on": str(due_at.date())} if due_on else {}
    events.record("revision.submitted", by=by, integration=integration, subject=format_subject(locked_draft), data=data)
    if reader_names:
        readers.ask(locked_draft, reader_names, by=by)
    if asks_signers:
        grouping.follow(review)
        review_notices.notify_review_opened(review, verdict, asks_author=author != by)
    check_soon()
    _notify_consumers(review, verdict)
    lead_notices.notify_readers(review, verdict)
    lead_notices.notify_reworded(review)
    lead_notices.notify_new_address(review)
    return review


def _measure_change(base: Revision | None, revision: Revision, verdict: verdicts.Verdict) -> dict[str, Any]:
    """Return the size of the change, for the history of the review."""
    changes = compare(base.record if base else None, revision.record)
    return {
        "changed_fields": sum(change.kind != "reformatted" for change in changes),
        "is_breaking": bool(verdict.breaking),
        "is_fully_compared": not verdict.not_compared,
        "has_open_enums": verdict.has_open_enums,
        "documentation_keywords": verdict.documentation_keywords,
    }


def _notify_consumers(review: Review, verdict: verdicts.Verdict) -> None:
    others = consumers.find(review.revision, review.record, verdict)
    for consumer in others.affected if others else ():
        if sentences := [str(effect) for effect in consumer.effects if effect.verdict != "harmless"]:
            review_notices.notify_consumer_affected(review, consumer.slug, consumer.teams, sentences)


def _validate_justifications(
    findings: list[Finding], justifications: Mapping[str, str], shared: str, validator: Validator, *, is_required: bool
) -> dict[str, str]:
    """Return the justification of each warning. Missing ones are reported by the finding's key."""
    reasons = {}
    for finding in findings:
        if finding.severity == Severity.WARNING:
            text = justifications.get(finding.key, "")
            if reason := validator.clean_text(finding.key, text, max_length=2_000, required=False) or shared:
                reasons[finding.key] = reason
            elif is_required:
                validator.add_error(
                    finding.key,
                    f"needs a justification: {finding.message}",
                    f"Explain why it is correct, or: {finding.fix}",
                )
    return reasons


def _dump_finding(finding: Finding) -> dict[str, Any]:
    return {
        "key": finding.key,
        "code": finding.code,
        "severity": str(finding.severity),
        "path": finding.path,
        "message": finding.message,
        "mend": finding.fix,
        "others": [asdict(other) for other in finding.others],
        **({"is_checklist": True} if finding.is_checklist else {}),
    }
