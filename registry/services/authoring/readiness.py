"""Decides whether a draft can be submitted for review as it is."""

from dataclasses import dataclass

from registry.models import Integration, Revision
from registry.record.findings import Finding, Severity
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


def of(draft: Revision) -> Readiness:
    found = revisions.findings(draft)
    justifications = last_justifications(draft.integration, found)
    still_open = [each for each in found if each.severity != Severity.HINT and each.key not in justifications]
    return Readiness(verdicts.judge_draft(draft.based_on, draft), still_open, justifications)


def last_justifications(integration: Integration, found: list[Finding]) -> dict[str, str]:
    """Return the justifications that these warnings had in the last review."""
    last = integration.reviews.order_by("-submitted_at", "-id").values_list("justifications", flat=True).first() or {}
    return {each.key: last[each.key] for each in found if each.severity == Severity.WARNING and each.key in last}
