"""Submits drafts for review."""

from collections.abc import Mapping
from dataclasses import asdict
from datetime import datetime, timedelta
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry import permissions, scoping
from registry.diff import compare
from registry.errors import Invalid
from registry.live.document import compile_settings
from registry.models import Environment, Integration, Person, Review, Revision
from registry.models.releases import MAX_BODY_SIZE
from registry.record import DesignRecord, documents
from registry.record.findings import Finding, Problem, Severity
from registry.services import locks
from registry.services.audit import events
from registry.services.authoring import verdicts
from registry.services.authoring.revisions import found_in_full, require_fresh, require_open, subject
from registry.services.notifications import notices
from registry.services.review import approvals
from registry.services.text import Reading

REVIEW_TIME = timedelta(days=7)


@transaction.atomic
def submit(
    draft: Revision,
    *,
    by: Person,
    if_match: str,
    change_note: str,
    justifications: Mapping[str, str] | None = None,
) -> Review:
    """Lock the draft and request signatures. Errors prevent this; each warning needs a justification, given by the
    finding's key.
    """
    permissions.require_writer(by, draft.integration)
    reading = Reading()
    note = reading.prose("change_note", change_note, max_length=2_000)
    integration, held = locks.revision(draft.pk)
    require_open(integration, held)
    require_fresh(held, if_match)
    found = found_in_full(held, held.record)
    shown = scoping.redacted(found)
    _refuse_errors(shown)
    _refuse_oversized(held.record)
    reasons = _justified(shown, justifications or {}, reading)
    reading.done()
    now = timezone.now()
    held.state, held.change_note, held.updated_at = Revision.State.IN_REVIEW, note, now
    held.save(update_fields=("state", "change_note", "updated_at"))
    _touch(integration, now)
    review = Review.objects.create(
        integration=integration,
        revision=held,
        round=held.reviews.count() + 1,
        version=held.version,
        document=held.document,
        format=held.format,
        content_hash=held.content_hash,
        section_hashes=held.section_hashes,
        change_note=note,
        findings=[_told(finding) for finding in found],
        justifications=reasons,
        **_size(integration.in_force, held),
        requirement=approvals.decide_requirement(integration.in_force, held, by),
        submitted_by=by,
        submitted_at=now,
        due_at=now + REVIEW_TIME,
    )
    data = {"round": review.round, "content_hash": review.content_hash, "change_note": note, "justifications": reasons}
    events.record("revision.submitted", by=by, integration=integration, subject=subject(held), data=data)
    notices.review_opened(review)
    return review


def _size(base: Revision | None, revision: Revision) -> dict[str, Any]:
    """Return the size of the change, for the history of the review."""
    changes = compare(base.record if base else None, revision.record)
    verdict = verdicts.judge_draft(base, revision)
    return {
        "changed_fields": sum(each.kind != "reformatted" for each in changes),
        "is_breaking": bool(verdict.breaking),
        "is_fully_compared": not verdict.not_compared,
    }


def _refuse_errors(found: list[Finding]) -> None:
    errors = [Problem(each.path, each.message, each.fix) for each in found if each.severity == Severity.ERROR]
    if errors:
        raise Invalid(errors, f"{len(errors)} errors must be fixed before this can be reviewed.")


def _refuse_oversized(record: DesignRecord) -> None:
    for environment in Environment.objects.all():
        size = len(documents.to_canonical_bytes(compile_settings(record, environment.slug)))
        if size > MAX_BODY_SIZE - 1_000:
            message = f"gives {size:,} bytes of settings in {environment.name}; the limit is {MAX_BODY_SIZE:,}"
            raise Invalid([Problem("contracts", message, "Split the integration in two.")])


def _justified(found: list[Finding], given: Mapping[str, str], reading: Reading) -> dict[str, str]:
    """Return the justification of each warning. Missing ones are reported by the finding's key."""
    reasons = {}
    for each in found:
        if each.severity == Severity.WARNING:
            reasons[each.key] = reading.prose(each.key, given.get(each.key, ""), max_length=2_000, required=False)
            if not reasons[each.key]:
                reading.refuse(
                    each.key, f"needs a justification: {each.message}", f"Explain why it is correct, or: {each.fix}"
                )
    return reasons


def _told(finding: Finding) -> dict[str, Any]:
    return {
        "key": finding.key,
        "code": finding.code,
        "severity": str(finding.severity),
        "path": finding.path,
        "message": finding.message,
        "mend": finding.fix,
        "others": [asdict(each) for each in finding.others],
    }


def _touch(integration: Integration, at: datetime) -> None:
    integration.updated_at = at
    integration.save(update_fields=("updated_at",))
