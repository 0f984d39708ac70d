"""Decides whether a draft can be submitted for review as it is."""

from dataclasses import dataclass

from registry import diff
from registry.models import Description, Integration, Revision
from registry.record.findings import Finding, Severity
from registry.services.authoring import revisions


@dataclass(frozen=True, slots=True)
class Readiness:
    """What can break consumers, the findings that need attention, and the justifications that still apply."""

    breaking_changes: list[str]
    open_findings: list[Finding]
    justifications: dict[str, str]

    @property
    def is_ready(self) -> bool:
        return not self.breaking_changes and not self.open_findings


def breaking_changes(draft: Revision) -> list[str]:
    """Describe the changes to the record and to its API descriptions that can break consumers."""
    changes = diff.compare(draft.based_on.record, draft.record) if draft.based_on else []
    breaking = [f"{each.label}: {each.kind}." for each in changes if diff.breaks(each)]
    for each in Description.objects.filter(revision=draft).order_by("name").values_list("breaking_changes", flat=True):
        breaking += each
    return breaking


def of(draft: Revision) -> Readiness:
    found = revisions.findings(draft)
    justifications = last_justifications(draft.integration, found)
    still_open = [each for each in found if each.severity != Severity.HINT and each.key not in justifications]
    return Readiness(breaking_changes(draft), still_open, justifications)


def last_justifications(integration: Integration, found: list[Finding]) -> dict[str, str]:
    """Return the justifications that these warnings had in the last review."""
    last = integration.reviews.order_by("-submitted_at", "-id").values_list("justifications", flat=True).first() or {}
    return {each.key: last[each.key] for each in found if each.severity == Severity.WARNING and each.key in last}
