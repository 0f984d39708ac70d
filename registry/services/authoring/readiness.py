"""Decides whether a draft can be submitted for review as it is."""

from dataclasses import dataclass

from registry.design.record.findings import Finding, Severity
from registry.models import Integration, Revision
from registry.services.authoring import revisions, verdicts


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
    justifications = load_last_justifications(draft.integration, findings)
    still_open = [
        finding for finding in findings if finding.severity != Severity.HINT and finding.key not in justifications
    ]
    return Readiness(verdicts.judge_draft(draft.based_on, draft), still_open, justifications)


def load_last_justifications(integration: Integration, findings: list[Finding]) -> dict[str, str]:
    """Return the justifications that these warnings had in the last review."""
    last = integration.reviews.order_by("-submitted_at", "-id").values_list("justifications", flat=True).first() or {}
    return {
        finding.key: last[finding.key]
        for finding in findings
        if finding.severity == Severity.WARNING and finding.key in last
    }
