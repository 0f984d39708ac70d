"""Decides whether a draft can be submitted for review as it is."""

from dataclasses import dataclass, replace

from registry.authoring import revisions, verdicts
from registry.design.diff.matching import trace_back
from registry.design.record import DesignRecord
from registry.design.record.findings import Finding, Severity
from registry.design.rules.texts.privacy import ATTACHMENT_RULE, DESCRIPTION_RULE
from registry.models import Integration, Review, Revision


@dataclass(frozen=True, slots=True)
class Readiness:
    """The verdict on the change, the findings that need attention, and the justifications that still apply."""

    verdict: verdicts.Verdict
    open_findings: list[Finding]
    justifications: dict[str, str]

    @property
    def is_ready(self) -> bool:
        return self.verdict.name == "harmless" and not self.open_findings


def assess(draft: Revision) -> Readiness:
    findings = revisions.list_findings(draft)
    justifications = load_last_justifications(draft.integration, draft.record, findings)
    still_open = [
        finding for finding in findings if finding.severity != Severity.HINT and finding.key not in justifications
    ]
    return Readiness(verdicts.judge_draft(draft.based_on, draft), still_open, justifications)


def load_last_justifications(integration: Integration, record: DesignRecord, findings: list[Finding]) -> dict[str, str]:
    """Return the justifications that the warnings of this record had in the last review, also before a rename."""
    last_review = integration.reviews.order_by("-submitted_at", "-id").only("justifications").first()
    if last_review is None:
        return {}
    last_texts = last_review.justifications
    warnings = [finding for finding in findings if finding.severity == Severity.WARNING]
    other_warnings = [warning for warning in warnings if warning.code not in (ATTACHMENT_RULE, DESCRIPTION_RULE)]
    if other_warnings != warnings and not _has_same_files(integration, record, last_review):
        warnings = other_warnings
    justifications = {warning.key: last_texts[warning.key] for warning in warnings if warning.key in last_texts}
    unjustified = [warning for warning in warnings if warning.key not in justifications]
    # A finding's key contains its path, so a rename leaves both a warning and a justification without a match.
    if unjustified and len(justifications) < len(last_texts):
        last_record = last_review.record
        for warning in unjustified:
            last_key = replace(warning, path=trace_back(last_record, record, warning.path)).key
            if last_key in last_texts:
                justifications[warning.key] = last_texts[last_key]
    return justifications


def _has_same_files(integration: Integration, record: DesignRecord, review: Review) -> bool:
    """Whether the review had the same attachments and descriptions, and wasn't approved.

    The justification of a secret in a file only holds for that file. Another may have another secret.
    """
    reviewed_digests = {attachment.sha256 for attachment in review.record.attachments}
    if any(attachment.sha256 not in reviewed_digests for attachment in record.attachments):
        return False
    is_approved = review.state == Review.State.APPROVED
    return not is_approved and not integration.descriptions.filter(saved_at__gt=review.submitted_at).exists()
