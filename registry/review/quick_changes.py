"""Takes a small change from the version in force to a review that its author has signed, in one step."""

from dataclasses import dataclass

from django.db import transaction

from registry.access import permissions
from registry.accounts.identities import Identity
from registry.authoring import putting_aside, revisions
from registry.design.record import DesignRecord
from registry.design.record.findings import Finding, Severity
from registry.models import Integration, Person, Review, Revision, Role, locks
from registry.review import reviews, submitting
from registry.signing import requirements
from registry.support.errors import Conflict


@dataclass(frozen=True, slots=True)
class Preview:
    errors: list[Finding]
    new_warnings: list[Finding]
    meaning: str
    """The statement that the author would sign."""
    review: Review
    """The unsaved review, which says who has to sign."""


@dataclass(frozen=True, slots=True)
class Seen:
    """What the author was shown before signing."""

    etag: str
    warning_keys: list[str]
    meaning: str
    forecast: str
    draft_id: int | None = None
    """The open draft, which the author has agreed to put aside."""


def submit_and_sign(
    integration: Integration,
    record: DesignRecord,
    *,
    by: Person,
    note: str,
    seen: Seen,
    password: str = "",
    identity: Identity | None = None,
) -> Review:
    """Draft `record`, submit it and sign as its author, or do none of it. The note justifies new warnings."""
    permissions.require_writer(by, integration)
    assert integration.in_force is not None
    # Outside the transaction, so that a wrong password stays counted and logged.
    proof = reviews.confirm_signer(by, password, identity, signed=integration.in_force, role=Role.AUTHOR)
    with transaction.atomic():
        locked_integration = locks.lock_integration(integration.pk)
        base, current = locked_integration.in_force, locked_integration.current
        assert base is not None
        revisions.require_fresh(base, seen.etag)
        new_keys = [warning.key for warning in preview(base, record, by=by).new_warnings]
        if not set(new_keys) <= set(seen.warning_keys):
            raise Conflict("This change has new warnings.", "Read them, say why in the note, and send it again.")
        if current and current.pk == seen.draft_id:
            putting_aside.put_aside(current, by=by, makes_room=True)
        draft = revisions.start_draft(integration, by=by, record=record)
        justifications = _get_approval(base).justifications | dict.fromkeys(new_keys, note)
        review = submitting.submit(
            draft,
            by=by,
            if_match=draft.etag,
            change_note=note,
            justifications=justifications,
        )
        if review.get_meaning(Role.AUTHOR) != seen.meaning:
            raise Conflict("The statement that you would sign has changed.", "Read it, and send the change again.")
        reviews.sign_confirmed(
            review.pk, Role.AUTHOR, by=by, proof=proof, seen_hash=review.content_hash, seen_forecast=seen.forecast
        )
    return Review.objects.select_related("revision").get(pk=review.pk)


def preview(base: Revision, record: DesignRecord, *, by: Person) -> Preview:
    """Return what the author has to see before signing `record` as the successor of `base`."""
    requirement = requirements.decide_requirement(base, base, by, record)
    approval = _get_approval(base)
    accepted_keys = set(approval.justifications)
    if not requirements.needs_justifications(requirement):
        accepted_keys |= {finding["key"] for finding in approval.findings}
    findings = revisions.check_record(base, record)
    warnings = [finding for finding in findings if finding.severity == Severity.WARNING]
    review = Review(
        integration=base.integration,
        document=base.document,
        section_hashes=base.section_hashes,
        requirement=requirement,
        submitted_by=by,
    )
    new_warnings = [warning for warning in warnings if warning.key not in accepted_keys]
    errors = [finding for finding in findings if finding.severity == Severity.ERROR]
    return Preview(errors, new_warnings, review.get_meaning(Role.AUTHOR), review)


def _get_approval(base: Revision) -> Review:
    approval = base.reviews.filter(state=Review.State.APPROVED).defer("document").first()
    return approval or Review(findings=[], justifications={})
